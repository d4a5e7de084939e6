"""`ptlflow:NAME`: the networks that ptlflow collects (github.com/hmorimitsu/ptlflow), with its weights."""

import inspect
import logging
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from mdflow.errors import InputError, hint, missing
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import OwnNetwork, reason
from teachers.imported import from_file
from teachers.origin import benchmarks_in

# The weights that are taken unless others are named: first those that were tuned on no benchmark.
PREFERRED = ("things", "zero_shot", "mixed", "mix", "sintel")
MORE_FRAMES = ("memfof", "streamflow")  # how the names of those begin that cannot do with a pair

log = logging.getLogger(__name__)


class PtlflowNetwork(OwnNetwork):
    """A model of ptlflow: BGR frames in a dict, which it pads or resizes itself."""

    def __init__(self, module: torch.nn.Module, name: str, options: dict[str, object]) -> None:
        super().__init__(module, name, options)
        self.stride = 1

    def call(self, image1: Tensor, image2: Tensor) -> object:
        """Its flow; in training after those of earlier iterations, if they are in pixels too."""
        inputs = {"images": torch.stack([image1, image2], dim=1).flip(2)}
        if self.training:  # DPFlow and WAFT compute their own loss on the way, which is not used
            inputs["flows"] = torch.zeros_like(image1[:, None, :2])
        outputs = self.module(inputs)
        flow, steps = outputs["flows"][:, 0], outputs.get("flow_preds")
        alike = isinstance(steps, list) and all(isinstance(one, Tensor) and one.shape == flow.shape for one in steps)
        return steps if self.training and alike and steps and torch.equal(steps[-1], flow) else flow


def class_of(name: str) -> Any:
    """ptlflow's class; InputError without ptlflow, and for an unknown name."""
    if name.partition(":")[2].startswith(MORE_FRAMES):
        raise InputError(
            f"'{name}' needs three or more frames at once, and mdflow gives a network two; choose another, such as "
            "ptlflow:sea_raft_m, or let ptlflow write its flow to files and give those to `distill --labels`."
        )
    try:
        import ptlflow
    except (ImportError, RuntimeError) as error:  # the latter from a torchvision for another PyTorch
        # ptlflow 0.4.2 declares Python 3.13 as its last, but is pure Python.
        raise missing(f"'{name}' needs ptlflow ({reason(error)})", "ptlflow", "--ignore-requires-python") from error
    model, known = name.partition(":")[2], ptlflow.get_model_names()
    if model not in known:
        near = [one for one in known if one.startswith(model)]
        raise InputError(f"ptlflow has no network '{model}': {hint(model, near or known)}")
    return ptlflow.get_model_reference(model)


def options_of(name: str) -> list[str]:
    """The keywords of its constructor."""
    return list(inspect.signature(class_of(name)).parameters)


def untrained(name: str, options: dict[str, object]) -> PtlflowNetwork:
    """The model with fresh weights."""
    # A file of weights may give the options, and ptlflow imports what a text among them names.
    if not all(isinstance(value, int | float) for value in options.values()):
        raise InputError(f"'{name}' takes numbers and true or false as options, got {options}.")
    kind = class_of(name)
    from jsonargparse import ArgumentParser
    from ptlflow import get_model

    parser = ArgumentParser(exit_on_error=False)
    parser.add_class_arguments(kind, "model")
    try:
        model = get_model(name.partition(":")[2], args=parser.parse_object({"model": dict(options)}))
    except Exception as error:  # some need further packages, or a GPU
        raise InputError(f"ptlflow cannot make '{name}' with the options {options}: {reason(error)}.") from error
    return PtlflowNetwork(model, name, options)


def load(name: str, checkpoint: Path | None, options: dict[str, object]) -> FlowNetwork:
    """With the weights of a file, or those that ptlflow calls `checkpoint`, such as sintel."""
    is_file = checkpoint is not None and checkpoint.is_file()
    if checkpoint and is_file and checkpoint.suffix != ".ckpt":
        return from_file(untrained, name, checkpoint, options)
    kind = class_of(name)
    known = getattr(kind, "pretrained_checkpoints", {})
    chosen = str(checkpoint or next((one for one in (*PREFERRED, *known) if one in known), PREFERRED[0]))
    if not is_file and chosen not in known:
        raise InputError(f"'{chosen}' is neither a file nor weights of '{name}'; it has {', '.join(known) or 'none'}.")
    log.warning("%s, weights %s: %s; its training data may allow research only.", name, chosen, terms_of(kind))
    network = untrained(name, options)
    network._trained_on = benchmarks_in(Path(chosen).stem)
    from ptlflow import restore_model

    try:
        restore_model(network.module, chosen if is_file else str(downloaded(known[chosen])))
    except Exception as error:  # of the download, the unpickler or the model
        remedy = "give a checkpoint of this network" if is_file else f"download {known[chosen]} and give that file"
        raise InputError(f"Cannot load the weights '{chosen}' of '{name}': {reason(error):.300}; {remedy}.") from error
    return network


def downloaded(url: str) -> Path:
    """The file in ptlflow's cache. Given the weights' name, ptlflow would try to read a folder `sintel` or `kitti`."""
    torch.hub.load_state_dict_from_url(url, map_location="cpu", check_hash=True, weights_only=True)
    return Path(torch.hub.get_dir(), "checkpoints", url.rpartition("/")[2])


def terms_of(kind: type) -> str:
    """The licence that ptlflow keeps beside a model: its first line, and where it is."""
    for file in sorted(Path(inspect.getfile(kind)).parent.glob("LICENSE*")):
        title = file.read_text(encoding="utf-8", errors="replace").strip().partition("\n")[0]
        return f"its terms ({title:.60}) are in {file}"
    return "ptlflow has no licence file for it"
