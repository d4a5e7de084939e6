"""Compute the flow of an image pair, a folder of frames or a video; several clips get a folder each.

Other weights:
    The file of --network NAME=FILE or --checkpoint is a run's .safetensors, a released .pth, or an exported .onnx or
    .mdflow. An exported file runs as it was exported, a result of `mdflow distill` in its preset, and the others
    without the refiner, unless you add --speed or --review.

Presets:
    A preset runs in the C library. With --option, --fit, --size, --precision or --compile its network runs in PyTorch.
    So it does with --no-refine, --no-review or a GPU, which leave out the search and the fusion. If flags change a
    preset, predict says how far that moves the first pair's flow.
    The refiner sees frames in 8 bits and brightens dim ones, and it can make the flow of a much stronger network worse.

Many clips:
    clips.jsonl records what is done. A clip whose content has changed, or of whose results one is missing, is done
    again. Other weights or settings need --overwrite.

Pipes:
    A pipe may carry containers, raw H.264 and HEVC, Motion JPEG or pictures in a row, but not rawvideo or MP4 with its
    index at the end. The formats exr and tif do not work with a pipe.

Skipped frames:
    Unreadable frames are skipped and named, up to a tenth of all, and so is a pair at which the frame size changes.
    Such a frame, or one that is missing from a folder's numbers, keeps its place in time. Flow files and tables leave
    out its pair, flow.tif has planes of NaN, --format jpg repeats the next pair's flow, and colour.mp4 holds the
    picture before. More than a thousand missing numbers count as the start of another video.

Cuts:
    A pair whose frames have nothing to do with each other gets a warning and the file cuts/NAME.txt. Its flow is
    written too, and means nothing.

Velocities:
    Where frame times are uneven, give the usual --interval. Each pair's velocity is then computed from its own
    duration, and vectors.csv gets a last column t with the pair's time, as it does from a pipe.

Stops:
    After Ctrl+C or SIGTERM, the videos play up to the last pair, and the exit status is 130 or 143. Repeat the command,
    and for a pipe add --overwrite. --overwrite removes the files that the hidden .mdflow-predict lists, unless they
    have changed since.
"""

import argparse
import os
from dataclasses import fields
from functools import partial
from pathlib import Path

from mdflow.commands.binned import announce
from mdflow.commands.flags import add_speed_argument, parse_pixel_size, parse_quantity
from mdflow.commands.forms import compare_at_first_pair
from mdflow.commands.predictor import (
    STAGES,
    add_predictor_arguments,
    name_and_checkpoint,
    predictor_of,
    refuse_flags_of_networks,
    setup_of,
    stage_file,
)
from mdflow.data.decoding.endings import IMAGE_SUFFIXES, VIDEO_SUFFIXES
from mdflow.data.reading.choice import Choice, parse_moment
from mdflow.data.reading.clips import clips_among
from mdflow.data.reading.footage import Footage, expanded, open_footage
from mdflow.data.reading.piped import PIPE, PipedFootage
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.errors import InputError
from mdflow.inference import presets
from mdflow.inference.exported import ExportedNetwork
from mdflow.inference.outputs.clips import Clips, content_of
from mdflow.inference.outputs.formats import FORMATS, GRAY, MOTION, STACK, Outputs
from mdflow.inference.outputs.gray_flow import BOUND
from mdflow.inference.outputs.writing import write_footage
from mdflow.inference.predictor import Predictor
from mdflow.inference.setup import Setup
from mdflow.kernels.building import PRESETS
from mdflow.migrations.adapted import is_run

OF_FILES = {*(f".{form}" for form in FORMATS), *IMAGE_SUFFIXES, *VIDEO_SUFFIXES}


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
        parser, f"the preset: how fast or how exact (default {presets.DEFAULT}, if no network or option is given)"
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
    _add_output_arguments(parser)
    parser.add_argument("--step", type=int, default=1, metavar="N", help="distance between the two frames of a pair")
    parser.add_argument("--every", type=int, default=1, metavar="N", help="start a pair only at every Nth frame")
    parser.add_argument(
        "--from", dest="first", metavar="WHEN", help="first frame: a frame number or a time such as 4.8s or 1:30"
    )
    parser.add_argument("--to", dest="last", metavar="WHEN", help="last frame, likewise")
    parser.add_argument(
        "--overwrite", action="store_true", help="remove the earlier results in the folder; other files are kept"
    )


def _add_output_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--format",
        choices=[*FORMATS, MOTION, STACK, GRAY, "none"],
        default="flo",
        help="format of the flow files. exr: both motions and occlusion, for Nuke; tif: one float stack; "
        "jpg: two gray images, for action recognition; none: pictures only",
    )
    parser.add_argument("--half", action="store_true", help="write half floats with --format exr")
    parser.add_argument("--stmap", action="store_true", help="also write STMaps that warp frame 2 onto frame 1 (Nuke)")
    parser.add_argument(
        "--bound",
        type=float,
        metavar="PIXELS",
        help=f"displacement that is white with --format jpg (default {BOUND:g})",
    )
    parser.add_argument(
        "--grid", type=int, metavar="N", help="also write a table of mean vectors in cells of NxN pixels"
    )
    parser.add_argument(
        "--unit", type=parse_pixel_size, metavar="SIZE", help="pixel size, 0.32um or 0.32x0.48um, for tif and --grid"
    )
    parser.add_argument(
        "--interval", type=parse_quantity, metavar="TIME", help="time between frames such as 0.5s, for tif and --grid"
    )
    parser.add_argument(
        "--pictures", choices=["png", "mp4"], help="write pictures as files or as a video (default: like the input)"
    )
    parser.add_argument("--scale", type=float, metavar="PIXELS", help="speed that is shown in full colour")


def run(arguments: argparse.Namespace) -> None:
    """Predict every pair of consecutive frames and say what was written."""
    outputs = Outputs(*(getattr(arguments, field.name) for field in fields(Outputs)))
    _check(arguments)
    arguments.first, arguments.last = (text and parse_moment(text) for text in (arguments.first, arguments.last))
    others = ("inputs", "out", "overwrite", "device", "debug")
    settings = {name: value for name, value in vars(arguments).items() if name not in others}  # which results depend on
    is_pipe, out = arguments.inputs == [PIPE], arguments.out
    if not is_pipe and (clips := clips_among([path for given in arguments.inputs for path in expanded(Path(given))])):
        predictor, choose = choose_predictor(arguments), partial(choose_pairs, arguments=arguments)
        settings["weights"] = weights_of(predictor, arguments)
        print(Clips(clips, choose, predictor, outputs, settings).write(out, arguments.overwrite))
        return
    footage = PipedFootage() if is_pipe else open_footage(arguments.inputs)
    choose_pairs(footage, arguments)
    job = {} if is_pipe else settings | {"inputs": arguments.inputs}
    pairs = write_footage(footage, choose_predictor(arguments), outputs, out, arguments.overwrite, job)
    print(f"Wrote the flow of {pairs} pair(s) to {out}.")


def _check(arguments: argparse.Namespace) -> None:
    if arguments.out.suffix.lower() in OF_FILES and not os.path.lexists(arguments.out):
        raise InputError(f"'{arguments.out}' looks like a file; give a folder for the results.")
    if arguments.format == MOTION and arguments.step != arguments.every:
        raise InputError("--format exr has the motion from each frame to its neighbours; give --every the N of --step.")
    if arguments.step < 1 or arguments.every < 1:
        raise InputError(f"--step {arguments.step} --every {arguments.every} is out of range; expected 1 or more.")
    if arguments.inputs == [PIPE] and arguments.format in (MOTION, STACK):
        raise InputError(f"--format {arguments.format} needs the whole video; write it to a file instead of a pipe.")


def weights_of(predictor: Predictor | ExportedNetwork, arguments: argparse.Namespace) -> list[str]:
    """Hashes of the files that the flags name, or else of the network's weights."""
    named = [arguments.onnx, arguments.checkpoint, (arguments.network or "").partition("=")[2]]
    hashes = [content_of(Path(file)) for file in named if file and Path(file).is_file()]
    if hashes or isinstance(predictor, ExportedNetwork):
        return hashes
    if predictor._setup.built_in:
        return [content_of(PRESETS)]
    from mdflow.networks.checkpoint import digest

    return [digest({name: one.cpu() for name, one in predictor.network.state_dict().items()})]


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


def choose_predictor(arguments: argparse.Namespace) -> Predictor | ExportedNetwork:
    """What --network or --onnx names."""
    if arguments.onnx:
        if arguments.network or arguments.checkpoint or arguments.stage:
            raise InputError("An ONNX file is a network with its weights; leave out --network, --checkpoint, --stage.")
        refuse_flags_of_networks(arguments, arguments.speed)
        announce(exported := OnnxPredictor(arguments.onnx, refine=bool(arguments.refine)))
        return exported
    speed, name, checkpoint = arguments.speed, arguments.network or None, arguments.checkpoint
    if name:
        name, checkpoint = name_and_checkpoint(name, checkpoint)
        name = name if checkpoint else with_weights(name)
    setup = setup_of(arguments, speed, name, stage_file(checkpoint, arguments.stage))
    predictor = predictor_of(setup, None)
    if setup.preset.speed and not isinstance(predictor, ExportedNetwork):
        print(say_speed(setup.preset.speed, predictor._setup), flush=True)
        if is_run(arguments.checkpoint):
            print(f"Its weights are {setup.weights.file}.", flush=True)
    announce(predictor)
    if isinstance(predictor, Predictor):
        compare_at_first_pair(predictor, bool(name))
    return predictor


def with_weights(name: str) -> str:
    """The network, or its small form if the weights that come with mdflow are of that alone."""
    from teachers import has_shipped

    small = f"{name.lower()}_small"
    if has_shipped(name) or not has_shipped(small):
        return name
    print(f"mdflow comes with weights for {small}, not for {name}; {small} is used.")
    return small


def say_speed(speed: str, setup: Setup) -> str:
    """What the flags have made of a preset, and which others there are."""
    others = " or ".join(", ".join(other for other in presets.PRESETS if other != speed).rsplit(", ", 1))
    return f"Preset {speed}: {setup.describe()}; --speed {others} for another."
