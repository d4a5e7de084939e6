"""Write a dataset or videos to one memory-mapped file, for use with --data.

What it writes:
    The file has 3 bytes for each pixel of a frame, and 8 for each of a flow. The same command continues after a stop.
"""

import argparse
import time
from pathlib import Path

from mdflow.data import open_dataset
from mdflow.data.packing.pack import pack, require_room_for, require_unchanged
from mdflow.data.packing.packed import Packed
from mdflow.errors import InputError
from mdflow.system.ownership import own_file


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow pack`."""
    parser.add_argument("source", metavar="SRC", help='videos, frames, a dataset\'s root, or "synthetic"')
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="DST", help="output file, such as clips.lmdb")
    parser.add_argument(
        "--workers",
        type=int,
        default=2,
        metavar="N",
        help="number of reader processes (default 2; 0: read in the main process)",
    )


def run(arguments: argparse.Namespace) -> None:
    """Pack what is not in the file yet."""
    if arguments.workers < 0:
        raise InputError(f"--workers {arguments.workers} is out of range; expected 0 or more.")
    with own_file(arguments.out, overwrite=True, inputs=[arguments.source]):  # the same command continues the file
        is_begun = arguments.out.exists()
        if is_begun and not Packed.recognises(arguments.out):
            raise InputError(f"'{arguments.out}' exists and is not a packed dataset; choose another -o.")
        dataset = open_dataset(arguments.source)
        (require_unchanged if is_begun else require_room_for)(dataset, arguments.out)
        start = time.monotonic()
        written = pack(dataset, arguments.source, arguments.out, arguments.workers)
    size = arguments.out.stat().st_size / 2**20
    print(f"Wrote {written} of {len(dataset)} pairs of {dataset.name} to {arguments.out}, {size:.1f} MiB, ", end="")
    print(f"in {time.monotonic() - start:.1f} s. Use this file in place of {arguments.source}.")
