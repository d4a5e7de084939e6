"""Images that are named as videos and are none: first frames in img1/ and second ones in img2/, or 1_a and 1_b.

Names cannot tell these from two clips or two cameras, so a few of the pictures are compared.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.data.curation.matching import dis_flow, fast_match, warped
from mdflow.data.curation.survey import SMALLEST, shrink
from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.data.io import read_picture
from mdflow.data.sequences.films import Film, Films
from mdflow.data.sequences.names import COUNTERS, IN_WORDS, in_order, read_name
from mdflow.errors import InputError

Pair = tuple[Path, Path]

UNRELATED = 0.7  # of `mismatch`: frames of video have up to 0.3, of particles 0.65, unrelated pictures about 0.9
# Counterparts stay below so many times the mismatch of neighbours; the second where only names raise the suspicion.
CLOSER, MUCH_CLOSER = 0.75, 0.5
STILL = 0.05  # pixels of motion below which two sequences are versions of one video
MOST_SIBLINGS, MOST_COMPARED = 8, 12  # sequences side by side, and comparisons of two, so that opening stays quick
CAMERAS = {"left", "right", "l", "r", "cam", "camera", "view"}  # words that tell the videos of a rig apart


class Likeness(NamedTuple):
    """What flow leaves of the difference of two images, as a share of their contrast, and its mean length."""

    mismatch: float
    motion: float


UNKNOWN = Likeness(np.nan, np.nan)


def as_pairs(found: Films) -> Films:
    """The films, with a short one for each first frame and its counterparts where two or more of them are `paired`."""
    twos = list(paired(found.films))
    if not twos:
        return found
    following = dict(pair for two in twos for pair in counterparts(*two))
    seconds, taken = set(following.values()), [film for two in twos for film in two]
    short = []
    for images in ([image] for image in following if image not in seconds):
        while images[-1] in following:
            images.append(following[images[-1]])
        short.append(Film(images, list(range(len(images)))))
    alone = [image for film in taken for image in film.images if image not in following and image not in seconds]
    return Films([*short, *(film for film in found.films if film not in taken)], [*found.left_out, *alone], len(short))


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
            verdicts[names] = are_pairs(names, first, pairs)
        if verdicts.get(names):
            yield first, second


def are_pairs(names: tuple[str, str], first: Film, pairs: Sequence[Pair]) -> bool:
    """Whether the images of a sequence go with their counterparts rather than with each other.

    `names`: of a first image and its counterpart, or of their folders.
    """
    words = [set(re.findall(r"[a-z]+\d*", name.lower())) for name in names]
    differing = {word.rstrip("0123456789") for word in words[0] ^ words[1]}
    if differing and differing <= CAMERAS:
        return False
    along = usual(list(pairwise(first.images)))
    if are_exposures(*names):
        # Particles can be too small or too fast for these comparisons, and then the names decide.
        across = usual(pairs)
        return along.mismatch > UNRELATED or (across.mismatch <= UNRELATED and across.motion < CLOSER * along.motion)
    if along.mismatch > UNRELATED:
        return usual(pairs).mismatch < CLOSER * along.mismatch
    if not all(map(names_a_frame, names)):
        return False
    across = usual(pairs)
    return across.mismatch < MUCH_CLOSER * along.mismatch and across.motion > STILL


def are_exposures(name1: str, name2: str) -> bool:
    """Whether two names are those of a PIV camera's double frame: 001_a and 001_b, or 001.LA and 001.LB."""
    return bool(re.search(r"\d[\W_]*[lr]?a$", name1.lower())) and name2.lower() == name1.lower()[:-1] + "b"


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
    found = [pair for pair in some_of(pairs) if likeness(*pair).mismatch > UNRELATED]
    return found[0] if len(found) > 1 else None


def some_of(pairs: Sequence[Pair]) -> list[Pair]:
    """Up to four: two in a row, since every other one may be wrong, at two places."""
    places = {start + step for start in (len(pairs) // 4, 2 * len(pairs) // 3) for step in (0, 1)}
    return [pairs[place] for place in sorted(places) if place < len(pairs)]


def usual(pairs: Sequence[Pair]) -> Likeness:
    """The medians over some of the pairs that can be judged; NaN if none can."""
    found = [one for one in (likeness(*pair) for pair in some_of(pairs)) if not np.isnan(one.mismatch)]
    return Likeness(*np.median(np.array(found or [UNKNOWN]), axis=0).tolist())


def likeness(file1: Path, file2: Path) -> Likeness:
    """How two images go together; NaN if they cannot be judged."""
    try:
        images = rgb_arrays(read_picture(file1), read_picture(file2))
    except InputError:  # said when its turn comes
        return UNKNOWN
    if min(images[0].shape[:2]) < SMALLEST:
        return UNKNOWN
    if images[0].shape != images[1].shape:
        return Likeness(1.0, np.nan)
    one, other = (cv2.blur(shrink(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)), (3, 3)) for image in images)
    flow = dis_flow(one, other)
    left = float(np.std(warped(other, flow).astype(np.float32) - one) / max(np.hypot(one.std(), other.std()), 4))
    if left > UNRELATED and (fast := fast_match(one, other)):
        flow, left = fast
    return Likeness(left, float(np.linalg.norm(flow, axis=2).mean()))
