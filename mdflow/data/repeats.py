"""Frames that a video shows several times, as when a slow camera is recorded at a higher rate."""

from collections.abc import Iterator
from itertools import takewhile
from operator import not_
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.data.curation.small_things import patch
from mdflow.data.overlays import MARGIN, creeps, leaps
from mdflow.data.previous import before
from mdflow.data.sample import Dataset, Sample
from mdflow.data.screening import RULES, small_grays

SHOWN = 16  # times that a frame is shown at most; a picture that stays for longer is of a scene that stands still
JUMP = 3  # times the change of a repeat by which a new frame differs at least
FAINT = 4 * RULES.same  # gray levels below which a change is no new frame
CODING = 32  # gray levels by which a lossy encoder may change a picture, most of all at a key frame
AROUND = 32  # pixels around the largest change, that one shift has to explain: it fits a few of a key frame's by chance


class Change(NamedTuple):
    """The gray levels by which the most changed 5×5 pixels of two small frames differ, and whether they have moved."""

    levels: float
    moves: bool


Changes = dict[int, list[Change]]  # by a pair's place: that between the margins, and that of the whole frame


def changes_of(pair: Sample) -> list[Change]:
    """Between the margins and in the whole frame. In a margin even a large change may be that of a timecode."""
    one, two = (gray.astype(np.float32) for gray in small_grays(pair))
    change, found = cv2.blur(cv2.absdiff(one, two), (5, 5)), list[Change]()
    for margin in (int(MARGIN * len(one)), 0):
        _, levels, _, (x, y) = cv2.minMaxLoc(change[margin : len(one) - margin])
        if found and (found[0].levels >= CODING or levels == found[0].levels):
            found.append(Change(levels, found[0].moves))
        elif levels < FAINT or (margin and levels >= CODING):
            found.append(Change(levels, levels >= FAINT))
        else:
            parts = (patch(frame, x, y + margin, AROUND) for frame in (one, two))
            found.append(Change(levels, creeps(*parts) or leaps(one, two, x, y + margin, 0)))
    return found


def neighbours(video: Dataset, place: int, way: int) -> Iterator[int]:
    """Up to SHOWN places of the same clip after a place (`way` 1) or before it (-1), the nearest first."""
    others = range(place + way, place + way * (SHOWN + 1), way)
    return takewhile(lambda one: 0 <= one < len(video) and before(video, max(one, one - way)) is not None, others)


def is_repeat(pair: Sample, video: Dataset, place: int, changes: Changes) -> bool:
    """Whether the pair at a place is one frame twice. `changes` keeps what has been measured."""
    if place not in changes:
        changes[place] = changes_of(pair)
    if any(change.moves and change.levels >= CODING for change in changes[place]):
        return False

    def jumps(part: int, way: int) -> Iterator[bool]:
        for other in neighbours(video, place, way):
            if other not in changes:
                changes[other] = changes_of(video[other])
            yield changes[other][part].moves and changes[other][part].levels >= JUMP * changes[place][part].levels

    # Beside a jump an encoder still corrects where things are. Elsewhere motion spares the decoding of more frames.
    moves = any(change.moves for change in changes[place])
    parts = (part for part in (0, 1) if not moves or any(next(jumps(part, way), False) for way in (1, -1)))
    return any(is_between_jumps(jumps(part, 1), jumps(part, -1)) for part in parts)


def is_between_jumps(later: Iterator[bool], earlier: Iterator[bool]) -> bool:
    """Whether a picture stays for a few frames, jumps once, and stays again; or stays for one pair between two jumps.

    A camera that stands still does neither. The arguments tell for the pairs on each side whether they jump.
    """
    shown, is_enclosed, stays_again = 2, True, False
    for jumps in (later, earlier):
        first = next(jumps, None)
        is_enclosed &= bool(first)
        if first is False:
            shown += 1 + sum(1 for _ in takewhile(not_, jumps))
        if shown > SHOWN:
            return False
        stays_again |= not next(jumps, True)
    return is_enclosed or stays_again
