"""What is pasted into a labelled pair moves as the new label says."""

import cv2
import numpy as np
import pytest
import torch

from mdflow.commands import main
from mdflow.config import AugmentConfig, SuperviseConfig
from mdflow.data.augment import copy_paste as collages
from mdflow.data.augment.distractors import add_wall
from mdflow.data.sample import Sample
from mdflow.ops.directions import warp
from scripts.make_weights.scenes.occluders import cluttered, encoded
from teachers import load

TEXTURE = cv2.resize(np.random.default_rng(0).integers(0, 256, (28, 38, 3), np.uint8), (304, 224))
PAIR = Sample("one", TEXTURE, np.roll(TEXTURE, 5, 1), flow12=np.full((224, 304, 2), (5, 0), np.float32))
seeds = pytest.mark.parametrize("seed", range(4))


def fits_best(one, two, flow, where):
    """Whether the images are more alike along the flow than half a pixel beside it."""
    beside = np.float32([(0, 0), (0.5, 0), (-0.5, 0), (0, 0.5), (0, -0.5)])
    misfits = [np.abs(warp(two.astype("f4"), flow + step) - one).mean(2)[where].clip(0, 8).mean() for step in beside]
    return misfits[0] < min(misfits[1:])


@seeds
def test_a_collage(seed):
    made = collages.Collages([PAIR], (96, 128), 0)[seed]
    one, two, flow, known = (value.permute(1, 2, 0).numpy() for value in made.values())
    assert fits_best(one, two, flow, known[..., 0])


@seeds
def test_a_thing_in_it(seed):
    images, flow = [np.zeros_like(TEXTURE) for _ in range(2)], PAIR.flow12.copy()
    known = np.zeros((224, 304), np.uint8)
    collages.Collages([PAIR], (112, 152), 0).paste(images, flow, known, TEXTURE, 3, np.random.default_rng(seed))
    assert fits_best(*images, flow, known > 0)


@seeds
def test_a_wall(seed):
    images, flow = [PAIR.image1.copy(), PAIR.image2.copy()], PAIR.flow12.copy()
    add_wall(images, flow, 12, np.random.default_rng(seed))
    assert fits_best(*images, flow, (images[0] != TEXTURE).any(2))


@seeds
def test_clutter(seed):
    pair = PAIR.image1, PAIR.image2, PAIR.flow12.transpose(2, 0, 1), np.zeros((224, 304), bool)
    one, two, flow, known = cluttered(pair, [TEXTURE], np.random.default_rng(seed))
    assert fits_best(one, two, flow.transpose(1, 2, 0), known)


def test_encoded_frames_keep_their_order_and_lose_more_where_coarser():
    images = np.array([PAIR.image1, PAIR.image2])
    fine, coarse = (np.abs(np.array(encoded(tuple(images), level), int) - images).mean() for level in (18, 32))
    assert 0 < fine < coarse < 12


def test_a_resumed_stream_goes_on_where_it_was():
    config = SuperviseConfig(batch_size=2, augment=AugmentConfig(crop=(32, 48)))
    whole, resumed = (collages.collage_batches([PAIR], config, start) for start in (0, 1))
    first, second, again = (next(stream)["flow12"] for stream in (whole, whole, resumed))
    assert torch.equal(second, again) and not torch.equal(first, second)


def test_supervise_learns_from_them(tmp_path):
    settings = ["collages=true", "optimiser.orthogonal=true", "score_pairs=1", "data.synthetic.size=[72,72]"]
    command = ["supervise", "--network", "ladderflow", "--init", "shipped", "--steps", "2", "--size", "32x32"]
    settings += ["data.synthetic.texture_count=2"]
    assert main([*command, "-o", str(tmp_path), *(f"--set={one}" for one in settings)]) == 0
    assert (
        load("ladderflow", tmp_path / "network.safetensors").update.weight != load("ladderflow").update.weight
    ).any()
