"""Two pieces of work at once, each on half of the cores.

The maps of a light network are too small to keep two threads busy in one operation, and what lies between the
operations has one anyway. So two cores do more with a piece each than with one piece together.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TypeVar

import cv2
import torch

LANES = 2
Item = TypeVar("Item")
Result = TypeVar("Result")

opened: ContextVar[Executor | None] = ContextVar("lanes", default=None)  # a lane itself sees none


@contextmanager
def in_lanes(wanted: bool = True) -> Iterator[None]:
    """Within, lanes are `opened` if PyTorch has a thread for each; every operation then takes a lane's share."""
    threads, opencv_threads = torch.get_num_threads(), cv2.getNumThreads()
    if not wanted or threads < LANES or opened.get():
        yield
        return
    share = threads // LANES
    torch.set_num_threads(share)
    cv2.setNumThreads(share)
    pool = ThreadPoolExecutor(LANES, "lane", torch.set_num_threads, (share,))
    token = opened.set(pool)
    try:
        yield
    finally:
        opened.reset(token)
        pool.shutdown(cancel_futures=True)
        torch.set_num_threads(threads)
        cv2.setNumThreads(opencv_threads)


def side_by_side(work: Callable[[Item], Result], items: Iterable[Item]) -> Iterator[Result]:
    """`map`, in the lanes if there are any. Items are read by the caller's thread, only a few ahead of the results."""
    pool = opened.get()
    if pool is None:
        yield from map(work, items)
        return
    waiting: deque[Future[Result]] = deque()
    for item in items:
        waiting.append(pool.submit(work, item))
        if len(waiting) > LANES:
            yield waiting.popleft().result()
    while waiting:
        yield waiting.popleft().result()
