"""What the verbs that use a network share: which network, and how it meets the frames.

PyTorch is imported by the functions that need it alone: `mdflow predict --onnx` runs where there is none.
"""

import argparse
import sys
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import yaml

from mdflow.commands.flags import add_camera_step_argument, add_option_argument, parse_size
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.errors import InputError
from mdflow.inference.core.file import in_core
from mdflow.inference.exported import ExportedNetwork
from mdflow.inference.predictor import Predictor
from mdflow.inference.resolve import check_background, resolve
from mdflow.inference.setup import MODEL, Device, Setup, Weights, is_core_file

if TYPE_CHECKING:
    from mdflow.networks.network import FlowNetwork

FITS = ("pad", "pad-bottom", "resize", "own", "half", "small", "quarter", "eighth")  # mdflow.ops.padding.FITS
PRECISIONS = ("float32", "bfloat16")  # mdflow.inference.in_pytorch.PRECISIONS
STAGES = {
    "float": "float.safetensors",
    "calibration": "calibration.safetensors",
    "qat": "qat.safetensors",
    "int": "int.onnx",
}
"""The stages of `mdflow quantize` and their files."""


def add_predictor_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags about using a network."""
    parser.add_argument(
        "--checkpoint",
        metavar="FILE",
        help="weights, such as a result of mdflow distill, or 'published' to download the network's authors' "
        "(default: the shipped ones)",
    )
    add_option_argument(parser)
    parser.add_argument(
        "--fit",
        choices=FITS,
        help="how frames are fitted to the network's stride, see mdflow evaluate --help (default pad)",
    )
    parser.add_argument("--size", type=parse_size, metavar="HxW", help="size for --fit resize, such as 448x1024")
    parser.add_argument(
        "--refine",
        action=argparse.BooleanOptionalAction,
        help="add a classical variational step, which helps on particles and other fine texture",
    )
    parser.add_argument(
        "--review",
        action=argparse.BooleanOptionalAction,
        help="add the learned refiner behind a --network, which sharpens edges and finds missed motion",
    )
    parser.add_argument(
        "--background",
        choices=("still", "moving"),
        default="still",
        help="whether a blank background stands still (default), or moves with the things on it, as a radar map's does",
    )
    add_camera_step_argument(parser)
    parser.add_argument(
        "--compile",
        action="store_true",
        help="use torch.compile; takes about a minute once for each size",
    )
    parser.add_argument(
        "--precision", choices=PRECISIONS, default="float32", help="bfloat16 is faster and slightly less accurate"
    )
    parser.add_argument(
        "--device",
        default="auto",
        help="cpu, cuda, or auto; a preset takes a GPU only if it is named, and is then FastFlowNet and its head alone",
    )


def name_and_checkpoint(text: str, checkpoint: str | None) -> tuple[str, str | None]:
    """A --network NAME or NAME=FILE with a --checkpoint, as the network's name and its weights."""
    name, _, file = text.partition("=")
    if file and checkpoint:
        raise InputError(f"--network {text} already names its weights; leave out --checkpoint.")
    return name, file or checkpoint


def setup_of(
    arguments: argparse.Namespace,
    speed: str | None,
    network: str | None,
    checkpoint: str | None,
    options: dict[str, object] | None = None,
) -> Setup:
    """What runs for a preset or a network under the flags; `options` in place of --option."""
    if is_core_file(checkpoint):
        _refuse_flags("A .mdflow file", arguments)
    elif is_exported(checkpoint):
        refuse_flags_of_networks(arguments, speed)
    names = ("fit", "refine", "review", "background", "camera_step")
    flags: dict[str, Any] = {name: getattr(arguments, name) for name in names}
    flags["device"] = Device(arguments.device, arguments.compile, arguments.precision)
    if options is None:
        options = dict(map(parse_option, arguments.option))
    return resolve(speed, network, checkpoint or None, options, size=arguments.size and tuple(arguments.size), **flags)


def is_exported(checkpoint: str | None) -> bool:
    return Path(checkpoint or "").suffix == ".onnx" or is_core_file(checkpoint)


def open_predictor(
    speed: str | None, network: str | None, checkpoint: str | None, device: str
) -> Predictor | ExportedNetwork:
    """What `mdflow predict` runs for these flags."""
    return predictor_of(resolve(speed, network, checkpoint, device=Device(device)), None)


def open_network(name: str, checkpoint: str | None, options: list[str]) -> FlowNetwork | ExportedNetwork:
    """The network with the weights of a file, the shipped ones, or (checkpoint "untrained") fresh ones of the seed 0.

    A checkpoint .onnx is a predictor already: the network and its fit are in the file.
    """
    return open_setup(resolve(None, name, checkpoint, dict(map(parse_option, options))))


def open_weights(name: str, checkpoint: str | None, options: list[str]) -> FlowNetwork:
    """As open_network, for verbs that make something of the weights; InputError for an ONNX file."""
    network = network_of_setup(resolve(None, name, checkpoint, dict(map(parse_option, options))))
    network._trained_for = None  # what is made of the weights has no stages of a preset
    return network


def open_setup(setup: Setup) -> FlowNetwork | ExportedNetwork:
    """The exported file of a setup, or else its network."""
    if setup.is_core_file and (file := in_core(setup)):
        return file
    return OnnxPredictor(str(setup.weights.file)) if is_exported(setup.weights.file) else network_of_setup(setup)


def network_of_setup(setup: Setup) -> FlowNetwork:
    """The network of a setup, whose warnings are printed."""
    if is_exported(setup.weights.file):
        raise InputError(
            f"'{setup.weights.file}' is already exported; give the .safetensors file that it was exported from."
        )
    import torch

    from mdflow.config import UNTRAINED
    from teachers import untrained

    for sentence in setup.warnings:
        print(f"Warning: {sentence}", file=sys.stderr, flush=True)
    try:
        if setup.weights.file == UNTRAINED:
            with torch.random.fork_rng(devices=[]):
                torch.manual_seed(0)
                return untrained(setup.weights.network, **dict(setup.weights.options)).eval()
        return setup.load()
    except TypeError as error:
        if not setup.weights.options:
            raise
        options = ", ".join(f"{key}={value}" for key, value in setup.weights.options)
        raise InputError(f"The network '{setup.weights.network}' cannot be created with {options}: {error}.") from error


def parse_option(text: str) -> tuple[str, object]:
    """ "iterations=24" as ("iterations", 24)."""
    key, equals, value = text.partition("=")
    if not equals or not key:
        raise InputError(f"The option '{text}' has no value; expected KEY=VALUE such as iterations=24.")
    try:
        return key, yaml.safe_load(value)
    except yaml.YAMLError as error:
        raise InputError(f"The option '{text}' cannot be read; expected KEY=VALUE such as iterations=24.") from error


def stage_file(folder: str | None, stage: str | None) -> str | None:
    """The checkpoint of a stage in a folder of `mdflow quantize`; without a stage, what was given."""
    if stage is None:
        return folder
    path = Path(folder or "") / STAGES[stage]
    if not folder or not path.is_file():
        raise InputError(
            f"'{folder or ''}' has no {STAGES[stage]}; --stage {stage} needs a folder written by `mdflow quantize`."
        )
    return str(path)


def predictor_of(
    setup: Setup, network: FlowNetwork | ExportedNetwork | None, fit: str | None = None
) -> Predictor | ExportedNetwork:
    """The predictor of a setup, whose network may be open already; `fit` is the one that is usual for the data."""
    setup, device = replace(setup, preset=replace(setup.preset, fit=setup.preset.fit or fit)), str(setup.device.name)
    device = "cpu" if device == "auto" and setup.stages else device  # where all of a preset's stages run
    if device == "cpu" and not is_exported(setup.weights.file) and (file := in_core(on_device(setup, device))):
        return Predictor._of(setup, file)
    network = open_setup(setup) if network is None else network
    if isinstance(network, ExportedNetwork):
        network.refine = setup.preset.refine
        return network
    from mdflow.training.devices import pick_device

    chosen = pick_device(device)
    setup = on_device(setup, str(chosen))
    return Predictor._of(setup, (device == "auto" and chosen.type == "cpu" and in_core(setup)) or network)


def on_device(setup: Setup, name: str) -> Setup:
    """The setup with the device that "auto" has turned out to be."""
    return replace(setup, device=replace(setup.device, name=name))


def refuse_flags_of_networks(arguments: argparse.Namespace, speed: str | None = None) -> None:
    """Raise InputError if a flag was given that an ONNX file, where all is settled, cannot follow."""
    _refuse_flags("An ONNX file", arguments, speed)
    if not arguments.camera_step:
        raise InputError("An ONNX file runs as it was exported; give --no-camera-step to `mdflow export` instead.")
    check_background(arguments.background, Weights(MODEL), None)


def _refuse_flags(file: str, arguments: argparse.Namespace, speed: str | None = None) -> None:
    given = {
        "--speed": speed,
        "--review": arguments.review,
        "--no-review": arguments.review is False,
        "--option": arguments.option,
        "--fit": arguments.fit not in (None, "pad"),
        "--size": arguments.size,
        "--compile": arguments.compile,
        "--precision": arguments.precision != PRECISIONS[0],
        "--device": arguments.device not in ("auto", "cpu"),
    }
    flags = [flag for flag, value in given.items() if value]
    if flags:
        raise InputError(
            f"{file} runs as it was exported, with the fit pad on the processor; leave out {', '.join(flags)}."
        )
