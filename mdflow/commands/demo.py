"""Serve a web page that shows flow, occlusion and confidence of your own video or images.

The served page:
    It offers the presets and DIS, or else each --speed and --network that you give, and takes uploaded .safetensors
    weights. Images are taken in the order of their names. By default the first 60 frames are computed, shrunk to a
    longer side of 512 pixels, and the vectors are in these pixels. The server contacts no other machine, and removes
    its files when it ends.

The static page:
    It shrinks frames above 1280 pixels, or above 4096 for a .mdflow file with a binning. A --network that the C
    library cannot compute runs by ONNX Runtime, which adds 20 MB and needs the extra `export`.
"""

import argparse
import os
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from mdflow.commands.binned import BY_WEIGHTS, announce
from mdflow.commands.flags import add_speed_argument, inputs_of, parse_size
from mdflow.commands.predictor import STAGES, is_exported, name_and_checkpoint, network_of_setup, open_predictor
from mdflow.demo_page.desk import Desk, Networks, numbered
from mdflow.demo_page.upload import Limits
from mdflow.errors import InputError, missing
from mdflow.inference.core.choice import exported_preset
from mdflow.inference.core.plan import Plan, packed
from mdflow.inference.exported import ExportedNetwork
from mdflow.inference.outputs.disk import require_empty_folder
from mdflow.inference.predictor import Predictor
from mdflow.inference.resolve import resolve
from mdflow.inference.setup import Setup, is_core_file
from mdflow.kernels.core_library import has_core, open_context
from mdflow.migrations.adapted import is_run
from mdflow.networks.network import FlowNetwork
from mdflow.system.ownership import own_folder
from mdflow.system.text import quoted

NETWORKS = ("dis",)
SPEEDS = ("balanced", "fast", "fastest", "best")
_STATIC_SPEEDS = ("fast", "fastest", "balanced", "best")
_ADAPTED_SPEEDS = ("fast", "balanced")  # with all four presets a page is above 3 MB
HOST = "127.0.0.1"
SIZE = (320, 448)  # on the page for any web server


class Choice(NamedTuple):
    """An entry of a page's list, as the flags of `mdflow predict`."""

    speed: str | None
    network: str | None
    checkpoint: str | None


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow demo`."""
    parser.add_argument(
        "--network",
        action="append",
        metavar="NAME[=FILE]",
        help="a network to choose from, with its checkpoint, a folder of stages that mdflow quantize wrote, an .onnx "
        "or .mdflow file, or 'untrained'; repeat it (default: dis, beside all presets)",
    )
    parser.add_argument(
        "--static",
        type=Path,
        metavar="FOLDER",
        help="write a static page instead, which computes in the browser",
    )
    parser.add_argument(
        "--size",
        type=parse_size,
        default=SIZE,
        metavar="HxW",
        help="with --static: size of the frames for a --network, and of a camera's",
    )
    parser.add_argument(
        "--runtime",
        type=Path,
        metavar="FOLDER",
        help="with --static and --network: unpacked onnxruntime-web package (default: downloaded by npm)",
    )
    parser.add_argument(
        "--overwrite", action="store_true", help="with --static: replace an earlier page; other files stay"
    )
    add_speed_argument(parser, "offer this preset; may be repeated", action="append", default=[])
    parser.add_argument(
        "--checkpoint", metavar="FILE", help="your .safetensors file, as predict runs it and in the presets"
    )
    parser.add_argument("--host", default=HOST, help="address to listen on (default: this machine only)")
    parser.add_argument("--port", type=int, help="default: the first free port from 7860")
    parser.add_argument("--device", default="auto", help="cpu, cuda, or auto")
    parser.add_argument("--megabytes", type=int, default=Limits.megabytes, help="maximum file size in MB")
    parser.add_argument("--seconds", type=float, default=Limits.seconds, help="maximum length of a video")
    parser.add_argument("--frames", type=int, default=Limits.frames, help="maximum number of frames per run")


def run(arguments: argparse.Namespace) -> None:
    """Serve until interrupted; what was uploaded and shown is removed at the end."""
    check_numbers(arguments)
    if arguments.checkpoint:
        _check_checkpoint(arguments)
    if arguments.static:
        write_static(arguments)
        return
    limits = Limits(arguments.megabytes, arguments.seconds, arguments.frames)
    networks = open_choices(offered(arguments, SPEEDS, NETWORKS), arguments.device)
    for name, predictor in networks.items():
        announce(predictor, BY_WEIGHTS, name)

    def open_upload(file: Path) -> Predictor | ExportedNetwork:
        return open_predictor(None, None, str(file), arguments.device)

    with tempfile.TemporaryDirectory(prefix="mdflow-demo-") as folder:
        serve(Desk(networks, Path(folder), limits, open_upload), arguments.host, arguments.port)


def write_static(arguments: argparse.Namespace) -> None:
    """Write the page that runs in the visitor's browser."""
    from mdflow.demo_page.static_page import PAGE, write_page

    networks: dict[str, FlowNetwork] = {}
    exported: dict[str, bytes] = {}
    presets: dict[str, Plan] = {}
    choices = offered(arguments, _ADAPTED_SPEEDS if arguments.checkpoint else _STATIC_SPEEDS, ())
    for name, (speed, network, file) in choices.items():
        if is_core_file(file):
            exported[name] = _read_exported(Path(str(file)))
        elif is_exported(file):
            raise InputError(f"'{file}' is an ONNX file; --static takes a network, which it exports itself.")
        elif not isinstance(found := _open_for_browser(resolve(speed, network, file, for_core=True)), Plan):
            networks[name] = found
        elif speed:
            presets[speed] = found
        else:
            exported[name] = packed({"own": found})
    with own_folder(arguments.static, PAGE, arguments.overwrite, vars(arguments), inputs_of(arguments, "static")):
        require_empty_folder(arguments.static, arguments.overwrite)
        write_page(arguments.static, networks, arguments.size, arguments.runtime, presets, exported)
    server = f"python -m http.server --bind {HOST} -d {quoted(arguments.static.absolute())}"
    print(f"Wrote the page to {arguments.static}. Try it: {server}")


def _read_exported(path: Path) -> bytes:
    """The bytes of a .mdflow file; InputError if it is missing, or the core refuses it."""
    if not path.is_file():
        command = f"mdflow export --network fastflownet=FILE -o {quoted(path)}"
        raise InputError(f"'{path}' does not exist; `{command}` writes it.")
    if has_core():
        open_context(path)
    return path.read_bytes()


def _open_for_browser(setup: Setup) -> Plan | FlowNetwork:
    """A setup's plan for the core, or else its network, for ONNX Runtime; InputError for a preset without a plan."""
    network, speed = network_of_setup(setup), setup.preset.speed
    found = exported_preset(network, setup)
    if isinstance(found, Plan):
        return found
    if speed:
        raise InputError(
            f"For the preset {speed}, '{setup.weights.file}' has a {network.name} that the C library cannot compute; "
            f"choose another --speed, or give --network {network.name}=FILE."
        )
    return network


def _check_checkpoint(arguments: argparse.Namespace) -> None:
    """Raise InputError for a --checkpoint that no speed would take."""
    given = arguments.checkpoint
    if Path(given).suffix == ".mdflow":
        raise InputError(f"'{given}' is an exported file; give it as --static FOLDER --network {given}.")
    if arguments.network and not arguments.speed:
        raise InputError("--checkpoint is for the presets; add --speed, or give a network's as --network NAME=FILE.")
    if not is_run(given) and not (Path(given).is_file() and Path(given).suffix == ".safetensors"):
        raise InputError(f"'{given}' is no .safetensors file; give one, such as the teacher.safetensors of a run.")


def check_numbers(arguments: argparse.Namespace) -> None:
    """Raise InputError for a number that makes no sense."""
    if arguments.port is not None and not 0 < arguments.port < 65536:
        raise InputError(f"The port {arguments.port} is out of range; expected 1 to 65535.")
    smallest = {"megabytes": 1, "seconds": 1, "frames": 2}
    for name, least in smallest.items():
        if not getattr(arguments, name) >= least:
            raise InputError(f"--{name} {getattr(arguments, name):g} is out of range; expected {least} or more.")


def offered(arguments: argparse.Namespace, speeds: Sequence[str], networks: Sequence[str]) -> dict[str, Choice]:
    """What a page offers, by the names that it shows; without --speed and --network these presets and networks.

    A --checkpoint then comes first as `mdflow predict` runs it: in its own preset, or as a network alone.
    """
    checkpoint, choices = arguments.checkpoint or None, {}
    if arguments.speed or arguments.network:
        speeds, networks = arguments.speed, arguments.network or []
    elif checkpoint and (own := resolve(checkpoint=checkpoint)).preset.speed:
        speeds = [own.preset.speed, *speeds]
    elif checkpoint:
        choices[f"{own.weights.network}, {Path(checkpoint).stem}"] = Choice(None, None, checkpoint)
    choices |= {speed: Choice(speed, None, checkpoint) for speed in speeds}
    for text in networks:
        name, file = name_and_checkpoint(text, None)
        if is_core_file(file or name):
            choices[numbered(Path(file or name).name, choices)] = Choice(None, None, file or name)
            continue
        for shown, weights in checkpoints(name, file):
            choices[numbered(shown, choices)] = Choice(None, name, weights)
    return choices


def open_choices(choices: dict[str, Choice], device: str) -> Networks:
    """Each choice as `mdflow predict` runs it."""
    return {name: open_predictor(*choice, device) for name, choice in choices.items()}


def checkpoints(name: str, file: str | None) -> list[tuple[str, str | None]]:
    """(name to show, checkpoint) of a network given with a file, a folder of stages, or nothing."""
    if file is None:
        return [(name, None)]
    path = Path(file)
    if not path.is_dir():
        return [(f"{name}, {path.stem}", file)]
    stages = [stage for stage in STAGES if (path / STAGES[stage]).is_file()]
    if not stages:
        raise InputError(f"'{file}' holds no stage of a network; give a file, or a folder of `mdflow quantize`.")
    return [(f"{name}, {path.name} {stage}", str(path / STAGES[stage])) for stage in stages]


def serve(desk: Desk, host: str, port: int | None) -> None:
    """The page, if Gradio is installed."""
    # Read when Gradio is imported and started: no word to its makers, no file outside the desk's folder.
    os.environ.update(
        GRADIO_ANALYTICS_ENABLED="False", HF_HUB_DISABLE_TELEMETRY="1", GRADIO_TEMP_DIR=str(desk.folder / "uploads")
    )
    try:
        from mdflow.demo_page import page
    except ModuleNotFoundError as error:
        if error.name not in ("gradio", "starlette"):
            raise
        raise missing("The page needs Gradio, which is not installed", "demo") from error
    page.serve(desk, host, port)
