"""The core's contexts for a plan, with the weights that its network has at the time of each call."""

from collections.abc import Sequence
from contextlib import nullcontext
from typing import Any

import numpy as np
import torch
from torch import Tensor

from mdflow.inference.core.given import FirstFlow, calling
from mdflow.inference.core.plan import Plan, packed
from mdflow.inference.host import float32_by_default, processor_by_default
from mdflow.kernels import core_library
from mdflow.kernels.kept import same


class Contexts:
    """Threads that call it at the same time get a context each."""

    def __init__(self, background: str) -> None:
        self.background = background
        # Settings, the network's weights, their idle contexts, and the plan, which keeps the ids in its settings valid.
        self._kept: tuple[object, list[Tensor], list[Any], object] = None, [], [], None

    def __reduce__(self) -> tuple[type, tuple[str]]:
        return Contexts, (self.background,)

    def __call__(
        self,
        plan: Plan,
        images: Sequence[np.ndarray],
        wanted: Sequence[str],
        before: np.ndarray | None = None,
        network: FirstFlow | None = None,
    ) -> list[np.ndarray]:
        """The `wanted` fields of mdflow_outputs (core/include/mdflow.h) for two RGB images; `before` is (2,H,W).

        A plan that has no network of its own calls the given one.
        """
        threads = min(torch.get_num_threads(), core_library.binding.MAX_THREADS)
        idle = self._idle_contexts(plan, threads)
        try:
            context = idle.pop()
        except IndexError:
            with float32_by_default(), processor_by_default():  # a plan may load a network of its own
                context = core_library.open_context(packed({"own": plan}), threads, self.background)
        with nullcontext() if network is None else calling(context, network):
            start = None if before is None else before.transpose(1, 2, 0)
            found: list[np.ndarray] = context.compute(images, False, wanted, start)
        idle.append(context)
        return found

    def _idle_contexts(self, plan: Plan, threads: int) -> list[Any]:
        settings, kept = (core_library.library(), threads, plan.settings, len(plan.tensors)), self._kept
        if settings != kept[0] or not all(map(same, plan.tensors, kept[1])):
            kept = self._kept = settings, [one.detach().clone() for one in plan.tensors], [], plan
        return kept[2]
