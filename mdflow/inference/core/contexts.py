"""The core's contexts for a plan, with the weights that its network has at the time of each call."""

import ctypes
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from typing import Any

import cv2
import numpy as np
from torch import Tensor

from mdflow.inference.core.plan import Plan, packed
from mdflow.inference.core.pool import Pool
from mdflow.inference.host import float32_by_default, processor_by_default
from mdflow.inference.refiner.cells import Grid
from mdflow.kernels.kept import same

FirstFlow = Callable[[np.ndarray, np.ndarray], Grid]  # of two images (H,W,3) uint8 RGB

BYTES, FLOATS = ctypes.POINTER(ctypes.c_uint8), ctypes.POINTER(ctypes.c_float)
GivenFlow = ctypes.CFUNCTYPE(ctypes.c_int, BYTES, BYTES, ctypes.c_int, ctypes.c_int, FLOATS)  # as in core/src/model.h


class Contexts:
    """Threads that call it at the same time get a context each."""

    def __init__(self, background: str) -> None:
        self.background = background
        # The plan, which keeps the ids in its settings valid; the network's weights as they were; their contexts.
        self._kept: tuple[Plan, list[Tensor], Pool] | None = None

    def __reduce__(self) -> tuple[type, tuple[str]]:
        return Contexts, (self.background,)

    def __call__(
        self,
        plan: Plan,
        images: Sequence[np.ndarray],
        wanted: Sequence[str],
        network: FirstFlow | None = None,
    ) -> list[np.ndarray]:
        """The `wanted` fields of mdflow_outputs (core/include/mdflow.h) for two RGB images.

        A plan that has no network of its own calls the given one.
        """
        with self._pool(plan).context() as context, nullcontext() if network is None else calling(context, network):
            return list(context.compute(images, False, wanted))

    def _pool(self, plan: Plan) -> Pool:
        kept = self._kept
        is_alike = kept and (plan.settings, len(plan.tensors)) == (kept[0].settings, len(kept[1]))
        if not (kept and is_alike and all(map(same, plan.tensors, kept[1], strict=True))):
            with float32_by_default(), processor_by_default():  # a plan may load a network of its own
                pool = Pool(packed({"own": plan}), self.background)
            kept = self._kept = plan, [one.detach().clone() for one in plan.tensors], pool
        return kept[2]


@contextmanager
def calling(context: Any, network: FirstFlow) -> Iterator[None]:
    """Within, a context of the core calls the network. What the network raises is raised from the block."""
    raised: list[BaseException] = []

    def give(one: Any, two: Any, height: int, width: int, room: Any) -> int:
        try:
            pictures = (np.ctypeslib.as_array(pixels, (height, width, 4)) for pixels in (one, two))
            flows, cell = network(*(cv2.cvtColor(picture, cv2.COLOR_RGBA2RGB) for picture in pictures))
            np.ctypeslib.as_array(room, (2, -(-height // cell), -(-width // cell)))[:] = flows
        except BaseException as error:  # ctypes would print it and go on, after Ctrl+C too
            raised.append(error)
            return 0
        return cell

    context.library.set_given_flow(context.handle, function := GivenFlow(give))
    try:
        yield
    except ValueError:
        if raised:
            raise raised.pop() from None
        raise
    finally:
        context.library.set_given_flow(context.handle, None)
        del function
