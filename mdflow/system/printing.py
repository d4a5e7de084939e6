"""Standard output and standard error whose failure does not end a command's work."""

import errno
import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout, suppress
from pathlib import Path
from typing import Any, TextIO

# How a write fails when nobody reads any more: a pipe, a socket, a pipe on Windows.
NO_READER = errno.EPIPE, errno.ECONNRESET, errno.EINVAL


class GuardedStream:
    """A text stream that drops all text once a write has failed. `error` is that failure."""

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream
        self.error: OSError | None = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)

    def write(self, text: str) -> int:
        """As a file's `write`, but without OSError."""
        self._attempt("write", text)
        return len(text)

    def flush(self) -> None:
        """As a file's `flush`, but without OSError."""
        self._attempt("flush")

    def _attempt(self, method: str, *arguments: str) -> None:
        if self.error is None:
            try:
                getattr(self.stream, method)(*arguments)
            except OSError as error:
                self.error = error

    def find_loss(self) -> OSError | None:
        """Flush; the error by which text was lost, as on a full disk. A reader that has left wanted no more."""
        self.flush()
        return None if self.error is None or self.error.errno in NO_READER else self.error


@contextmanager
def guard_outputs() -> Iterator[GuardedStream]:
    """Within, printing raises no error, whether an output is closed, full, or cannot encode a letter. Gives stdout."""
    output, errors = GuardedStream(sys.stdout or _open_closed(1)), GuardedStream(sys.stderr or _open_closed(2))
    if isinstance(output.stream, io.TextIOWrapper):  # for a file's name that is not UTF-8, or a pipe on Windows
        output.stream.reconfigure(errors="backslashreplace")
    try:
        with redirect_stdout(output), redirect_stderr(errors):
            yield output
    finally:
        for guarded in output, errors:
            guarded.flush()
            if guarded.error:  # Python would flush the rest of the buffer at its exit, and fail with status 120
                with suppress(OSError):
                    send_to_null(guarded.fileno())


def send_to_null(descriptor: int) -> None:
    """Let a file descriptor, open or closed, lead to the null device."""
    null = os.open(os.devnull, os.O_WRONLY)
    if null == descriptor:
        os.set_inheritable(null, True)
    else:
        os.dup2(null, descriptor)
        os.close(null)


def _open_closed(descriptor: int) -> TextIO:
    """A stream for an output that was closed from the start (`2>&-`).

    Its descriptor is taken, or the next file would get it, and with it the messages of C libraries.
    """
    try:
        os.fstat(descriptor)
    except OSError:
        send_to_null(descriptor)
    return Path(os.devnull).open("w", encoding="utf-8", errors="backslashreplace")
