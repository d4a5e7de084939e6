"""Evaluate networks on labelled datasets by the benchmarks' own rules, or on any video by label-free scores."""

import argparse
import json
import os
import sys
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np

from mdflow.commands.binned import announce
from mdflow.commands.predictor import (
    STAGES,
    add_predictor_arguments,
    open_setup,
    predictor_of,
    require_empty_folder,
)
from mdflow.commands.rows import (
    chosen_rows,
    data_name,
    renamed,
)
from mdflow.commands.speed import add_speed_argument
from mdflow.data import DATASETS, for_source, open_dataset, split_options
from mdflow.data.datasets.known import found_with, place_of, was_read_as_frames
from mdflow.data.io import write_image
from mdflow.data.packing.packed import Packed
from mdflow.data.sample import Dataset
from mdflow.deployment.runtime import ExportedNetwork
from mdflow.errors import InputError
from mdflow.evaluation.error_maps import Method, error_maps, stacked
from mdflow.evaluation.evaluate import PairResult, evaluate_pairs, figures_of
from mdflow.evaluation.metrics import HOW_AVERAGED
from mdflow.evaluation.submission import SUBMISSIONS, SUBMITTED, write_submission
from mdflow.reports.tables import ERRORS, LABEL_FREE, REGIONS, figure_table
from mdflow.system.ownership import own_file, own_folder
from mdflow.system.storage import write_whole
from mdflow.training.held_out import HELD_OUT_SEED

if TYPE_CHECKING:
    from mdflow.inference.predictor import Predictor

ROOTS = ("sintel", "kitti2015", "kitti2012", "chairs", "middlebury", "hd1k", "spring")
FITS_OF_SETS = {"kitti2015": "pad-bottom", "kitti2012": "pad-bottom"}
SYNTHETIC_PAIRS = 50


@dataclass(frozen=True)
class Measured:
    """One network on one set."""

    set_name: str
    source: str
    network: str
    fit: str
    results: list[PairResult]
    name: str = ""  # `network` with the flags that changed its flow
    method: str = ""  # what ran, in words
    data_name: str = ""

    @property
    def labels(self) -> tuple[str, str, str]:
        """What names it in a table."""
        return self.set_name, self.data_name or Path(self.source).name, self.name or self.network


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow evaluate`."""
    parser.add_argument(
        "--network",
        action="append",
        default=[],
        metavar="NAME[=FILE]",
        help="a network, with its checkpoint, 'published' or 'untrained'; repeat to compare several",
    )
    add_speed_argument(
        parser, "a preset, as predict runs it; repeat it, or add --network, to compare", action="append", default=[]
    )
    add_predictor_arguments(parser)
    parser.add_argument(
        "--stage",
        action="append",
        default=[],
        choices=STAGES,
        help="stage of a folder written by mdflow quantize; repeat to compare stages",
    )
    for name in ROOTS:
        parser.add_argument(f"--{name}", action="append", default=[], metavar="ROOT", help=f"root folder of {name}")
    parser.add_argument(
        "--synthetic",
        nargs="?",
        type=parse_pairs,
        const=SYNTHETIC_PAIRS,
        metavar="PAIRS",
        help="evaluate on held-out synthetic pairs",
    )
    parser.add_argument(
        "--data",
        action="append",
        default=[],
        metavar="PATH",
        help='any other data, with or without ground truth: PATH, NAME=PATH or "synthetic"',
    )
    parser.add_argument("--label-free", action="store_true", help="add label-free scores for labelled datasets")
    parser.add_argument(
        "--brief", nargs="*", metavar="NAME", help="print one short table; names replace those of its rows, in order"
    )
    parser.add_argument("--per-pair", action="store_true", help="show figures for each pair")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the figures to this JSON file")
    parser.add_argument("--picture", type=Path, metavar="FILE", help="also draw flows and error maps, as .png or .jpg")
    parser.add_argument(
        "--submission",
        type=Path,
        metavar="DIR",
        help="write predictions of the test splits for the benchmark servers",
    )
    parser.add_argument("--overwrite", action="store_true", help="replace existing files")


def parse_pairs(text: str) -> int:
    """ "50" as a number of pairs."""
    if not text.isdigit() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is not a number of pairs; expected 1 or more")
    return int(text)


def run(arguments: argparse.Namespace) -> None:
    """Print the tables, or write the submissions."""
    if arguments.submission:
        submit(arguments)
        return
    picture = getattr(arguments, "picture", None)
    if picture and picture.suffix.lower() not in (".png", ".jpg", ".jpeg"):
        raise InputError(f"--picture is '{picture}'; give a name that ends in .png or .jpg.")
    with own_file(arguments.json, arguments.overwrite, arguments.data), own_file(picture, arguments.overwrite):
        _evaluate(arguments, picture)


def _evaluate(arguments: argparse.Namespace, picture: Path | None) -> None:
    sets = list(chosen_sets(arguments))
    if not sets:
        flags = " ".join(f"--{name}" for name in ROOTS)
        raise InputError(f"No dataset was given; use {flags} ROOT, --synthetic, or --data PATH.")
    panels: list[np.ndarray] = []
    measured = list(measure(arguments, sets, panels if picture else None))
    is_brief = getattr(arguments, "brief", None) is not None and not arguments.per_pair
    print(_brief_report(measured) if is_brief else report(measured, arguments.per_pair))
    for source in dict.fromkeys(one.labels[1] for one in measured if is_brief and "epe" not in figures_of(one.results)):
        print(f"No ground truth was found in '{source}', so it has no EPE.", file=sys.stderr)
    if arguments.json:
        write_whole(arguments.json, json.dumps(as_json(measured, arguments.per_pair), indent=2).encode() + b"\n")
    if picture:
        if not panels:
            raise InputError("--picture needs ground truth, and no pair has any; mdflow predict draws the flow alone.")
        write_image(picture, stacked(panels))
        print(f"\nThe flows and their error maps are in {picture}.")


def chosen_sets(arguments: argparse.Namespace) -> Iterator[tuple[str, str, Dataset]]:
    """(name, source, dataset) of every set that the flags ask for; Sintel's passes are sets of their own."""
    for name in ROOTS:
        for root in getattr(arguments, name):
            yield from sets_at(name, root)
    pairs = arguments.synthetic or (SYNTHETIC_PAIRS if "synthetic" in arguments.data else None)
    if pairs:
        yield "synthetic", "synthetic", DATASETS["synthetic"](length=pairs, seed=HELD_OUT_SEED)
    for source in (source for source in arguments.data if source != "synthetic"):
        if split_options(source)[0] == "synthetic":
            unseen = for_source(source, {"length": SYNTHETIC_PAIRS, "seed": HELD_OUT_SEED})
            yield "synthetic", source, open_dataset(source, **unseen)
            continue
        name, _, root = source.partition("=")  # the = may also be part of a path, or of an option behind it
        named = bool(root) and name in DATASETS and not os.path.lexists(source)
        yield from sets_at(name, root) if named else sets_at(recognise_source(source), source)


def recognise_source(source: str) -> str:
    """The name of the dataset at a path, behind which options may stand."""
    path = split_options(source)[0]
    if not Path(path).exists():
        raise InputError(f"'{path}' does not exist; expected a data set's root, a video, or a folder of frames.")
    return found_with(Path(path), split_options(source)[1])[0]


def sets_at(name: str, root: str) -> Iterator[tuple[str, str, Dataset]]:
    """The dataset of that name at a root, or packed in a file: for Sintel one a pass that is there."""
    name = "packed" if Packed.recognises(Path(root)) else name
    passes = passes_at(Path(root)) if name == "sintel" else []
    if passes:
        for render in passes:
            yield f"sintel {render}", root, open_dataset(f"sintel={root}", render=render)
    else:
        dataset = open_dataset(f"{name}={root}")
        yield dataset.name if name == "packed" else name, root, dataset


def passes_at(path: Path) -> list[str]:
    """The passes of Sintel that are there."""
    place = {"split": "training"} | place_of("sintel", path)
    passes = [str(place["render"])] if "render" in place else ["clean", "final"]
    return [render for render in passes if (place["root"] / place["split"] / render).is_dir()]


def measure(
    arguments: argparse.Namespace, sets: list[tuple[str, str, Dataset]], panels: list[np.ndarray] | None = None
) -> Iterator[Measured]:
    """Every network on every set, with error maps into `panels`; all are opened before the first is measured."""
    networks = [
        (row, open_setup(row.setup)) for row in renamed(chosen_rows(arguments), getattr(arguments, "brief", None))
    ]
    sources = [source for _, source, _ in sets]
    for set_name, source, dataset in sets:
        usual = FITS_OF_SETS.get(set_name, "pad")
        # Programs read the label-free scores of a data set's scene, which earlier releases took for plain frames.
        is_scene = arguments.json and source in arguments.data and was_read_as_frames(Path(split_options(source)[0]))
        methods, label_free = [], arguments.label_free or bool(is_scene)
        for (label, name, setup), network in networks:
            predictor = predictor_of(setup, network, arguments.device, usual)
            announce(predictor, name=f"{name} on {data_name(source, sources)}")
            results = list(evaluate_pairs(predictor, dataset, label_free, progress=True))
            fit = shown_fit(predictor, setup.fit or usual, arguments.size)
            if setup.network != "zero" or len(networks) == 1:  # its picture is blank
                methods.append(Method(name, predictor, results))
            method = replace(setup, binning=getattr(predictor, "_setup", setup).binning).describe()
            yield Measured(set_name, source, label, fit, results, name, method, data_name(source, sources))
        if panels is not None and methods:
            panels += error_maps(
                set_name if sources.count(source) > 1 else data_name(source, sources), dataset, methods
            )


def shown_fit(predictor: "Predictor | ExportedNetwork", fit: str, size: list[int] | None) -> str:
    """How frames met the network, in words; an exported file pads by itself."""
    if isinstance(predictor, ExportedNetwork):
        return "pad (in the file)"
    return f"{fit} {size[0]}x{size[1]}" if size else fit


def report(measured: list[Measured], per_pair: bool) -> str:
    """The protocol and the tables."""
    heads = ("set", "data", "network")
    rows = [(one.labels, figures_of(one.results)) for one in measured]
    labelled, label_free = figure_table(heads, rows, ERRORS), figure_table(heads, rows, LABEL_FREE)
    tables = [labelled, figure_table(heads, rows, REGIONS), label_free]
    if per_pair:
        pairs = [((*one.labels, pair.name), figures_of([pair])) for one in measured for pair in one.results]
        tables += [figure_table((*heads, "pair"), pairs, columns[1:]) for columns in (ERRORS, LABEL_FREE)]
    return "\n\n".join([protocol(measured, bool(labelled), bool(label_free)), *filter(None, tables)])


def _brief_report(measured: list[Measured]) -> str:
    """The main figures. Data is called as the user calls it, not by its layout; Sintel's passes are told apart."""
    names = [(" ".join([one.labels[1], *one.set_name.split()[1:]]), one.labels[2]) for one in measured]
    rows = [(name, figures_of(one.results)) for name, one in zip(names, measured, strict=True)]
    return figure_table(("data", "network"), rows, [*ERRORS[:4], LABEL_FREE[1]])


def protocol(measured: list[Measured], labelled: bool, label_free: bool) -> str:
    """How the figures that there are were taken, in words."""
    sets_by_fit: dict[str, list[str]] = {}
    for one in measured:
        sets_by_fit.setdefault(one.fit, []).append(one.set_name)
    fits = "; ".join(f"{fit}: {', '.join(dict.fromkeys(names))}" for fit, names in sets_by_fit.items())
    lines = [f"How frames are fitted to the stride (docs/evaluation.md): {fits}."]
    lines += dict.fromkeys(f"{one.name}: {one.method}." for one in measured if one.method != one.name)
    if labelled:
        lines += [
            HOW_AVERAGED,
            "Only pixels with ground truth count. A number in brackets is the number of pairs behind a figure.",
        ]
    if labelled and any(one.set_name.startswith("kitti") for one in measured):
        lines.append("KITTI: EPE and Fl-all are over flow_occ, matched/noc over flow_noc.")
    if label_free:
        lines.append(
            "Without ground truth: score and census are census distances, consistency is |forward + backward flow|; "
            "lower is better."
        )
    return "\n".join(lines)


def as_json(measured: list[Measured], per_pair: bool) -> dict[str, object]:
    """The same as data: keys as mdflow.evaluation.metrics.summarise and mdflow.evaluation.quality name them."""
    return {
        "averages": HOW_AVERAGED,
        "results": [
            {
                "set": one.set_name,
                "data": one.source,
                "network": one.network,
                "name": one.name,
                "method": one.method,
                "fit": one.fit,
                "figures": figures_of(one.results),
                **({"pairs": {pair.name: figures_of([pair]) for pair in one.results}} if per_pair else {}),
            }
            for one in measured
        ],
    }


def submit(arguments: argparse.Namespace) -> None:
    """Write the submission of each benchmark whose root is given."""
    roots = submission_roots(arguments)
    networks = [row.setup for row in chosen_rows(arguments, compare=False)]
    if not roots or len(networks) > 1:
        flags = " ".join(f"--{name} ROOT" for name in SUBMISSIONS)
        raise InputError(f"A submission needs one --network and some of {flags}.")
    with own_folder(arguments.submission, SUBMITTED, arguments.overwrite, vars(arguments)) as folder:
        require_empty_folder(folder.path, arguments.overwrite)
        folder.require_free(folder.path / f"{benchmark}.zip" for benchmark in roots)
        network = open_setup(networks[0])
        for benchmark, root in roots.items():
            predictor = predictor_of(networks[0], network, arguments.device, FITS_OF_SETS.get(benchmark, "pad"))
            announce(predictor)
            print(f"Wrote {write_submission(predictor, benchmark, Path(root), folder.path)}.")


def submission_roots(arguments: argparse.Namespace) -> dict[str, str]:
    """The root of each benchmark to submit to; InputError for two of one, or flags that have no effect here."""
    given = {name: getattr(arguments, name) for name in SUBMISSIONS if getattr(arguments, name)}
    if any(len(roots) > 1 for roots in given.values()):
        raise InputError("A submission takes one folder for each benchmark.")
    unused = {"--json": arguments.json, "--label-free": arguments.label_free, "--per-pair": arguments.per_pair}
    unused |= {"--data": arguments.data, "--synthetic": arguments.synthetic}
    unused |= {"--picture": getattr(arguments, "picture", None)}
    unused |= {f"--{name}": getattr(arguments, name) for name in ROOTS if name not in SUBMISSIONS}
    flags = [flag for flag, value in unused.items() if value]
    if flags:
        raise InputError(f"A submission does not compute figures; leave out {', '.join(flags)}.")
    return {name: roots[0] for name, roots in given.items()}
