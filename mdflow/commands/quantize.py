"""Quantise a network to 8-bit integers: calibration, quantisation-aware training, ONNX export.

Stages:
    Running a stage again removes the results of the later ones. --floats 0 gives the fastest file but costs accuracy,
    so follow it with qat. For a file that takes any size, give qat.safetensors to `mdflow export --int8 --dynamic`.

What to expect:
    Integers save time only on a processor with VNNI. RAFT loses more accuracy than FastFlowNet, because rounding adds
    up over its iterations.
"""

import argparse
import copy
from pathlib import Path
from typing import Any

import numpy as np

from mdflow.commands.binned import say_binning, warn
from mdflow.commands.flags import add_option_argument, inputs_of, parse_size
from mdflow.commands.forms import describe_distance, find_usual_form
from mdflow.commands.predictor import STAGES, name_and_checkpoint, open_weights, stage_file
from mdflow.commands.training import add_learning_arguments, build_config, flags_of
from mdflow.config import QuantizeConfig
from mdflow.data.sample import Sample, spread
from mdflow.deployment.calibration import calibrate, choose_floats, distance
from mdflow.deployment.export import compare
from mdflow.deployment.integer import to_integer_onnx
from mdflow.deployment.profile import shares_of_modules
from mdflow.distillation.asked import require_data
from mdflow.errors import InputError
from mdflow.inference.binned import unwatched
from mdflow.inference.predictor import Predictor
from mdflow.inference.resolve import resolve
from mdflow.kernels.core_library import has_core
from mdflow.networks.checkpoint import save_network
from mdflow.networks.network import FlowNetwork
from mdflow.networks.quantized import convolutions, fold_normalization, quantize
from mdflow.networks.sizes import binning_of
from mdflow.reports.tables import text_table
from mdflow.system.ownership import Layout, OutputFolder
from mdflow.system.paths import require_apart
from mdflow.system.storage import whole_file, writing
from mdflow.training import qat
from mdflow.training.held_out import open_held_out
from mdflow.training.request import Request
from mdflow.training.runs.folder import begun, open_run
from mdflow.training.start import open_training_data

PAIRS = 16
COMPARED = 3  # pairs, between the integers' file and their simulation
FLOATS = 22.0  # percent; more costs time, less costs slow motion
SIZE = (448, 1024)
QUANTIZED = Layout("quantize")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow quantize`; those of training are for --stage qat."""
    parser.add_argument("--network", required=True, metavar="NAME[=FILE]", help="the network, with its float weights")
    parser.add_argument("--checkpoint", metavar="FILE", help="float weights (default: those that come with mdflow)")
    add_option_argument(parser)
    parser.add_argument("--stage", required=True, choices=[stage for stage in STAGES if stage != "float"])
    parser.add_argument("--pairs", type=int, default=PAIRS, help=f"image pairs for calibration (default {PAIRS})")
    parser.add_argument(
        "--floats",
        type=float,
        default=FLOATS,
        metavar="PERCENT",
        help=f"percentage of the multiply-adds to keep in float, where rounding hurts most (default {FLOATS})",
    )
    parser.add_argument(
        "-o", "--out", type=Path, required=True, metavar="DIR", help="output folder, one for all stages"
    )
    crop = "x".join(map(str, QuantizeConfig().augment.crop))
    parser.add_argument(
        "--size",
        type=parse_size,
        metavar="HxW",
        help=f"training crop size for qat (default {crop}), or image size for int (default that of --data)",
    )
    add_learning_arguments(parser, QuantizeConfig)


def run(arguments: argparse.Namespace) -> None:
    """Do one stage and write its file into the folder -o, where the stages before it have theirs."""
    if arguments.pairs < 1:
        raise InputError(f"--pairs {arguments.pairs} is out of range; expected 1 or more.")
    if not 0 <= arguments.floats <= 100:
        raise InputError(f"--floats {arguments.floats} is out of range; expected a percentage from 0 to 100.")
    path = arguments.out / STAGES[arguments.stage]
    files = [arguments.out / name for name in STAGES.values()]
    later = files[files.index(path) + 1 :]  # were made of what is replaced
    replaced = files if arguments.stage == "calibration" else [path, *later]
    goes_on = arguments.resume and arguments.stage == "qat" and begun(arguments.out / "qat")
    with OutputFolder(arguments.out, QUANTIZED) as folder, unwatched():
        # The training goes on from a calibration of which there is no record, too. What was made of that is kept.
        goes_beside = arguments.stage == "qat" and not folder.files()
        aside = {one: one.with_stem(f"earlier_{one.stem}") for one in replaced if goes_beside and one.exists()}
        folder.require_free(aside.get(one, one) for one in replaced)
        if (found := [one for one in replaced if one.exists()]) and not (arguments.overwrite or goes_on):
            raise InputError(f"'{found[0]}' exists; use --overwrite to replace it, or another -o.")
        require_apart(replaced, inputs_of(arguments, "out"))
        if arguments.stage == "qat":
            learner = run_qat(arguments)
            for old, new in aside.items():
                with writing(old):
                    print(f"The earlier {old.name} stays in {old.rename(new)}.")
            save_network(path, learner)
        else:
            (run_calibration if arguments.stage == "calibration" else run_integers)(arguments)
        folder.remove(later)
    print(f"Wrote {path}, {path.stat().st_size / 2**20:.2f} MiB.")


def config_of(arguments: argparse.Namespace, **flags: Any) -> QuantizeConfig:
    """The settings of a stage that learns from frames; InputError if none were named."""
    config = build_config(QuantizeConfig, arguments, **flags)
    request = Request(flags_of(arguments), file=arguments.config, overrides=arguments.set, resume=arguments.resume)
    if arguments.stage != "qat" or not request.goes_on(config):
        require_data(request)
    return config


def run_calibration(arguments: argparse.Namespace) -> None:
    """Write float.safetensors and calibration.safetensors; print what each convolution does to the flow."""
    name, checkpoint = name_and_checkpoint(arguments.network, arguments.checkpoint)
    network = open_weights(name, checkpoint, arguments.option)
    if not convolutions(network):
        raise InputError(f"'{name}' has no convolutions to quantise; choose another network.")
    original = copy.deepcopy(network)
    fold_normalization(network)
    samples = spread(open_training_data(config_of(arguments)), arguments.pairs)
    say_binning(binning_of(network), (one.image1.shape[:2] for one in samples))
    print(f"Quantising each convolution of {name} alone, to measure its effect; this may take minutes.", flush=True)
    ranges, moved = calibrate(network, samples)
    shares = shares_of_modules(network, moved)
    floats = choose_floats(moved, shares, arguments.floats, shuffled(network))
    print(listing(moved, shares, floats))
    integers = [name for name in moved if name not in floats]
    if not integers:
        raise InputError(f"--floats {arguments.floats} leaves no convolution to quantise; choose a lower percentage.")
    quantized = quantize(network, ranges, integers)
    save_network(arguments.out / STAGES["float"], original)
    save_network(arguments.out / STAGES["calibration"], quantized)
    flows = [Predictor(network)(sample.image1, sample.image2) for sample in samples]
    in_integers, in_floats = (f"{sum(shares[name] for name in names):.1f} %" for names in (integers, floats))
    print(
        f"{len(integers)} of {len(moved)} convolutions, {in_integers} of the multiply-adds, are quantised, which "
        f"changes the flow by {100 * distance(quantized, samples, flows):.2f} % of 1 px + its length."
    )
    print(f"The other convolutions, {in_floats}, warping and upsampling are kept in float.")
    if has_core() and (usual := find_usual_form(resolve(None, name, checkpoint), is_named=True)):
        apart = describe_distance(Predictor(quantized), usual, ((one.image1, one.image2) for one in samples[:COMPARED]))
        print(f"The stages have the network and the head, without the search and the fusion. Their flow {apart}.")


def listing(moved: dict[str, float], shares: dict[str, float], floats: list[str]) -> str:
    """A table of the convolutions, the most sensitive first; how far in percent of 1 px + the flow's length."""
    heads = ["convolution, quantised alone", "changes the flow by %", "% of multiply-adds", "computes in"]
    rows = [
        [name, f"{100 * one:.3f}", f"{shares[name]:.2f}", "floats" if name in floats else "integers"]
        for name, one in moved.items()
    ]
    return text_table(heads, rows)


def shuffled(network: FlowNetwork) -> list[str]:
    """The grouped convolutions that are no depthwise ones."""
    return [name for name, layer in convolutions(network).items() if 1 < layer.groups < layer.in_channels]


def run_qat(arguments: argparse.Namespace) -> FlowNetwork:
    """The calibrated network, trained to do as the float one does."""
    config = config_of(arguments, out=arguments.out / "qat")
    teacher, learner = (stage_network(arguments, stage) for stage in ("float", "calibration"))
    dataset, held_out = open_training_data(config), open_held_out(config)
    say_binning(binning_of(learner), [dataset[0].image1.shape[:2]])
    with open_run(config, arguments.resume, arguments.overwrite, arguments.config) as folder:
        qat.run(config, teacher, learner, dataset, held_out, folder)
    return learner


def run_integers(arguments: argparse.Namespace) -> None:
    """Write the ONNX file of the last stage that is there, compared with its simulation in floats."""
    stage = "qat" if (arguments.out / STAGES["qat"]).exists() else "calibration"
    network = stage_network(arguments, stage)
    size = tuple(arguments.size) if arguments.size else SIZE
    path = arguments.out / STAGES["int"]
    samples = spread(open_training_data(build_config(QuantizeConfig, arguments, data__synthetic__size=size)), COMPARED)
    largest = tuple(max(one.image1.shape[axis] for one in samples) for axis in (0, 1))
    size = size if arguments.size else largest
    if size != largest:
        warn(
            f"The file will take images of {size[0]}x{size[1]}, but the data has others, so it is checked on them "
            f"cropped or padded. For the data's frames give --size {largest[0]}x{largest[1]}."
        )
    say_binning(binning_of(network), [size], "give --option binning=1, and otherwise your video's --size")
    with whole_file(path, ".onnx") as partial:
        partial.write_bytes(to_integer_onnx(network, size).SerializeToString())
        found = compare(network, partial, [_middle(one, size) for one in samples])
    print(f"The integer model of {stage}, for images of {size[0]}x{size[1]}, differs from its simulation by ")
    print(f"{found.largest:.2g} px at most, {found.mean:.2g} px on average.")


def _middle(pair: Sample, size: tuple[int, ...]) -> Sample:
    """The middle of a pair at a size (height, width), with its border repeated where it is smaller."""
    sides = zip(pair.image1.shape, size, strict=False)
    middle = np.ix_(*((np.arange(wanted) + (side - wanted) // 2).clip(0, side - 1) for side, wanted in sides))
    return Sample(pair.name, pair.image1[middle], pair.image2[middle])


def stage_network(arguments: argparse.Namespace, stage: str) -> FlowNetwork:
    """The network of a stage before."""
    name, _ = name_and_checkpoint(arguments.network, arguments.checkpoint)
    return open_weights(name, stage_file(str(arguments.out), stage), arguments.option)
