"""Labels for unlabelled frames by several networks: at each place what fits the frames best of what they say.

Each network errs at places of its own, and the frames tell which of them is right. So their common labels are better
than the best of them, and a light network that learns these gets ahead of its teachers.
"""

import copy
import io
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import cv2
import numpy as np
from tqdm import tqdm

from mdflow.data.batches import _Covering as Covering  # noqa: F401 (imported from here too)
from mdflow.data.batches import _covering as covering
from mdflow.data.sample import Dataset, Sample
from mdflow.data.sample import _spread_order as spread_places
from mdflow.evaluation.examine import image_planes
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.inference.refiner.pipeline import grid_of, reviewed_both_ways
from mdflow.inference.refiner.refinement import refine
from mdflow.kernels.review import has_review
from mdflow.networks.network import FlowNetwork
from mdflow.ops.padding import pad
from mdflow.ops.selection import select
from mdflow.system.lanes import side_by_side
from mdflow.system.storage import write_whole, writing

FINER = 4.0  # a label is made of frames of up to so many times the pixels that the training sees: it shows more
FEWEST = 8  # pairs that are labelled, however long it takes
NEAR, SHARE = 3.0, 0.05  # pixels, and of its length: so far the way back may miss the start of a label
IMAGES, FLOWS = ("image1", "image2"), ("flow12", "flow21")


class Committee:
    """Networks that say together what moves where."""

    def __init__(self, networks: Sequence[FlowNetwork]) -> None:
        self.predictors = [Predictor(network) for network in networks]

    def __call__(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """Flow (H,W,2) from image1 to image2, (H,W,3) uint8 RGB: the one that fits best at each place, reviewed."""
        return self.both(image1, image2)[0]

    def both(self, image1: np.ndarray, image2: np.ndarray) -> list[np.ndarray]:
        """That flow, and the one back."""
        forth, back = self.chosen(image1, image2), self.chosen(image2, image1)
        if not has_review():
            return [
                refine(image1, image2, forth.transpose(1, 2, 0), 2),
                refine(image2, image1, back.transpose(1, 2, 0), 2),
            ]
        fit = pad(image1.shape[:2], 1)
        flows = reviewed_both_ways(image1, image2, grid_of(forth, fit), grid_of(back, fit))
        return [np.ascontiguousarray(flow.transpose(1, 2, 0)) for flow in flows]

    def chosen(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """The flow (2,H,W) before its review."""
        flows = [image_planes(np.asarray(predictor(image1, image2))) for predictor in self.predictors]
        return select(image_tensor(image1), image_tensor(image2), flows)[0].numpy()


class Labelled:
    """Pairs with labels in both directions, as `label` wrote them: NUMBER.npz in a folder, of the training's size."""

    name = "labels"

    def __init__(self, folder: Path) -> None:
        self.files = sorted(folder.glob("*.npz"))

    def __len__(self) -> int:
        return len(self.files)

    def __getitem__(self, index: int) -> Sample:
        with np.load(self.files[index]) as arrays:
            flows = {name: arrays[name].astype(np.float32) for name in FLOWS}
            return Sample(self.files[index].stem, **{name: arrays[name] for name in IMAGES}, **flows)

    def only(self, indices: Sequence[int]) -> "Labelled":
        """These of its pairs."""
        part = copy.copy(self)
        part.files = [self.files[index] for index in indices]
        return part


class Confirmed:
    """Labels in both directions, without those that the other direction clearly contradicts."""

    def __init__(self, labels: Dataset) -> None:
        self.name, self.labels = labels.name, labels

    def __len__(self) -> int:
        return len(self.labels)

    def __getitem__(self, index: int) -> Sample:
        pair = self.labels[index]
        assert pair.flow12 is not None  # it is labelled
        assert pair.flow21 is not None
        return replace(pair, valid1=confirmed(pair.flow12, pair.flow21), valid2=confirmed(pair.flow21, pair.flow12))


def confirmed(flow: np.ndarray, back: np.ndarray) -> np.ndarray:
    """Where (H,W) the flow back leads near to the start; for what leaves the frame its border speaks."""
    rows, columns = np.indices(flow.shape[:2], np.float32)
    ends = columns + flow[..., 0], rows + flow[..., 1]
    off = flow + cv2.remap(back, *ends, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    return np.linalg.norm(off, axis=2) < NEAR + SHARE * np.linalg.norm(flow, axis=2)


def label(
    dataset: Dataset,
    committee: Callable[[np.ndarray, np.ndarray], np.ndarray],
    folder: Path,
    size: tuple[int, int],
    most: int,
    seconds: float | None = None,
    finer: float = FINER,
) -> Labelled:
    """The labels of up to `most` pairs that are spread over a dataset, as many as can be made in `seconds`.

    They are kept in `folder`, shrunk until they just cover `size` (height, width). What is there already is not made
    again, so that a stopped run goes on. The committee sees up to `finer` times as many pixels.
    """
    with writing(folder):
        folder.mkdir(parents=True, exist_ok=True)
    began = time.monotonic()
    places = list(spread_places(len(dataset), most))

    def missing() -> Iterator[tuple[Sample, Path]]:
        for done, place in enumerate(tqdm(places, desc="labelling", disable=None)):
            if seconds is not None and done >= FEWEST and time.monotonic() - began > seconds:
                return
            path = folder / f"{place:06d}.npz"
            if not path.exists():
                yield dataset[place], path

    for pair, path in side_by_side(lambda job: (labelled(job[0], committee, size, finer), job[1]), missing()):
        write_labels(pair, path)
    return Labelled(folder)


def labelled(
    pair: Sample, committee: Callable[[np.ndarray, np.ndarray], np.ndarray], size: tuple[int, int], finer: float = FINER
) -> Sample:
    """The pair at the training's size, with flows that the committee found in larger frames."""
    large = round(size[0] * finer**0.5), round(size[1] * finer**0.5)
    pair = covering(Sample(pair.name, pair.image1, pair.image2), large)
    if isinstance(committee, Committee):
        flows = committee.both(pair.image1, pair.image2)
    else:
        flows = [committee(pair.image1, pair.image2), committee(pair.image2, pair.image1)]
    return covering(Sample(pair.name, pair.image1, pair.image2, flow12=flows[0], flow21=flows[1]), size)


def write_labels(pair: Sample, path: Path) -> None:
    """Write a pair with its flows in half precision."""
    arrays = {name: getattr(pair, name) for name in IMAGES}
    arrays |= {name: getattr(pair, name).astype(np.float16) for name in FLOWS}
    content = io.BytesIO()
    np.savez(content, **arrays)
    write_whole(path, content.getvalue())
