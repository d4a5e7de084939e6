"""What the tests of both pages do in a browser."""

from pathlib import Path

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


def moved_by(flow: np.ndarray) -> np.ndarray:
    """The median vector of a flow, away from its border."""
    return np.median(flow[16:-16, 16:-16], axis=(0, 1))
