"""Files that are there whole or not at all, whatever happens while they are written."""

import errno
import os
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from itertools import pairwise
from pathlib import Path

from mdflow.errors import InputError

_PAUSES = (0.02, 0.1, 0.5)  # seconds
_NO_SYNC = (errno.EACCES, errno.EPERM, errno.EINVAL, errno.ENOTSUP, errno.EBADF, errno.EISDIR)


@contextmanager
def writing(path: Path) -> Iterator[None]:
    """Turn what the system says against writing to `path` (no space, read-only) into an InputError that names it."""
    try:
        yield
    except OSError as error:
        raise InputError(
            f"Cannot write to '{path}': {error.strerror or error}; free some space or choose another folder. "
            "Earlier files are intact."
        ) from error


def write_whole(path: Path, content: bytes, previous: Sequence[Path] = ()) -> None:
    """Write a file; until the new content is on the disk the old one stays.

    The old content then moves to previous[0], what was there to previous[1], and so on. Raises InputError when it
    cannot be written; nothing has changed then.
    """
    partial = path.with_name(path.name + ".partial")
    with writing(path):
        try:
            with partial.open("wb") as file:
                file.write(content)
                file.flush()
                os.fsync(file.fileno())
        except OSError:
            partial.unlink(missing_ok=True)  # half a file would keep the disk full
            raise
        for newer, older in reversed(list(pairwise([path, *previous]))):
            if newer.exists():
                _replace(newer, older)
        _replace(partial, path)
        sync_folder(path.parent)


def _replace(source: Path, target: Path) -> None:
    """Rename a file over another. Windows refuses that while either is open, as a virus scanner has new ones."""
    for pause in _PAUSES:
        with suppress(PermissionError):
            source.replace(target)
            return
        time.sleep(pause)
    source.replace(target)


def sync_folder(folder: Path) -> None:
    """Bring the names of a folder's files to the disk, so that a rename outlives a loss of power.

    Windows opens no folder, and some network drives sync none: there it is left to the system.
    """
    try:
        descriptor = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
    except OSError as error:
        if error.errno not in _NO_SYNC:
            raise
