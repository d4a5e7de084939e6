"""Measure shipped weights into shipped_errors.yaml, and make the tables of two pages from that file.

    python -m benchmarks.shipped_errors fastflownet balanced --on data/room_test pairs/*

`pairs` is what `benchmarks.public_pairs --copy-to` wrote. Errors on other sets stay while the weights are the same.
Without names, only the tables are written.
"""

import argparse
import hashlib
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml

from benchmarks.errors import error, from_frames, pairs_at
from benchmarks.public_pairs import SETS, SPEEDS
from mdflow import InputError, Predictor
from mdflow.commands.evaluate import FITS_OF_SETS
from mdflow.commands.predictor import name_and_checkpoint
from teachers import KNOWN, has_own_file, load, shipped_file

ROOT = Path(__file__).parents[1]
RECORDS = Path(__file__).with_suffix(".yaml")
PAGES = ROOT / "docs" / "results.md", ROOT / "benchmarks" / "README.md"
TITLES = {
    "kitti2015": r"KITTI-2015 \*",
    "sintel_clean": "Sintel clean",
    "sintel_final": "Sintel final",
    "sintel_alley_1": r"Sintel clean, alley_1 \*",
    "middlebury": r"Middlebury \*",
    "chairs": r"FlyingChairs \*",
    "kitti_stereo": "KITTI, stereo as flow",
    "eth3d": "ETH3D, stereo as flow",
    "middlebury2014": "Middlebury 2014, stereo as flow",
    "oxford": "Oxford, homographies as flow",
    "piv": "PIV, particles",
    "room_test": "the sample camera",
}
COUNTS = {name: len(listed["pairs"]) for name, listed in SETS.items()} | {"room_test": 8}
ALONE = "alone"  # the default's network and head without the search and the fusion, as on a GPU and in ONNX
PEERS = {"zero": "zero flow", "dis": "DIS", "raft_small=raft-small.pth": "RAFT (small)"}


def networks() -> list[str]:
    """Those with a whole file of shipped weights."""
    return sorted(filter(has_own_file, KNOWN))


def hashes(name: str) -> dict[str, str]:
    """The SHA-256 of each shipped file that a preset or network reads."""
    stems = [] if name in PEERS else [f"teachers/weights/{shipped_file(name).stem}"]
    if name in (*SPEEDS, ALONE):
        stems = [f"mdflow/inference/weights/{one}" for one in ("stages", *["best"] * (name == "best"))]
        stems.append("teachers/weights/fastflownet_default")
    files = (f"{stem}.safetensors" for stem in stems)
    return {file: hashlib.sha256((ROOT / file).read_bytes()).hexdigest() for file in files}


def measure(name: str, folder: Path) -> float:
    """The EPE as `mdflow evaluate` gives it; InputError for a folder that is none of the table's sets."""
    if folder.name not in TITLES:
        raise InputError(f"'{folder}' is not in the table; give folders named {', '.join(TITLES)}.")
    pairs = pairs_at(str(folder))
    if len(pairs) != COUNTS[folder.name]:
        raise InputError(f"'{folder}' has {len(pairs)} pairs, not {COUNTS[folder.name]}; copy the listed ones again.")
    if name in (*SPEEDS, ALONE):
        return error(from_frames(Predictor(review=False) if name == ALONE else Predictor(speed=name)), pairs)
    network = load(*name_and_checkpoint(name, None))
    return error(from_frames(Predictor(network, FITS_OF_SETS.get(folder.name, "pad"))), pairs)


def read_records() -> dict[str, Any]:
    """For each preset, network and peer its `sha256` by file and its `epe` by set."""
    return yaml.safe_load(RECORDS.read_text(encoding="utf-8"))


def record(name: str, folder: Path) -> None:
    """Store one error, and drop those of other weights."""
    epe, records = round(measure(name, folder), 4), read_records()
    if name not in records or records[name]["sha256"] != hashes(name):
        records[name] = {"sha256": hashes(name), "epe": {}}
    records[name]["epe"][folder.name] = epe
    RECORDS.write_text(f"# Written by benchmarks/shipped_errors.py.\n{yaml.safe_dump(records)}", encoding="utf-8")
    print(f"{name} on {folder.name}: {epe:.3f} px", flush=True)


def table(names: Sequence[str]) -> str:
    """Markdown, with a column for each name."""
    records = read_records()
    columns = [records.get(name, {}).get("epe", {}) for name in names]
    rows = [
        ["set", "pairs", *((PEERS | {ALONE: "GPU, ONNX"}).get(name, f"`{name}`") for name in names)],
        ["---"] * (2 + len(names)),
    ]
    for key, title in TITLES.items():
        rows.append([title, str(COUNTS[key]), *(f"{one[key]:.2f}" if key in one else "–" for one in columns)])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def page(file: Path) -> str:
    """A page with the tables of the records."""
    tables = {"presets": table([*PEERS, *SPEEDS, ALONE]), "networks": table(networks())}
    marked = r"(<!-- benchmarks.shipped_errors: (\w+) -->\n\n)(\|.*\n)+"
    return re.sub(marked, lambda found: found[1] + tables[found[2]], file.read_text(encoding="utf-8"))


def main(words: Sequence[str] | None = None) -> None:
    """Measure, and write the records and the pages."""
    known = [*SPEEDS, ALONE, *networks(), *PEERS]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(known))
    parser.add_argument("--on", nargs="+", type=Path, default=[ROOT / "data" / "room_test"], metavar="SET")
    arguments = parser.parse_args(words)
    if unknown := sorted(set(arguments.names) - set(known)):
        parser.error(f"{unknown[0]} has no shipped weights; choose from {', '.join(known)}")
    try:
        for name in arguments.names:
            for folder in arguments.on:
                record(name, folder)
    except InputError as problem:
        parser.exit(2, f"{problem}\n")
    finally:
        for file in PAGES:
            file.write_text(page(file), encoding="utf-8")


if __name__ == "__main__":
    main()
