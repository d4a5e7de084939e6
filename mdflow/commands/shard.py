"""Write frame pairs to tar shards, for collections larger than a disk; training can read them over HTTP.

What it writes:
    Each tar file has KEY.image1.jpg and KEY.image2.jpg, and an index beside it. Labels are not stored; `mdflow pack`
    keeps them. Shards from other tools get their index when they are first opened. --overwrite needs room for the old
    and the new shards.

Over HTTP:
    The server must support range requests. The index is fetched from the shard's URL with .npy added to its path, so a
    signed URL must be valid for both.
"""

import argparse
from pathlib import Path

from mdflow.data import open_datasets
from mdflow.data.mixture import Mixture
from mdflow.data.packing.ranges import is_url
from mdflow.data.packing.shards import Shards, write_shards
from mdflow.data.sample import Dataset
from mdflow.data.training_sets import without_labels
from mdflow.errors import InputError
from mdflow.system.ownership import Layout, own_folder

SHARDS = Layout("shards", taken=("[0-9]*.tar",))


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow shard`."""
    parser.add_argument("--data", nargs="+", required=True, metavar="PATH", help='videos, folders, or "synthetic"')
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="FOLDER", help="output folder")
    parser.add_argument("--pairs", type=int, default=1000, metavar="N", help="pairs per shard (default 1000)")
    parser.add_argument("--images", choices=["jpg", "webp", "png"], default="jpg", help="image format")
    parser.add_argument("--overwrite", action="store_true", help="replace existing shards")


def run(arguments: argparse.Namespace) -> None:
    """Write the shards and their indices, and say how many."""
    if arguments.pairs < 1:
        raise InputError(f"--pairs must be 1 or more, got {arguments.pairs}.")
    with own_folder(arguments.out, SHARDS, arguments.overwrite, vars(arguments)) as folder:
        if any(arguments.out.glob("*.tar")) and not arguments.overwrite:
            raise InputError(f"'{folder.path}' already contains shards; use --overwrite, or choose another -o.")
        dataset = open_datasets([without_labels(source) for source in arguments.data])
        refuse_own_sources(dataset, arguments.out)
        written = write_shards(dataset, arguments.out, arguments.pairs, f".{arguments.images}")
    print(f"Wrote {len(dataset)} pairs to {len(written)} shards in {arguments.out}.")
    if dataset[0].flow12 is not None:
        print("Ground truth was left out: shards store images only. Use `mdflow pack` to keep it.")


def refuse_own_sources(dataset: Dataset, folder: Path) -> None:
    """Raise InputError where a shard that is read lies in the folder that is written to."""
    parts = dataset.datasets if isinstance(dataset, Mixture) else [dataset]
    sources = [source for part in parts if isinstance(part, Shards) for source in part.sources if not is_url(source)]
    own = next((source for source in sources if Path(source).resolve().parent == folder.resolve()), None)
    if own is not None:
        raise InputError(
            f"'{own}' is one of the inputs and lies in '{folder}', where new shards are written; choose another -o."
        )
