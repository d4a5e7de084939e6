"""Search for matches and vote among motions, on a CPU, by the core's descriptor.h, patchmatch.h and fusion.h.

Flows here are float32 arrays (2,rows,columns) on *cells* of 2×2 pixels, with lengths in cells.
"""

from collections.abc import Sequence

import numpy as np
import torch

from mdflow.errors import InputError
from mdflow.kernels.core_library import call
from mdflow.kernels.review import CAMERA, FEATURES, LARGEST, MOST, SECOND, Candidate, checked

MARGIN = 4  # as in descriptor.h


class Pair:
    """Two images (H,W,4), RGB and a byte that is not read, made ready to be compared."""

    def __init__(self, image1: np.ndarray, image2: np.ndarray) -> None:
        self.size = height, width = image1.shape[:2]
        if not 0 < height * width <= LARGEST:
            raise InputError(f"Expected images of 1 to {LARGEST} pixels, got {height}x{width}; resize them.")
        self.cells = -(-height // 2), -(-width // 2)
        self.looks = [torch.empty(height + 2 * MARGIN, width + 2 * MARGIN, 8, dtype=torch.uint8) for _ in range(2)]
        for image, looks in zip((image1, image2), self.looks, strict=True):
            pixels = checked("an image", image, (height, width, 4), torch.uint8)
            call("describe", [pixels, looks], self.size)

    def search(self, flow: np.ndarray, guesses: np.ndarray, sweeps: int, trials: int) -> np.ndarray:
        """The best match of each cell of image 1 and of image 2, (2,2,rows,columns).

        It starts from a flow and from `guesses` of the result; in each sweep a cell makes so many trials at random.
        """
        starts = checked("a flow", flow, (2, *self.cells)), checked("guesses", guesses, (2, 2, *self.cells))
        result = torch.empty_like(starts[1])
        call("search", [*self.looks, *starts, result], [*self.size, sweeps, trials])
        return result.numpy()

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
        result = torch.empty(2, *self.cells, dtype=torch.float32)
        maps = [*given, checked("weights", weights, (weights.size,)), result]
        call("vote", maps, [*self.size, len(fields), len(candidates), hidden], float(calm))
        return result.numpy()

    def evidence(
        self, fields: np.ndarray, back: np.ndarray, candidates: Sequence[Candidate], calm: float, chosen: np.ndarray
    ) -> tuple[np.ndarray, np.ndarray]:
        """What `vote` sees at the n cells of a mask: of K candidates motions (n,K,2) and evidence (n,K,FEATURES).

        Both are NaN for a cell that has no vote.
        """
        given = self._ballots(fields, back, candidates)
        mask = checked("a mask", chosen, self.cells, torch.bool).flatten()
        places = torch.where(mask, mask.cumsum(0) - 1, -1).int()
        result = torch.full((int(mask.sum()), len(candidates), 2 + FEATURES), torch.nan, dtype=torch.float32)
        call("vote_evidence", [*given, places, result], [*self.size, len(fields), len(candidates)], float(calm))
        return result.numpy()[..., :2], result.numpy()[..., 2:]

    def _ballots(self, fields: np.ndarray, back: np.ndarray, candidates: Sequence[Candidate]) -> list[torch.Tensor]:
        flows = checked("fields", fields, (max(len(fields), CAMERA + 1), 2, *self.cells))
        if not 0 < len(candidates) <= MOST or not all(0 <= one.field < len(fields) for one in candidates):
            raise InputError(f"The kernel needs 1 to {MOST} candidates of {len(fields)} fields, got {candidates}.")
        table = torch.tensor(candidates, dtype=torch.int16).int()
        return [*self.looks, flows, checked("matches", back, (2, *self.cells)), table]


def planar_flow(flow: np.ndarray, back: np.ndarray) -> np.ndarray:
    """Around each cell, the motion of the plane that a flow follows where the matches of image 2 confirm it."""
    cells = flow.shape[-2:]
    given = checked("a flow", flow, (2, *cells)), checked("matches", back, (2, *cells))
    result = torch.empty_like(given[0])
    if flow.size:
        call("planar", [*given, result], cells)
    return result.numpy()
