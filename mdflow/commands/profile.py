"""Measure a network: parameters, multiply-adds by block, operations, memory, and run time in each precision.

Stages:
    For --speed, a .mdflow file or a result of distill, it gives the time of a pair in the C library, and that of each
    stage in its fastest call. The frames are a synthetic scene, and each comes twice, as in a video. The network's
    stage also has reading the frames and enlarging the flow.
"""

import argparse
import json
from pathlib import Path

import torch

from mdflow.commands.flags import add_option_argument, add_speed_argument, inputs_of, parse_size
from mdflow.commands.predictor import open_network, parse_option
from mdflow.config import UNTRAINED
from mdflow.data import open_dataset
from mdflow.deployment.latency import latency_of, measure_latency
from mdflow.deployment.profile import block_costs, count_operations, measure_cost
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.deployment.stage_times import time_plan, time_stages
from mdflow.errors import InputError
from mdflow.inference.binned import unwatched
from mdflow.inference.core.file import in_core
from mdflow.inference.core.plan import PackedStep, unpacked
from mdflow.inference.predictor import Predictor
from mdflow.inference.resolve import resolve
from mdflow.kernels.core_library import binding
from mdflow.ops.padding import Size
from mdflow.reports.tables import text_table
from mdflow.system.ownership import own_file
from mdflow.system.processor import has_bfloat16
from mdflow.system.storage import write_whole
from teachers import blueprint

SIZE = (448, 1024)
ROUNDS = 20


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow profile`."""
    parser.add_argument("network", nargs="?", metavar="NETWORK", help="a name, a .mdflow file, or a result of distill")
    add_speed_argument(parser, "time the stages of this preset, with the weights of a file if one is given")
    add_option_argument(parser)
    parser.add_argument("--size", type=parse_size, default=SIZE, metavar="HxW", help="image size (default 448x1024)")
    parser.add_argument("--rounds", type=int, default=ROUNDS, help=f"number of timed runs (default {ROUNDS}; 0: none)")
    parser.add_argument("--threads", type=int, default=1, help="number of CPU threads (default 1)")
    parser.add_argument("--compile", action="store_true", help="also time torch.compile; compiling takes minutes")
    parser.add_argument("--onnx", type=Path, metavar="FILE", help="also time this file of mdflow export")
    parser.add_argument("--int8", type=Path, metavar="FILE", help="also time this int.onnx of mdflow quantize")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the figures to this JSON file")
    parser.add_argument("--overwrite", action="store_true", help="replace an existing file")


def run(arguments: argparse.Namespace) -> None:
    """Print the tables."""
    if arguments.rounds < 0 or arguments.threads < 1:
        raise InputError("--rounds must be 0 or more, --threads 1 or more.")
    with own_file(arguments.json, arguments.overwrite, inputs_of(arguments, "json")):
        is_file = Path(arguments.network or "").suffix.lower() in (".mdflow", ".safetensors")
        figures = _profile_stages(arguments, is_file) if is_file or arguments.speed else _profile(arguments)
        if arguments.json:
            write_whole(arguments.json, json.dumps(figures, indent=2).encode() + b"\n")


def _profile_stages(arguments: argparse.Namespace, is_file: bool) -> dict[str, object]:
    if arguments.network and not is_file:
        raise InputError(
            f"--speed takes a .mdflow file or a result of distill, got '{arguments.network}'; give one or none."
        )
    if arguments.option or arguments.compile or arguments.onnx or arguments.int8 or not arguments.rounds:
        raise InputError(
            "Stages are timed in the C library; leave out --option, --compile, --onnx, --int8 and --rounds 0."
        )
    (name, steps), size = plan_of(arguments.speed, arguments.network), tuple(arguments.size)
    pair = open_dataset("synthetic", length=1, size=size, texture_count=4)[0]
    timing = [pair.image1, pair.image2], arguments.rounds, min(arguments.threads, binding.MAX_THREADS)
    whole, stages = latency_of(time_plan(steps, *timing)), time_stages(steps, *timing)
    print(f"{name} at {size[0]}x{size[1]} on {arguments.threads} core(s): ", end="")
    print(f"{whole.median:.1f} ms a pair in the median, and {whole.p95:.1f} ms at the 95th percentile.\n")
    total = sum(one.ms for one in stages)
    rows = [[one.stage, str(one.cell or ""), f"{one.ms:.1f}", f"{100 * one.ms / total:.0f}"] for one in stages]
    print(text_table(["stage", "cell px", "ms", "%"], rows))
    return {"size": size, "latency_ms": {name: whole._asdict()}, "stages": [one._asdict() for one in stages]}


def plan_of(speed: str | None, file: str | None) -> tuple[str, list[PackedStep]]:
    """The name and the steps of what the core runs for a preset or a file; InputError if it does not run them."""
    setup = resolve(speed, checkpoint=file)
    if file and not Path(file).is_file():
        raise InputError(f"'{file}' does not exist; expected a .mdflow file, or a result of distill.")
    if (opened := in_core(setup)) is None:
        raise InputError(
            f"The C library does not open '{file or speed}' by itself. It needs a compiler, and a FastFlowNet with its "
            "head; for another, give the .mdflow file of `mdflow export`, or the network's name."
        )
    weights = opened.pool.weights
    steps = unpacked(weights if isinstance(weights, bytes) else weights.read_bytes())[opened.preset]
    return " in ".join(filter(None, [file, setup.preset.speed])), steps


def _profile(arguments: argparse.Namespace) -> dict[str, object]:
    if not arguments.network:
        raise InputError("Nothing was given to measure; name a network or a .mdflow file, or give --speed.")
    size = tuple(arguments.size)
    ways = ways_to_run(arguments, size) if arguments.rounds else {}
    name, options = blueprint(arguments.network)
    options = {**options, **dict(parse_option(option) for option in arguments.option)}
    cost = measure_cost(name, options, size)
    if not cost.parameters:
        raise InputError(f"'{arguments.network}' has no parameters to count; choose another network.")
    blocks, memory = block_costs(name, options, size)
    print(f"{arguments.network} at {size[0]}x{size[1]}: {cost.parameters / 1e6:.2f} M parameters, ", end="")
    print(f"{cost.multiply_adds / 1e9:.2f} G multiply-adds, {memory / 2**20:.0f} MiB of activations at most.")
    operations = count_operations(name, options, size)
    print(f"A pair takes {operations} tensor operations. A GPU launches each on its own, unless it is compiled.\n")
    shares = [[name, f"{count / 1e9:.3f}", f"{100 * count / cost.multiply_adds:.1f}"] for name, count in blocks.items()]
    print(text_table(["block", "G multiply-adds", "%"], shares))
    with unwatched():
        taken = measure_latency(ways, arguments.rounds)
    if taken:
        rows = [[name, f"{one.median:.1f}", f"{one.p95:.1f}"] for name, one in taken.items()]
        print("\n" + text_table([f"{arguments.threads} core(s)", "median ms", "p95 ms"], rows))
    figures = cost._asdict() | {"blocks": blocks, "activation_bytes": memory, "size": size, "operations": operations}
    return figures | {"latency_ms": {name: one._asdict() for name, one in taken.items()}}


def ways_to_run(arguments: argparse.Namespace, size: Size) -> dict[str, object]:
    """What is timed, from two uint8 frames to the flow as an array; weights do not matter, so any will do."""
    torch.set_num_threads(arguments.threads)
    network = open_network(arguments.network, UNTRAINED, arguments.option)
    predictors = {"float32": Predictor(network)}
    if has_bfloat16(torch.device("cpu")):
        predictors["bfloat16"] = Predictor(network, precision="bfloat16")
    else:
        print("bfloat16 is not timed: this processor does not support it.")
    if arguments.compile:
        predictors["compiled"] = Predictor(network, compile=True)
    for name, path in (("ONNX", arguments.onnx), ("int8", arguments.int8)):
        if path:
            predictors[name] = OnnxPredictor(path, arguments.threads)
            if predictors[name].size not in (None, size):
                raise InputError(f"'{path}' is for images of another size than {size[0]}x{size[1]}; give its --size.")
    frames = torch.randint(256, (2, *size, 3), dtype=torch.uint8, generator=torch.Generator().manual_seed(0)).numpy()
    return {name: lambda call=call: call(*frames) for name, call in predictors.items()}
