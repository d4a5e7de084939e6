"""Changes of light, and motion that only a whole region or a single pixel tells."""

from pathlib import Path

import cv2
import numpy as np
import pytest
import torch
from single_kernels import apply_rule, evenly_lit, unless_worse

from mdflow import Predictor
from mdflow.inference.matching import shipped_network
from mdflow.kernels.core_library import has_core

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
SIZE, INNER = (160, 224), np.s_[16:-16, 16:-16]
ROWS, COLUMNS = np.indices(SIZE)


def texture(seed=0, contrast=12, level=130):
    chance = np.random.default_rng(seed)
    waves = [cv2.GaussianBlur(chance.normal(size=(*SIZE, 3)), (0, 0), blur) for blur in (1.5, 5)]
    return level + contrast * sum(one / one.std() for one in waves)


def frames(*images):
    return [np.rint(image).clip(0, 255).astype(np.uint8) for image in images]


def panned(image, right, down):
    return frames(image, np.roll(image, (down, right), (0, 1)))


def even(right, down):
    return np.float32([right, down])[:, None, None] * np.ones(SIZE, np.float32)


def error(flow, truth, where=INNER):
    return np.linalg.norm(flow - np.float32(truth), axis=2)[where].mean()


def bands(places, period):
    pair = panned(texture(contrast=2.5), 3, -2)
    light = [1 + 0.08 * np.sin(2 * np.pi * places[..., None] / period + phase) for phase in (0, 2)]
    return frames(pair[0] * light[0], pair[1] * light[1]), (3, -2), INNER


def exposed(first, second):
    pair = panned(texture(contrast=6), 5, 2)
    return frames(first * pair[0].astype(float), second * pair[1].astype(float)), (5, 2), INNER


def fence():
    scene, inside = texture(), (abs(ROWS - 80) < 40) & (abs(COLUMNS - 112) < 72)
    scene[inside] = np.where(COLUMNS[inside, None] % 24 < 12, 210, 40)
    return panned(cv2.GaussianBlur(scene, (0, 0), 0.7), 8, 0), (8, 0), inside


def cartoon(right, down, widened=0):
    pair = frames(texture(), texture())
    for image, time in zip(pair, (0, 1), strict=True):
        corners = (60 + time * right, 40 + time * down), (150 + time * (right + widened), 120 + time * (down + widened))
        cv2.rectangle(image, *corners, (200, 60, 60), -1)
        cv2.rectangle(image, *corners, (20, 20, 20), 2)
    return pair, (right, down), np.s_[44:116, 64:146]


def subtitles():
    pair = panned(texture(contrast=25), 14, 2)
    letters = cv2.imread(Path(__file__).with_name("letters.png"), 0) > 0  # OpenCV's versions draw text differently
    for image in pair:
        image[cv2.dilate(letters.view(np.uint8), np.ones((3, 3), np.uint8)) > 0] = 0
        image[letters] = 255
    return pair, (0, 0), letters


SCENES = {
    "bands": lambda: bands(ROWS, 60),
    "upright bands": lambda: bands(COLUMNS, 90),
    "exposure": lambda: exposed(1.2, 0.7),
    "dim": lambda: exposed(0.2, 0.2),
    "dim and noisy": lambda: (panned(np.random.default_rng(0).normal(texture(0, 3, 25), 4), 5, 2), (5, 2), INNER),
    "fence": fence,
    "cartoon": lambda: cartoon(-19, 13),
    "subtitles": subtitles,
}


@pytest.mark.parametrize("speed", ["fast", "balanced"])
@pytest.mark.parametrize("scene", SCENES)
def test_a_preset_finds_the_motion_of_the_scene(scene, speed):
    pair, truth, where = SCENES[scene]()
    predict = Predictor(speed=speed)
    flow = predict(*pair)
    assert error(flow, truth, where) < 0.8


def test_another_network_sees_the_even_light_too():
    pair, truth, where = bands(ROWS, 60)
    predict = Predictor(shipped_network("fast"), speed="fast")
    (flow,) = predict(*(torch.from_numpy(image).permute(2, 0, 1)[None] for image in pair))
    assert error(flow.permute(1, 2, 0).numpy(), truth, where) < 0.8


def test_frames_in_good_light_are_left_alone_though_stripes_move():
    pair = panned(texture() * (1 + 0.2 * np.sin(ROWS / 8)[..., None]), 0, 6)
    assert np.array_equal(evenly_lit(*pair), pair)


def test_a_pan_towards_the_light_is_no_change_of_exposure():
    scene = texture(contrast=8) + 0.15 * COLUMNS[..., None]
    pair = frames(scene[:, :-24], scene[:, 24:])
    assert np.array_equal(evenly_lit(*pair), pair)


def test_dim_frames_are_raised_alike_and_keep_their_lights():
    image = frames(texture(contrast=3, level=30))[0]
    image[0, :3] = np.array([0, 200, 255])[:, None]
    one, two = evenly_lit(image, image.copy())
    assert np.array_equal(one, two) and np.median(one) == pytest.approx(110, abs=5)
    assert one[0, 0, 0] == 0 and 200 < one[0, 1, 0] < one[0, 2, 0] == 255


def test_particles_on_black_are_not_dim():
    spots = cv2.GaussianBlur(800.0 * (np.random.default_rng(0).random(SIZE) < 0.03), (0, 0), 0.8)
    pair = panned(np.dstack([spots] * 3), 2, 1)
    assert np.median(pair) < 20 and np.array_equal(evenly_lit(*pair), pair)


def test_the_default_preset_does_not_slip_on_a_fence():
    pair, truth, inside = fence()
    assert error(Predictor(speed="balanced")(*pair), truth, inside) < 0.1


def test_a_small_flat_region_is_left_to_the_learned_steps():
    scene, flow = texture(), even(0, 0)
    scene[60:104, 80:124] = 250
    pair = panned(scene, 4, 0)
    flow = apply_rule("outlines", pair, flow)
    assert not flow.any()


@pytest.mark.parametrize("widened", [0, 12])
def test_an_outline_owns_its_inside_only_if_it_keeps_its_shape(widened):
    (pair, truth, inside), flow = cartoon(-19, 13, widened), even(0, 0)
    flow = apply_rule("outlines", pair, flow)
    assert error(flow.transpose(1, 2, 0), (0, 0) if widened else truth, inside) < 0.1


def test_letters_are_held_but_not_an_edge_that_moves_along_itself():
    pair, _, letters = subtitles()
    for image in pair:
        image[100:103], image[103:106] = 0, 255
    flow = np.where((ROWS > 108) & (COLUMNS % 4 == 0), 0, even(14, 0))
    flow = apply_rule("overlays", pair, flow)
    assert (flow[0][letters] == 0).mean() > 0.8 and (flow[0, 100:106, :200] == 14).all()


def test_a_vote_may_move_an_edge_but_not_smooth_eddies_away():
    gray = texture(contrast=30)[..., 0].astype(np.float32)
    eddies = np.stack([np.sin(ROWS / 4), np.sin(COLUMNS / 4)]).astype(np.float32)
    seen = cv2.remap(gray, *(np.float32([COLUMNS, ROWS]) + eddies), cv2.INTER_LINEAR)
    assert np.array_equal(unless_worse(seen, gray, eddies, 0.5 * eddies), eddies)
    edged = eddies * (COLUMNS != 100)
    assert np.array_equal(unless_worse(seen, gray, eddies, edged), edged)
