"""Being asked to stop: by a cluster that takes its machine away (SIGTERM), by Ctrl+C, or by a closed terminal."""

import multiprocessing
import os
import signal
import stat
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress

STATUS = 128 + signal.SIGTERM
"""The exit status of a run that was asked to stop and saved itself: 143, as shells say it."""

_HANG_UP = (signal.SIGHUP,) if hasattr(signal, "SIGHUP") else ()
SIGNALS = (signal.SIGTERM, signal.SIGINT, *_HANG_UP)


class Stopped(Exception):
    """A run was asked to stop and has saved what it needs to go on; the message says where it stands."""


class Terminated(KeyboardInterrupt):
    """A command got SIGTERM, or its terminal was closed."""


@contextmanager
def stop_signal() -> Iterator[Callable[[], bool]]:
    """Within, a signal ends nothing: the function that is given says whether one has come. A second Ctrl+C does.

    Clusters may send SIGTERM twice. A signal that was ignored still is, as jobs in the background ignore Ctrl+C.
    """
    asked, earlier = threading.Event(), signal.getsignal(signal.SIGINT)

    def note(number: int, _: object) -> None:
        asked.set()
        if number in _HANG_UP:
            _leave_terminal()
        if number == signal.SIGINT:
            signal.signal(number, earlier)

    with _handled(SIGNALS, note):
        yield asked.is_set


@contextmanager
def terminate_as_interrupt() -> Iterator[None]:
    """Within, SIGTERM and a closed terminal raise Terminated, once, so that files are closed as after Ctrl+C."""
    asked = threading.Event()

    def stop(number: int, _: object) -> None:
        if number in _HANG_UP:
            _leave_terminal()
        if not asked.is_set():
            asked.set()
            raise Terminated

    with _handled((signal.SIGTERM, *_HANG_UP), stop):
        yield


@contextmanager
def _handled(numbers: Iterable[int], handler: Callable[[int, object], None]) -> Iterator[None]:
    """Within, the handler gets those of the signals that are not ignored."""
    is_main = threading.current_thread() is threading.main_thread()  # Python delivers signals to no other thread
    heeded = [number for number in numbers if is_main and signal.getsignal(number) is not signal.SIG_IGN]
    before = {number: signal.getsignal(number) for number in heeded}
    try:
        for number in heeded:
            signal.signal(number, handler)
        yield
    finally:
        for number, earlier in before.items():
            signal.signal(number, earlier)


def _leave_terminal() -> None:
    """Print to nowhere unless to a file: a closed terminal, or a pipe that ended with it, fails before the save."""
    with suppress(OSError):
        nowhere = os.open(os.devnull, os.O_WRONLY)
        for output in (1, 2):
            if not stat.S_ISREG(os.fstat(output).st_mode):
                os.dup2(nowhere, output)
        os.close(nowhere)


def ignore_stop_signal() -> None:
    """For helper processes, which a cluster or a terminal signals too: they end when the run does."""
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def leave_at_once() -> None:
    """End a helper process that has done its work, without taking Python apart.

    A thread that is still handing something over would come back from PyTorch to a Python that is gone. That aborts the
    process ("terminate called without an active exception"), and a training may take it for a crash of its loader.
    """
    if sys.exc_info()[0] is None:  # else Python has an error to tell first
        sys.stdout.flush()
        os._exit(0)


def kill_helpers() -> None:
    """End the helper processes that are left: at an exit Python sends them SIGTERM, which they ignore, and waits."""
    for process in multiprocessing.active_children():
        if process.daemon:
            process.kill()
