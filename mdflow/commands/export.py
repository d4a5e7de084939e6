"""Export a network to ONNX, or a FastFlowNet or a preset to a .mdflow file for the C library.

For the C library:
    A .mdflow file takes a preset, or a FastFlowNet in float with at most 8 coarse_passes, 32 fine_iterations and no
    finest_iterations. A FastFlowNet alone holds a blank background still. Its confidence comes from the
    backward flow and is too cautious; with --speed it is the preset's.

Any size:
    With --dynamic, add --option coarse_passes=1 if a FastFlowNet has to find fast pans.
    LadderFlow's file takes sides of up to 4096 pixels times its shrink, which its metadata give as longest_side. RAFT's
    memory grows with the square of the pixels, so give it a --size for large frames.

Other runtimes:
    For 16-bit floats, convert the file by convert_float_to_float16(model, keep_io_types=True) of
    onnxruntime.transformers.float16. The float files have only operators that TensorRT 10.15 lists, but none has been
    run there. What --refine does in predict is OpenCV's VariationalRefinement with setAlpha(10) and
    setFixedPointIterations(5).
"""

import argparse
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from mdflow.commands.binned import say_binning
from mdflow.commands.flags import (
    add_camera_step_argument,
    add_option_argument,
    add_speed_argument,
    inputs_of,
    parse_size,
)
from mdflow.commands.forms import describe_distance, find_usual_form, is_same_form
from mdflow.commands.predictor import name_and_checkpoint, network_of_setup, open_predictor, parse_option
from mdflow.data import open_dataset
from mdflow.data.sample import Sample, spread
from mdflow.deployment.export import Difference, compare, difference_on, longest_side_of, to_onnx
from mdflow.deployment.frame import WHITE
from mdflow.deployment.integer import to_integer_onnx
from mdflow.errors import InputError
from mdflow.inference.binned import unwatched
from mdflow.inference.core.choice import exported_plan, exported_preset
from mdflow.inference.core.plan import packed
from mdflow.inference.presets import DEFAULT, PRESETS, SHRINK
from mdflow.inference.resolve import resolve
from mdflow.inference.setup import Setup
from mdflow.kernels.core_library import has_core, open_context
from mdflow.networks.head import without_camera_step
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import at_shrink, binning_of, size_of
from mdflow.ops.padding import Size
from mdflow.system.ownership import own_file
from mdflow.system.storage import whole_file, write_whole

SIZE = (448, 1024)
# Largest and mean, of the largest flow.
DIFFERENCES = (1e-2, 2e-4)  # at most 3e-3 and 5e-5 were seen
_HEAD_DIFFERENCES = (0.3, 1e-3)  # a head amplifies rounding in single cells at occlusions: 4e-2 and 8e-5 were seen
INTEGER_DIFFERENCES = (0.5, 2e-2)  # a value near the middle between two steps may fall to either side
_WORST_PIXEL = 0.5  # pixels of difference, from which an export in floats gets a warning
PAIRS = 3


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow export`."""
    parser.add_argument("--network", metavar="NAME[=FILE]", help="the network, with its checkpoint")
    add_speed_argument(
        parser, "a preset; in ONNX it is FastFlowNet and its head alone (default without weights: balanced)"
    )
    parser.add_argument(
        "--checkpoint",
        metavar="FILE",
        help="weights (default: those that come with mdflow)",
    )
    add_option_argument(parser)
    add_camera_step_argument(parser)
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="FILE", help="output .onnx or .mdflow file")
    parser.add_argument("--size", type=parse_size, default=SIZE, metavar="HxW", help="image size (default 448x1024)")
    parser.add_argument("--dynamic", action="store_true", help="accept images of any size; the export may take minutes")
    parser.add_argument(
        "--images",
        choices=sorted(WHITE),
        default="uint8",
        help="input type: float in 0..1, uint8 in 0..255 (default uint8)",
    )
    parser.add_argument(
        "--int8", action="store_true", help="export in integers, from a --checkpoint of mdflow quantize"
    )
    parser.add_argument(
        "--data", metavar="PATH", default="synthetic", help="images to compare the result with PyTorch on"
    )
    parser.add_argument("--overwrite", action="store_true", help="replace an existing file")


def run(arguments: argparse.Namespace) -> None:
    """Export and compare with PyTorch. An earlier file stays until the new one has passed the comparison."""
    if not (arguments.speed or arguments.network or arguments.checkpoint or arguments.option):
        arguments.speed = DEFAULT
    with own_file(arguments.out, arguments.overwrite, inputs_of(arguments, "out")):
        setup = _setup_of(arguments)
        is_preset = setup.preset.speed and arguments.out.suffix == ".mdflow"
        (_export_preset if is_preset else _export_network)(arguments, setup)
        usual = find_usual_form(setup, bool(arguments.network))
        if usual and has_core() and not (is_preset and is_same_form(setup, usual)):
            _say_distance(arguments, usual)


def _say_distance(arguments: argparse.Namespace, usual: Setup) -> None:
    """Say how far the written file's flow is from that of the preset in which its weights usually run."""
    any_size = arguments.dynamic or arguments.out.suffix == ".mdflow"
    samples = images_of(arguments.data, tuple(arguments.size), any_size)[:PAIRS]
    with unwatched():
        exported = open_predictor(None, None, str(arguments.out), "cpu")
        distance = describe_distance(exported, usual, ((one.image1, one.image2) for one in samples))
    print(f"On {len(samples)} pairs of {arguments.data} the file's flow {distance}.")


def _setup_of(arguments: argparse.Namespace) -> Setup:
    name, checkpoint = name_and_checkpoint(arguments.network or "", arguments.checkpoint)
    if checkpoint and not name and not Path(checkpoint).exists():
        raise InputError(f"'{checkpoint}' does not exist; give a .safetensors file.")
    options = dict(map(parse_option, arguments.option))
    choose = partial(resolve, checkpoint=checkpoint, options=options, camera_step=arguments.camera_step, for_core=True)
    setup = choose(arguments.speed, name or None)
    has_refiner = setup.weights.refiners and setup.preset.speed and not arguments.speed
    return choose(None, setup.weights.network) if has_refiner and arguments.out.suffix != ".mdflow" else setup


def _export_network(arguments: argparse.Namespace, setup: Setup) -> None:
    name, network = setup.weights.network, network_of_setup(setup)
    if setup.preset.speed and not setup.preset.sets_scale:
        raise InputError(
            f"In ONNX a preset is a FastFlowNet with its head and no --option, not this {name}; export the preset to a "
            ".mdflow file, or leave out --speed."
        )
    if setup.preset.speed and not setup.weights.trained_for:  # else the file has the scale for its video's frames
        network = at_shrink(network, SHRINK[PRESETS[setup.preset.speed].fit])
    if not arguments.camera_step:
        network = without_camera_step(network)
    if arguments.out.suffix == ".mdflow":
        _export_to_core(network, arguments)
        return
    if arguments.out.suffix != ".onnx":
        raise InputError(
            f"'{arguments.out}' is not a valid name for an ONNX file; it must end in .onnx, or in .mdflow for the C "
            "library."
        )
    size = tuple(arguments.size)
    samples = images_of(arguments.data, size, arguments.dynamic)
    if setup.preset.speed:
        print(
            f"The file gets the network and the head of the preset {setup.preset.speed}, without its search and fusion."
        )
    elif arguments.dynamic:
        say_binning(binning_of(network), _sizes_in(arguments.data))
    else:
        say_binning(binning_of(network), [size], "give --option binning=1, and otherwise your video's --size")
    print(f"Exporting {name}, which may take minutes.", flush=True)
    to_model = to_integer_onnx if arguments.int8 else to_onnx
    with whole_file(arguments.out, ".onnx") as unfinished:
        unfinished.write_bytes(to_model(network, size, arguments.dynamic, arguments.images).SerializeToString())
        difference = compare(network, unfinished, samples)
        scale = max(difference.largest_flow, 1)
        in_floats = _HEAD_DIFFERENCES if size_of(network).get("head") else DIFFERENCES
        largest, mean = INTEGER_DIFFERENCES if arguments.int8 else in_floats
        if not (difference.largest <= largest * scale and difference.mean <= mean * scale):  # NaN too
            raise InputError(f"The exported '{name}' differs from PyTorch by {in_words(difference)}.")
    takes = "any size" if arguments.dynamic else f"{size[0]}x{size[1]}"
    if arguments.dynamic and (longest := longest_side_of(network)):
        takes += f" up to {longest}x{longest}"
    print(
        f"Wrote {arguments.out}, {arguments.out.stat().st_size / 2**20:.1f} MiB: two (1,3,H,W) {arguments.images} RGB"
    )
    print(f"images of {takes} in, (1,2,H,W) float32 flow in pixels out. On {len(samples)} pairs of {arguments.data} it")
    print(f"differs from PyTorch by {in_words(difference)}.")
    if not arguments.int8:
        _warn_of_worst_pixel(difference)
    if arguments.dynamic and getattr(network, "coarse_passes", 0) is None:
        print("It has no coarse pass; to find fast pans from 720p on, export it with --option coarse_passes=1.")


def _export_preset(arguments: argparse.Namespace, setup: Setup) -> None:
    """Write a preset with the default's weights or with given ones, if the core accepts them."""
    _refuse_onnx_flags(arguments)
    speed, out = str(setup.preset.speed), arguments.out
    name, checkpoint = setup.weights.network, setup.weights.file
    if setup.sets_passes:
        raise InputError(
            f"In a .mdflow file the preset {speed} chooses its coarse passes itself; leave out --option coarse_passes."
        )
    found = exported_preset(network_of_setup(setup), setup)
    if isinstance(found, str):
        raise InputError(
            "In the C library a preset takes a fastflownet without options, or a ladderflow with its usual hidden, "
            f"fine_steps and shrink, not this {name}; --network {name} alone exports the network."
        )
    content = packed({speed: found})
    if has_core():
        open_context(content)
    write_whole(out, content)
    print(
        f"Wrote {out}, {len(content) / 2**20:.1f} MiB: the preset {speed} with {checkpoint or 'the shipped weights'}."
    )
    _say_how_to_load(out)


def _export_to_core(network: FlowNetwork, arguments: argparse.Namespace) -> None:
    """Write a FastFlowNet for the C library, after comparing the library's flow with PyTorch's."""
    _refuse_onnx_flags(arguments)
    if isinstance(plan := exported_plan(network), str):
        raise InputError(
            f"The C library runs FastFlowNet and the presets of --speed, but not {plan}; export to .onnx instead."
        )
    content, out = packed({"fastflownet": plan}), arguments.out
    say_binning(binning_of(network), _sizes_in(arguments.data))
    compared = "There is no C++ compiler here, so it was not compared with PyTorch."
    if has_core():
        samples = images_of(arguments.data, (256, 384), any_size=True)
        context = open_context(content)
        difference = difference_on(network, lambda *pair: context.compute(pair, False)[0], samples)
        if not difference.mean <= _HEAD_DIFFERENCES[1] * max(difference.largest_flow, 1):  # NaN too
            raise InputError(f"The C library differs from PyTorch by {in_words(difference)}; export to .onnx instead.")
        _warn_of_worst_pixel(difference)
        compared = f"On {len(samples)} pairs of {arguments.data} it differs from PyTorch by {in_words(difference)}."
    write_whole(out, content)
    print(f"Wrote {out}, {len(content) / 2**20:.1f} MiB, for frames of any size.\n{compared}")
    _say_how_to_load(out)


def _sizes_in(source: str) -> Iterator[Size]:
    """Those of a few of the user's own frames; synthetic ones say nothing of what the file will meet."""
    for sample in () if source == "synthetic" else spread(open_dataset(source), PAIRS):
        yield sample.image1.shape[:2]


def _warn_of_worst_pixel(difference: Difference) -> None:
    if difference.largest > _WORST_PIXEL:
        print(
            f"Warning: the file's worst pixel is {difference.largest:.2g} px from PyTorch's flow, where less than "
            f"{_WORST_PIXEL} px is usual. Before you deploy it, compare both on your own video with --data VIDEO.",
            file=sys.stderr,
        )


def _refuse_onnx_flags(arguments: argparse.Namespace) -> None:
    if arguments.int8 or arguments.dynamic or tuple(arguments.size) != SIZE or arguments.images != "uint8":
        raise InputError("A .mdflow file takes bytes of any size; leave out --int8, --dynamic, --size and --images.")


def _say_how_to_load(out: Path) -> None:
    print(f"Load it by mdflow_core.DenseFlow(weights={str(out)!r}), or as the `file` of mdflow_options in C.")


def images_of(source: str, size: Size, any_size: bool) -> list[Sample]:
    """A few samples to check on, spread over the data; InputError if none has the size that the file takes.

    Where the file takes any size, synthetic ones have two.
    """
    if source == "synthetic":
        sizes = [size, (size[0] * 2 // 3 | 1, size[1] // 2 | 1)] if any_size else [size]
        scenes = [open_dataset(source, length=PAIRS, size=one) for one in sizes]
        return [scene[index] for scene in scenes for index in range(PAIRS)]
    dataset = open_dataset(source)
    samples = spread(dataset, PAIRS)
    fitting = [sample for sample in samples if any_size or sample.image1.shape[:2] == size]
    if not fitting:
        found = " ".join(dict.fromkeys("x".join(map(str, sample.image1.shape[:2])) for sample in samples))
        raise InputError(f"The file takes {size[0]}x{size[1]}, '{source}' has {found}; give one of these as --size.")
    return fitting


def in_words(difference: Difference) -> str:
    """At most and on average, in pixels."""
    return (
        f"{difference.largest:.2g} px at most and {difference.mean:.2g} px on average, "
        f"where the largest flow is {difference.largest_flow:.1f} px"
    )
