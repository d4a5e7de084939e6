"""Frames of videos: the right ones in any order, turned as they should be, and damage said."""

import gc
import multiprocessing
import pickle

import av
import numpy as np
import pytest
from av.stream import Disposition
from films import counted, encode, number_of

from mdflow.data import open_dataset
from mdflow.data.decoding.video import Video
from mdflow.errors import InputError

FRAMES = [counted(number) for number in range(60)]
ORDER = np.random.default_rng(0).permutation(60).tolist()
KINDS = [
    ("a.mp4", {"g": "24", "bf": "3"}),
    ("a.mkv", {"g": "250", "bf": "2"}),
    ("a.ts", {"g": "12"}),
    ("a.webm", {"codec": "libvpx-vp9", "g": "20"}),
    ("a.mpg", {"codec": "mpeg2video", "g": "12", "bf": "2"}),
    ("a.avi", {"codec": "mpeg4", "g": "12", "bf": "2"}),
    ("b.avi", {"codec": "mjpeg"}),
]


@pytest.mark.parametrize(("name", "options"), KINDS, ids=["-".join([n, *o.values()]) for n, o in KINDS])
@pytest.mark.parametrize("remembered", [0, 2**27])
def test_random_access_gives_the_frame_asked_for(tmp_path, name, options, remembered):
    video = Video(encode(tmp_path / name, FRAMES, **options), remembered)
    assert len(video) == 60
    assert [number_of(video[number]) for number in ORDER] == ORDER


def test_no_more_is_remembered_than_asked_for(tmp_path):
    path = encode(tmp_path / "a.mp4", FRAMES, g="60")
    video = Video(path)
    size = sum(plane.buffer_size for plane in video.frame(0).planes)
    kept = []
    for remembered in (0, 5 * size, 2**27):
        video = Video(path, remembered)
        assert number_of(video[59]) == 59
        kept.append(len(video.frames))
    assert kept[:2] == [2, 5]
    assert kept[2] > 5


def test_a_variable_frame_rate_changes_nothing_but_the_times(tmp_path):
    times = np.cumsum(np.random.default_rng(1).integers(10, 200, 60))
    video = Video(encode(tmp_path / "a.mkv", FRAMES, times, g="20"), 0)
    assert [number_of(video[number]) for number in ORDER] == ORDER
    assert np.allclose(np.diff(video.seconds), np.diff(times) / 1000)


def test_a_gap_of_two_frames_is_a_variable_rate(tmp_path):
    times = np.arange(12) * 40 + (np.arange(12) >= 6) * 40
    assert Video(encode(tmp_path / "a.mkv", FRAMES[:12], times)).notes() == ["variable frame rate"]
    assert Video(encode(tmp_path / "b.mkv", FRAMES[:12], np.arange(12) * 40)).notes() == []


def test_a_video_travels_to_another_process(tmp_path):
    video = Video(encode(tmp_path / "a.mp4", FRAMES[:5]))
    assert number_of(video[3]) == 3
    assert number_of(pickle.loads(pickle.dumps(video))[4]) == 4


def read_in_worker(video, numbers, shown):
    gc.collect()
    shown.put([number_of(video[number]) for number in numbers])


def test_a_forked_worker_reads_what_its_parent_has_open(tmp_path):
    """Neither waits for the other's decoder, nor moves the other's place in the file."""
    gc.collect()  # the worker would wait for the threads of the encoders that earlier tests have left
    video = Video(encode(tmp_path / "a.mp4", FRAMES, g="12"), 0)
    forgotten = Video(video.path)
    forgotten.itself = forgotten
    assert number_of(video[20]) == number_of(forgotten[20]) == 20
    del forgotten
    fork = multiprocessing.get_context("fork")
    shown = fork.Queue()
    worker = fork.Process(target=read_in_worker, args=(video, [21, 59, 3], shown), daemon=True)
    worker.start()
    assert [number_of(video[number]) for number in (21, 22, 40)] == [21, 22, 40]
    assert shown.get(timeout=20) == [21, 59, 3]


@pytest.mark.parametrize("flips", [{}, {"hflip": True}, {"vflip": True}])
@pytest.mark.parametrize("degrees", [0, 90, 180, 270])
def test_the_flag_that_turns_and_mirrors_is_followed(tmp_path, degrees, flips):
    """The flag turns the frame counterclockwise, then mirrors it."""
    quarters = np.zeros((48, 64, 3), np.uint8)
    quarters[:24, :32], quarters[:24, 32:], quarters[24:, :32] = (200, 30, 30), (30, 200, 30), (30, 30, 200)
    path = encode(tmp_path / "a.mp4", [quarters] * 2, flag={"degrees": degrees} | flips)
    expected = np.rot90(quarters, degrees // 90)
    expected = expected[:, ::-1] if "hflip" in flips else expected[::-1] if "vflip" in flips else expected
    shown = Video(path)[0]
    assert shown.shape == expected.shape
    assert np.abs(shown.astype(int) - expected).mean() < 8


def test_what_a_flag_does_is_said(tmp_path):
    flags = [{"degrees": 90}, {"degrees": 0, "vflip": True}, {"degrees": 90, "hflip": True}, {"degrees": 0}]
    said = [Video(encode(tmp_path / f"{n}.mp4", FRAMES[:2], flag=flag)).notes() for n, flag in enumerate(flags)]
    words = [["turned by 90 degrees"], ["mirrored"], ["mirrored and turned"], []]
    assert said == [[f"{word}, as its flag says" for word in some] for some in words]


@pytest.mark.parametrize(("low", "high", "pixels"), [(30000, 31000, "gray16le"), (20000, 24000, "gray10le")])
def test_deep_gray_keeps_its_levels_alike_in_all_frames(tmp_path, low, high, pixels):
    """Thermal and microscope cameras use a small part of 16 bits: as the upper 8 they were four gray levels."""
    ramp = np.linspace(low, high, 48 * 64).reshape(48, 64)
    frames = [np.roll(ramp, 5 * number, axis=1).astype(np.uint16) for number in range(6)]
    frames[3][:] = frames[3][0, 0]  # an even frame must not change the others
    video = Video(encode(tmp_path / "a.mkv", frames, codec="ffv1", pixels=pixels))
    assert len(np.unique(video[0])) > 60
    assert np.abs(np.roll(video[0], 10, axis=1).astype(int) - video[2]).max() < 8  # ten bits are dithered
    assert np.array_equal(pickle.loads(pickle.dumps(video))[2], video[2])


def test_a_cover_before_the_film_is_passed_over(tmp_path):
    film = encode(tmp_path / "film.mp4", FRAMES[:20])
    for disposition, name in ((Disposition.attached_pic, "a.mp4"), (0, "b.mp4"), (0, "b.mkv")):
        with av.open(str(film)) as source, av.open(str(tmp_path / name), "w") as container:
            cover = container.add_stream("mjpeg", 1)
            cover.cctx.height, cover.cctx.width, cover.cctx.pix_fmt = 96, 96, "yuvj420p"
            cover.disposition = disposition
            stream = container.add_stream_from_template(source.streams.video[0])
            container.mux(cover.encode(av.VideoFrame.from_ndarray(counted(99, 96, 96), format="rgb24")))
            container.mux(cover.encode())
            for packet in source.demux(video=0):
                if packet.size:
                    packet.stream = stream
                    container.mux(packet)
        video = Video(tmp_path / name)
        assert [number_of(video[number]) for number in range(len(video))] == [*range(20)]


def test_odd_sizes_are_kept(tmp_path):
    frames = [counted(number, 37, 53) for number in range(3)]
    assert Video(encode(tmp_path / "a.mkv", frames))[1].shape == (37, 53, 3)


def test_interlaced_frames_show_one_moment(tmp_path):
    """Two fields of different moments would show as a comb: neighbouring lines that differ."""
    comb = counted(1)
    comb[1::2] = counted(2)[1::2]
    path = encode(tmp_path / "a.mpg", [comb] * 5, codec="mpeg2video", flags="+ildct+ilme", qmin="1")
    video = Video(path)
    assert video.frame(2).interlaced_frame
    image = video[2].astype(int)
    assert np.abs(np.diff(image, axis=0)).max() < 40 and number_of(video[2]) == 1


def test_a_still_scene_stands_where_interlaced_and_progressive_frames_alternate(tmp_path):
    """A line of a field must keep its place: half a line too high or low is a motion that nobody filmed."""
    rows = np.round(127 + 100 * np.sin(np.arange(48) / 5)).astype(np.uint8)
    scene = np.repeat(np.repeat(rows[:, None, None], 64, 1), 3, 2)
    path = encode(tmp_path / "a.mpg", [scene] * 10, codec="mpeg2video", flags="+ildct+ilme", qmin="1", g="1")
    content, place = bytearray(path.read_bytes()), 0
    for number in range(10):
        place = content.index(b"\0\0\1\xb5\x8f", place + 1)  # a picture's coding extension; its progressive_frame
        content[place + 8] |= 0x80 if number % 2 else 0
    path.write_bytes(content)
    video = Video(path)
    assert [video.frame(number).interlaced_frame for number in range(4)] == [True, False, True, False]
    assert np.abs(video[4].astype(int) - video[5]).mean() < 4  # half a line makes 6


def test_a_damaged_frame_is_said_and_the_rest_read(tmp_path):
    path = encode(tmp_path / "a.avi", FRAMES, codec="mjpeg")
    content = bytearray(path.read_bytes())
    place = content.index(b"movi")
    for _ in range(21):
        place = content.index(b"00dc", place + 1)
    length = int.from_bytes(content[place + 4 : place + 8], "little")
    content[place + 8 : place + 8 + length] = bytes(length)
    path.write_bytes(content)
    video = Video(path, 0)
    with pytest.raises(InputError, match=r"Frame 20 of .*a\.avi does not decode"):
        video[20]
    assert [number_of(video[number]) for number in (19, 21, 59)] == [19, 21, 59]


def test_a_file_that_breaks_off_gives_the_frames_it_has(tmp_path):
    path = encode(tmp_path / "a.ts", FRAMES, g="10")
    content = path.read_bytes()
    path.write_bytes(content[: len(content) // 2])
    video = Video(path)
    assert 10 < len(video) < 50 and number_of(video[5]) == 5


def half(path):
    path.write_bytes(path.read_bytes()[: path.stat().st_size // 2])


def torn(path):
    """What lies behind the only key frame of a transport stream."""
    path.write_bytes(path.read_bytes()[188 * 20 :])


BAD_VIDEOS = [
    ("text.mp4", lambda path: path.write_text("no video"), "cannot be opened as a video"),
    ("empty.mp4", lambda path: path.write_bytes(b""), "cannot be opened as a video"),
    ("cut.mp4", lambda path: half(encode(path, FRAMES)), "has no index: it was cut off"),
    ("one.mp4", lambda path: encode(path, FRAMES[:1]), r"has 1 frame\(s\); a pair 1 apart needs more"),
    (
        "torn.ts",
        lambda path: torn(encode(path, FRAMES, g="60", sc_threshold="0")),
        "No frame of .* decodes: .* ends before its first key",
    ),
]


@pytest.mark.parametrize(("name", "make", "sentence"), BAD_VIDEOS, ids=[row[0] for row in BAD_VIDEOS])
def test_a_bad_video_is_said(tmp_path, name, make, sentence):
    make(tmp_path / name)
    with pytest.raises(InputError, match=sentence):
        open_dataset(tmp_path / name)


def test_a_folder_of_videos_leaves_the_bad_ones_out_and_lists_them(tmp_path, caplog):
    for number, name in enumerate(("a.mp4", "b.mkv")):
        encode(tmp_path / name, FRAMES[10 * number : 10 * number + 4])
    for name, make, _ in BAD_VIDEOS:
        make(tmp_path / name)
    dataset = open_dataset(tmp_path)
    assert {path.name for path in dataset.left_out} == {row[0] for row in BAD_VIDEOS}
    assert len(caplog.records) == len(BAD_VIDEOS)
    samples = [dataset[index] for index in range(len(dataset))]
    shown = [(number_of(sample.image1), number_of(sample.image2)) for sample in samples]
    assert shown == [(0, 1), (1, 2), (2, 3), (10, 11), (11, 12), (12, 13)]
    assert samples[3].name == "b/000000"


def test_videos_that_differ_in_their_suffix_alone_are_named_by_it(tmp_path):
    (tmp_path / "more").mkdir()
    for name in ("a.mp4", "a.mkv", "more/a.mp4"):
        encode(tmp_path / name, FRAMES[:2])
    assert {sample.name for sample in open_dataset(tmp_path)} == {"a.mp4/000000", "a.mkv/000000", "more/a/000000"}


def test_a_folder_of_bad_videos_only_is_an_error(tmp_path):
    (tmp_path / "a.mp4").write_text("no video")
    with pytest.raises(InputError, match=r"gives no pair of frames: .*a\.mp4 cannot be opened"):
        open_dataset(tmp_path)


def test_few_files_are_open_at_once(tmp_path, monkeypatch):
    monkeypatch.setattr("mdflow.data.datasets.videos.OPEN_AT_ONCE", 2)
    for name in "abc":
        encode(tmp_path / f"{name}.mp4", FRAMES[:2])
    dataset = open_dataset(tmp_path)
    for index in (0, 1, 2, 0):
        assert number_of(dataset[index].image2) == 1
    assert sum("container" in vars(clip.video) for clip in dataset.clips) == 2
