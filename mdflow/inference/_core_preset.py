"""A preset computed by the core, with the weights that its network has at the time of each call."""

from collections.abc import Sequence
from typing import Any

import numpy as np
import torch
from torch import Tensor

from mdflow.errors import InputError
from mdflow.inference._host import float32_by_default, processor_by_default
from mdflow.inference.refiner._packing import Recipe, packed, parameters_of
from mdflow.inference.refiner.pipeline import _plan_of
from mdflow.kernels import _core
from mdflow.kernels.kept import same

SHRINK = {"half": 2, "quarter": 4, "eighth": 8}  # the fits that the core has


def recipe(speed: str, network: Any, fit: str | None) -> Recipe | None:
    """What the core needs for a network and the plan of a speed; None if it cannot compute that network so."""
    weights = parameters_of(network)
    if fit not in SHRINK or not weights or not weights[0].is_cpu:
        return None
    return Recipe(network, SHRINK[fit], *_plan_of(speed, network))


class CorePreset:
    """Threads that call it at the same time get a context each."""

    def __init__(self, background: str) -> None:
        self.background = background
        # Settings, the network's weights, their idle contexts, the refiner's weights.
        self._kept: tuple[object, list[Tensor], list[Any], object] = None, [], [], None

    def __reduce__(self) -> tuple[type, tuple[str]]:
        return CorePreset, (self.background,)

    def __call__(
        self, recipe: Recipe, images: Sequence[np.ndarray], wanted: Sequence[str], before: np.ndarray | None = None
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

    def _idle_contexts(self, recipe: Recipe, threads: int) -> list[Any]:
        network, kept = recipe.network, self._kept
        settings = _core.library(), threads, recipe.shrink, recipe.plan, network.coarse_steps, network.finest_steps
        weights = parameters_of(network)
        if settings != kept[0] or recipe.weights is not kept[3] or not all(map(same, weights, kept[1])):
            kept = self._kept = settings, [one.detach().clone() for one in weights], [], recipe.weights
        return kept[2]


def open_context(weights: bytes, threads: int = 1, background: str = "still") -> Any:
    """A context of the core for the bytes of a .mdflow file; InputError if it refuses them."""
    try:
        return _core.binding.Context(_core.library(), None, weights, threads, background)
    except ValueError as error:
        raise InputError(str(error)) from error
