"""Evaluate networks on labelled datasets by the benchmarks' own rules, or on any video by label-free scores.

Rows:
    Each --speed is a row, and so is each --network, as predict runs it. Beside a single --speed, a learned network gets
    one more row, within that preset. --fit and --refine apply to all rows, and --option, --stage and --checkpoint to
    the networks. In the file of --json, `name` is a row's name, `method` what ran, and `network` what you typed.

Times and ratios:
    `ms` is the median time for a pair's flow. `ratio` is the geometric mean over pairs of a row's EPE by the first
    row's, with a 95 % interval that takes the pairs to be independent. Rows to which --brief gives one name are pooled
    as seeds, and the interval then has their spread too. In the file of --json, `comparison` has these rows.

Fits:
    pad repeats the border, as RAFT does for Sintel, and own first enlarges frames smaller than four strides.
    pad-bottom, the default for KITTI, adds the missing rows below. resize stretches to the nearest multiples of the
    stride, or to --size. half, small (0.4), quarter and eighth shrink the frames.

Published figures:
    For MDFlow's, give --fit resize with --size 448x1024 on Sintel and 512x1024 on KITTI. For torchvision's, give
    --option iterations=32 on Sintel and 24 on KITTI. Of torchvision and ptlflow, mdflow takes weights that have not
    learned these benchmarks, unless --checkpoint names others. On Spring the error is the distance to the nearest of a
    pixel's four true vectors, of which a packed copy keeps only one.

Ground truth:
    All of it is read before the first flow. It is refused if a file is damaged, or if it has the opposite direction,
    other axes or other units than the motion of its frames. A folder that --data finds in KITTI's layout is called
    kitti_layout, unless it has all the pairs of a benchmark.

Without labels:
    `score` is the mean census distance between frame 1 and the warped frame 2, where a pixel that fails the
    forward-backward check counts as 28. Lower is better, but it ranks only checkpoints of one network on the same
    frames. `visible` is the share of pixels that pass the check, and `census` the distance over those. `consistency` is
    the length of the sum of forward and backward flow. `hidden px` estimates the error of pixels that leave the frame,
    from frames with an eighth cut off each side, and can compare different networks.

The picture:
    Each labelled set shows the pairs with the median and the largest EPE. Errors go from black over red to white on one
    scale, and gray has no ground truth.
"""

import argparse
import json
import os
import sys
from collections.abc import Iterator
from pathlib import Path

import numpy as np

from mdflow.commands.binned import announce
from mdflow.commands.flags import add_speed_argument, inputs_of
from mdflow.commands.predictor import STAGES, add_predictor_arguments, open_setup, predictor_of
from mdflow.commands.rows import chosen_rows, data_name, describe_presets, renamed
from mdflow.data import DATASETS, for_source, open_dataset, split_options
from mdflow.data.datasets.files import FileDataset
from mdflow.data.datasets.kitti import Kitti2015
from mdflow.data.datasets.known import found_with, place_of, was_read_as_frames
from mdflow.data.ground_truth import read_truth
from mdflow.data.io import write_image
from mdflow.data.packing.packed import Packed
from mdflow.data.sample import Dataset
from mdflow.data.split import has_synthetic_scenes
from mdflow.errors import InputError
from mdflow.evaluation.error_maps import Method, error_maps, stacked
from mdflow.evaluation.evaluate import AnyPredictor, evaluate_pairs, figures_of
from mdflow.evaluation.submission import SUBMISSIONS, SUBMITTED, write_submission
from mdflow.inference.exported import ExportedNetwork
from mdflow.inference.outputs.disk import require_empty_folder
from mdflow.reports.comparison import Measured
from mdflow.reports.evaluation import as_json, brief_name, brief_report, report
from mdflow.system.ownership import own_file, own_folder
from mdflow.system.paths import named_paths, require_apart
from mdflow.system.storage import write_whole
from mdflow.training.held_out import HELD_OUT_SEED

ROOTS = ("sintel", "kitti2015", "kitti2012", "chairs", "middlebury", "hd1k", "spring")
KITTI_LAYOUT = "kitti_layout"  # the name of other pairs in the folders of KITTI's benchmarks
FITS_OF_SETS = {"kitti2015": "pad-bottom", "kitti2012": "pad-bottom", KITTI_LAYOUT: "pad-bottom"}
SYNTHETIC_PAIRS = 50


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
    picture = arguments.picture
    if picture and picture.suffix.lower() not in (".png", ".jpg", ".jpeg"):
        raise InputError(f"--picture is '{picture}'; give a name that ends in .png or .jpg.")
    if picture and arguments.json and os.path.realpath(picture) == os.path.realpath(arguments.json):
        raise InputError(f"--json and --picture both name '{picture}'; give each a file of its own.")
    inputs = inputs_of(arguments, "json", "picture")
    with own_file(arguments.json, arguments.overwrite, inputs), own_file(picture, arguments.overwrite, inputs):
        _evaluate(arguments, picture)


def _evaluate(arguments: argparse.Namespace, picture: Path | None) -> None:
    sets = list(chosen_sets(arguments))
    if not sets:
        flags = " ".join(f"--{name}" for name in ROOTS)
        raise InputError(f"No dataset was given; use {flags} ROOT, --synthetic, or --data PATH.")
    if replaced := list(named_paths([arguments.json, picture])):
        pairs = (pair for *_, dataset in sets if isinstance(dataset, FileDataset) for pair in dataset.pairs)
        require_apart(replaced, (file for pair in pairs for file in vars(pair).values() if isinstance(file, Path)))
    for _, source, dataset in sets:
        if not has_synthetic_scenes(dataset):
            read_truth(dataset, source)
    panels: list[np.ndarray] = []
    measured = list(measure(arguments, sets, panels if picture else None))
    is_brief = arguments.brief is not None and not arguments.per_pair
    print(brief_report(measured) if is_brief else report(measured, arguments.per_pair))
    if is_brief:
        _say_presets(arguments, sets, measured)
    for source in dict.fromkeys(one.data_name for one in measured if is_brief and "epe" not in figures_of(one.results)):
        print(f"No ground truth was found in '{source}', so it has no EPE.", file=sys.stderr)
    if picture and not panels:
        raise InputError("--picture needs ground truth, and no pair has any; mdflow predict draws the flow alone.")
    if arguments.json:
        write_whole(arguments.json, json.dumps(as_json(measured, arguments.per_pair), indent=2).encode() + b"\n")
    if picture:
        write_image(picture, stacked(panels))
        print(f"\nThe flows and their error maps are in {picture}.")


def _say_presets(arguments: argparse.Namespace, sets: list[tuple[str, str, Dataset]], measured: list[Measured]) -> None:
    """Say under the brief table which checkpoints run in a preset."""
    datasets = {(name, source): dataset for name, source, dataset in sets}
    labelled = {
        brief_name(one): datasets[one.set_name, one.source] for one in measured if "epe" in figures_of(one.results)
    }
    for sentence in describe_presets(renamed(chosen_rows(arguments), arguments.brief), labelled):
        print(sentence)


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
        for found, place, dataset in sets_at(name, root) if named else sets_at(recognise_source(source), source):
            is_other = not named and isinstance(dataset, Kitti2015) and not dataset.is_benchmark()
            yield KITTI_LAYOUT if is_other else found, place, dataset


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
    networks = [(row, open_setup(row.setup)) for row in renamed(chosen_rows(arguments), arguments.brief)]
    sources = [source for _, source, _ in sets]
    for set_name, source, dataset in sets:
        usual, shown = FITS_OF_SETS.get(set_name, "pad"), data_name(source, sources)
        # The JSON of a data set's scene has the label-free scores too, as that of plain frames has.
        is_scene = arguments.json and source in arguments.data and was_read_as_frames(Path(split_options(source)[0]))
        methods, label_free = [], arguments.label_free or bool(is_scene)
        for (label, name, setup), network in networks:
            predictor = predictor_of(setup, network, usual)
            announce(predictor, name=f"{name} on {shown}")
            results = list(evaluate_pairs(predictor, dataset, label_free, progress=True, timed=True))
            fit = shown_fit(predictor, setup.preset.fit or usual, arguments.size)
            if setup.weights.network != "zero" or len(networks) == 1:  # its picture is blank
                methods.append(Method(name, predictor, results))
            method = setup.with_binning(getattr(predictor, "_setup", setup).weights.binning).describe()
            yield Measured(set_name, source, shown, label, name, method, fit, results)
        if panels is not None and methods:
            panels += error_maps(set_name if sources.count(source) > 1 else shown, dataset, methods)


def shown_fit(predictor: AnyPredictor, fit: str, size: list[int] | None) -> str:
    """How frames met the network, in words; an exported file pads by itself."""
    if isinstance(predictor, ExportedNetwork):
        return "pad (in the file)"
    return f"{fit} {size[0]}x{size[1]}" if size else fit


def submit(arguments: argparse.Namespace) -> None:
    """Write the submission of each benchmark whose root is given."""
    roots = submission_roots(arguments)
    networks = [row.setup for row in chosen_rows(arguments, compare=False)]
    if not roots or len(networks) > 1:
        flags = " ".join(f"--{name} ROOT" for name in SUBMISSIONS)
        raise InputError(f"A submission needs one --network and some of {flags}.")
    inputs = inputs_of(arguments, "submission")
    with own_folder(arguments.submission, SUBMITTED, arguments.overwrite, vars(arguments), inputs) as folder:
        require_empty_folder(folder.path, arguments.overwrite)
        folder.require_free(folder.path / f"{benchmark}.zip" for benchmark in roots)
        network = open_setup(networks[0])
        for benchmark, root in roots.items():
            predictor = predictor_of(networks[0], network, FITS_OF_SETS.get(benchmark, "pad"))
            announce(predictor)
            print(f"Wrote {write_submission(predictor, benchmark, Path(root), folder.path)}.")


def submission_roots(arguments: argparse.Namespace) -> dict[str, str]:
    """The root of each benchmark to submit to; InputError for two of one, or flags that have no effect here."""
    given = {name: getattr(arguments, name) for name in SUBMISSIONS if getattr(arguments, name)}
    if any(len(roots) > 1 for roots in given.values()):
        raise InputError("A submission takes one folder for each benchmark.")
    unused = {"--json": arguments.json, "--label-free": arguments.label_free, "--per-pair": arguments.per_pair}
    unused |= {"--data": arguments.data, "--synthetic": arguments.synthetic, "--picture": arguments.picture}
    unused |= {f"--{name}": getattr(arguments, name) for name in ROOTS if name not in SUBMISSIONS}
    flags = [flag for flag, value in unused.items() if value]
    if flags:
        raise InputError(f"A submission does not compute figures; leave out {', '.join(flags)}.")
    return {name: roots[0] for name, roots in given.items()}
