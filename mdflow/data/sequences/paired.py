"""Images that are named as videos and are none: first frames in img1/ and second ones in img2/, or 1_a and 1_b.

Names cannot tell these from two clips or two cameras, so a few of the pictures are compared.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise, zip_longest
from pathlib import Path
from typing import Any, NamedTuple

import cv2
import numpy as np

from mdflow.data.curation.survey import SMALLEST, dis_flow, shrink
from mdflow.data.cuts import compare_frames
from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.data.io import read_picture
from mdflow.data.sequences.films import Film, Films
from mdflow.data.sequences.names import COUNTERS, IN_WORDS, in_order, read_name
from mdflow.errors import InputError
from mdflow.ops.arrays import pixel_grid

Pair = tuple[Path, Path]

# Counterparts stay below so many times the motion of neighbours; the second where only names raise the suspicion.
CLOSER, MUCH_CLOSER = 0.75, 0.6
STILL = 0.9  # the share of their difference that flow leaves of two versions of one frame, as a noisy and a clean one
STREAM = 0.15  # the share of the picture that particles fill at least, beside a model or a wall that stands still
MOST_COMPARED = 12  # comparisons of two sequences, and as many for names of a new kind, so that opening stays quick
CAMERAS = {"left", "right", "l", "r", "cam", "camera", "view"}  # words that tell the videos of a rig apart


class Likeness(NamedTuple):
    """How two images go together.

    is_partly_cut: whether all that changes is unrelated, be it a small part. moves: whether they differ by motion.
    motion: the mean length of the flow in pixels, at a small size.
    """

    is_cut: bool
    is_partly_cut: bool
    moves: bool
    motion: float


UNKNOWN = Likeness(False, False, False, np.nan)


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
    """The sequences of first frames among these, each with that of its second frames.

    The pictures of the first sequences are compared. Later ones are pairs if all whose names differ alike were.
    """
    verdicts: dict[tuple[str, ...], list[bool]] = defaultdict(list)
    compared: dict[tuple[str, str], bool] = {}  # what holds for train/img1 holds for test/img1
    for first, second in neighbours(films):
        of_kind = verdicts[kind_of(names_of(first.images[0], second.images[0]))]
        is_asked = len(compared) < MOST_COMPARED or (not of_kind and len(compared) < 2 * MOST_COMPARED)
        if not (is_asked or (of_kind and all(of_kind))) or not (pairs := counterparts(first, second)):
            continue
        if is_asked and (names := names_of(*pairs[0])) not in compared:
            compared[names] = are_pairs(names, first, pairs)
            of_kind.append(compared[names])
        if not is_asked or compared[names]:
            yield first, second


def names_of(one: Path, other: Path) -> tuple[str, str]:
    """The names of two images of one folder, or else of their folders."""
    return (one.stem, other.stem) if one.parent == other.parent else (one.parent.name, other.parent.name)


def kind_of(names: tuple[str, str]) -> tuple[str, ...]:
    """How two names differ, which is the same in each run: by their letters, or else by the places of their numbers."""
    parts = zip_longest(*(re.split(r"(\d+)", name) for name in names), fillvalue="")
    differing = {place: two for place, two in enumerate(parts) if two[0] != two[1]}
    letters = tuple(text for place, two in differing.items() if place % 2 == 0 for text in two)
    return letters or tuple(map(str, differing))


def are_pairs(names: tuple[str, str], first: Film, pairs: Sequence[Pair]) -> bool:
    """Whether the images of a sequence go with their counterparts rather than with each other.

    `names`: of a first image and its counterpart, or of their folders.
    """
    words = [set(re.findall(r"[a-z]+\d*", name.lower())) for name in names]
    differing = {word.rstrip("0123456789") for word in words[0] ^ words[1]}
    if differing and differing <= CAMERAS:
        return False
    along = usual(list(pairwise(first.images)))
    if not (along.is_cut or are_exposures(*names) or all(map(names_a_frame, names))):
        return False
    across = usual(pairs)
    if are_exposures(*names):
        # Particles can be too small or too fast for these comparisons, and then the names decide.
        is_closer = across.motion < CLOSER * along.motion or along.is_partly_cut > across.is_partly_cut
        return along.is_cut or (not across.is_cut and is_closer)
    return not across.is_cut and (along.is_cut or (across.moves and across.motion < MUCH_CLOSER * along.motion))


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
        own = sorted(inside[folder], key=place_of)
        inside[folder] = own
        beside[folder.parent] += own if len(own) == 1 else []
    for group in (*inside.values(), *beside.values()):
        yield from pairwise(group)


def place_of(film: Film) -> tuple[Any, ...]:
    """Sort key that puts run1_after right behind run1_before."""
    words = re.split(r"([a-z]+)", film.images[0].stem.lower())
    rest = "".join(word for word in words if word not in IN_WORDS)
    return in_order(read_name(Path(f"{rest}.png")))[0], max(IN_WORDS.get(word, 0) for word in words)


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
    found = [pair for pair in some_of(pairs) if likeness(*pair).is_cut]
    return found[0] if len(found) > 1 else None


def some_of(pairs: Sequence[Pair]) -> list[Pair]:
    """Up to four: two in a row, since every other one may be wrong, at two places."""
    places = {start + step for start in (len(pairs) // 4, 2 * len(pairs) // 3) for step in (0, 1)}
    return [pairs[place] for place in sorted(places) if place < len(pairs)]


def usual(pairs: Sequence[Pair]) -> Likeness:
    """The medians over some of the pairs that can be judged; UNKNOWN if none can."""
    found = [one for one in (likeness(*pair) for pair in some_of(pairs)) if one is not UNKNOWN]
    cuts, parts, moves, motion = np.median(np.array(found or [UNKNOWN]), axis=0).tolist()
    return Likeness(cuts > 0.5, parts > 0.5, moves >= 0.5, motion)


def likeness(file1: Path, file2: Path) -> Likeness:
    """How two images go together; UNKNOWN if they cannot be judged."""
    try:
        images = rgb_arrays(read_picture(file1), read_picture(file2))
    except InputError:  # said when its turn comes
        return UNKNOWN
    if min(images[0].shape[:2]) < SMALLEST:
        return UNKNOWN
    if images[0].shape != images[1].shape:
        return Likeness(True, True, False, np.nan)
    is_cut, fast = compare_frames(*images)
    is_partly_cut = is_cut or (not fast and compare_frames(*images, STREAM).is_cut)
    one, other = (cv2.blur(shrink(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)), (3, 3)) for image in images)
    flow = dis_flow(one, other)
    x, y = cv2.split(pixel_grid(one.shape) + flow)
    warped = cv2.remap(other, x, y, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    left, change = (np.std(image.astype(np.float32) - one) for image in (warped, other))
    motion = max(float(np.linalg.norm(flow, axis=2).mean()), fast * len(one) / len(images[0]))  # DIS loses fast motion
    return Likeness(is_cut, is_partly_cut, bool(fast or left < STILL * change), motion)
