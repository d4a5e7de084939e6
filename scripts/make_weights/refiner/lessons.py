"""Pairs with flows of every quality to start from: behind one weak network the refiner would trust no flow at all."""

from collections.abc import Iterator, Sequence
from functools import partial

import cv2
import numpy as np

from mdflow.data.augment.distractors import waves
from mdflow.inference.matching import behind_ladderflow, shipped_network
from mdflow.inference.predictor import Predictor
from mdflow.inference.refiner.cells import Grid
from scripts.make_weights.refiner.lighting import evenly_lit
from scripts.make_weights.refiner.missed_objects import with_intruder
from scripts.make_weights.refiner.noisy_pairs import dots_in_eddies, with_grain
from scripts.make_weights.refiner.occluders import Labelled, with_bands, with_fence, with_subtitles
from scripts.make_weights.refiner.pipeline import Review, shrunk, sketch
from scripts.make_weights.refiner.plain_scenes import cells_in_noise, panelled_wall
from scripts.make_weights.refiner.train import Lesson

INTRUDED = 0.3  # the share of pairs with one to three intruders
# Shares. The networks fail more often on real video than on these scenes, so few starts are better than theirs.
STARTS = {"own": 0.5, "coarser": 0.2, "fastflownet": 0.25, "mended": 0.04, "truth": 0.01}
GRAIN = 0.08  # the share of rendered pairs with strong noise
DRAWN = (dots_in_eddies, cells_in_noise, dots_in_eddies, panelled_wall)  # by turns
DRAWN_EVERY = 8  # rendered pairs


def with_bends(pair: Labelled, rng: np.random.Generator) -> Labelled:
    """A pair whose first frame is bent, as cloth and fluids are: on rigid scenes the votes learn to flatten eddies."""
    image1, image2, flow, known = pair
    size, length = known.shape, np.exp(rng.uniform(*np.log([12, 120])))
    shift = np.stack([waves(size, length, rng) + 0.3 * waves(size, length / 2, rng) for _ in range(2)])
    shift *= min(length * rng.uniform(0.01, 0.08), 6) * (waves(size, 200, rng) + rng.uniform(0, 2)).clip(0, 1)
    places = np.indices(size, np.float32)[::-1] + shift

    def taken(plane: np.ndarray, interpolation: int) -> np.ndarray:
        return cv2.remap(plane, places[0], places[1], interpolation, borderMode=cv2.BORDER_REPLICATE)

    # The nearest vector, so that none is made up between two motions.
    flow = shift + np.stack([taken(plane.astype(np.float32), cv2.INTER_NEAREST) for plane in flow])
    inside = ((places >= 0) & (places <= np.array(size[::-1])[:, None, None] - 1)).all(0)
    return (
        taken(image1, cv2.INTER_LANCZOS4),
        image2,
        flow,
        inside & (taken(known.astype(np.uint8), cv2.INTER_NEAREST) > 0),
    )


# Each to this share of the pairs.
ADDED = (with_bends, 0.12), (with_fence, 0.08), (with_bands, 0.06), (with_subtitles, 0.06)


def lessons_of(pairs: Sequence[Labelled], speed: str, seed: int) -> Iterator[Lesson]:
    """The rendered pairs, augmented anew for each speed, and the DRAWN ones between them, each from one of STARTS."""
    own = partial(sketch, behind_ladderflow(speed))
    others = {
        "coarser": partial(sketch, behind_ladderflow("fastest" if speed == "fast" else "fast")),
        "fastflownet": partial(sketch, Predictor(shipped_network(speed), speed=speed, review=True)),
    }

    def begun(pair: Labelled, rng: np.random.Generator) -> Lesson:
        truth, known = pair[2:]
        kind = str(rng.choice(list(STARTS), p=list(STARTS.values())))
        start = others.get(kind, own)(*pair[:2])
        if kind in ("mended", "truth"):
            start = mended(start, truth, known, rng if kind == "mended" else None)
        return Lesson(Review(*evenly_lit(*pair[:2]), start), truth, known)

    for index, pair in enumerate(pairs):
        rng = np.random.default_rng([seed, index, *speed.encode()])
        for add, share in (*ADDED, (with_grain, GRAIN)):
            pair = add(pair, rng) if rng.random() < share else pair
        lesson = begun(pair, rng)
        for _ in range(rng.integers(1, 4) if rng.random() < INTRUDED else 0):
            lesson = with_intruder(lesson, pairs[int(rng.integers(len(pairs)))][0], rng)
        yield lesson
        if (index + 1) % DRAWN_EVERY == 0:
            yield begun(DRAWN[index // DRAWN_EVERY % len(DRAWN)](rng), rng)


def mended(sketch: Grid, truth: np.ndarray, known: np.ndarray, rng: np.random.Generator | None) -> Grid:
    """The true flow (2,H,W) on the cells of a network's, where it is known.

    With `rng` as a strong network might give it: the faults of this one stay in some places, and all is a little off.
    """
    flows, cell = sketch
    true = np.stack([shrunk(plane.astype(np.float32), cell) for plane in truth]) / cell
    size = true.shape[1:]
    faults = (shrunk(known.astype(np.float32), cell) < 1).astype(np.float32)
    if rng is not None:
        faults = np.maximum(faults, (3 * (waves(size, 100 / cell, rng) - rng.uniform(0, 1.5))).clip(0, 1))
        true += np.stack([waves(size, 40 / cell, rng) for _ in range(2)]) * (rng.uniform(0, 0.7) / cell)
    return Grid(true + faults * (flows - true), cell)
