"""Compute the flow of an image pair, a folder of frames or a video; several clips get a folder each."""

import argparse
import sys
import time
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from tqdm import tqdm

from mdflow.commands.binned import announce
from mdflow.commands.many import content_of, each_clip, files_of
from mdflow.commands.outputs import (
    MOTION,
    STACK,
    add_output_arguments,
    check_outputs,
    input_files,
    open_results,
)
from mdflow.commands.predictor import (
    STAGES,
    add_predictor_arguments,
    make_predictor,
    name_and_checkpoint,
    open_setup,
    predictor_of,
    require_empty_folder,
    setup_of,
    stage_file,
)
from mdflow.commands.speed import add_speed_argument, how_long, say_speed, speed_of
from mdflow.commands.waiting import Waiting
from mdflow.data.datasets.files import entries
from mdflow.data.reading.choice import Choice, parse_moment
from mdflow.data.reading.clips import clips_among
from mdflow.data.reading.footage import Footage, expanded, open_footage
from mdflow.data.reading.piped import PIPE, PipedFootage
from mdflow.deployment.core_file import ShippedPreset
from mdflow.deployment.runtime import ExportedNetwork, OnnxPredictor
from mdflow.errors import InputError
from mdflow.inference.outputs.disk import DiskUse
from mdflow.inference.outputs.gray_flow import GrayFlow
from mdflow.inference.outputs.results import Results
from mdflow.inference.presets import DEFAULT
from mdflow.inference.refiner.carrying import Following
from mdflow.kernels.building import PRESETS
from mdflow.migrations.adapted import is_run
from mdflow.migrations.outputs import CLIPS, predict_files
from mdflow.system.ownership import Layout, OutputFolder, own_folder

if TYPE_CHECKING:
    from mdflow.inference.predictor import Predictor

PREDICTIONS = Layout("predict", predict_files, taken=("flow/[!.]*", "colour/[!.]*", "colour.mp4", CLIPS))
RESULTS = {"flow", "colour", "occlusion1", "occlusion2", "confidence", "figure", "flow_backward", "colour_backward"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow predict`."""
    parser.add_argument(
        "inputs",
        nargs="+",
        metavar="INPUT",
        help="two images, a folder of frames, one or more videos, or a folder of videos; - for a video from a pipe",
    )
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="OUT", help="output folder")
    parser.add_argument(
        "--network",
        metavar="NAME[=FILE]",
        help="the network, with its checkpoint or 'untrained' (default: that of --checkpoint or of the preset)",
    )
    parser.add_argument(
        "--onnx",
        type=Path,
        metavar="FILE",
        help="run this file of mdflow export instead of a network; does not need PyTorch",
    )
    add_speed_argument(
        parser, f"the preset: how fast or how exact (default {DEFAULT}, if no network or option is given)"
    )
    add_predictor_arguments(parser)
    parser.add_argument("--stage", choices=STAGES, help="stage of a --checkpoint folder written by mdflow quantize")
    parser.add_argument(
        "--both", action="store_true", help="also write backward flow, occlusion and an overview picture"
    )
    parser.add_argument(
        "--confidence",
        action="store_true",
        help="also write pictures of how likely each vector is correct to within a pixel",
    )
    add_output_arguments(parser)
    parser.add_argument("--step", type=int, default=1, metavar="N", help="distance between the two frames of a pair")
    parser.add_argument("--every", type=int, default=1, metavar="N", help="start a pair only at every Nth frame")
    parser.add_argument(
        "--from", dest="first", metavar="WHEN", help="first frame: a frame number or a time such as 4.8s or 1:30"
    )
    parser.add_argument("--to", dest="last", metavar="WHEN", help="last frame, likewise")
    parser.add_argument(
        "--overwrite", action="store_true", help="remove the earlier results in the folder; other files are kept"
    )


def run(arguments: argparse.Namespace) -> None:
    """Predict every pair of consecutive frames and say what was written."""
    check_outputs(arguments)
    arguments.first, arguments.last = (text and parse_moment(text) for text in (arguments.first, arguments.last))
    if arguments.step < 1 or arguments.every < 1:
        raise InputError(f"--step {arguments.step} --every {arguments.every} is out of range; expected 1 or more.")
    if arguments.inputs == [PIPE]:
        predict_one(open_pipe(arguments), arguments)
        return
    clips = clips_among([path for given in arguments.inputs for path in expanded(Path(given))])
    if clips:
        predict_many(clips, arguments)
        return
    predict_one(open_footage(arguments.inputs), arguments)


def open_pipe(arguments: argparse.Namespace) -> PipedFootage:
    """The film that comes through a pipe; InputError for results that need to know how many frames there will be."""
    if arguments.format in (MOTION, STACK):
        raise InputError(f"--format {arguments.format} needs the whole video; write it to a file instead of a pipe.")
    return PipedFootage()


def predict_one(footage: Footage, arguments: argparse.Namespace) -> None:
    """Write the results of one footage and say how many there are."""
    choose_pairs(footage, arguments)
    predictor = choose_predictor(arguments)
    job = {} if arguments.inputs == [PIPE] else settings_of(arguments) | {"inputs": arguments.inputs}
    with own_folder(arguments.out, PREDICTIONS, arguments.overwrite, job, input_files(footage)) as folder:
        if not goes_beside(footage, arguments.out):
            require_empty_folder(arguments.out, arguments.overwrite)
        pairs = write_results(footage, predictor, arguments, folder)
    print(f"Wrote the flow of {pairs} pair(s) to {arguments.out}.")


def predict_many(clips: dict[str, Path], arguments: argparse.Namespace) -> None:
    """Write the results of each clip that is not finished into a folder of its own."""
    predictor, waiting = choose_predictor(arguments), Waiting(partial(choose_pairs, arguments=arguments))

    def work(footage: Footage, out: Path) -> int:
        own = argparse.Namespace(**(vars(arguments) | {"out": out, "overwrite": True}))
        with own_folder(out, replace(PREDICTIONS, taken=()), True, vars(own), input_files(footage)) as inner:
            return write_results(footage, predictor, own, inner, waiting.later())

    inputs = (file for clip in clips.values() for file in files_of(clip))
    with own_folder(arguments.out, PREDICTIONS, arguments.overwrite, {}, inputs) as folder:
        disk = DiskUse(folder, arguments.format, arguments.both, arguments.overwrite)
        settings = settings_of(arguments) | {"weights": weights_of(predictor, arguments)}
        each_clip(clips, disk, settings, waiting, work)


def weights_of(predictor: "Predictor | ExportedNetwork", arguments: argparse.Namespace) -> list[str]:
    """Hashes of the files that the flags name, or else of the network's weights."""
    named = [arguments.onnx, arguments.checkpoint, (arguments.network or "").partition("=")[2]]
    hashes = [content_of(Path(file)) for file in named if file and Path(file).is_file()]
    if isinstance(predictor, ExportedNetwork):
        return [content_of(PRESETS)] if isinstance(predictor, ShippedPreset) else hashes
    from mdflow.networks.checkpoint import digest

    return hashes or [digest({name: one.cpu() for name, one in predictor.network.state_dict().items()})]


def goes_beside(footage: Footage, out: Path) -> bool:
    """Whether a folder has results of other footage alone, a file a pair, of which this one's would replace none."""
    kinds = entries(out)
    if not kinds or not all(kind.is_dir() and kind.name in RESULTS for kind in kinds):
        return False
    written = {path.relative_to(kind).with_suffix("").as_posix() for kind in kinds for path in kind.rglob("*.*")}
    # A pipe does not know the names of its frames before they come.
    return bool(footage.names) and written.isdisjoint(footage.names)


def settings_of(arguments: argparse.Namespace) -> dict[str, object]:
    """What the results of a clip depend on."""
    others = ("inputs", "out", "overwrite", "device", "debug")
    return {name: value for name, value in vars(arguments).items() if name not in others}


def choose_pairs(footage: Footage, arguments: argparse.Namespace) -> None:
    """Choose the footage's pairs that the flags ask for; InputError if there are none."""
    first = 0 if arguments.first is None else footage.frames_before(arguments.first)
    end = None if arguments.last is None else footage.frames_before(arguments.last, at_it_too=True)
    footage.choice = Choice(first, end, arguments.step, arguments.every)
    if footage.pair_count == 0:
        raise InputError(
            f"{footage.source} has {len(footage.names)} frames, but no pair {arguments.step} apart in the selected "
            "range; widen --from and --to, or make --step smaller."
        )


def write_results(
    footage: Footage,
    predictor: "Predictor | ExportedNetwork",
    arguments: argparse.Namespace,
    folder: OutputFolder,
    later: float = 0,
) -> int:
    """Write the results of every pair and say which frames were left out; return the number of pairs.

    `later`: the pixels of other clips, whose results must fit the disk too.
    """
    for note in footage.notes:
        tqdm.write(note)
    disk = DiskUse(folder, arguments.format, arguments.both, arguments.overwrite, footage.pair_count, later)
    if arguments.format != STACK:  # whose planes all have one size
        footage._on_other_size = lambda fault: tqdm.write(f"Warning: {fault}, so that pair is left out.", sys.stderr)
    with open_results(footage, arguments) as results:
        backward = arguments.both or arguments.format == MOTION
        pairs = predict(predictor, footage, results, disk, backward, arguments.confidence)
    if not pairs and not footage.unreadable:
        raise InputError(f"{footage.source} has no pair of frames of the same size; crop or resize them.")
    for sentence in footage.unreadable:
        tqdm.write(f"Left out: {sentence}")
    return pairs


def choose_predictor(arguments: argparse.Namespace) -> "Predictor | ExportedNetwork":
    """What --network or --onnx names."""
    if arguments.onnx:
        if arguments.network or arguments.checkpoint or arguments.stage:
            raise InputError("An ONNX file is a network with its weights; leave out --network, --checkpoint, --stage.")
        announce(predictor := make_predictor(OnnxPredictor(arguments.onnx), arguments))
        return predictor
    speed, name, checkpoint = speed_of(arguments), arguments.network or None, arguments.checkpoint
    if name:
        name, checkpoint = name_and_checkpoint(name, checkpoint)
        name = name if checkpoint else with_weights(name)
    setup = setup_of(arguments, speed, name, stage_file(checkpoint, arguments.stage))
    if setup.built_in and arguments.device in ("auto", "cpu"):  # the core needs no PyTorch, and no GPU
        print(say_speed(speed, setup), flush=True)
        return ShippedPreset(speed, setup.background, setup.camera_step)
    predictor = predictor_of(setup, open_setup(setup), arguments.device)
    if speed and not isinstance(predictor, ExportedNetwork):
        print(say_speed(speed, predictor._setup), flush=True)
        if is_run(arguments.checkpoint):
            print(f"Its weights are {setup.weights}.", flush=True)
    announce(predictor)
    return predictor


def with_weights(name: str) -> str:
    """The network, or its small form if the weights that come with mdflow are of that alone."""
    from teachers import has_shipped

    small = f"{name.lower()}_small"
    if has_shipped(name) or not has_shipped(small):
        return name
    print(f"mdflow comes with weights for {small}, not for {name}; {small} is used.")
    return small


def predict(
    predictor: "Predictor | ExportedNetwork",
    footage: Footage,
    results: Results | GrayFlow,
    disk: DiskUse,
    both: bool,
    confidence: bool = False,
) -> int:
    """Write the results of every pair; return how many there were."""
    count, start, following = 0, 0.0, Following(predictor)
    for name, image1, image2 in tqdm(footage.pairs(), total=footage.pair_count, unit="pair", leave=False):
        found = predictor.both(image1, image2) if both or confidence else None
        flow = found.flow12 if found else following(image1, image2)
        if not count:
            disk.before_first_pair(image1[..., 0].size)
        if both:
            results.write_both(name, image1, image2, found)
        else:
            results.write_forward(name, flow)
        if confidence:
            results.write_confidence(name, found, backward=both)
        count += 1
        if count == 1:  # which also made ready what the others find
            disk.after_first_pair(image1[..., 0].size)
            start = time.perf_counter()
        elif count == 2 and footage.pair_count != 2:
            tqdm.write(how_long(time.perf_counter() - start, footage.pair_count) + disk.in_words())
    return count
