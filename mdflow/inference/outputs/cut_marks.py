"""The marks that `predict` leaves for pairs whose frames have nothing to do with each other."""

import sys
from pathlib import Path

from tqdm import tqdm

from mdflow.data.reading.footage import Footage
from mdflow.data.sequences.films import listed
from mdflow.system.storage import new_file, write_whole

CUTS = "cuts"  # the folder of the marks


class CutMarks:
    """FOLDER/cuts/NAME.txt for each pair of a footage that is a cut; a footage without cuts gets no such folder."""

    def __init__(self, footage: Footage, folder: Path) -> None:
        self.footage, self.folder = footage, folder / CUTS
        self.names: list[str] = []

    def write(self, name: str) -> None:
        """Mark the pair that the footage gave last. The first mark is announced, since a pipe may never end."""
        number = self.footage.timing.place + 1
        sentence = f"frames of pair {number} ('{name}') look unrelated, as at a cut, so its flow means nothing"
        write_whole(new_file(self.folder / name, ".txt"), f"The {sentence}.\n".encode(errors="replace"))
        if not self.names:
            tqdm.write(f"Warning: the {sentence}. {self.folder} has a file for each such pair.", sys.stderr)
        self.names.append(name)

    def sum_up(self, pairs: int) -> None:
        """Say how many of all `pairs` are marked, if that is more than the one that was announced."""
        if len(self.names) < 2:
            return
        found = f"{len(self.names)} of {pairs} pairs of {self.footage.source} look unrelated: {listed(self.names)}."
        advice = " If the images are no video, name each pair's frames 1_a and 1_b, with a file for each exposure."
        is_no_video = 2 * len(self.names) >= pairs - 1 and not self.footage.rate
        tqdm.write(f"Warning: {found}{advice * is_no_video}", sys.stderr)
