"""A copy of a video that broke off is refused, and a whole file or an unfinished recording is not."""

import re
from types import SimpleNamespace

import av
import numpy as np
import pytest
from films import blocks, encode

from mdflow.data.reading.footage import open_footage
from mdflow.data.reading.piped import PipedFootage
from mdflow.errors import InputError

FRAMES = [np.roll(blocks(96), number, 1) for number in range(30)]


def remuxed(source, path, **options):
    with av.open(str(source)) as given, av.open(str(path), "w", options=options) as made:
        stream = made.add_stream_from_template(given.streams.video[0])
        for packet in (packet for packet in given.demux() if packet.size):
            packet.stream = stream
            made.mux(packet)
    return path


def broken_off(path, filling=b""):
    content = path.read_bytes()
    kept = len(content) * 6 // 10
    kept += content[kept + 4 : kept + 8] == b"moof"  # an MP4 that ends with a whole fragment is a whole recording
    path.write_bytes(content[:kept] + filling * (len(content) - kept))
    return path


@pytest.mark.parametrize(
    ("name", "codec"),
    [("a.mkv", "mjpeg"), ("a.webm", "libvpx"), ("a.avi", "mjpeg"), ("a.flv", "flv"), ("a.wmv", "wmv2"), ("a.mov", "")],
)
def test_a_file_that_lacks_its_end_is_refused(tmp_path, name, codec):
    if codec:
        path = encode(tmp_path / name, FRAMES, codec=codec, g="1")
    else:
        path = remuxed(encode(tmp_path / "b.mov", FRAMES, g="1"), tmp_path / name, movflags="faststart")
    assert open_footage([path]).pair_count == 29
    with pytest.raises(InputError, match=f"{name} is cut off after .* Copy it again"):
        open_footage([broken_off(path)])


def test_a_download_that_has_reserved_its_room_is_refused(tmp_path):
    with pytest.raises(InputError, match="is cut off"):
        open_footage([broken_off(encode(tmp_path / "a.mkv", FRAMES, codec="mjpeg"), b"\0")])


def test_a_recording_that_states_no_size_is_read_as_far_as_it_goes(tmp_path):
    path = remuxed(encode(tmp_path / "b.mp4", FRAMES, g="1"), tmp_path / "a.mkv", live="1")
    assert 10 < open_footage([broken_off(path)]).pair_count < 25


def muxed(path, codec, times=range(30), sound=0, piped=False, tags=(), **options):
    """FRAMES at these 25ths of a second, beside so many seconds of sound; `piped`: by a writer that cannot seek."""
    with path.open("wb") as file:
        target = SimpleNamespace(write=file.write, name=path.name) if piped else file
        with av.open(target, "w", options=options) as container:
            video = container.add_stream(codec, 25, {"g": "10"}, width=96, height=80, pix_fmt="yuv420p")
            video.metadata.update(tags)
            if sound:
                audio = container.add_stream("pcm_s16le" if path.suffix == ".avi" else "aac", 44100, layout="mono")
            for time, image in zip(times, FRAMES, strict=True):
                frame = av.VideoFrame.from_ndarray(image)
                frame.pts = time
                container.mux(video.encode(frame))
            container.mux(video.encode())
            if sound:
                tone = av.AudioFrame.from_ndarray(np.full((1, 44100 * sound), 99, np.int16), "s16", "mono")
                tone.sample_rate, tone.pts = 44100, 0
                container.mux(audio.encode(tone) + audio.encode())
    return path


KINDS = {
    "a.avi": {"codec": "mpeg4"},
    "a.mxf": {"codec": "mpeg2video"},
    "a.wmv": {"codec": "wmv2"},
    "a.ivf": {"codec": "libvpx"},
    "a.flv": {"codec": "flv"},
    "a.mkv": {"codec": "mpeg4"},
    "piped.mkv": {"codec": "mpeg4", "piped": True, "tags": {"DURATION": "00:00:01.200"}},
    "fragments.mp4": {"codec": "libx264", "movflags": "frag_keyframe+empty_moov"},
    "frames.mp4": {"codec": "libx264", "movflags": "frag_every_frame"},
}


def count_piped_pairs(path, monkeypatch):
    with path.open("rb") as file:
        monkeypatch.setattr("sys.stdin", file)
        return len(list(PipedFootage().pairs()))


@pytest.mark.parametrize("filling", [b"", b"\0"], ids=["shorter", "zeros"])
@pytest.mark.parametrize("name", KINDS)
def test_a_video_that_ends_before_its_stated_duration_is_refused(tmp_path, name, filling):
    path = muxed(tmp_path / name, **KINDS[name])
    assert open_footage([path]).pair_count == 29
    with pytest.raises(InputError, match=f"{name} is cut off after"):
        open_footage([broken_off(path, filling)])


@pytest.mark.parametrize("filling", [b"", b"\0"], ids=["shorter", "zeros"])
def test_a_fragment_may_break_off_at_any_byte(tmp_path, filling):
    content = muxed(tmp_path / "a.mp4", **KINDS["frames.mp4"]).read_bytes()
    start, end = [found.start() - 4 for found in re.finditer(b"moof", content)][14:16]
    for kept in range(start + 1, end):
        (tmp_path / "b.mp4").write_bytes(content[:kept] + filling * (len(content) - kept))
        with pytest.raises(InputError, match="is cut off after"):
            open_footage([tmp_path / "b.mp4"])
    (tmp_path / "b.mp4").write_bytes(content[:end])
    assert open_footage([tmp_path / "b.mp4"]).pair_count == 15


@pytest.mark.parametrize("name", [name for name in KINDS if name != "frames.mp4"])
def test_a_pipe_that_ends_before_its_stated_duration_is_refused(tmp_path, monkeypatch, name):
    path = muxed(tmp_path / name, **KINDS[name])
    assert count_piped_pairs(path, monkeypatch) == 29
    with pytest.raises(InputError, match="The pipe is cut off after"):
        count_piped_pairs(broken_off(path), monkeypatch)


@pytest.mark.parametrize("name", ["a.avi", "a.wmv", "a.flv", "a.mkv", "fragments.mp4"])
@pytest.mark.parametrize(
    "unusual",
    [{"sound": 3}, {"times": range(50, 80)}, {"times": [*range(20), *range(20, 90, 7)]}, {"piped": True, "sound": 3}],
    ids=["longer sound", "late start", "variable rate", "no duration"],
)
def test_a_whole_video_is_read(tmp_path, monkeypatch, name, unusual):
    path = muxed(tmp_path / name, **KINDS[name] | unusual)
    assert open_footage([path]).pair_count == count_piped_pairs(path, monkeypatch) == 29


def test_an_edit_list_may_leave_frames_out(tmp_path, monkeypatch):
    whole = muxed(tmp_path / "a.mp4", "libx264")
    path = remuxed(whole, tmp_path / "b.mp4", movflags="faststart", output_ts_offset="-0.2", avoid_negative_ts="0")
    assert open_footage([path]).pair_count == count_piped_pairs(path, monkeypatch) == 24


def test_a_part_that_ffmpeg_pipes_with_the_duration_of_its_input_is_read(tmp_path, monkeypatch):
    path = muxed(tmp_path / "a.mkv", "mpeg4", piped=True, tags={"DURATION": "00:01:00.000"})
    assert open_footage([path]).pair_count == count_piped_pairs(path, monkeypatch) == 29
