"""The sizes of a FastFlowNet: the scale at which the same weights look at frames, and what then adds the detail."""

import copy
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from typing import cast

import numpy as np

from mdflow.networks.network import FlowNetwork
from mdflow.networks.one_decoder import has_one_decoder
from mdflow.networks.scale import FULL
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.stored.trained_for import TrainedFor

Size = Mapping[str, int]  # values of these options:
OPTIONS = "shrink", "fine_iterations", "head"
# The fastest first. Where two take about as long, the one that sees larger motion is first.
SIZES = [dict(zip(OPTIONS, (*one, False), strict=True)) for one in ((4, 1), (2, 0), (2, 1), (1, 0), (1, 1))]
WITH_HEAD = [dict(zip(OPTIONS, (shrink, 0, True), strict=True)) for shrink in (4, 2, 1)]
SMALLEST = 160  # pixels of the shorter side, below which no frame is shrunk: the coarsest level would be all border
SMALLEST_BINNED = 128  # the same for binned frames, since 1080p often does as well or better at an eighth of its size
NEAR = 1.05  # times the least error, within which the faster size is taken
RESIZING = 0.016  # the work of reading whole frames and of enlarging a flow to them, which no binning saves


def size_of(network: FlowNetwork) -> dict[str, int]:
    """A network's present size; empty for other networks than FastFlowNet."""
    return {name: getattr(network, name) for name in OPTIONS} if getattr(network, "input_scale", None) else {}


def sizes_for(network: FlowNetwork, shorter_side: int, head: bool = False) -> list[Size]:
    """A network's sizes with or without the `head` that suit frames with such a shorter side, the fastest first."""
    sizes = (WITH_HEAD if head else SIZES) if size_of(network) else []
    return [one for one in sizes if one["shrink"] <= most_shrink(shorter_side, binning_of(network))]


def most_shrink(shorter_side: int, binning: int) -> int:
    """How far frames may be shrunk that have such a shorter side after their binning."""
    return max(shorter_side // (SMALLEST_BINNED if binning > 1 else SMALLEST), 1)


def candidate_sizes(network: FlowNetwork, suitable: Sequence[Size], typed: Container[str]) -> list[Size]:
    """The sizes that a run chooses from, the preferred one first: an inherited `shrink`, then the `suitable` ones.

    Options that were `typed` keep the network's values. Behind sizes with the head comes the network's own size, which
    so is taken only if it is clearly better. Without the head, and where no frame can be shrunk, only an inherited
    `shrink` is a reason to choose.
    """
    own = size_of(network)
    inherited = [own] if own.get("shrink", 1) > 1 else []
    fixed = {name: own[name] for name in own if name in typed}
    if any(size["head"] for size in suitable):
        return [{**size, **fixed} for size in (*inherited * own["head"], *suitable, own)]
    if all(size["shrink"] == 1 for size in suitable) and (not inherited or "shrink" in typed):
        return [own]
    if has_one_decoder(network):  # it has much to learn, and what the fine iteration gives shows only later
        suitable = [size for size in suitable if size["fine_iterations"]]
    return [{**size, **fixed} for size in (*inherited, *suitable)]


def first_near_best(errors: Sequence[np.ndarray]) -> int:
    """The place of the first size whose error is within NEAR of the least; `errors` has each size's on each pair.

    Sizes are compared in the geometric mean. One hard pair would decide a plain mean, and a median would overlook the
    few fast pairs whose motion a size loses altogether.
    """
    logs = np.log(np.nan_to_num(errors, nan=1e9).clip(1e-9, 1e9)).mean(1)
    return int(np.argmax(logs <= logs.min() + np.log(NEAR)))


def set_size(network: FlowNetwork, size: Size) -> None:
    """Change a network's size in place, also in the options that its file will have."""
    if size and size_of(network):
        vars(own := cast(ScaledFastFlowNet, network)).update(size, options=getattr(network, "options", {}) | dict(size))
        own.stride = own.input_scale.stride
        own._set_head(bool(own.head))


def keep_size(network: FlowNetwork) -> None:
    """Stop a FastFlowNet's size from following the frames or a preset: a training chooses one and learns at it."""
    network._trained_for = None
    if size_of(network) and cast(ScaledFastFlowNet, network).seen_side:
        set_size(network, {"seen_side": 0})


def at_size(network: FlowNetwork, size: Size) -> FlowNetwork:
    """The network at another size, for evaluation. Both share their weights."""
    if not size_of(network) or all(getattr(network, name) == value for name, value in size.items()):
        return network
    set_size(other := copy.copy(network), size)
    return other


def in_preset(network: FlowNetwork, trained_for: TrainedFor | None) -> FlowNetwork:
    """The network as a Predictor runs it in a preset, or without any. Both share their weights."""
    if getattr(network, "_trained_for", None) == trained_for:
        return network
    (other := copy.copy(network))._trained_for = trained_for
    return other


def for_shrunk_frames(network: FlowNetwork, shrunk: bool = True) -> FlowNetwork:
    """The network for frames that are smaller than its video's, if they are `shrunk`. Both share their weights.

    Its `shrink` and `binning` were chosen for the video's own frames, and would shrink these a second time.
    """
    return at_size(in_preset(network, None), FULL._asdict()) if shrunk else network


def at_shrink(network: FlowNetwork, factor: int) -> FlowNetwork:
    """A FastFlowNet whose encoder sees frames at 1/factor of their size, and its head at twice that."""
    return at_size(network, {"binning": factor // 2, "shrink": 2, "fine_iterations": 0, "seen_side": 0})


def binning_of(network: FlowNetwork) -> int:
    """The binning that a network's file will have; 1 for other networks than FastFlowNet."""
    return getattr(network, "options", {}).get("binning", network.binning) if size_of(network) else 1


@contextmanager
def on_binned_video(networks: Iterable[FlowNetwork], binning: int) -> Iterator[None]:
    """Give FastFlowNets a binning. Within, their frames are binned already, so only the files of them have it."""
    with ExitStack() as later:
        for network in (one for one in networks if size_of(one) and binning * binning_of(one) > 1):
            set_size(network, {"binning": 1})
            network.options["binning"] = binning
            later.callback(set_size, network, {"binning": binning})
        yield


def work_at(size: Size, binning: int = 1) -> float:
    """Roughly the time at a size on a CPU, where the published network's on whole frames is 1."""
    if binning > 1:
        return work_at(size) / binning**2 + RESIZING
    if size == WITH_HEAD[-1]:  # without the finest decoder
        return 0.75
    return (1 + 3.3 * size["fine_iterations"]) / size["shrink"] ** 2 + 0.1 * size["head"]


def as_flags(size: Size) -> str:
    """A size as the flags of `predict`, `evaluate` and `export`."""
    return " ".join(f"--option {name}={str(value).lower()}" for name, value in size.items())
