"""A preset or a FastFlowNet computed by the core, with the weights that the network has at the time of each call."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor

from mdflow.errors import InputError
from mdflow.inference._core_network import obstacle, options_of
from mdflow.inference._host import float32_by_default, processor_by_default
from mdflow.inference.refiner._packing import Recipe, packed, parameters_of
from mdflow.inference.refiner.pipeline import _plan_of
from mdflow.kernels import _core
from mdflow.kernels.kept import same
from mdflow.networks._sizes import size_of
from mdflow.networks.fastflownet import FastFlowNet

SHRINK = {"half": 2, "quarter": 4, "eighth": 8}  # the fits that the core has


def recipe(speed: str, network: Any, fit: str | None) -> Recipe | None:
    """What the core needs for a network and the plan of a speed; None if it cannot compute that network so."""
    weights = parameters_of(network)
    if fit not in SHRINK or not weights or not weights[0].is_cpu:
        return None
    return Recipe(network, SHRINK[fit], *_plan_of(speed, network))


def runs_in_core(network: Any) -> bool:
    """Whether a Predictor gives a network to the core: a FastFlowNet on the CPU whose head needs the core anyway."""
    has_head = bool(size_of(network).get("head"))
    return has_head and next(network.parameters()).is_cpu and _core.available() and not obstacle(network)


class CorePreset:
    """Threads that call it at the same time get a context each."""

    def __init__(self, background: str) -> None:
        self.background = background
        # Settings, the network's weights, their idle contexts, the refiner's weights.
        self._kept: tuple[object, list[Tensor], list[Any], object] = None, [], [], None

    def __reduce__(self) -> tuple[type, tuple[str]]:
        return CorePreset, (self.background,)

    def __call__(
        self,
        recipe: Recipe | FastFlowNet,
        images: Sequence[np.ndarray],
        wanted: Sequence[str],
        before: np.ndarray | None = None,
    ) -> list[np.ndarray]:
        """The `wanted` fields of mdflow_outputs (core/include/mdflow.h) for two RGB images."""
        threads = min(torch.get_num_threads(), _core.binding.MAX_THREADS)
        idle = self._idle_contexts(recipe, threads)
        try:
            context = idle.pop()
        except IndexError:
            with float32_by_default(), processor_by_default():  # a plan may load a network of its own
                context = open_context(packed({"own": recipe}), threads, self.background)
        found: list[np.ndarray] = context.compute(images, False, wanted, before)
        idle.append(context)
        return found

    def _idle_contexts(self, recipe: Recipe | FastFlowNet, threads: int) -> list[Any]:
        if isinstance(recipe, Recipe):
            weights, refiner = parameters_of(recipe.network), recipe.weights
            options: object = recipe.plan, recipe.network.coarse_steps, recipe.network.finest_steps
        else:
            weights, refiner, options = [*recipe.parameters(), *recipe.buffers()], None, options_of(recipe)
        settings, kept = (_core.library(), threads, recipe.shrink, options, len(weights)), self._kept
        if settings != kept[0] or refiner is not kept[3] or not all(map(same, weights, kept[1])):
            kept = self._kept = settings, [one.detach().clone() for one in weights], [], refiner
        return kept[2]


def open_context(weights: bytes | Path, threads: int = 1, background: str = "still") -> Any:
    """A context of the core for a .mdflow file or its bytes; InputError if it refuses them."""
    try:
        return _core.binding.Context(_core.library(), None, weights, threads, background)
    except ValueError as error:
        raise InputError(str(error)) from error
