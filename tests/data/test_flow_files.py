import numpy as np
import pytest

from mdflow.data._flow_files import FlowFiles
from mdflow.data.io import write_flow
from mdflow.data.sample import Sample
from mdflow.errors import InputError

IMAGE = np.zeros((32, 48, 3), np.uint8)


def labelled(folder, names, files, shape=(32, 48)):
    """Each pair's forward and backward flow at half the size, which is the number of its file, from 1."""
    for number, file in enumerate(files.split(), 1):
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        write_flow(folder / file, np.full((*shape, 2), 2 * number))
    video = [Sample(name, IMAGE, IMAGE) for name in names.split()]
    found = FlowFiles(folder).labelled(video, range(len(video)), (16, 24))
    return [[flow.mean() for flow in (pair.flow12, pair.flow21) if flow is not None] for pair in found]


@pytest.mark.parametrize(
    ("names", "files", "expected"),
    [
        ("clip/000000 clip/000001 clip/000010", "10.npy 0.flo", [[2], [1]]),
        ("clip/frame_07", "flow/frame_07.png flow_backward/frame_07.png", [[1, 2]]),
        ("clip/frame_07", "flow_0007_bwd.pfm flow_0007_fwd.pfm", [[2, 1]]),
        ("0_video/a/1 1_video/b/1 1_video/c/1", "b/flow/1.flo a/flow/1.flo", [[2], [1]]),
        ("walk_backward/1", "walk_backward/1.flo", [[1]]),
    ],
)
def test_files_are_found_by_the_names_of_frames(tmp_path, names, files, expected):
    assert labelled(tmp_path, names, files) == expected


def test_a_smaller_flow_is_in_its_own_pixels(tmp_path):
    assert labelled(tmp_path, "clip/1", "1.flo", (8, 12)) == [[4]]


@pytest.mark.parametrize(
    ("names", "files", "shape", "words"),
    [
        ("a/1 b/1", "1.flo", (32, 48), "fits both the frames a/1 and b/1"),
        ("a/1", "x/a/1.flo y/a/1.flo", (32, 48), "give a folder with one of them"),
        ("a/1", "out1.flo", (32, 48), "match none of the frames"),
        ("a/1", "1.flo", (40, 48), "is 40x48, but its frames are 32x48"),
    ],
)
def test_what_might_teach_the_wrong_flow_is_refused(tmp_path, names, files, shape, words):
    with pytest.raises(InputError, match=words):
        labelled(tmp_path, names, files, shape)
