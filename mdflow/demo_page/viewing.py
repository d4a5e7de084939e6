"""What the page shows of footage: of every pair the frames, and each network's flow, occlusion and confidence."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Self

import numpy as np
import torch

from mdflow.data.io import write_flow, write_image
from mdflow.evaluation.quality import label_free_scores
from mdflow.inference.exported import ExportedNetwork
from mdflow.inference.outputs.results import ColourScale, VideoFile
from mdflow.inference.outputs.visualize import error_image, flow_to_colour, gray_image, occlusion_image, panel
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.system.storage import make_folder, new_file

DIFFERENCE_OF_WHITE = 3.0
"""Pixels between two flows that are shown white: KITTI's bound between right and wrong."""
WHEEL_SIZE = 96


@dataclass(frozen=True)
class Estimate:
    """What one network says of a pair: flow12 (H,W,2), visible1 (H,W) bool, confidence (H,W) in [0,1], score."""

    flow12: np.ndarray
    visible1: np.ndarray
    confidence: np.ndarray
    score: float


def estimate(predictor: Predictor | ExportedNetwork, image1: np.ndarray, image2: np.ndarray) -> Estimate:
    """What the network says of two frames (H,W,3) uint8; one that never saw the truth is scored without it."""
    both = predictor.both(image1, image2)  # of arrays, as in `mdflow predict`
    flows = (torch.from_numpy(flow).permute(2, 0, 1)[None] for flow in (both.flow12, both.flow21))
    score = label_free_scores(image_tensor(image1), image_tensor(image2), *flows)["score"]
    return Estimate(both.flow12, both.visible1, both.confidence1, score)


@dataclass
class Viewing:
    """A folder of pictures and flows that the viewer reads, to be used in a `with` statement.

    FOLDER/frame1, frame2/N.jpg; of network k flowK/N.flo and colourK, occlusionK, confidenceK/N.png; of two networks
    difference/N.png; at the end film.mp4. N counts the pairs from 0, so that no name of the user's is in an address.
    All networks' flows of a pair share one colour scale. `notes` are sentences that are shown with the result.
    """

    folder: Path
    title: str
    networks: list[str]
    rate: float
    total: int
    pairs: list[dict] = field(default_factory=list)
    size: tuple[int, int] = (0, 0)
    finished: bool = False
    scale: ColourScale = field(default_factory=ColourScale)
    notes: list[str] = field(default_factory=list)

    def __enter__(self) -> Self:
        make_folder(self.folder)
        write_image(self.folder / "wheel.png", colour_wheel(WHEEL_SIZE))
        self.film = VideoFile(self.folder / "film.mp4", self.rate)
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self.film.close()
        self.finished = kind is None

    def write(self, names: tuple[str, str], image1: np.ndarray, image2: np.ndarray, estimates: list[Estimate]) -> None:
        """Add a pair, with the names of its frames, and what each network says of it."""
        self.size, place = image1.shape[:2], len(self.pairs)
        scale = self.scale(*(each.flow12 for each in estimates))
        pictures = {"frame1": image1, "frame2": image2}
        for number, each in enumerate(estimates):
            write_flow(new_file(self.folder / f"flow{number}" / str(place), ".flo"), each.flow12)
            pictures[f"colour{number}"] = flow_to_colour(each.flow12, scale)
            pictures[f"occlusion{number}"] = occlusion_image(each.visible1)
            pictures[f"confidence{number}"] = gray_image(each.confidence)
        if len(estimates) == 2:
            distance = np.linalg.norm(estimates[0].flow12 - estimates[1].flow12, axis=-1)
            pictures["difference"] = error_image(distance, largest=DIFFERENCE_OF_WHITE)
        for kind, picture in pictures.items():
            write_image(new_file(self.folder / kind / str(place), ".jpg" if "frame" in kind else ".png"), picture)
        self.film.write(names[0], self.figure(pictures, scale))
        scores = [{"score": each.score, "visible": 100 * float(each.visible1.mean())} for each in estimates]
        self.pairs.append({"names": names, "scale": scale, "scores": scores})

    def figure(self, pictures: dict[str, np.ndarray], scale: float) -> np.ndarray:
        """A frame of the film: a row a network."""
        beside = ["frame1", "difference"]
        rows = [
            [pictures[beside[number]], *(pictures[f"{kind}{number}"] for kind in ("colour", "occlusion", "confidence"))]
            for number in range(len(self.networks))
        ]
        captions = ["frame", f"difference, white {DIFFERENCE_OF_WHITE:g} px"]
        labels = [
            [captions[number], f"{name}, full colour {scale:.1f} px", "occluded", "confidence"]
            for number, name in enumerate(self.networks)
        ]
        return panel(rows, labels)

    def describe(self) -> dict:
        """All that the viewer must know, as JSON can hold it."""
        return {
            "title": self.title,
            "networks": self.networks,
            "rate": self.rate,
            "height": self.size[0],
            "width": self.size[1],
            "total": self.total,
            "pairs": self.pairs,
            "difference": DIFFERENCE_OF_WHITE,
            "film": self.finished,
            "notes": self.notes,
        }


def colour_wheel(size: int) -> np.ndarray:
    """The legend of flow_to_colour: the colour of every direction and speed, in a disc of `size` pixels."""
    ends = np.linspace(-1, 1, size, dtype=np.float32)
    flow = np.stack(np.meshgrid(ends, ends), axis=-1)
    wheel = flow_to_colour(flow, largest=1)
    wheel[np.linalg.norm(flow, axis=-1) > 1] = 255
    return wheel
