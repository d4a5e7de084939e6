import cv2
import numpy as np
import pytest
from pictures import texture

from mdflow.data import open_datasets
from mdflow.data.flow_files import FlowFiles
from mdflow.data.flow_fit import contradicted
from mdflow.data.io import write_flow, write_image
from mdflow.data.sample import Sample
from mdflow.errors import InputError

IMAGE = np.zeros((32, 48, 3), np.uint8)


def labelled(folder, names, files, shape=(32, 48)):
    """Each pair's forward and backward flow, which is the number of its file, from 1."""
    for number, file in enumerate(files.split(), 1):
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        write_flow(folder / file, np.full((*shape, 2), number))
    video = [Sample(name, IMAGE, IMAGE) for name in names.split()]
    found = FlowFiles(folder).labelled(video, range(len(video)))
    return [[flow.mean() for flow in (pair.flow12, pair.flow21) if flow is not None] for pair in found]


@pytest.mark.parametrize(
    ("names", "files", "expected"),
    [
        ("clip/000000 clip/000001 clip/000010", "10.npy 0.flo", [[2], [1]]),
        ("clip/frame_07", "flow/frame_07.png flow_backward/frame_07.png", [[1, 2]]),
        ("clip/frame_07", "flow_0007_bwd.pfm flow_0007_fwd.pfm", [[2, 1]]),
        ("0_video/a/1 1_video/b/1 1_video/c/1", "b/flow/1.flo a/flow/1.flo", [[2], [1]]),
        ("walk_backward/1", "walk_backward/1.flo", [[1]]),
        ("a/0 a/1", "0000_pred.flo 0001_pred.flo 0001_pred_bwd.flo 0000_pred_bwd.flo", [[1, 4], [2, 3]]),
        ("a/img_1", "out1.flo", [[1]]),
        ("a/left_1 a/right_1", "left_1_pred.flo", [[1]]),
        ("a/1 b/1", "b_1.flo a_1.flo", [[2], [1]]),
        ("a/0 a/1", "0_to_1.flo 1_to_2.flo", [[1], [2]]),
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
        ("a/1", "out7.flo", (32, 48), "match none of the frames"),
        ("a/left_1", "right_1.flo", (32, 48), "match none of the frames"),
        ("a/1", "1.flo", (40, 48), "is 40x48, but its frames are 32x48"),
    ],
)
def test_what_might_teach_the_wrong_flow_is_refused(tmp_path, names, files, shape, words):
    with pytest.raises(InputError, match=words):
        labelled(tmp_path, names, files, shape)


SHAKY = np.array([(8, 3), (14, 5), (9, 8), (16, 6), (10, 4), (13, 10), (5, 7), (11, 5)])
EVEN = np.arange(8)[:, None] * (3, 1)


def pan(corners, first=0):
    """Pairs of views of one scene, and the flow of each."""
    scene = (texture(80, 112)[0].permute(1, 2, 0) * 255).byte().numpy()
    frames = [scene[y : y + 64, x : x + 80].copy() for x, y in corners]
    return [Sample(f"a/{first + k}", *frames[k : k + 2]) for k in range(7)], -np.diff(corners, axis=0)


def write_all(folder, flows, first, suffix=""):
    for number, flow in enumerate(flows, first):
        write_flow(folder / f"{number}{suffix}.flo", np.full((64, 80, 2), flow))


@pytest.mark.parametrize("corners", [SHAKY, EVEN])
@pytest.mark.parametrize(("frames", "forward", "backward"), [(0, 0, 0), (0, 1, 1), (1, 0, 0), (0, 0, 1), (3, 0, 0)])
def test_each_pair_gets_its_own_flow_however_the_files_count(tmp_path, caplog, corners, frames, forward, backward):
    video, flows = pan(corners, frames)
    write_all(tmp_path, flows, forward)
    write_all(tmp_path, -flows, backward, "_bwd")
    files = FlowFiles(tmp_path)
    for place, flow in enumerate(flows):
        (pair,) = files.labelled(video, [place])
        assert (pair.flow12 == flow).all() and (pair.flow21 == -flow).all()
    assert len(caplog.messages) == caplog.text.count("are numbered") == (forward != frames) + (backward != frames)


def test_a_missing_first_file_moves_no_other(tmp_path, caplog):
    video, flows = pan(SHAKY)
    write_all(tmp_path, [*flows[1:], (0, 0)], 1)
    files = FlowFiles(tmp_path)
    assert not list(files.labelled(video, [0]))
    assert (next(files.labelled(video, [1])).flow12 == flows[1]).all() and not caplog.text


@pytest.mark.parametrize(
    ("spoil", "words"),
    [
        (lambda flows: -flows, "the opposite way"),
        (lambda flows: flows * (1, -1), "y points up"),
        (lambda flows: flows[:, ::-1], "swapped"),
        (lambda flows: flows * 2, "2 times as long"),
        (lambda flows: flows / 20, "0.05 times as long"),
        (lambda flows: np.roll(flows, 3, axis=0), "of other frames"),
    ],
)
@pytest.mark.parametrize("backward", [False, True])
def test_flow_that_does_not_fit_its_frames_is_refused_with_the_cause(tmp_path, spoil, words, backward):
    video, flows = pan(SHAKY)
    write_all(tmp_path, flows if backward else spoil(flows), 0)
    write_all(tmp_path, -spoil(flows) if backward else -flows, 0, "_bwd")
    with pytest.raises(InputError, match=f"The {'backward ' * backward}flow files .* do not fit their frames.*{words}"):
        FlowFiles(tmp_path).check(video)


def test_files_that_are_refused_are_used_as_named_if_the_check_is_off(tmp_path):
    video, flows = pan(SHAKY)
    write_all(tmp_path, -flows, 0)
    with pytest.raises(InputError, match="give --set check_labels=false"):
        FlowFiles(tmp_path).check(video)
    found = FlowFiles(tmp_path, are_checked=False).labelled(video, range(7))
    assert np.array_equal([pair.flow12[0, 0] for pair in found], -flows)


def test_the_true_flow_under_drifting_fog_is_taken_although_dis_follows_the_fog(tmp_path):
    scene = (texture(120, 200)[0].permute(1, 2, 0) * 40).numpy()
    fog = cv2.resize(np.random.default_rng(0).uniform(0, 210, (8, 12)), (200, 120), interpolation=cv2.INTER_CUBIC)
    frames = [scene[:96, 3 * k :][:, :128] + fog[3 * k :][:96, :128, None] for k in range(5)]
    frames = [frame.clip(0, 255).astype(np.uint8) for frame in frames]
    video, flow = [Sample(f"a/{k}", *frames[k : k + 2]) for k in range(4)], np.full((96, 128, 2), (-3, 0), np.float32)
    for number in range(4):
        write_flow(tmp_path / f"{number}.flo", flow)
    (pair,) = FlowFiles(tmp_path).labelled(video, [0])
    assert contradicted(pair) is not None and (pair.flow12 == flow).all()


@pytest.mark.parametrize("sign", [1, -1])
def test_ground_truth_of_ones_own_is_refused_for_training_if_it_is_reversed(tmp_path, sign):
    video, flows = pan(SHAKY)
    for number, frame in enumerate([video[0].image1, *(pair.image2 for pair in video)]):
        write_image(tmp_path / f"{number}.png", frame)
    write_all(tmp_path, sign * flows, 0)
    if sign > 0:
        assert len(open_datasets([str(tmp_path)], labelled=True)) == 7
    else:
        with pytest.raises(InputError, match="do not fit their frames in 6 of 6 checked pairs: it points the opposite"):
            open_datasets([str(tmp_path)], labelled=True)
