"""Being asked to stop: by a cluster that takes its machine away (SIGTERM), by Ctrl+C, or by a closed terminal."""

import _thread
import multiprocessing
import os
import signal
import stat
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from types import FrameType
from typing import NoReturn

from mdflow.system.printing import send_to_null

STATUS = 128 + signal.SIGTERM
"""The exit status of a command that SIGTERM has stopped: 143, as shells say it."""

_HANG_UP = (signal.SIGHUP,) if hasattr(signal, "SIGHUP") else ()
SIGNALS = (signal.SIGTERM, signal.SIGINT, *_HANG_UP)
REPEAT = 0.1  # seconds after which an interrupt that was swallowed is raised again
LONGEST_IMPORT = 10  # seconds for which an interrupt waits for a library to load


class Stopped(Exception):
    """A run was asked to stop and has saved what it needs to go on; the message says where it stands."""

    by_ctrl_c = False


class Terminated(KeyboardInterrupt):
    """A command got SIGTERM, or its terminal was closed."""


@contextmanager
def stop_signal() -> Iterator[Callable[[], bool]]:
    """Within, a signal ends nothing: the function that is given says whether one has come. A second Ctrl+C does.

    A signal that the function was not asked about takes effect at the end. Clusters may send SIGTERM twice. A signal
    that was ignored still is, as jobs in the background ignore Ctrl+C.
    """
    earlier, came, is_heeded = signal.getsignal(signal.SIGINT), list[int](), False

    def note(number: int, _: object) -> None:
        nonlocal is_heeded
        if number in _HANG_UP:
            _leave_terminal()
        if number == signal.SIGINT and number in came:
            is_heeded = True
            signal.signal(number, earlier)
            signal.raise_signal(number)
        came.append(number)

    def has_come() -> bool:
        nonlocal is_heeded
        is_heeded = bool(came)
        return is_heeded

    try:
        with _handled(SIGNALS, note):
            yield has_come
    except Stopped as stop:
        stop.by_ctrl_c = signal.SIGINT in came
        raise
    finally:
        if came and not is_heeded:
            signal.raise_signal(came[0])


class _Interrupter:
    """Raises the interrupt for a signal in the main thread, again and again until it gets through.

    Python drops an exception that is raised in a finaliser, and libraries swallow others.
    """

    def __init__(self) -> None:
        self.kind: type[KeyboardInterrupt] | None = None
        self.has_raised, self.has_ended, self.patience = False, False, 0.0
        self.repeater = threading.Thread(target=self._repeat, daemon=True)

    def handle(self, number: int, frame: FrameType | None) -> None:
        """The handler of the signals. A second Ctrl+C also interrupts the closing of files."""
        if number in _HANG_UP:
            _leave_terminal()
        insists = number == signal.SIGINT and self.kind is not None
        if self.kind is None:
            self.kind = KeyboardInterrupt if number == signal.SIGINT else Terminated
            self.patience = time.monotonic() + LONGEST_IMPORT
            self.repeater.start()
        # An exception in the middle of an import can abort a library of C++.
        files = (one.f_code.co_filename for one, _ in traceback.walk_stack(frame))
        imports = time.monotonic() < self.patience and "<frozen importlib._bootstrap>" in files
        is_closing = self.has_raised and sys.exception() is not None
        if not self.has_ended and (insists or not (imports or is_closing)):
            self.has_raised = True
            raise self.kind

    def _repeat(self) -> None:
        while _can_handle(signal.SIGTERM) and (time.sleep(REPEAT) or not self.has_ended):
            if sys.platform == "win32":
                _thread.interrupt_main(signal.SIGTERM)
            else:  # which also ends a wait for a pipe
                signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)


@contextmanager
def terminate_as_interrupt() -> Iterator[None]:
    """Within, SIGTERM and a closed terminal raise Terminated, so that files are closed as after Ctrl+C.

    After any of these signals the block ends with its interrupt, whatever a library has made of it.
    """
    interrupter, report = _Interrupter(), sys.unraisablehook
    sys.unraisablehook = lambda dropped: None if interrupter.kind else report(dropped)
    with _handled(SIGNALS, interrupter.handle):
        try:
            yield
        except Exception as error:
            if isinstance(error, Stopped) or not interrupter.kind:
                raise
        finally:
            interrupter.has_ended = True
            sys.unraisablehook = report
            if interrupter.kind:
                interrupter.repeater.join()
    if interrupter.kind:
        raise interrupter.kind


def raise_quiet_interrupt() -> NoReturn:
    """Raise a KeyboardInterrupt that has no traceback printed if it ends the program.

    Python cleans up and then ends by SIGINT. Only that ends a shell's loop or script; the exit status 130 does not.
    """
    interrupt, report = KeyboardInterrupt(), sys.excepthook
    sys.excepthook = lambda kind, error, trace: None if error is interrupt else report(kind, error, trace)
    raise interrupt


def _can_handle(number: int) -> bool:
    """Whether a signal is neither ignored nor handled by a C program that embeds Python, which none could restore."""
    return signal.getsignal(number) not in (signal.SIG_IGN, None)


@contextmanager
def _handled(numbers: Iterable[int], handler: Callable[[int, FrameType | None], None]) -> Iterator[None]:
    """Within, the handler gets those of the signals that `_can_handle` allows."""
    is_main = threading.current_thread() is threading.main_thread()  # Python delivers signals to no other thread
    heeded = [number for number in numbers if is_main and _can_handle(number)]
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
        for output in (1, 2):
            if not stat.S_ISREG(os.fstat(output).st_mode):
                send_to_null(output)


def ignore_stop_signal() -> None:
    """For helper processes, which a cluster or a terminal signals too: they end when the run does."""
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def end_with_parent(wait: Callable[[], object] | None = None) -> None:
    """End this helper process as soon as its parent has ended, even by SIGKILL.

    `wait` returns at that moment; a process of multiprocessing needs none.
    """

    def watch() -> None:
        wait() if wait else parent and parent.join()
        os._exit(1)

    if (parent := multiprocessing.parent_process()) or wait:
        threading.Thread(target=watch, daemon=True).start()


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
