"""Films from a pipe: frames as they come, and a sentence for whoever sends none."""

import os
from types import SimpleNamespace

import numpy as np
import pytest
from films import counted, encode, number_of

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
        (b"", "The pipe is empty, or holds no film that says its own size. For example: ffmpeg"),
        (np.random.default_rng(0).bytes(10000), "holds no film that says its own size"),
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
    with pytest.raises(InputError, match=r"another program writes into a pipe.*ffmpeg -i film\.mp4"):
        PipedFootage()
