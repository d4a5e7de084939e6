"""Whether a flow from a file is that of its frames, by the photometric error along it."""

from collections.abc import Sequence
from statistics import mode

import cv2
import numpy as np

from mdflow.data.sample import Sample
from mdflow.errors import InputError

WINDOW = 7  # pixels over which an error is averaged
LARGEST = 30  # gray levels: an occlusion counts no more
SMALLEST = 32  # side of a frame that DIS is asked about
MOVING = 0.005  # the share of a frame that has to move visibly for it to tell anything
VISIBLE = 0.3  # pixels of motion that DIS can tell from none
MOSTLY = 4  # pixels against a flow for each in its favour: fog and shadows speak against the true flow too
ASIDE = ((4, 0), (-4, 0), (0, 4), (0, -4))  # pixels by which a flow is displaced, to see whether it then fits worse
CLEARLY = 0.8  # of the displaced flow's error
CHECKED, CHECKED_SIZE = 6, (256, 256)  # pairs whose files are compared with their frames, shrunk to cover this
UNEXPLAINED = "it may be of other frames, or in other units"
OTHER_AXES = {
    "it points the opposite way": [[-1, 0], [0, -1]],
    "its y points up": [[1, 0], [0, -1]],
    "its x points left": [[-1, 0], [0, 1]],
    "its x and y are swapped": [[0, 1], [1, 0]],
    "its x and y are swapped, and it points the opposite way": [[0, -1], [-1, 0]],
}


def grays(pair: Sample) -> list[np.ndarray]:
    """Both frames (H,W) uint8."""
    return [cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in (pair.image1, pair.image2)]


def photometric_error(pair: Sample, flow: np.ndarray) -> np.ndarray:
    """The difference (H,W) in gray levels between frame 1 and the warped frame 2, but for a change of brightness."""
    # Blurred first, or interpolation would lower the noise and favour flow of half pixels.
    one, two = (cv2.GaussianBlur(gray.astype(np.float32), (0, 0), 1) for gray in grays(pair))
    y, x = np.indices(one.shape, np.float32)
    change = one - cv2.remap(two, x + flow[..., 0], y + flow[..., 1], cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    return np.minimum(np.abs(change - np.median(change)), LARGEST)


def error_ratio(pair: Sample, other: Sample) -> float:
    """The photometric error of one flow of a pair as a multiple of another's, where they differ most; else 1."""
    assert pair.flow12 is not None and other.flow12 is not None
    apart = np.linalg.norm(pair.flow12 - other.flow12, axis=2) * (pair.known1 & other.known1)
    differ = apart > max(apart.mean() / 2, 0.01)
    if not differ.any():
        return 1.0
    own, others = (photometric_error(pair, flow)[differ].mean() + 0.1 for flow in (pair.flow12, other.flow12))
    return float(own / others)


def contradicted(pair: Sample) -> np.ndarray | None:
    """The pair's vectors and DIS's (2,N,2) where DIS's fit far better, if that is most of what visibly moves."""
    assert pair.flow12 is not None
    if min(pair.image1.shape[:2]) < SMALLEST:
        return None
    one, two = grays(pair)
    found = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM).calc(one, two, np.zeros_like(pair.flow12))
    given = np.where(pair.known1[..., None], pair.flow12, found)
    least, own, still = (cv2.blur(photometric_error(pair, flow), (WINDOW,) * 2) for flow in (found, given, 0 * found))
    apart = np.linalg.norm(given - found, axis=2) > np.maximum(0.2 * np.linalg.norm(found, axis=2), VISIBLE)
    wrong = apart & (own > 1.5 * least + 0.5)
    right = pair.known1 & ~apart & (still > 1.5 * least + 0.5)
    return np.stack([given[wrong], found[wrong]]) if wrong.mean() > max(MOSTLY * right.mean(), MOVING) else None


def detail_error(pair: Sample, flow: np.ndarray) -> float:
    """How badly a flow aligns the fine detail of the frames, which fog and moving shadows hardly change."""
    one, two = (cv2.Laplacian(cv2.GaussianBlur(gray.astype(np.float32), (0, 0), 1.5), -1) for gray in grays(pair))
    x, y = cv2.split((np.moveaxis(np.indices(one.shape)[::-1], 0, -1) + flow).astype(np.float32))
    warped = cv2.remap(two, x, y, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    return float(np.abs(one - warped)[pair.known1].mean())


def scaled_axes(given: np.ndarray, found: np.ndarray) -> dict[str, np.ndarray]:
    """What brings vectors (N,2) to the `found` ones by a factor for each axis, by its description.

    Flow in shares of the frame's sides needs that. There is nothing unless both axes move.
    """
    moves = np.abs(found) > VISIBLE
    if moves.mean(0).min() < 0.25:
        return {}
    x, y = (float(np.median(given[moves[:, axis], axis] / found[moves[:, axis], axis])) for axis in (0, 1))
    return {f"its x is {x:.2g} times the motion, and its y {y:.2g} times": np.diag([1 / x, 1 / y])} if x and y else {}


def fault_of(pair: Sample) -> str | None:
    """Why a pair's flow cannot be that of its frames, in words; None if it can.

    That DIS fits far better is not enough, since DIS follows fog and shadows too. The fine detail has to agree.
    """
    assert pair.flow12 is not None
    if (vectors := contradicted(pair)) is None:
        return None
    given, found = vectors
    length, own = np.linalg.norm(found, axis=1) + 1e-6, detail_error(pair, pair.flow12)
    scale = max(float(np.median(np.linalg.norm(given, axis=1) / length)), 1e-9)
    scaled = {f"it is {scale:.2g} times as long as the motion": np.eye(2) / scale} | scaled_axes(given, found)
    for cause, axes in (OTHER_AXES | scaled).items():
        is_as_dis = np.median(np.linalg.norm(given @ np.array(axes) - found, axis=1) / length) < 0.2
        if is_as_dis and detail_error(pair, pair.flow12 @ np.array(axes)) < own:
            return cause
    displaced = np.mean([detail_error(pair, pair.flow12 + aside) for aside in ASIDE])
    return None if own < CLEARLY * displaced else UNEXPLAINED


def are_many(faults: Sequence[str | None]) -> bool:
    """Whether a third of the checked pairs have a fault."""
    return any(faults) and 3 * sum(map(bool, faults)) >= len(faults)


def refuse_faults(faults: Sequence[str | None], files: str, backward: bool = False, otherwise: str = "") -> None:
    """Raise InputError if the checked pairs' faults `are_many`; `files` and `otherwise` begin and end its text."""
    if are_many(faults):
        found = list(filter(None, faults))
        # Some cause fits a single pair by chance, so one is named only if half of them share it.
        cause = mode(found) if 2 * found.count(mode(found)) >= len(found) else UNEXPLAINED
        raise InputError(
            f"{files} do not fit their frames in {len(found)} of {len(faults)} checked pairs: {cause}. "
            "Write the flow as (x to the right, y down) in its own pixels, from a pair's "
            f"{'second' if backward else 'first'} frame to its other.{otherwise}"
        )
