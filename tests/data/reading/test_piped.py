"""Films from a pipe: frames as they come, and a sentence for whoever sends none."""

import os
from types import SimpleNamespace

import av
import numpy as np
import pytest
from films import counted, encode, number_of

from mdflow.data.decoding.video import Video
from mdflow.data.reading.choice import Choice
from mdflow.data.reading.piped import PipedFootage
from mdflow.errors import InputError


@pytest.fixture
def pipe(monkeypatch):
    """The writing end of a pipe whose other end is standard input."""
    reading, writing = os.pipe()
    monkeypatch.setattr("sys.stdin", SimpleNamespace(fileno=lambda: reading, isatty=lambda: False))
    with open(writing, "wb", buffering=0) as end:  # noqa: PTH123 (a number, no path)
        yield end
    os.close(reading)


def y4m(numbers, height=16, width=64, rate=10):
    """Counted frames as ffmpeg -f yuv4mpegpipe writes them."""
    head = f"YUV4MPEG2 W{width} H{height} F{rate}:1 Ip A1:1 C444\n".encode()
    planes = [
        counted(number, height, width)[..., 0].tobytes() + bytes([128]) * (2 * height * width) for number in numbers
    ]
    return head + b"".join(b"FRAME\n" + plane for plane in planes)


def shown(pairs):
    return [(name, number_of(frame1), number_of(frame2)) for name, frame1, frame2 in pairs]


def test_a_title_in_an_old_code_page_does_not_matter(pipe, tmp_path):
    content = encode(tmp_path / "a.mkv", [counted(number) for number in range(2)]).read_bytes()
    assert b"Lavf" in content
    pipe.write(content.replace(b"Lavf", b"Caf\xe9"))
    pipe.close()
    assert shown(PipedFootage().pairs()) == [("000000", 0, 1)]


def test_a_pair_comes_as_soon_as_its_second_frame(pipe):
    pipe.write(y4m(range(3)))
    footage = PipedFootage()
    assert (footage.rate, footage.pair_count) == (10, None)
    pairs = footage.pairs()
    assert shown([next(pairs), next(pairs)]) == [("000000", 0, 1), ("000001", 1, 2)]
    pipe.write(y4m([3]).partition(b"\n")[2])
    assert shown([next(pairs)]) == [("000002", 2, 3)]
    pipe.close()
    assert list(pairs) == []


def test_chosen_pairs_of_a_pipe(pipe):
    pipe.write(y4m(range(12)))
    pipe.close()
    footage = PipedFootage()
    first, end = footage.frames_before(0.2), footage.frames_before(0.9, at_it_too=True)
    assert (first, end) == (2, 10) == (footage.frames_before(2), footage.frames_before(9, at_it_too=True))
    footage.choice = Choice(first, end, step=2, every=3)
    assert shown(footage.pairs()) == [("000002", 2, 4), ("000005", 5, 7)]


def test_a_film_that_is_coded_comes_through_a_pipe_too(pipe, tmp_path):
    path = encode(tmp_path / "a.ts", [counted(number) for number in range(20)], g="5")
    pipe.write(path.read_bytes())
    pipe.close()
    assert shown(PipedFootage().pairs()) == [(f"{number:06d}", number, number + 1) for number in range(19)]


@pytest.mark.parametrize(
    ("content", "sentence"),
    [
        (b"", "The pipe is empty, or holds no video that says its own size. For example: ffmpeg"),
        (np.random.default_rng(0).bytes(10000), "holds no video that says its own size"),
        (y4m([]), "gave 0 frame"),
        (y4m([1]), r"gave 1 frame\(s\); flow needs two or more"),
    ],
    ids=["empty", "raw", "head", "one"],
)
def test_a_pipe_without_two_frames_is_said(pipe, content, sentence):
    pipe.write(content)
    pipe.close()
    with pytest.raises(InputError, match=sentence):
        PipedFootage()


def test_a_pipe_that_ends_before_what_is_asked_for(pipe):
    pipe.write(y4m(range(4)))
    pipe.close()
    footage = PipedFootage()
    footage.choice = Choice(first=8)
    with pytest.raises(InputError, match="ended before the first pair that is asked for"):
        list(footage.pairs())


def test_a_terminal_is_no_pipe(monkeypatch):
    monkeypatch.setattr("sys.stdin", SimpleNamespace(isatty=lambda: True))
    with pytest.raises(InputError, match=r"another program writes into a pipe.*ffmpeg -i clip\.mp4"):
        PipedFootage()


@pytest.mark.parametrize(
    ("form", "codec", "pixels"),
    [
        ("h264", "libx264", "yuv420p"),
        ("hevc", "libx265", "yuv420p"),
        ("mpeg2video", "mpeg2video", "yuv420p"),
        ("m4v", "mpeg4", "yuv420p"),
        ("mpjpeg", "mjpeg", "yuvj420p"),
        ("image2pipe", "ppm", "rgb24"),
        ("image2pipe", "bmp", "gray"),
        ("image2pipe", "mjpeg", "yuvj420p"),
        ("apng", "apng", "rgb24"),
        ("gif", "gif", "rgb8"),
    ],
)
def test_streams_without_a_container(pipe, tmp_path, form, codec, pixels):
    with av.open(str(tmp_path / "film"), "w", form) as container:
        stream = container.add_stream(codec, 25, width=64, height=16, pix_fmt=pixels)
        for number in range(6):
            container.mux(stream.encode(av.VideoFrame.from_ndarray(counted(number, 16))))
        container.mux(stream.encode())
    pipe.write((tmp_path / "film").read_bytes())
    pipe.close()
    expected = [(f"{number:06d}", number, number + 1) for number in range(5)]
    assert shown(PipedFootage().pairs()) == expected
    if form == "mpjpeg":  # as saved from a network camera
        video = Video(tmp_path / "film", remembered=0)
        assert [number_of(video[number]) for number in (4, 1, 5, 0)] == [4, 1, 5, 0]


def test_a_pair_lasts_as_long_as_the_pipe_says(pipe, tmp_path):
    pipe.write(encode(tmp_path / "a.mkv", [counted(number) for number in range(4)], [0, 40, 160, 200]).read_bytes())
    pipe.close()
    footage = PipedFootage()
    assert [footage.timing.lasted for _ in footage.pairs()] == pytest.approx([0.04, 0.12, 0.04])
