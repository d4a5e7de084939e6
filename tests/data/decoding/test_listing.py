"""Films whose time stamps do not tell their frames: those that FFmpeg decodes come, each in its place."""

from contextlib import suppress

import av
import numpy as np
import pytest
from films import counted, encode, number_of
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from mdflow.data.decoding.video import Video
from mdflow.errors import InputError

FRAMES = [counted(number) for number in range(120)]


def decoded(path):
    """What FFmpeg gives when it decodes the whole file: the numbers that the frames show, None for a damaged one."""
    shown = []
    with av.open(str(path)) as container:
        container.streams.video[0].cctx.thread_count = 1  # as threads are, so is what it calls damaged
        for packet in container.demux(video=0):
            packet.is_corrupt = False
            with suppress(av.error.FFmpegError):
                shown += [
                    None if one.is_corrupt else number_of(one.to_ndarray(format="rgb24")) for one in packet.decode()
                ]
    return shown


def number_at(video, number):
    """The number that a frame shows, None for a damaged one."""
    try:
        return number_of(video[number])
    except InputError:
        return None


def check(path, expected):
    """The frames are those expected, in order, and at random, with and without memory."""
    assert decoded(path) == expected
    for remembered in (0, 2**27):
        video = Video(path, remembered)
        assert len(video) == len(expected)
        order = np.random.default_rng(0).permutation(len(expected)).tolist()
        for numbers in (range(len(expected)), order):
            assert [number_at(video, number) for number in numbers] == [expected[number] for number in numbers]
    assert (np.diff(video.seconds) > 0).all()


def joined(path, *parts):
    path.write_bytes(b"".join(part.read_bytes() for part in parts))
    return path


@pytest.mark.parametrize("rate", [25, 30])
@pytest.mark.parametrize(("name", "codec"), [("a.ts", "libx264"), ("a.ts", "mpeg2video"), ("a.mpg", "mpeg2video")])
def test_the_clock_begins_anew_in_joined_streams(tmp_path, name, codec, rate):
    one = encode(tmp_path / f"1{name}", FRAMES[:24], codec=codec, g="6", bf="0")
    two = encode(tmp_path / f"2{name}", FRAMES[24:60], codec=codec, rate=rate, g="12", bf="2")
    check(joined(tmp_path / name, one, two), [*range(60)])
    check(joined(tmp_path / name, two, one, two), [*range(24, 60), *range(24), *range(24, 60)])


PARTS = st.fixed_dictionaries(
    {
        "codec": st.sampled_from(["libx264", "mpeg2video"]),
        "rate": st.sampled_from([24, 25, 50]),
        "g": st.sampled_from(["1", "5", "12"]),
        "bf": st.sampled_from(["0", "2"]),
    }
)


@settings(max_examples=12, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.lists(st.tuples(PARTS, st.integers(13, 30)), min_size=1, max_size=3), st.floats(0, 0.5))
@example([({"codec": "mpeg2video", "rate": 50, "g": "1", "bf": "0"}, 13)], 0.5)
def test_whatever_is_joined_gives_the_frames_that_decode(tmp_path, parts, lost):
    """The beginning may be missing up to any frame; all parts have one codec, as a stream cannot change it."""
    content, first = b"", 0
    for options, count in parts:
        options = options | {"codec": parts[0][0]["codec"]}
        part = encode(tmp_path / "part.ts", FRAMES[first : first + count], **options).read_bytes()
        content, first = content + part[0 if first else int(lost * len(part)) // 188 * 188 :], first + count
    (tmp_path / "a.ts").write_bytes(content)
    try:
        expected = decoded(tmp_path / "a.ts")
    except av.error.EOFError:  # too little is left for FFmpeg to open
        with pytest.raises(InputError, match="cannot be opened as a video"):
            Video(tmp_path / "a.ts")
    else:
        check(tmp_path / "a.ts", expected)


def test_joined_streams_last_as_long_as_their_parts(tmp_path):
    one = encode(tmp_path / "1.ts", FRAMES[:50], g="6", bf="0")
    seconds = Video(joined(tmp_path / "a.ts", one, one, one)).seconds
    assert seconds[-1] - seconds[0] == pytest.approx(149 / 25, abs=0.01)


@pytest.mark.parametrize("codec", ["libx264", "libx265", "mpeg2video"])
def test_a_recording_begins_at_its_first_key_frame(tmp_path, codec):
    options = {"x265-params": "keyint=12:log-level=0"} if codec == "libx265" else {"g": "12", "bf": "2"}
    path = encode(tmp_path / "a.ts", FRAMES[:60], codec=codec, **options)
    content = path.read_bytes()
    path.write_bytes(content[len(content) // 5 // 188 * 188 :])
    expected = decoded(path)
    assert 12 <= expected[0] <= 24
    check(path, [*range(expected[0], 60)])


@pytest.mark.parametrize(("name", "block"), [("a.ts", 188), ("a.mpg", 2048)])
def test_what_was_lost_within_a_recording_is_no_frame(tmp_path, name, block):
    scenes = np.random.default_rng(0).integers(0, 256, (60, 48, 64, 3), np.uint8)
    scenes[:, 16:32] = [frame[16:32] for frame in FRAMES[:60]]
    path = encode(tmp_path / name, scenes, codec="mpeg2video", g="24", bf="0", qmin="2", qmax="2")
    content = path.read_bytes()
    middle = len(content) // 2 // block * block
    path.write_bytes(content[:middle] + content[middle + len(content) // 10 // block * block :])
    expected = decoded(path)
    assert 40 < len(expected) < 59 and expected.count(None) < 2  # the frame in which the gap begins
    check(path, expected)


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("a.h264", {"g": "12", "bf": "2"}),
        ("a.hevc", {"codec": "libx265", "x265-params": "keyint=12:log-level=0"}),
        ("a.m1v", {"codec": "mpeg1video", "g": "12"}),
        ("a.avi", {"g": "12", "bf": "3"}),
        ("a.mjpeg", {"codec": "mjpeg"}),
    ],
)
def test_files_without_times_or_with_those_of_coding(tmp_path, name, options):
    path = encode(tmp_path / name, FRAMES[:60], **options)
    check(path, [*range(60)])
    assert Video(path).seconds[-1] - Video(path).seconds[0] == pytest.approx(59 / 25, rel=0.05)


def rewritten(path, new, change, codec=None):
    """The film's packets in a new file; change(data, number) gives the chunks that stand in for a packet."""
    with av.open(str(path)) as old, av.open(str(new), "w") as container:
        source = old.streams.video[0]
        stream = container.add_stream_from_template(source)
        if codec:
            stream.cctx.codec_tag = codec
        for number, packet in enumerate(packet for packet in old.demux(source) if packet.size):
            changed = av.Packet(change(bytes(packet), number))
            changed.time_base, changed.pts, changed.dts = packet.time_base, packet.pts, packet.dts
            changed.stream, changed.is_keyframe = stream, packet.is_keyframe
            container.mux(changed)
    return new


@pytest.mark.parametrize("ending", ["webm", "mkv", "avi", "ivf"])
def test_frames_of_vp8_that_are_not_shown_do_not_count(tmp_path, ending):
    """The encoder writes some for others to refer to; the fifth bit of the first byte is then 0."""
    hidden = (7, 20, 45)
    path = encode(tmp_path / f"all.{ending}", FRAMES[:60], codec="libvpx", g="30")
    path = rewritten(
        path, tmp_path / f"a.{ending}", lambda data, n: bytes([data[0] & ~16]) + data[1:] if n in hidden else data
    )
    check(path, [number for number in range(60) if number not in hidden])


def test_packed_frames_of_an_avi_come_in_order(tmp_path):
    """DivX and Xvid put a B-frame into one chunk with the frame after it; the next chunk then says "nothing new"."""
    path = encode(tmp_path / "a.mp4", FRAMES[:60], codec="mpeg4", g="12", bf="1", b_strategy="0")
    with av.open(str(path)) as container:
        header = container.streams.video[0].cctx.extradata
        coded = [(bytes(packet), packet.pts) for packet in container.demux(video=0) if packet.size]
    chunks, number = [], 0
    while number < len(coded):
        (data, time), following = coded[number], coded[number + 1 : number + 2]
        packed = bool(following) and following[0][1] < time
        chunks += [data + following[0][0], b"\0\0\1\xb6\x50\x7f"] if packed else [data]
        number += 1 + packed
    chunks[0] = header + b"\0\0\1\xb2DivX503b1393p" + chunks[0]
    with av.open(str(tmp_path / "a.avi"), "w") as container:
        stream = container.add_stream("mpeg4", 25)
        stream.cctx.height, stream.cctx.width, stream.cctx.pix_fmt, stream.cctx.codec_tag = (
            48,
            64,
            "yuv420p",
            "XVID",
        )
        container.start_encoding()
        for number, data in enumerate(chunks):
            packet = av.Packet(data)
            packet.stream, packet.time_base, packet.pts, packet.dts = stream, stream.time_base, number, number
            packet.is_keyframe = number == 0
            container.mux(packet)
    assert len(chunks) == 60
    check(tmp_path / "a.avi", [*range(60)])
