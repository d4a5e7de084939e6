"""How the core asks a network in PyTorch for the flow that the refiner starts from."""

import ctypes
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import cv2
import numpy as np

from mdflow.inference.refiner.cells import Grid

FirstFlow = Callable[[np.ndarray, np.ndarray], Grid]  # of two images (H,W,3) uint8 RGB

BYTES, FLOATS = ctypes.POINTER(ctypes.c_uint8), ctypes.POINTER(ctypes.c_float)
GivenFlow = ctypes.CFUNCTYPE(ctypes.c_int, BYTES, BYTES, ctypes.c_int, ctypes.c_int, FLOATS)  # as in core/src/model.h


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
