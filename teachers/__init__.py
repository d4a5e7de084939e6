"""Networks ready to teach: which release each comes from, and `load`."""

import logging
import math
from operator import itemgetter
from pathlib import Path
from statistics import median_high
from types import ModuleType

from torch import Tensor

from mdflow.config import DEFAULT_MODEL, OLDER, ROADS, SHIPPED
from mdflow.errors import InputError, hint
from mdflow.migrations.weights import all_options
from mdflow.networks import NETWORKS, create, options_of
from mdflow.networks.checkpoint import (
    described_in,
    has_head,
    load_weights,
    read_network,
    restore,
    says_fine_tuned,
)
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import is_code, refuse_own
from mdflow.stored.shipped import PRESET_NETWORK
from mdflow.stored.trained_for import TrainedFor
from mdflow.stored.weights import metadata_of
from mdflow.system.pickled import read_states
from mdflow.system.values import named
from teachers import from_ptlflow, from_raft, from_torchvision, imported, origin, published_weights
from teachers.recognise import network_of, recognised
from teachers.release import RELEASES
from teachers.state_dicts import State, without_wrapper

KNOWN = [*dict.fromkeys([*NETWORKS, *RELEASES])]
WEIGHTS = Path(__file__).parent / "weights"
FURTHER_WEIGHTS = {  # the shipped files that a word names in place of a checkpoint, by word and network
    ROADS: {"fastflownet": PRESET_NETWORK, "raft": WEIGHTS / "raft_roads.safetensors"},
    DEFAULT_MODEL: {"fastflownet": PRESET_NETWORK},
    OLDER: {"fastflownet": WEIGHTS / "older_fastflownet.safetensors"},
}
_HARMLESS = "iterations", "fine_training", "correlation", "uncertainty", "border", "head"  # how such options end
_HARMLESS_SOLVING = "solver", "tolerance", "relative", "gradient", "gradient_steps", "damping", "corrections"
_NEAR = 0.3  # of a layer's norm: fine-tuning moves most layers less
_PUBLISHERS = {"torchvision": from_torchvision, "ptlflow": from_ptlflow}


def load(name: str, checkpoint: str | Path | None = None, **options: object) -> FlowNetwork:
    """The network `name` with weights, in evaluation mode.

    `checkpoint` is a released file as it was published (.pth, .pt) or one of mdflow's (.safetensors);
    without it, or with "shipped", the weights that come with mdflow are taken, which for FastFlowNet are the presets'
    network and head. "roads" takes those for drives, and "older" the FastFlowNet that the default began from.
    "published" or "published:kitti" downloads the authors' once (docs/networks.md). `options` are the constructor's
    keywords and replace those of the release or file.
    Raises InputError for an unknown name and for weights that cannot be had or do not fit.

    `torchvision:NAME` and `ptlflow:NAME` download their publisher's weights, which `checkpoint` may choose by name.
    `file.py:callable` and `package.module:callable` run that code: never pass a name that a stranger chose.
    """
    name = known_name(name)
    is_shipped = str(checkpoint) in FURTHER_WEIGHTS and not Path(str(checkpoint)).is_file()
    if is_published := published_weights.is_asked_for(checkpoint):
        weights = weights_to_fetch(name, str(checkpoint))
        checkpoint = weights.fetch() if weights else None
    elif str(checkpoint) == SHIPPED and not Path(SHIPPED).is_file():
        checkpoint = None
    elif is_shipped:
        checkpoint = _further_weights(name, str(checkpoint))
    if checkpoint is not None and not has_publisher(name):
        require_file(Path(checkpoint))
    benchmarks = origin.benchmarks_in(Path(checkpoint).stem) if checkpoint and has_publisher(name) else ()
    if checkpoint is not None and Path(checkpoint).is_file():
        name = from_torchvision.OURS.get(name, name)
    if is_code(name):
        network = _source_of(name).load(name, None if checkpoint is None else Path(checkpoint), options)
    elif checkpoint is None:
        network = load_shipped(name, options)
    elif Path(checkpoint).suffix == ".safetensors":
        network = restore_named(name, [read_network(Path(checkpoint))], options, Path(checkpoint))
    else:
        network = load_release(name, Path(checkpoint), options)
    network._trained_on = network._trained_on or benchmarks
    is_trained = says_fine_tuned(Path(checkpoint)) if checkpoint else has_shipped(name)
    network._fine_tuned = is_published or is_shipped or checkpoint == PRESET_NETWORK or is_trained
    if checkpoint and not options:  # with other options it is not the network that was validated
        network._trained_for = TrainedFor.of(metadata_of(Path(checkpoint)))
    return network.eval()


def _further_weights(name: str, word: str) -> Path:
    """The file that a word of FURTHER_WEIGHTS names for a network; InputError if there is none."""
    if name not in (files := FURTHER_WEIGHTS[word]):
        raise InputError(f"mdflow ships no weights '{word}' for '{name}'; choose the network {' or '.join(files)}.")
    return files[name]


def shipped_file(name: str) -> Path:
    """Where a network has its own shipped weights, if it has any."""
    return PRESET_NETWORK if name == "fastflownet" else WEIGHTS / f"{name}.safetensors"


def untrained(name: str, **options: object) -> FlowNetwork:
    """The network, or the one that the release of that name is of, with fresh weights; InputError as load.

    A network's own name gives it as one trains it: what a release's weights want, such as features that are not
    normalised, would keep an untrained one at zero flow for thousands of steps.
    """
    if is_code(name):
        return _source_of(name).untrained(name, options)
    name = named(name, KNOWN)
    network, own = (name, {}) if name in NETWORKS else blueprint(name)
    return create(network, **{**own, **options})


def _source_of(name: str) -> ModuleType:
    """The module with `load`, `untrained` and `options_of` for a name of code."""
    return _PUBLISHERS.get(name.partition(":")[0], imported)


def has_publisher(name: str) -> bool:
    """Whether another package has weights for the network."""
    return is_code(name) and _source_of(name) is not imported


def weights_to_fetch(name: str, checkpoint: str | Path) -> published_weights.Weights | None:
    """What "published" or "published:NAME" would fetch; None for ptlflow's default, InputError if there are none."""
    name = known_name(name)
    if name.startswith("ptlflow:") and ":" not in str(checkpoint):
        return None
    return published_weights.weights_of(from_torchvision.OURS.get(name, name), checkpoint)


def option_names(name: str) -> list[str]:
    """The options of whatever `load` takes."""
    return _source_of(name).options_of(name) if is_code(name) else list(options_of(blueprint(name)[0]))


def blueprint(name: str) -> tuple[str, dict[str, object]]:
    """(network, options) of a network's or a release's name, as mdflow.networks.create takes them."""
    name = known_name(name)
    return (RELEASES[name].network, RELEASES[name].options) if name in RELEASES else (name, {})


def known_name(name: str) -> str:
    """The name of a network or a release as mdflow writes it; InputError if there is none such."""
    refuse_own(name)
    meant = named(name, KNOWN)
    if meant.endswith(".py"):
        raise InputError(f"'{name}' does not say which network in the file is meant; give {name}:CLASS.")
    if meant not in KNOWN and not is_code(meant):
        raise InputError(f"Unknown network '{name}': {hint(name, KNOWN)}")
    return meant


def require_known(name: str) -> None:
    """InputError for a name that is neither a network's nor a release's."""
    known_name(name)


def require_file(path: Path) -> None:
    """InputError for weights that are not there, or a folder, with the files in it that may be meant."""
    if path.is_dir():
        inside = ", ".join(sorted(file.name for file in path.glob("*.safetensors"))) or "no weights (.safetensors)"
        advice = "" if any(path.glob("*.safetensors")) else " If it is a stopped training, finish it with --resume."
        raise InputError(f"The weights '{path}' are a folder that holds {inside}; expected a file.{advice}")
    if not path.exists():
        raise InputError(
            f"The weights '{path}' do not exist; expected a .safetensors, .pth or .pt file, 'shipped' or 'published'."
        )
    if path.suffix.lower() == ".mdflow":
        raise InputError(
            f"'{path}' is exported for the C library, so mdflow_core.DenseFlow, `mdflow predict` and `mdflow evaluate` "
            "run it. Here give the .safetensors file that it was exported from."
        )


def has_shipped(name: str) -> bool:
    """Whether weights of the network `name` come with mdflow."""
    return has_own_file("raft" if named(name, KNOWN) in from_raft.NAMES else name)


def has_own_file(name: str) -> bool:
    """Whether the network's shipped weights are not made of RAFT's. Only such weights are meant by `init: auto`."""
    return shipped_file(named(name, KNOWN)).exists()


def read_shipped(name: str) -> tuple[str, dict[str, object], State]:
    """What read_network gives, of shipped weights."""
    return from_raft.read(name, WEIGHTS) if name in from_raft.NAMES else read_network(shipped_file(name))


def fits_shipped(name: str, options: dict[str, object]) -> bool:
    """Whether the network has shipped weights, and they still give good flow under these options."""
    changed = {key: value for key, value in options.items() if not key.endswith(_HARMLESS + _HARMLESS_SOLVING)}
    if not changed or not has_shipped(name):
        return has_shipped(name)
    usual = read_shipped(known_name(name))[1] | {"upsampling": "convex"}
    return all(usual.get(key) == value for key, value in changed.items())


def is_near_shipped(network: FlowNetwork) -> bool:
    """Whether its weights differ from the shipped or the older ones by as little as fine-tuning moves them."""
    if not has_shipped(name := network.description()["network"]):
        return False
    return _nearest_shipped(known_name(name), dict(network.named_parameters()))[0] <= _NEAR


def _nearest_shipped(name: str, state: State) -> tuple[float, dict[str, object]]:
    """The distance of some weights from the nearer of the shipped and the older ones, and the options of those.

    It is the median over the layers, relative to the shipped layer's norm. Biases may be zero in any network.
    """
    older, found = FURTHER_WEIGHTS[OLDER].get(name), []
    for _, options, shipped in [*([read_network(older)] if older else []), read_shipped(name)]:
        layers = [(state[key].detach().cpu(), its.float()) for key, its in shipped.items() if key in state]
        apart = [_relative_distance(own, its) for own, its in layers if own.dim() > 1]
        found.append((median_high(apart or [math.inf]), options))
    return min(found, key=itemgetter(0))


def _relative_distance(own: Tensor, its: Tensor) -> float:
    return float((own - its).norm() / its.norm().clamp_min(1e-12)) if own.shape == its.shape else math.inf


def load_shipped(name: str, options: dict[str, object]) -> FlowNetwork:
    """The weights in teachers/weights; a network without parameters needs none."""
    if has_shipped(name):
        file = shipped_file(name if has_own_file(name) else "raft")
        return restore_named(name, [read_shipped(name)], options, file)
    if name in NETWORKS and name not in RELEASES:
        network = create(name, **options)
        if not list(network.parameters()):
            return network
    raise InputError(f"mdflow ships no weights for '{name}'; give a checkpoint file.{where_to_find(name)}")


def restore_named(
    name: str, found: list[tuple[str, dict[str, object], State]], options: dict[str, object], path: Path
) -> FlowNetwork:
    """The one of the networks in a file that is meant by a name; `options` replace recorded ones."""
    expected, _ = blueprint(name)
    for recorded_name, recorded, state in found:
        if recorded_name == expected:
            return restore(recorded_name, recorded, state, options, path)
    refuse_own(found[0][0])
    raise InputError(f"'{path}' holds the network '{found[0][0]}', expected '{expected}'.")


def load_release(name: str, path: Path, options: dict[str, object]) -> FlowNetwork:
    """The network of what torch.save wrote: a released file, with that release's own options, or a state dict of ours.

    A state dict says its options in its metadata. One that has lost them, or is older than they are, is recognised by
    its keys or by what it sees.
    """
    saved = read_states(path)
    if found := [one for state in saved for one in described_in(state, path)]:
        return restore_named(name, found, options, path)
    if name not in RELEASES:
        raise InputError(f"No release of '{name}' is known; give a .safetensors file instead of '{path}'.")
    if name == "lightflow" and "div_flow" not in options:
        options = origin.lightflow_options(path) | options
    state = without_wrapper(saved[0])
    try:
        return _load_unnamed(name, state, options, path)
    except InputError as error:
        if (other := network_of(state)) not in (None, RELEASES[name].network):
            raise InputError(
                f"The weights in '{path}' do not fit '{name}': they are those of '{other}'; choose that network."
            ) from error
        raise


def _load_unnamed(name: str, state: State, options: dict[str, object], path: Path) -> FlowNetwork:
    """The network of tensors that do not say its options."""
    if name == "fastflownet" and has_head(state) and "head" not in options:
        options = {"head": True, "fine_iterations": 0} | options  # as `distill` leaves it
        if "shrink" not in options and usual_options(name, state)["shrink"] == 1:
            logging.getLogger(__name__).warning(
                "'%s' has a refinement head, but does not say its input scale, so the network runs with shrink=1. Give "
                "the options shrink and border that it was trained with, or take the run's .safetensors file.",
                path,
            )
    release = RELEASES[name]
    preprocessing, guess = origin.preprocessing_of(name, path)
    published = all_options(release.network, release.options | release.evaluated_with | preprocessing | options)
    converted = release.convert(state)
    if converted.keys() != state.keys() or name not in NETWORKS:
        network = create(release.network, **published)
        load_weights(network, converted, path)
    else:
        has_our_keys = release.convert is dict
        first = published if has_our_keys else all_options(name, options)
        network = recognised(name, state, [first, usual_options(name, state) | options], path)
        if has_our_keys and network.options != published:  # trained by mdflow
            return network
    if guess and "preprocessing" not in options:
        logging.getLogger(__name__).warning(guess)
    network._trained_on = origin.benchmarks_of(name, path)
    return network


def usual_options(name: str, state: State) -> dict[str, object]:
    """The options of the shipped weights that a state comes from; else of the first ones, or as mdflow trains it."""
    if not has_own_file(name):
        return all_options(name, {})
    distance, options = _nearest_shipped(name, state)
    if distance > _NEAR and (older := FURTHER_WEIGHTS[OLDER].get(name)):
        return read_network(older)[1]
    return options | ({"head": has_head(state)} if "head" in options else {})


def where_to_find(name: str) -> str:
    """The sentence that says where a release can be had."""
    if name in published_weights.WEIGHTS:
        return f" The checkpoint 'published' downloads one; the original is at {RELEASES[name].source}."
    return f" The original is at {RELEASES[name].source}." if name in RELEASES else ""
