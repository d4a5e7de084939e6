import albumentations
import numpy as np
import pytest
import torch

from mdflow.config import AugmentConfig
from mdflow.data.augment import lens
from mdflow.data.augment.colour import draw_tones, toned
from mdflow.data.augment.lens import degraded

IMAGE = np.random.default_rng(0).integers(40, 200, (24, 32, 3), np.uint8)
IMAGES = torch.from_numpy(IMAGE).permute(2, 0, 1).expand(200, -1, -1, -1) / 255


def both(colour=1.0, asymmetric=0.0, images=IMAGES):
    tones = draw_tones(len(images), AugmentConfig(colour=colour, asymmetric=asymmetric), np.random.default_rng(0))
    return toned(images, tones[:, 0]), toned(images, tones[:, 1])


def test_blur_and_noise_depend_on_the_seed_alone_and_leave_their_input():
    before = IMAGE.copy()
    first, again = ([degraded(IMAGE, 1.0, np.random.default_rng(seed)) for seed in range(8)] for _ in range(2))
    assert np.array_equal(first, again) and np.array_equal(IMAGE, before) and first[0].dtype == np.uint8
    assert len({one.tobytes() for one in first}) > 2


def test_blur_and_noise_occur_in_every_combination(monkeypatch):
    for bit, transform in enumerate([albumentations.GaussianBlur, albumentations.GaussNoise]):
        monkeypatch.setattr(transform, "apply", lambda _, image, bit=bit, **__: image + 2**bit)
    monkeypatch.setattr(lens, "_transforms", lens._transforms.__wrapped__)  # a transform binds `apply` when it is made
    black = np.zeros((4, 4, 3), np.uint8)
    assert {degraded(black, 1.0, np.random.default_rng(seed)).max() for seed in range(100)} == set(range(4))


@pytest.mark.parametrize("strength", [0.1, 1.0, 3.0])
def test_frames_keep_their_shape_and_range_and_their_input_stays(strength):
    before = IMAGES.clone()
    for images in both(strength, 0.2):
        assert images.shape == IMAGES.shape and images.min() >= 0 and images.max() <= 1
    assert torch.equal(IMAGES, before)


def test_both_frames_get_the_same_colours_unless_asked_otherwise():
    assert torch.equal(*both())
    one, two = both(asymmetric=1.0)
    assert (one - two).mean((2, 3)).abs().amax(1).median() > 5 / 255


def test_gray_stays_gray_and_its_brightness_and_gamma_have_their_ranges():
    gray = both(images=torch.full((400, 3, 2, 2), 0.5))[0]
    torch.testing.assert_close(gray, gray[:, :1].expand_as(gray), atol=2e-3, rtol=0)
    assert 0.3**1.4 <= gray.min() < 0.3 and 0.69 < gray.max() <= 0.7**0.7
    assert 0.08 < torch.isclose(gray, torch.tensor(0.5)).float().mean() < 0.2  # neither jitter nor gamma


def test_the_hue_turns_either_way():
    red = both(images=torch.tensor([0.6, 0.3, 0.3]).view(1, 3, 1, 1).expand(200, -1, -1, -1))[0]
    towards_green = red[:, 1] - red[:, 2]
    assert towards_green.min() < -0.15 and towards_green.max() > 0.15
