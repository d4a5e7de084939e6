"""What validates is never trained on, and neither part has blank frames or cuts."""

import numpy as np
import pytest
from noisy import panning, swirling

from mdflow.config import DistillConfig
from mdflow.data.mixture import Mixture
from mdflow.data.sample import Sample
from mdflow.data.split import ForTraining, divide, read_division
from mdflow.data.tolerant import Tolerant
from mdflow.errors import InputError
from mdflow.labels.order import PairOrder

SIZE = 48, 64


class Clip:
    def __init__(self, frames, step=1, name="clip"):
        self.frames, self.step, self.name = frames, step, name

    def __len__(self):
        return len(self.frames) - self.step

    def __getitem__(self, index):
        return Sample(str(index), self.frames[index], self.frames[index + self.step])

    def before(self, index):
        return index - self.step if index >= self.step else None


def pan(count, seed=0):
    return list(panning(count, 1, seed=seed, size=SIZE))


def frames_of(pairs):
    return {image.tobytes() for pair in pairs for image in (pair.image1, pair.image2)}


@pytest.mark.parametrize("seed", range(12))
def test_no_rank_learns_a_validated_frame_whatever_the_sources_and_after_clips_were_added(seed, tmp_path, monkeypatch):
    rng = np.random.default_rng(seed)
    sources = [Clip(pan(rng.integers(4 if n else 16, 50), n), rng.integers(1, 3)) for n in range(rng.integers(1, 4))]
    sources += [Clip(sources[0].frames[3:])] * (seed % 3 == 0) + [Clip(pan(60, 8), name="synthetic")] * (seed % 4 == 1)

    def mixed(clips):
        return Tolerant(Mixture(clips, rng.uniform(0.3, 1, len(clips)) if seed % 2 else None))

    (division := divide(video := mixed(sources), 4)).save(tmp_path / "split.npz")
    assert division.pairs and not any("synthetic" in pair.name for pair in division.pairs)
    for now, count in ((video, 1 + seed % 3), (mixed([Clip(pan(9, 9)), *sources]), 1 + seed % 4)):
        stored, learned = read_division(tmp_path / "split.npz", now), set()
        assert frames_of(stored.pairs) == frames_of(division.pairs)
        monkeypatch.setattr("mdflow.system.ranks.count", lambda count=count: count)
        for rank in range(count):
            monkeypatch.setattr("mdflow.system.ranks.number", lambda rank=rank: rank)
            order = PairOrder(ForTraining(now, stored), DistillConfig(renew=True))
            learned |= frames_of(order.video[order.index_of(number)] for number in range(len(now)))
        assert learned.isdisjoint(frames_of(division.pairs))
        assert len(learned) > 0.6 * len(frames_of(now[place] for place in range(len(now))))


@pytest.mark.parametrize("kind", ["black", "white", "covered lens", "frozen", "cut"])
def test_a_break_in_the_middle_is_neither_validated_on_nor_labelled(kind):
    first, second, noise = (
        pan(20),
        pan(20, 1),
        np.random.default_rng(0).normal(12, 4, (7, *SIZE, 3)).clip(0).astype(np.uint8),
    )
    pause = {"black": 0 * noise, "white": 0 * noise + 255, "covered lens": noise, "frozen": [first[-1]] * 7, "cut": []}
    division = divide(video := Clip([*first, *pause[kind], *second]), 4)
    broken = set(range(19, 20 + len(pause[kind])))
    assert len(division.pairs) >= 3 and broken.isdisjoint(int(pair.name) for pair in division.pairs)
    training = ForTraining(video, division)
    assert ({26} if kind == "frozen" else broken).isdisjoint(int(training[place].name) for place in training.places)


@pytest.mark.parametrize("frames", [swirling(0, 20)[0], panning(20, noise=60), panning(20) // 32, panning(20, 30)])
def test_sparse_noisy_faint_and_fast_video_loses_no_pair(frames):
    training = ForTraining(video := Clip(frames), divide(video, 4))
    assert [int(training[place].name) for place in training.places] == training.places


def test_a_damaged_division_is_named(tmp_path):
    (tmp_path / "split.npz").write_bytes(b"PK\x03\x04")
    with pytest.raises(InputError, match="is damaged"):
        read_division(tmp_path / "split.npz", Clip(pan(3)))
