"""The review of a network's flow: edges put where the images have them, and small fast things found.

A light network blurs motion across edges, and loses what is smaller than the way it moves. So, from coarse cells to
fine ones, four kinds of step take turns: a *search* for each cell's best match however far off, a *vote* in which a
learned scorer chooses among a cell's own motion, its neighbours' and that match, a variational step that *settles* the
flow by learned weights, and a plain *solve* for the last part of a pixel. Before the solve, copied blocks and matches
that are one period off take the camera's motion (mdflow.ops.camera_step).
The way back may take the same steps and *meet* the way there: each then knows what the other has found.
Which steps a speed takes is its plan (mdflow.inference.refiner.plans).

This is the reference of core/src/pipeline, which computes the presets. It trains the steps.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial

import cv2
import numpy as np
import torch

from mdflow.inference.predictor import Predictor
from mdflow.inference.refiner.carrying import better_of, carried
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import (
    CAMERA,
    PLANAR,
    Backward,
    CameraStep,
    LastStep,
    Meet,
    PlanarSettle,
    Pyramid,
    Reverse,
    Search,
    Settle,
    Solve,
    Step,
    Vote,
)
from mdflow.inference.refiner.refinement import SMALLEST, gray_levels
from mdflow.inference.refiner.stored import plan_of
from mdflow.inference.resolve import name_of
from mdflow.kernels.variational import Overlay, refine_flow, rimmed
from mdflow.ops import camera_step as _camera_step
from scripts.make_weights.refiner.ambiguities import follow_outlines, hold_overlays
from scripts.make_weights.refiner.backward import inverse, sketch_back
from scripts.make_weights.refiner.grids import SAMPLES, affine_flow, camera_model, halved, shrunk  # noqa: F401
from scripts.make_weights.refiner.kernels import Pair, planar_flow
from scripts.make_weights.refiner.lighting import evenly_lit
from scripts.make_weights.refiner.special_cases import (
    kept_where_exact,
    unless_worse,
    with_moving_ground,
    with_still_ground,
)

BLUR = 0.7  # pixels, of the frames for a solve: sharper ones draw the flow to whole pixels
FLAT, BEYOND = 0.5, 1.9  # of a solve: bolder than behind a network alone, since it starts from coarser cells
_PLANAR_CELL = 8  # local planes need no finer samples
MOST_VOTERS = 9_000_000  # in larger frames than 4K single pixels have no vote: it would take gigabytes
_LARGE = 2_000_000  # pixels, a little under 1080p: a pyramid halves frames until they have fewer


class Review:
    """Two images (H,W,3) uint8 RGB and a flow between them, step by step."""

    def __init__(self, image1: np.ndarray, image2: np.ndarray, flow: Grid) -> None:
        self.images, self.size = (image1, image2), image1.shape[:2]
        self.flow = self.earlier = self.network = flow
        self.matches: Grid | None = None
        self.back: Review | None = None
        self._cameras: dict[int, np.ndarray] = {}
        self.forget_images()

    def forget_images(self) -> None:
        """Free what was made of the images; it is made again where a step needs it."""
        self._pixels: dict[int, list[np.ndarray]] = {}
        self._rimmed: dict[int, list[np.ndarray]] = {}
        self._pairs: dict[int, Pair] = {}
        if self.back is not None:
            self.back.forget_images()

    def follow(self, plan: Sequence[Step], weights: Mapping[str, np.ndarray], first: int = 0) -> None:
        """Take the steps of a plan from the place `first` on; `weights` are those of its steps, by their places."""
        for place, step in list(enumerate(plan))[first:]:
            if isinstance(step, Reverse) and count_halvings(plan, self.size):
                images = self.images[::-1]
                self.back = Review(*images, pyramid_flow(images, partial(_backward_start, step.cell), plan, weights))
            else:
                self.take(step, weights.get(str(place)))

    def recall(self, before: np.ndarray) -> None:
        """In a film, start from the flow (2,H,W) of the pair before where that goes on and fits better."""
        cell = min(self.flow.cell, max(self.flow.cell // 2, 4))
        guess = carried(self.on(cell, Grid(before, 1)))
        gray1, gray2 = self.grays(cell)
        self.flow = Grid(better_of(gray1, gray2, self.on(cell, self.flow), guess), cell)

    def take(self, step: Step, weights: np.ndarray | None = None) -> None:
        """One step; those that were learned need their weights."""
        assert not isinstance(step, LastStep)  # it needs the whole preset: see preset.py
        if isinstance(step, Pyramid | Backward):  # they have acted on the first flow
            return
        if step.cell == 1 and not isinstance(step, Solve) and self.size[0] * self.size[1] > MOST_VOTERS:
            return
        if isinstance(step, Reverse):
            start = Grid(sketch_back(self.pixels(step.cell)), step.cell)
            self.back = Review(self.images[1], self.images[0], start)
        elif isinstance(step, Meet):
            assert self.back is not None  # a plan reverses first
            self.meet(self.back, step.cell)
            if step.last:
                self.back = None
            else:
                self.back.meet(self, step.cell)
        else:
            self.advance(step, weights)
            if self.back is not None:
                self.back.advance(step, weights)

    def advance(self, step: Search | Vote | Settle | Solve | CameraStep, weights: np.ndarray | None) -> None:
        """A step of this way alone."""
        if isinstance(step, CameraStep):
            self.earlier, self.flow = self.flow, self._with_camera_motion(step.cell)
            return
        if isinstance(step, Search):
            flow = self.on(step.cell, self.flow)
            guesses = np.stack([flow, -flow]) if self.matches is None else self.on(step.cell, self.matches, sharp=True)
            self.matches = Grid(self.pair(step.cell).search(flow, guesses, step.sweeps, step.trials), step.cell)
            return
        if isinstance(step, Vote):
            assert weights is not None
            found = self.pair(step.cell).vote(*self.fields(step), step.candidates, step.calm / step.cell, weights)
            if step.cell == 1:
                before, (gray1, gray2) = self.on(1, self.flow), self.grays(1)
                found = unless_worse(gray1, gray2, before, kept_where_exact(self.images, before, found))
        elif isinstance(step, Settle):
            assert weights is not None
            found = self.on(step.cell, self.flow)
            if min(found.shape[1:]) > 1:
                planar = self._planar(step.cell) if isinstance(step, PlanarSettle) else None
                found = self.overlay(step.cell, found, planar).settled(step.hidden, step.depth, step.sweeps, weights)
        else:
            found = self.solved(step)
        self.earlier, self.flow = self.flow, Grid(found, step.cell)

    def result(self, background: str = "still", given: Sequence[np.ndarray] | None = None) -> np.ndarray:
        """The flow (2,H,W) in pixels, when all steps are taken; a blank background is "still" or "moving".

        `given`: the images as they were before their light was evened.
        """
        flow, given = self.on(1, self.flow), given or self.images
        follow_outlines(self.images, self.pixels(8)[0], flow)
        hold_overlays(given, flow)
        return (with_still_ground if background == "still" else with_moving_ground)(given, flow)

    def meet(self, other: Review, cell: int) -> None:
        """Take the flow of the other way as the matches of image 2, and its inverse as those of image 1."""
        back = other.on(cell, other.flow)
        self.matches = Grid(np.stack([inverse(back, self.on(cell, self.flow)), back]), cell)

    def solved(self, step: Solve) -> np.ndarray:
        """The flow after a solve."""
        flow = self.on(step.cell, self.flow)
        if min(flow.shape[1:]) < SMALLEST:
            return flow
        gray1, gray2 = self.grays(step.cell)
        return refine_flow(gray1, gray2, flow, step.points, step.sweeps, step.softness, FLAT, BEYOND)

    def _with_camera_motion(self, cell: int) -> Grid:
        """The flow after a camera step that compares the frames on such cells; a finer flow keeps its own cells."""
        own = min(self.flow.cell, cell)
        flow, (gray1, gray2) = self.on(own, self.flow), (torch.from_numpy(one)[None, None] for one in self.grays(cell))
        if min(gray1.shape[2:]) >= _camera_step.FEWEST:
            pixels = self.pixels(max(cell // 2, 2))
            one, two = (torch.from_numpy(image).permute(2, 0, 1)[None, :3].float() for image in pixels)
            seen = gray1, gray2, _camera_step.unchanged_share(one, two, min(cell, _camera_step.CELL))
            flow = _camera_step.with_camera_motion(torch.from_numpy(flow)[None], cell // own, *seen)[0].numpy()
        return Grid(flow, own)

    def overlay(self, cell: int, flow: np.ndarray, planar: np.ndarray | None = None) -> Overlay:
        """What a settling of a flow on such cells sees."""
        if cell not in self._rimmed:
            self._rimmed[cell] = [rimmed(image) for image in self.pixels(cell)]
        return Overlay(self.pixels(2 * cell), self._rimmed[cell], flow, self.camera(cell, flow), planar)

    def camera(self, cell: int, flow: np.ndarray) -> np.ndarray:
        """`camera_model` of the first flow on such cells."""
        if cell not in self._cameras:
            self._cameras[cell] = camera_model(flow)
        return self._cameras[cell]

    def _planar(self, cell: int) -> np.ndarray:
        """On such cells, the motion of the local planes in the flow so far."""
        assert self.matches is not None  # a plan begins with a search
        coarse = max(cell, _PLANAR_CELL)
        planar = planar_flow(self.on(coarse, self.flow), self.on(coarse, self.matches, sharp=True)[1])
        return self.on(cell, Grid(planar, coarse))

    def fields(self, vote: Vote) -> tuple[np.ndarray, np.ndarray]:
        """The flows that a vote's candidates are taken from, and the matches of image 2."""
        assert self.matches is not None  # a plan begins with a search
        flow, (forth, back) = self.on(vote.cell, self.flow), self.on(vote.cell, self.matches, sharp=True)
        camera = affine_flow(self.camera(vote.cell, flow), flow.shape[1:])
        more = [self.earlier, self.network][: max(0, *(one.field - CAMERA for one in vote.candidates))]
        if any(one.field == PLANAR for one in vote.candidates):
            more.append(Grid(self._planar(vote.cell), vote.cell))
        return np.stack([flow, forth, camera, *(self.on(vote.cell, grid) for grid in more)]), back

    def on(self, cell: int, grid: Grid, sharp: bool = False) -> np.ndarray:
        """Flows on cells of another size; `sharp`: finer ones repeat their cell's, so that no motion is made up."""
        if cell == grid.cell:
            return grid.flows
        rows, columns = (-(-side // cell) for side in self.size)
        planes, times = grid.flows.reshape(-1, *grid.flows.shape[-2:]), grid.cell / cell
        if times < 1:
            found = np.stack([shrunk(plane, cell // grid.cell) for plane in planes]) * times
        else:
            found = np.empty((len(planes), *(int(side * times) for side in planes.shape[1:])), np.float32)
            for plane, larger in zip(planes * times, found, strict=True):
                cv2.resize(
                    plane, larger.shape[::-1], larger, interpolation=cv2.INTER_NEAREST if sharp else cv2.INTER_LINEAR
                )
        return found[:, :rows, :columns].reshape(*grid.flows.shape[:-2], rows, columns)

    def pair(self, cell: int) -> Pair:
        """The images at the size where a cell has 2×2 pixels."""
        if cell not in self._pairs:
            self._pairs[cell] = Pair(*self.pixels(cell))
        return self._pairs[cell]

    def pixels(self, cell: int) -> list[np.ndarray]:
        """What `pair` is made of."""
        if cell not in self._pixels:
            if cell == 2:
                self._pixels[cell] = [cv2.cvtColor(image, cv2.COLOR_RGB2RGBA) for image in self.images]
            elif cell == 1:
                self._pixels[cell] = [cv2.resize(image, None, fx=2, fy=2) for image in self.pixels(2)]
            else:
                self._pixels[cell] = [halved(image) for image in self.pixels(cell // 2)]
        return self._pixels[cell]

    def grays(self, cell: int) -> Sequence[np.ndarray]:
        """The gray levels of cells."""
        if cell == 1:
            return [cv2.GaussianBlur(gray_levels(image), (3, 3), BLUR) for image in self.images]
        return [gray_levels(image) for image in self.pixels(2 * cell)]


def count_halvings(plan: Sequence[Step], size: Sequence[int]) -> int:
    """How often a plan's pyramid halves frames of a size (height, width); 0 if it has none."""
    if size[0] * size[1] < _LARGE or not any(isinstance(step, Pyramid) for step in plan):
        return 0
    return 1 + count_halvings(plan, [-(-side // 2) for side in size])


def pyramid_flow(
    images: Sequence[np.ndarray],
    sketch_of: Callable[[np.ndarray, np.ndarray], Grid],
    plan: Sequence[Step],
    weights: Mapping[str, np.ndarray],
) -> Grid:
    """The first flow of two large images (H,W,3): a sketch of smaller ones, after the steps of a `Pyramid`."""
    (one, two), halvings = images, count_halvings(plan, images[0].shape[:2])
    for _ in range(halvings):
        one, two = halved(one), halved(two)
    review, finest = Review(one, two, sketch_of(one, two)), next(s.cell for s in plan if isinstance(s, Pyramid))
    for place, step in enumerate(plan):
        if isinstance(step, Reverse | Backward):
            continue
        if step.cell < finest or not isinstance(step, Search | Vote | Settle | Solve):
            break
        review.advance(step, weights.get(str(place)))
    return Grid(review.flow.flows, review.flow.cell << halvings)


def sketch(predictor: Predictor, image1: np.ndarray, image2: np.ndarray) -> Grid:
    """What a predictor's refiner starts from: its network's flow of the evenly lit frames, or that of a `Pyramid`."""
    lit = evenly_lit(image1, image2)
    if (
        predictor.review
        and name_of(predictor.network) == "ladderflow"
        and predictor._in_pytorch()._fit_for((1, 1)).by_area
    ):
        plan, weights = plan_of(predictor.review, predictor.network)
        if count_halvings(plan, image1.shape[:2]):
            return pyramid_flow(lit, predictor.first_flow, plan, weights)
    return predictor.first_flow(*lit)


def _backward_start(cell: int, image1: np.ndarray, image2: np.ndarray) -> Grid:
    """The flow from image 1 to image 2 on such cells, as a Reverse finds it for the way back."""
    pixels = Review(image2, image1, Grid(np.empty(0), cell)).pixels(cell)
    return Grid(sketch_back(pixels), cell)


def reviewed(
    speed: str,
    image1: np.ndarray,
    image2: np.ndarray,
    start: Grid,
    before: np.ndarray | None = None,
    background: str = "still",
    network: object = None,
    camera_step: bool = True,
) -> np.ndarray:
    """The flow (2,H,W) in pixels after the plan of a speed; `before`: that of the pair before in a film.

    `network`: that of the start, which may have a refiner of its own. `camera_step`: False leaves it out.
    """
    review = Review(*evenly_lit(image1, image2), start)
    if before is not None:
        review.recall(before)
    review.follow(*plan_of(speed, network, camera_step))
    return review.result(background, (image1, image2))
