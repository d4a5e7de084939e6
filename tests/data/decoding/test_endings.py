import av
import numpy as np
import pytest
from films import counted, encode

from mdflow.data import open_dataset
from mdflow.data.decoding.endings import VIDEO_ENDINGS, VIDEO_SUFFIXES

NO_FILM = {"avif", "heic", "heif", "ism", "isma", "m4a", "m4b", "mka", "mks", "mpo", "wma"}  # stills, lists, sound


def endings_of(container):
    """What FFmpeg calls such files, whether it reads or writes them."""
    found = set()
    for mode in "rw":
        try:
            found |= av.format.ContainerFormat(container, mode).extensions
        except ValueError:  # it only reads, or only writes, the format
            continue
    return found


@pytest.mark.parametrize("container", VIDEO_ENDINGS)
def test_every_ending_of_a_container_that_opens_is_known(container):
    assert {f".{ending}" for ending in endings_of(container) - NO_FILM} <= set(VIDEO_SUFFIXES)


def test_a_folder_gives_every_film_that_opens_by_itself(tmp_path):
    frames = [counted(number) for number in range(20)]
    for name, rename in {"a.ts": "00001.MTS", "b.mp4": "b.3gp", "c.mp4": "C.MP4", "d.mpg": "d.VOB"}.items():
        codec = "mpeg2video" if name.endswith(".mpg") else "libx264"
        encode(tmp_path / name, frames, codec=codec).rename(tmp_path / rename)
    with av.open(str(tmp_path / "e.gif"), "w") as container:
        stream = container.add_stream("gif", rate=25, options={})
        stream.cctx.height, stream.cctx.width, stream.cctx.pix_fmt = 48, 64, "rgb8"
        for image in frames:
            container.mux(stream.encode(av.VideoFrame.from_ndarray(np.ascontiguousarray(image), format="rgb24")))
        container.mux(stream.encode())
    dataset = open_dataset(tmp_path)
    assert [dataset[index].name for index in range(0, len(dataset), 19)] == [
        "00001/000000",
        "C/000000",
        "b/000000",
        "d/000000",
        "e/000000",
    ]
