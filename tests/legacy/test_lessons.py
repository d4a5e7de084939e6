"""What adaptation learns beside the labels of a committee."""

import numpy as np
import pytest

from mdflow.config import AdaptConfig
from mdflow.data.sample import Sample
from mdflow.legacy._fine_tuning.footage import lessons


class Film:
    """Frames in which all moves by 3 pixels to the right, with labels that say 4."""

    name = "film"

    def __len__(self):
        return 16

    def __getitem__(self, index):
        image = np.random.default_rng(index).integers(0, 256, (64, 96, 3), np.uint8)
        return Sample(str(index), np.roll(image, -3, 1), image, flow12=np.tile(np.float32([4, 0]), (64, 96, 1)))


def lessons_of(**changes):
    data = {"cache": False, "frame": (64, 96), "synthetic": {"length": 8, "texture_count": 4}}
    return lessons(Film(), AdaptConfig.model_validate({"data": data} | changes))


def test_the_footage_its_moved_frames_and_synthetic_scenes_have_their_shares():
    learned = lessons_of(scenes=0.2, moved=0.25)
    assert np.divide(learned.shares, len(learned)) == pytest.approx([0.6, 0.2, 0.2], abs=0.03)


def test_moved_frames_are_as_their_labels_say():
    learned = lessons_of(scenes=0, moved=0.5)
    labelled, moved = learned[0], learned[len(learned) // 2]
    assert labelled.visible1 is None
    assert np.array_equal(moved.image1[:, :-4], moved.image2[:, 4:])
    assert np.allclose(moved.flow12, (4, 0))
    assert moved.visible1[:, 1:-5].all()
    assert not moved.visible1[:, -4:].any()


def test_either_can_be_left_out():
    assert [one.name for one in lessons_of(scenes=0, moved=0).datasets] == ["film"]
    assert [one.name for one in lessons_of(moved=0).datasets] == ["film", "synthetic"]
