"""Rendered drives: their flow is the motion that their frames show."""

import numpy as np
import pytest

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.texture_bank import make_textures
from mdflow.ops.arrays import length, pixel_grid, sampled, stays_inside
from mdflow.synthetic.drives.chance import Chance, with_alpha
from mdflow.synthetic.drives.dashcam import Drive
from mdflow.synthetic.drives.rendering import Canvas, Card, Part, Renderer, Strip, World

SIZE, HEIGHT, FOCAL, HORIZON = (180, 320), 1.5, 250, 80
BANK = make_textures(4, 0)


def renderer(speed, curvature=0.0):
    chance = Chance(np.random.default_rng(0), BANK)
    road, wall, card = (with_alpha(128 + 40 * np.dstack([chance.noise((128, 256), 8, 8)] * 3)) for _ in range(3))
    strips = [
        Strip((-6, HEIGHT), (6, HEIGHT), road, 30, Part.GROUND),
        Strip((6, -4), (6, HEIGHT), wall, 30, Part.SCENERY),
    ]
    cards = [Card((-4, -0.5, 10), (2, 0, 0), (0, 2, 0), card, Part.VEHICLE, (0.1, 0.8))]
    world = World(HEIGHT, speed, curvature, 0, 1, strips, cards)
    return Renderer(world, Canvas(SIZE, FOCAL, (160, HORIZON)), np.zeros((*SIZE, 3), np.uint8), (10, 0.5))


def test_the_ground_moves_as_a_plane_before_a_pinhole():
    scene, pixels = renderer(0.5), pixel_grid(SIZE).copy()
    view = scene.view(0)
    away = pixels - (160, HORIZON)
    nearer = 0.5 * away[..., 1:] / (FOCAL * HEIGHT)
    apart = length(scene.moved(view, pixels, 1)[0] - pixels - away * nearer / (1 - nearer))
    assert (view.parts == Part.GROUND).mean() > 0.3
    assert apart[view.parts == Part.GROUND].max() < 0.01


@pytest.mark.parametrize("part", [Part.GROUND, Part.SCENERY, Part.VEHICLE])
@pytest.mark.parametrize(("speed", "curvature"), [(0.5, 0), (-0.4, 0.01), (0.6, -0.01)])
def test_the_flow_leads_to_the_same_texture_in_the_next_frame(part, speed, curvature):
    scene, pixels = renderer(speed, curvature), pixel_grid(SIZE).copy()
    one, two = scene.view(0), scene.view(1)
    flow = scene.moved(one, pixels, 1)[0] - pixels
    shown = (one.parts == part) & stays_inside(flow) & (one.nearness > 1 / 15)
    moved, unmoved = (np.median(abs(one.image - sampled(two.image, f).astype(int))[shown]) for f in (flow, 0 * flow))
    assert moved <= 3
    assert unmoved >= 9


def test_both_flows_of_random_drives_agree_and_the_cars_own_parts_stand():
    fixed = 0
    for seed in range(8):
        drive = Drive(np.random.default_rng(seed), BANK, SIZE)
        forth, back = drive.shot(0, 1), drive.shot(1, 0)
        ground = (forth.parts == Part.GROUND) & (sampled(back.parts, forth.flow, 0) == Part.GROUND)
        assert np.median(length(forth.flow + sampled(back.flow, forth.flow))[ground & stays_inside(forth.flow)]) < 0.02
        assert not forth.flow[forth.parts == Part.FIXED].any()
        fixed += (forth.parts == Part.FIXED).any()
    assert 0 < fixed < 8


@pytest.mark.parametrize("size", [(64, 96), (97, 131), (160, 64), (32, 32)])
def test_the_synthetic_set_has_drives_of_any_size_whose_pairs_follow_each_other(size):
    drives, plain = (Synthetic(4, size, frames=3, texture_count=4, drives=share) for share in (1, 0))
    for first in range(0, 8, 2):
        one, two = drives[first], drives[first + 1]
        assert one.image1.shape == (*size, 3)
        assert np.isfinite(one.flow12).all()
        assert np.array_equal(one.image2, two.image1)
        assert not np.array_equal(one.image1, plain[first].image1)
