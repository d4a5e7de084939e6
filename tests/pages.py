"""What the tests of both pages do in a browser."""

from pathlib import Path

import av
import numpy as np
from pictures import shifted_pair

from mdflow.data.io import write_image

MARKUP = "<b>bold &amp; [link](x) `code` {{value}} ${1+1} #1"
DRAGGED = """(files) => {
  const transfer = new DataTransfer();
  for (const [name, bytes] of files) transfer.items.add(new File([new Uint8Array(bytes)], name, { type: "image/png" }));
  return transfer;
}"""


def drag(page, target: str, paths) -> None:
    """Drop PNG files on an element, as from a file manager."""
    files = [[Path(path).name, list(Path(path).read_bytes())] for path in paths]
    page.dispatch_event(target, "drop", {"dataTransfer": page.evaluate_handle(DRAGGED, files)})


def write_before_and_after(folder: Path, shift: tuple[int, int]) -> list[Path]:
    """Two images of a texture that moves by the shift, whose names sort the wrong way round."""
    paths = [folder / "before.png", folder / "after.png"]
    for path, image in zip(paths, shifted_pair(*shift, 96, 144), strict=False):
        write_image(path, image[0].permute(1, 2, 0).mul(255).round().byte().contiguous().numpy())
    return paths


def write_with_sound(path: Path, codec: str | None) -> Path:
    """A short video with sound, and a picture in this codec or none."""
    with av.open(str(path), "w") as container:
        sound = container.add_stream("aac", 8000, layout="mono")
        if codec:
            options = {"x265-params": "log-level=none:pools=none"} if codec == "libx265" else {}
            picture = container.add_stream(codec, 25, options, width=64, height=64)
            for level in range(0, 250, 50):
                container.mux(picture.encode(av.VideoFrame.from_ndarray(np.full((64, 64, 3), level, np.uint8))))
            container.mux(picture.encode())
        silence = av.AudioFrame.from_ndarray(np.zeros((1, 2048), np.float32), "fltp", "mono")
        silence.sample_rate = 8000
        container.mux(sound.encode(silence) + sound.encode())
    return path


def moved_by(flow: np.ndarray) -> np.ndarray:
    """The median vector of a flow, away from its border."""
    return np.median(flow[16:-16, 16:-16], axis=(0, 1))
