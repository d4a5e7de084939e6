"""What is pasted into a labelled pair moves as the new label says."""

import cv2
import numpy as np
import pytest
import torch
from augmenting import CPU, as_sample, view_of

from mdflow.commands import main
from mdflow.config import AugmentConfig, SuperviseConfig
from mdflow.data.augment.copy_paste import paste_things
from mdflow.data.augment.distractors import add_shadows, add_vignettes, add_walls
from mdflow.data.augment.samples import change_some
from mdflow.data.batches import planes
from mdflow.data.sample import PairList, Sample
from mdflow.ops.directions import warp
from mdflow.training.supervise import collage_batches
from teachers import load

TEXTURE = cv2.resize(np.random.default_rng(0).integers(0, 256, (28, 38, 3), np.uint8), (304, 224))
PAIR = Sample("one", TEXTURE, np.roll(TEXTURE, 5, 1), flow12=np.full((224, 304, 2), (5, 0), np.float32))
seeds = pytest.mark.parametrize("seed", range(4))


def fits_best(one, two, flow, where):
    """Whether the images are more alike along the flow than half a pixel beside it."""
    beside = np.float32([(0, 0), (0.5, 0), (-0.5, 0), (0, 0.5), (0, -0.5)])
    misfits = [np.abs(warp(two.astype("f4"), flow + step) - one).mean(2)[where].clip(0, 8).mean() for step in beside]
    return misfits[0] < min(misfits[1:])


def batch_of(count):
    """Copies of the pair, without a known label."""
    maps = {"image1": planes(PAIR.image1) / 255, "image2": planes(PAIR.image2) / 255, "flow12": planes(PAIR.flow12)}
    maps |= {name: torch.zeros(1, 224, 304, device=CPU) for name in ("valid1", "weight")}
    return {name: one.repeat(count, 1, 1, 1) for name, one in maps.items()}


@seeds
def test_a_collage(seed):
    made = view_of(PAIR, (96, 128), np.random.default_rng(seed))
    assert fits_best(made.image1, made.image2, made.flow12, made.valid1)


def test_a_thing_in_each_pair():
    paste_things(batch := batch_of(4), np.full(4, 3), np.random.default_rng(0))
    assert torch.equal(batch["weight"], batch["valid1"]) and batch["valid1"].unique().tolist() == [0, 1]
    for made in (as_sample(batch, place) for place in range(4)):
        light = np.median((warp(made.image2, made.flow12) + 1e-3)[made.valid1] / (made.image1 + 1e-3)[made.valid1])
        assert fits_best(made.image1, made.image2 / light, made.flow12, made.valid1)  # its light changes as it turns
        assert (made.flow12[~made.valid1] == (5, 0)).all() and not (made.flow12[made.valid1] == (5, 0)).all()


def test_a_wall_in_each_pair(monkeypatch):
    monkeypatch.setattr("mdflow.data.augment.distractors.PERIOD", 12)
    add_walls(batch := batch_of(4), np.random.default_rng(0))
    for made in (as_sample(batch, place) for place in range(4)):
        assert fits_best(made.image1, made.image2, made.flow12, (np.abs(made.image1 - TEXTURE) > 0.1).any(2))


@pytest.mark.parametrize("add", [lambda some, rng: add_shadows(some, np.full(2, 8), rng), add_vignettes])
def test_shadows_and_vignettes_darken_only_the_chosen_pairs_and_leave_their_flow(add):
    batch, before = batch_of(3), batch_of(3)
    change_some(batch, np.array([True, False, True]), lambda some, _: add(some, np.random.default_rng(0)))
    for name in "image1", "image2":
        darker = (before[name] - batch[name]).flatten(1)
        assert darker.min() >= 0 and (darker.amax(1) > 0.02).tolist() == [True, False, True]
    assert torch.equal(batch["flow12"], before["flow12"])


def test_a_resumed_stream_goes_on_where_it_was():
    config = SuperviseConfig(batch_size=2, augment=AugmentConfig(crop=(32, 48)), data={"workers": 0})
    whole, resumed = (collage_batches(PairList([PAIR]), config, start) for start in (0, 1))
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
