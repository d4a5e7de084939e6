"""A copy of a video that broke off is refused, and a whole file or an unfinished recording is not."""

import av
import numpy as np
import pytest
from films import blocks, encode

from mdflow.data.reading.footage import open_footage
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


@pytest.mark.parametrize(("name", "options"), [("a.mkv", {"live": "1"}), ("a.mp4", {"movflags": "frag_keyframe"})])
def test_a_recording_that_states_no_size_is_read_as_far_as_it_goes(tmp_path, name, options):
    path = remuxed(encode(tmp_path / "b.mp4", FRAMES, g="1"), tmp_path / name, **options)
    assert 10 < open_footage([broken_off(path)]).pair_count < 25
