"""A second track of each point by pyramidal Lucas-Kanade, which corrects the chains of flows.

A dense flow overlooks small things, and over many frames it takes one of several like things for another. Lucas-Kanade
does neither, but it drifts, and occluders drag it along. Where the two part, the point's first appearance decides.
"""

import cv2
import numpy as np

from mdflow.applications.warp import inside, sample

SAME = 0.25  # px, within which the two tracks count as one
JUMP = 3.0  # px, more than drift explains
REACH = 8.0  # px, more than a change of speed explains
EXACT = 0.03  # px of forward-backward error, of a track that is trusted whatever the point first looked like
LOOK_AHEAD = 4  # frames
LOST = 1.0  # px of forward-backward error
STEADY_MISS, STEADY_CHANGE = 0.1, 0.03  # px of that error, and dissimilarity, of a step that no occluder has disturbed
UNCHANGED, ALIKE = 0.05, 0.2  # dissimilarity to a point's first appearance
SAMPLING = 0.002  # the dissimilarity that resampling explains
CLEARLY = 0.3  # the ratio of two dissimilarities that decides between them
# The least eigenvalue of a window's structure tensor, in OpenCV's unit: slopes of about two gray levels a pixel in each
# direction. A codec copies fainter texture in place, as on asphalt, and Lucas-Kanade would find it standing.
CORNER = 5e-3
FLAT = 0.1  # the share of the wide patch's energy below which the small one counts as flat
NOISE = 2.0  # gray levels
RADII = np.array([[1, 2, 3, 4], [3, 5.5, 8, 10]])  # px, of two patches: the point itself, and Lucas-Kanade's window
ANGLES = np.linspace(0, 2 * np.pi, 25, endpoint=False)
RINGS = (RADII[..., None, None] * np.c_[np.cos(ANGLES), np.sin(ANGLES)]).astype(np.float32)
WINDOW = np.mgrid[-10:11:2, -10:11:2].transpose(1, 2, 0).astype(np.float32)
COHERENT = 0.5  # the coherence of the structure tensor from which a window shows an edge
ONE_SIDED = 0.3  # the share of its gradients that do not cancel, as those of a small rod do
FINER = 8  # rotations that are tried from one angle to the next
AT_ONCE = 4096  # points; bounds the memory


class LucasKanade:
    """Call `advance` with each frame, `correct` and `refuse_twins` with the flows' tracks, `start` with new points."""

    def __init__(self, count: int) -> None:
        self.positions, self.velocities, self.expected = np.zeros((3, count, 2), np.float32)
        self.alive, self.steady, self.has_twin, self.leaving = np.zeros((4, count), bool)
        self.templates = np.zeros((count, *RADII.shape, len(ANGLES) // 2 + 1), np.complex64)
        self.misses = np.zeros(count, np.float32)  # the largest forward-backward error so far
        self.grays: list[np.ndarray] = []

    def advance(self, pixels: np.ndarray) -> None:
        """Take the next frame, gray or RGB of any depth."""
        gray = pixels.astype(np.float32)
        self.grays = [*self.grays[-1:], cv2.cvtColor(gray, cv2.COLOR_RGB2GRAY) if gray.ndim == 3 else gray]
        # The median leaves hot pixels out of the range.
        ranges = [
            (0, 255) if pixels.dtype == np.uint8 else cv2.minMaxLoc(cv2.medianBlur(each, 3))[:2] for each in self.grays
        ]
        black, gain = float(np.min(ranges)), 255 / float(np.ptp(ranges) or 1)
        self.images = [cv2.convertScaleAbs(np.maximum(each - black, 0), alpha=gain) for each in self.grays]
        self.smooth = [cv2.GaussianBlur(each.astype(np.float32), (5, 5), 0) for each in self.images]

    def start(self, points: np.ndarray, positions: np.ndarray) -> None:
        """Follow the points of these numbers from these positions."""
        self.positions[points], self.alive[points], self.steady[points] = positions, True, True
        self.misses[points] = 0
        for some in batches(points):
            self.templates[some] = _patches(self.smooth[-1], self.positions[some])

    def correct(self, positions: np.ndarray, visible: np.ndarray) -> None:
        """Change the flows' positions (N,2) and visibility (N) where Lucas-Kanade's are better."""
        self.expected = self.positions + self.velocities
        speeds, ahead = np.linalg.norm(self.velocities, axis=1), self.positions + LOOK_AHEAD * self.velocities
        self.leaving[self.alive] = (~inside(ahead, self.images[1], 0.5) & (speeds < REACH))[self.alive]
        for some in batches(np.flatnonzero(self.leaving & ~self.alive & visible)):
            # What comes back moves inwards; what moves on as the point did is the next in line.
            step = positions[some] - _step(self.images[1], self.images[0], positions[some])[0]
            onwards = np.linalg.norm(step - self.velocities[some], axis=1) < CLEARLY * speeds[some]
            self.has_twin[some] |= onwards & ~inside(self.expected[some], self.images[1], 0.5)
        better, kept = np.zeros((2, len(positions)), bool)
        for some in batches(np.flatnonzero(self.alive)):
            better[some], kept[some] = self._compare(some, positions[some], visible[some])
        positions[better], visible[better] = self.positions[better], True
        self.positions[~kept] = np.where(visible[:, None], positions, self.expected)[~kept]

    def refuse_twins(self, positions: np.ndarray, visible: np.ndarray) -> None:
        """A point that the flows have confused with a like one is seen only near where its own motion leads."""
        lost = self.has_twin & (~visible | (np.linalg.norm(positions - self.expected, axis=1) > REACH))
        # Neighbours that stand still must not hold back a point that crosses the border.
        lost |= self.leaving & ~visible & inside(self.expected, self.images[1], REACH)
        positions[lost] = self.positions[lost] = self.expected[lost]
        visible[lost] = False
        self.alive = visible.copy()

    def _compare(self, points: np.ndarray, others: np.ndarray, visible: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """Move some points on. Which are better placed than the flows' `others`, and which keep their own track."""
        start = self.positions[points]
        own, found = _step(self.images[0], self.images[1], start)
        miss = np.linalg.norm(_step(self.images[1], self.images[0], own)[0] - start, axis=1)
        last, here, there = (_patches(self.smooth[frame], at) for frame, at in ((0, start), (1, own), (1, others)))
        found &= (miss < LOST) & inside(own, self.images[1], 0.5)
        unlike, others_unlike = (_dissimilarity(self.templates[points], each) for each in (here, there))
        change, others_change = (_dissimilarity(last, each) for each in (here, there))
        found &= self.has_twin[points] | ~_on_edge(self.smooth[1], own)
        apart = np.linalg.norm(own - others, axis=1)
        # After a jolt it is Lucas-Kanade that lands on a like thing.
        found &= ~(visible & (apart > JUMP) & (others_change < CLEARLY * (change - SAMPLING)))
        steady = found & self.steady[points] & (miss < STEADY_MISS) & (change < STEADY_CHANGE)
        self.misses[points] = np.maximum(miss, self.misses[points])

        # The flows have jumped to something that looks like the point, which is still there or just leaves the frame.
        jumped = visible & (apart > REACH) & (np.linalg.norm(others - self.expected[points], axis=1) > REACH)
        still_there = found & (unlike < UNCHANGED) & (miss < 2 * STEADY_MISS)
        self.has_twin[points] |= jumped & (others_unlike < UNCHANGED) & (still_there | self.leaving[points])
        followed = found & self.has_twin[points] & (change < ALIKE)

        unbroken = (steady | followed) & ((apart > JUMP) | ~visible)
        recognised = found & (unlike < np.minimum(ALIKE, CLEARLY * others_unlike))
        recognised &= steady | followed | ~visible | (others_unlike > 2 * ALIKE)  # else it may be an occluder's edge
        smoother = steady & (change < CLEARLY * others_change) & (unlike < others_unlike)
        transformed = steady & (self.misses[points] < EXACT) & (others_unlike > UNCHANGED)  # it grows or deforms
        better = unbroken | (recognised | smoother | transformed) & ((apart > SAME) | ~visible)
        self.positions[points], self.steady[points] = own, steady
        self.expected[points[followed]], self.velocities[points[steady]] = own[followed], (own - start)[steady]
        return better, better | found & ((apart <= SAME) | (apart < JUMP) & (unlike < others_unlike))


def _step(image1: np.ndarray, image2: np.ndarray, points: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    moved, found, _ = cv2.calcOpticalFlowPyrLK(image1, image2, points, points.copy(), minEigThreshold=CORNER)
    return moved, found.ravel() == 1


def _on_edge(gray: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Which points' windows have gradients of one direction, so that Lucas-Kanade may slide along the other."""
    window = sample(gray, points[:, None] + WINDOW.reshape(-1, 2)).reshape(-1, *WINDOW.shape[:2])
    dx, dy = np.gradient(window, axis=(1, 2))
    gradients = (dx + 1j * dy).reshape(len(points), -1)
    coherent = np.abs(np.square(gradients).sum(1)) > COHERENT * np.square(np.abs(gradients)).sum(1)
    return coherent & (np.abs(gradients.sum(1)) > ONE_SIDED * np.abs(gradients).sum(1))


def _patches(gray: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Spectra (N,2,R,F) of the rings of both patches, each without mean and of energy 1, or less where it is flat."""
    values = sample(gray, points[:, None] + RINGS.reshape(-1, 2)).reshape(-1, *RINGS.shape[:3])
    values -= values.mean((2, 3), keepdims=True)
    energy = np.square(values).sum((2, 3), keepdims=True)
    values /= np.sqrt(energy + FLAT * energy[:, 1:] + values[0, 0].size * NOISE**2)
    return np.fft.rfft(values, norm="ortho")


def _energy(spectra: np.ndarray) -> np.ndarray:
    power = np.square(np.abs(spectra)).reshape(len(spectra), -1, spectra.shape[-1]).sum(1)
    return 2 * power.sum(1) - power[:, 0]


def _dissimilarity(patches1: np.ndarray, patches2: np.ndarray) -> np.ndarray:
    """One minus the normalised cross-correlation at the best rotation: 0 for equal patches."""
    correlation = np.fft.irfft((patches1 * patches2.conj()).sum((1, 2)), FINER * len(ANGLES), norm="forward")
    return np.abs(_energy(patches1) + _energy(patches2) - 2 * correlation.max(1)) / 4


def batches(rows: np.ndarray) -> list[np.ndarray]:
    """The rows, AT_ONCE at a time."""
    return [rows[first : first + AT_ONCE] for first in range(0, len(rows), AT_ONCE)]
