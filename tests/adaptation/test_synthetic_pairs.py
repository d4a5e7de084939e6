import numpy as np
import pytest
from noisy import exact_flow, panning

from mdflow.adaptation._synthetic_pairs import layer_of, scene_of, synthetic_pair
from mdflow.ops._arrays import inverted, length, sampled


def scene(**how):
    frames = panning(**how)
    return scene_of(exact_flow(frames), frames)


def test_a_scene_is_parted_from_its_noise():
    found = scene(noise=10)
    assert (found.clean - panning()[2])[:, 4:-4].std() == pytest.approx(10 / 5**0.5, rel=0.05)
    assert found.residuals[:, :, 4:-4].std() == pytest.approx(10, rel=0.05)
    assert np.allclose(found.flow, (-2, 0))


@pytest.mark.parametrize("seed", range(6))
def test_the_flow_explains_the_pair_better_than_one_a_quarter_pixel_off(seed):
    pair = synthetic_pair([scene(size=(128, 192))], np.random.default_rng(seed))
    exact, *others = (
        np.median(np.abs(sampled(np.float32(pair.image2), pair.flow12 + off) - pair.image1)[pair.known1])
        for off in [(0, 0), (0.25, 0), (-0.25, 0), (0, 0.25), (0, -0.25)]
    )
    assert exact < 1.5 and exact < 0.8 * min(others)


def test_the_noise_cannot_be_matched():
    noisy = scene(noise=10)
    layer = layer_of(noisy._replace(clean=np.full_like(noisy.clean, 128)), 0.5, np.random.default_rng(0))
    assert layer.image1.std() > 6
    assert np.corrcoef(layer.image1.ravel(), sampled(layer.image2, layer.flow12).ravel())[0, 1] < 0.05


def test_a_still_scene_gives_pairs_that_move():
    still = scene()._replace(flow=np.zeros((64, 128, 2), np.float32))
    assert np.mean([length(synthetic_pair([still], np.random.default_rng(seed)).flow12) for seed in range(8)]) > 0.2


def test_a_moving_thing_hides_the_background_in_the_backward_flow():
    flow = np.zeros((64, 64, 2), np.float32)
    flow[20:30, 10:20, 0] = 15
    back = inverted(flow)
    assert (back[20:30, 25:35] == (-15, 0)).all() and not back[:, 35:].any()
