"""Images that are named as videos and are none: first frames in img1/ and second ones in img2/, or 1_a and 1_b.

Names cannot tell these from two clips or two cameras, so a few of the pictures are compared.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise
from pathlib import Path

import cv2
import numpy as np

from mdflow.data.curation.survey import SMALLEST, shrink
from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.data.io import read_picture
from mdflow.data.sequences.films import Film
from mdflow.data.sequences.names import COUNTERS, IN_WORDS, in_order, read_name
from mdflow.errors import InputError
from mdflow.ops.arrays import pixel_grid

Pair = tuple[Path, Path]

UNRELATED = 0.7  # of `mismatch`: frames of video have up to 0.3, of particles 0.65, unrelated pictures about 0.9
# Counterparts stay below so many times the mismatch of neighbours; the second where only names raise the suspicion.
CLOSER, MUCH_CLOSER = 0.75, 0.5
MOST_SIBLINGS, MOST_COMPARED = 8, 12  # sequences side by side, and comparisons of two, so that opening stays quick


def paired(films: Sequence[Film]) -> Iterator[tuple[Film, Film]]:
    """The sequences of first frames among these, each with that of its second frames."""
    verdicts: dict[tuple[str, str], bool] = {}  # what holds for train/img1 holds for test/img1
    for first, second in neighbours(films):
        pairs = counterparts(first, second)
        if not pairs:
            continue
        one, other = pairs[0]
        names = (one.stem, other.stem) if one.parent == other.parent else (one.parent.name, other.parent.name)
        if names not in verdicts and len(verdicts) < MOST_COMPARED:
            along = np.median(mismatches(list(pairwise(first.images))))
            share = CLOSER if along > UNRELATED else MUCH_CLOSER if all(map(names_a_frame, names)) else 0
            verdicts[names] = bool(share and np.median(mismatches(pairs)) < share * along)
        if verdicts.get(names):
            yield first, second


def neighbours(films: Sequence[Film]) -> Iterator[tuple[Film, Film]]:
    """Each sequence with the next in its folder, or, if it has a folder to itself, in the next folder."""
    inside: dict[Path, list[Film]] = defaultdict(list)
    for film in films:
        inside[film.images[0].parent].append(film)
    beside: dict[Path, list[Film]] = defaultdict(list)
    for folder in sorted(inside, key=lambda folder: in_order(read_name(folder))):
        own = sorted(inside[folder], key=lambda film: place_in_words(film.images[0].stem))
        inside[folder] = own
        beside[folder.parent] += own if len(own) == 1 else []
    for group in (*inside.values(), *beside.values()):
        yield from pairwise(group if len(group) <= MOST_SIBLINGS else [])


def place_in_words(name: str) -> int:
    """0 for 1_before, 1 for 1_after; 0 without such a word."""
    return max((IN_WORDS.get(word, 0) for word in re.findall(r"[a-z]+", name.lower())), default=0)


def names_a_frame(name: str) -> bool:
    """Whether a folder is called as a frame of a pair is: img1, t0, before."""
    word = name.lower().rstrip("0123456789_-")
    return word in IN_WORDS or word in COUNTERS or word.removesuffix("s") in COUNTERS


def counterparts(first: Film, second: Film) -> list[Pair]:
    """The images of the same name, else of the same numbers, else, if both have as many, at the same place."""
    for key in (lambda image: image.stem, lambda image: read_name(image).values or image):
        others = {key(image): image for image in second.images}
        pairs = [(image, others[key(image)]) for image in first.images if key(image) in others]
        if 2 * len(pairs) > len(first.images) and len(others) == len(second.images):
            return pairs
    return list(zip(first.images, second.images, strict=True)) if len(first.images) == len(second.images) else []


def unrelated_among(pairs: Sequence[Pair]) -> Pair | None:
    """A pair of unrelated pictures, if half of those looked at are such."""
    found = [pair for pair in some_of(pairs) if mismatch(*pair) > UNRELATED]
    return found[0] if len(found) > 1 else None


def some_of(pairs: Sequence[Pair]) -> list[Pair]:
    """Up to four: two in a row, since every other one may be wrong, at two places."""
    places = {start + step for start in (len(pairs) // 4, 2 * len(pairs) // 3) for step in (0, 1)}
    return [pairs[place] for place in sorted(places) if place < len(pairs)]


def mismatches(pairs: Sequence[Pair]) -> list[float]:
    """Those of some of the pairs that can be judged; NaN alone if none can."""
    return [one for one in (mismatch(*pair) for pair in some_of(pairs)) if not np.isnan(one)] or [np.nan]


def mismatch(file1: Path, file2: Path) -> float:
    """What flow leaves of the difference of two images, as a share of their contrast; NaN if they cannot be judged."""
    try:
        images = rgb_arrays(read_picture(file1), read_picture(file2))
    except InputError:  # said when its turn comes
        return np.nan
    if min(images[0].shape[:2]) < SMALLEST:
        return np.nan
    if images[0].shape != images[1].shape:
        return 1.0
    one, other = (cv2.blur(shrink(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)), (3, 3)) for image in images)
    places = pixel_grid(one.shape)
    flow = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_FAST).calc(one, other, np.zeros_like(places))
    columns, rows = cv2.split(places + flow)
    warped = cv2.remap(other, columns, rows, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    return float(np.std(warped.astype(np.float32) - one) / max(np.hypot(one.std(), other.std()), 4))
