import numpy as np
import pytest
from PIL import Image

from mdflow.data.decoding.endings import IMAGE_SUFFIXES
from mdflow.data.io import write_image
from mdflow.data.reading.footage import open_footage
from mdflow.errors import InputError
from mdflow.inference.outputs.results import VideoFile


@pytest.fixture
def frames(tmp_path):
    """Twelve small frames, frame n of brightness n, in a folder."""
    for number in range(12):
        write_image(tmp_path / f"frame{number}.png", np.full((6, 8, 3), number, np.uint8))
    return tmp_path


def brightness_of(footage):
    return [(name, int(frame1.max()), int(frame2.max())) for name, frame1, frame2 in footage.pairs()]


def test_a_folder_gives_its_frames_in_natural_order(frames):
    pairs = brightness_of(open_footage([frames]))
    assert pairs[0] == ("frame0", 0, 1)
    assert pairs[-1] == ("frame10", 10, 11)
    assert len(pairs) == 11


def test_images_give_pairs_in_the_order_given(frames):
    footage = open_footage([frames / "frame5.png", frames / "frame2.png"])
    assert brightness_of(footage) == [("frame5", 5, 2)]
    assert footage.rate is None


def test_a_video_gives_its_frames_and_rate(tmp_path):
    video = VideoFile(tmp_path / "clip.mp4", 30)
    for number in range(4):
        video.write("", np.full((32, 48, 3), 60 * number, np.uint8))
    video.close()
    footage = open_footage([tmp_path / "clip.mp4"])
    assert footage.rate == pytest.approx(30)
    pairs = list(footage.pairs())
    assert [name for name, _, _ in pairs] == ["000000", "000001", "000002"]
    assert [round(float(frame2.mean()) / 60) for _, _, frame2 in pairs] == [1, 2, 3]


def test_one_broken_frame_among_many_is_left_out_and_listed(frames):
    (frames / "frame5.png").write_bytes(b"broken")
    footage = open_footage([frames])
    assert [name for name, _, _ in footage.pairs()] == [f"frame{n}" for n in (0, 1, 2, 3, 6, 7, 8, 9, 10)]
    assert len(footage.unreadable) == 1
    assert "frame5.png" in footage.unreadable[0]


def test_more_than_a_tenth_of_broken_frames_stops(frames):
    for number in (5, 7):
        (frames / f"frame{number}.png").write_bytes(b"broken")
    with pytest.raises(InputError, match=r"^More than a tenth .* The first: \S*frame5\.png[^/]*$"):
        list(open_footage([frames]).pairs())


def test_a_long_video_leaves_no_frames_behind(tmp_path):
    video = VideoFile(tmp_path / "clip.mp4", 25)
    for _ in range(20):
        video.write("", np.zeros((32, 48, 3), np.uint8))
    video.close()
    footage = open_footage([tmp_path / "clip.mp4"])
    assert len(list(footage.pairs())) == 19
    assert len(footage.frames.frames) <= 2


def test_a_pair_is_named_after_its_first_frame_alone(tmp_path):
    for side in ("left", "right"):
        (tmp_path / side).mkdir()
        write_image(tmp_path / side / "1.png", np.zeros((4, 5, 3), np.uint8))
    assert open_footage([tmp_path / "left/1.png", tmp_path / "right/1.png"]).names == ["1", "1"]


def test_a_folder_of_videos_is_told_to_give_one(tmp_path):
    (tmp_path / "clip.mp4").touch()
    with pytest.raises(InputError, match=r"holds no images; .* give one of them, such as .*clip\.mp4"):
        open_footage([tmp_path])


def test_images_as_a_shell_lists_them_are_taken_by_number(frames):
    footage = open_footage(sorted(frames.iterdir(), key=str))
    assert [name for name, _, _ in footage.pairs()] == [f"frame{number}" for number in range(11)]
    assert "by number" in footage.notes[0]


def test_an_order_that_somebody_chose_stays(frames):
    chosen = [frames / f"frame{number}.png" for number in (7, 2, 11, 3)]
    footage = open_footage(chosen)
    assert footage.names == ["frame7", "frame2", "frame11", "frame3"]
    assert "as given" in footage.notes[0]


@pytest.mark.parametrize("pattern", ["frame*.png", "frame%d.png"])
def test_a_pattern_that_no_shell_replaced_is_followed(frames, pattern):
    assert len(list(open_footage([frames / pattern]).pairs())) == 11


def test_two_cameras_in_one_folder_are_two_films(tmp_path):
    for name in ("left_1", "left_2", "left_3", "right_1", "right_2", "right_3"):
        write_image(tmp_path / f"{name}.png", np.zeros((4, 5, 3), np.uint8))
    footage = open_footage([tmp_path])
    assert [name for name, _, _ in footage.pairs()] == ["left_1", "left_2", "right_1", "right_2"]
    assert footage.pair_count == 4 and "2 videos" in footage.notes[0]


def test_frames_of_several_folders_are_films_of_their_own(tmp_path):
    paths = [tmp_path / camera / f"{number}.png" for camera in ("a", "b") for number in (1, 2, 3)]
    for path in paths:
        path.parent.mkdir(exist_ok=True)
        write_image(path, np.zeros((4, 5, 3), np.uint8))
    assert [name for name, _, _ in open_footage(paths).pairs()] == ["a/1", "a/2", "b/1", "b/2"]


def test_what_a_shell_lists_beside_the_images_is_left_out(frames):
    (frames / "notes.txt").touch()
    (frames / "masks").mkdir()
    footage = open_footage(sorted(frames.iterdir(), key=str))
    assert footage.pair_count == 11 and "Left out masks, notes.txt" in " ".join(footage.notes)


def test_images_of_a_folder_each_are_taken_as_given(tmp_path):
    """As a page in the browser keeps what is dropped on it."""
    paths = []
    for number, folder in enumerate("cab"):
        (tmp_path / folder).mkdir()
        paths.append(tmp_path / folder / f"frame{number}.png")
        write_image(paths[-1], np.full((8, 8, 3), number, np.uint8))
    assert [names for names, *_ in open_footage(paths).pairs()] == ["frame0", "frame1"]


@pytest.mark.parametrize("ending", sorted({*IMAGE_SUFFIXES, ".pbm", ".gif"} - {".exr"}))
def test_a_folder_of_any_format_that_is_read_has_frames(tmp_path, ending):
    for number in range(3):
        image = Image.new("1" if ending == ".pbm" else "L", (8, 6), "white" if number else "black")
        image.save(tmp_path / f"{number}{ending}", "BMP" if ending == ".dib" else None)
    assert brightness_of(open_footage([tmp_path])) == [("0", 0, 255), ("1", 255, 255)]
