"""Labels by several networks."""

import numpy as np
import pytest
from toy import Pairs, Translation

from mdflow.data.sample import Sample
from mdflow.legacy._fine_tuning import ensemble as committee
from mdflow.legacy._fine_tuning.ensemble import Committee, label, spread_places


class Film:
    """Pairs of grey frames of one size."""

    name = "film"

    def __init__(self, length: int, height: int, width: int) -> None:
        self.length, self.size = length, (height, width)

    def __len__(self) -> int:
        return self.length

    def __getitem__(self, index: int) -> Sample:
        image = np.full((*self.size, 3), index, np.uint8)
        return Sample(str(index), image, image)


def right(image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
    """Says that all moves right by a tenth of the width."""
    flow = np.zeros((*image1.shape[:2], 2), np.float32)
    flow[..., 0] = image1.shape[1] / 10
    return flow


@pytest.mark.parametrize(("length", "count"), [(100, 9), (5, 9), (1, 3), (2, 2), (64, 64)])
def test_the_places_so_far_are_spread_over_the_whole(length, count):
    places = list(spread_places(length, count))
    assert len(set(places)) == len(places) == min(length, count)
    assert set(places) <= set(range(length))
    if length == 100:
        assert sorted(places[:3]) == [0, 49, 99]


def test_labels_are_of_the_training_size_and_made_of_larger_frames(tmp_path):
    sizes = []

    def seen(image1, image2):
        sizes.append(image1.shape[:2])
        return right(image1, image2)

    found = label(Film(3, 400, 800), seen, tmp_path, (50, 100), most=2)
    assert set(sizes) == {(100, 200)}
    assert len(found) == 2
    pair = found[1]
    assert pair.image1.shape == (50, 100, 3) and pair.image1[0, 0, 0] == 2
    assert np.allclose(pair.flow12, (10, 0)) and np.allclose(pair.flow21, (10, 0))


def test_small_frames_are_not_enlarged(tmp_path):
    assert label(Film(1, 30, 40), right, tmp_path, (64, 64), most=1)[0].flow12.shape == (30, 40, 2)


def test_a_stopped_labelling_goes_on_and_ends_in_time(tmp_path):
    calls = []

    def counted(image1, image2):
        calls.append(1)
        return right(image1, image2)

    first = label(Film(40, 20, 20), counted, tmp_path, (20, 20), most=40, seconds=0)
    assert len(first) == committee.FEWEST
    assert len(label(Film(40, 20, 20), counted, tmp_path, (20, 20), most=40)) == 40
    assert len(calls) == 2 * 40


def test_the_member_that_is_right_prevails():
    pair = Pairs(1)[0]
    found = Committee([Translation(2, 0), Translation(-6, 0)])(pair.image1, pair.image2)
    alone = Committee([Translation(2, 0)])(pair.image1, pair.image2)
    assert np.abs(found - alone)[8:-8, 8:-8].mean() < 0.2
