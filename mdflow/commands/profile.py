"""Measure a network: parameters, multiply-adds by block, operations, memory, and run time in each precision."""

import argparse
import json
from pathlib import Path

import torch

from mdflow.commands.flags import add_option_argument, inputs_of, parse_size
from mdflow.commands.predictor import open_network, parse_option
from mdflow.config import UNTRAINED
from mdflow.deployment.latency import measure_latency
from mdflow.deployment.profile import block_costs, count_operations, measure_cost
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.errors import InputError
from mdflow.inference.binned import unwatched
from mdflow.inference.predictor import Predictor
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
    parser.add_argument("network", metavar="NETWORK")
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
        _profile(arguments)


def _profile(arguments: argparse.Namespace) -> None:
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
    if arguments.json:
        figures = cost._asdict() | {"blocks": blocks, "activation_bytes": memory, "size": size}
        figures["operations"] = operations
        figures["latency_ms"] = {name: one._asdict() for name, one in taken.items()}
        write_whole(arguments.json, json.dumps(figures, indent=2).encode() + b"\n")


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
