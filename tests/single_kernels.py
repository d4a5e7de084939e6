"""The core's search, candidate fusion, local planes and rules, each by itself.

Flows here are float32 arrays (2,rows,columns) on *cells* of 2×2 pixels, with lengths in cells.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import cv2
import numpy as np

from mdflow.errors import InputError
from mdflow.inference.refiner.plans import CAMERA, Candidate
from mdflow.kernels import core_library, loading
from mdflow.kernels.core_library import checked
from mdflow.kernels.variational import LARGEST
from scripts.make_weights.stages.inputs import FEATURES, SECOND, compile_with_core

SOURCE = Path(__file__).with_suffix(".cpp")
MARGIN = 4  # as in descriptor.h
MOST = 64  # as in core/src/model.h


def call(step: str, maps: Sequence[Any], sizes: Sequence[int], *numbers: float) -> None:
    """Call a function of single_kernels.cpp."""
    core_library.call(step, maps, sizes, *numbers, within=compile_with_core(SOURCE, *loading.core_flags()))


class Pair:
    """Two images (H,W,4), RGB and a byte that is not read, made ready to be compared."""

    def __init__(self, image1: np.ndarray, image2: np.ndarray) -> None:
        self.size = height, width = image1.shape[:2]
        if not 0 < height * width <= LARGEST:
            raise InputError(f"Expected images of 1 to {LARGEST} pixels, got {height}x{width}; resize them.")
        self.cells = -(-height // 2), -(-width // 2)
        self.looks = [np.empty((height + 2 * MARGIN, width + 2 * MARGIN, 8), np.uint8) for _ in range(2)]
        for image, looks in zip((image1, image2), self.looks, strict=True):
            pixels = checked("an image", image, (height, width, 4), np.uint8)
            call("describe", [pixels, looks], self.size)

    def search(self, flow: np.ndarray, guesses: np.ndarray, sweeps: int, trials: int) -> np.ndarray:
        """The best match of each cell of image 1 and of image 2, (2,2,rows,columns).

        It starts from a flow and from `guesses` of the result; in each sweep a cell makes so many trials at random.
        """
        starts = checked("a flow", flow, (2, *self.cells)), checked("guesses", guesses, (2, 2, *self.cells))
        result = np.empty_like(starts[1])
        call("search", [*self.looks, *starts, result], [*self.size, sweeps, trials])
        return result

    def vote(
        self, fields: np.ndarray, back: np.ndarray, candidates: Sequence[Candidate], calm: float, weights: np.ndarray
    ) -> np.ndarray:
        """The flow that a scorer of these weights makes of the candidates, of which the first is a cell's own motion.

        fields (N,2,rows,columns): flows, FLOW, MATCHES and CAMERA first. back: the matches of image 2. A cell keeps
        its motion where all candidates of FLOW are nearer to it than `calm`.
        """
        given = self._ballots(fields, back, candidates)
        hidden, rest = divmod(weights.size - 2 * SECOND, 2 * FEATURES + SECOND + len(candidates))
        if rest or hidden not in range(8, MOST + 1, 8):
            raise InputError(f"{weights.size} weights are no scorer of {len(candidates)} candidates; train one.")
        result = np.empty((2, *self.cells), np.float32)
        maps = [*given, checked("weights", weights, (weights.size,)), result]
        call("vote", maps, [*self.size, len(fields), len(candidates), hidden], float(calm))
        return result

    def evidence(
        self, fields: np.ndarray, back: np.ndarray, candidates: Sequence[Candidate], calm: float, chosen: np.ndarray
    ) -> tuple[np.ndarray, np.ndarray]:
        """What `vote` sees at the n cells of a mask: of K candidates motions (n,K,2) and evidence (n,K,FEATURES).

        Both are NaN for a cell that has no vote.
        """
        given = self._ballots(fields, back, candidates)
        mask = checked("a mask", chosen, self.cells, bool).flatten()
        planes = np.empty((len(candidates), 2 + FEATURES, mask.size), np.float32)
        call("vote_evidence", [*given, planes], [*self.size, len(fields), len(candidates)], float(calm))
        result = planes.transpose(2, 0, 1)[mask]
        return result[..., :2], result[..., 2:]

    def _ballots(self, fields: np.ndarray, back: np.ndarray, candidates: Sequence[Candidate]) -> list[np.ndarray]:
        flows = checked("fields", fields, (max(len(fields), CAMERA + 1), 2, *self.cells))
        if not 0 < len(candidates) <= MOST or not all(0 <= one.field < len(fields) for one in candidates):
            raise InputError(f"The kernel needs 1 to {MOST} candidates of {len(fields)} fields, got {candidates}.")
        table = np.array(candidates, np.int16).astype(np.int32)
        return [*self.looks, flows, checked("matches", back, (2, *self.cells)), table]


def planar_flow(flow: np.ndarray, back: np.ndarray) -> np.ndarray:
    """Around each cell, the motion of the plane that a flow follows where the matches of image 2 confirm it."""
    cells = flow.shape[-2:]
    given = checked("a flow", flow, (2, *cells)), checked("matches", back, (2, *cells))
    result = np.empty_like(given[0])
    if flow.size:
        call("planar", [*given, result], cells)
    return result


def rgba(images):
    return [cv2.cvtColor(image, cv2.COLOR_RGB2RGBA) for image in images]


def evenly_lit(*images):
    """Two images (H,W,3) as the network and the steps get them."""
    call("evenly_lit", frames := rgba(images), images[0].shape[:2])
    return [frame[..., :3] for frame in frames]


def apply_rule(rule, images, flow):
    """A flow (2,H,W) in pixels after a rule."""
    result = np.array(flow.transpose(1, 2, 0), np.float32, order="C")
    call("rule", [*rgba(images), result], [*flow.shape[1:], ("outlines", "overlays", "background").index(rule)])
    return result.transpose(2, 0, 1)


def keep_where_exact(images, before, voted):
    call("keep_where_exact", [*rgba(images), before, result := voted.copy()], before.shape[1:])
    return result


def unless_worse(gray1, gray2, before, voted):
    grays = (np.pad(gray.ravel(), (0, 16)) for gray in (gray1, gray2))  # the core reads whole registers
    call("unless_worse", [*grays, before, result := np.array(voted, np.float32)], gray1.shape)
    return result


def invert(flow, otherwise):
    call("invert", [flow, result := otherwise.copy()], flow.shape[1:])
    return result
