"""A lock that ends with its process, however that ends."""

import errno
import os
import sys
import threading
import weakref
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

_NO_LOCKS = (errno.ENOLCK, errno.ENOSYS, errno.ENOTSUP, errno.EOPNOTSUPP, errno.EINVAL)
_HELD = (errno.EAGAIN, errno.EACCES, errno.ENOENT, errno.ESTALE)  # NFS gives the last for a file that was removed


class Lock:
    """Holds a file until nothing refers to the lock, and then removes it. BlockingIOError if somebody else holds it.

    Where the file system has no locks, as on some clusters, nobody is refused. A lock that is the mere existence of a
    file, which the package filelock takes there, would outlive a killed job.
    """

    def __init__(self, path: Path) -> None:
        file = path.open("ab")
        try:
            if sys.platform == "win32":
                import msvcrt

                msvcrt.locking(file.fileno(), msvcrt.LK_NBLCK, 1)
            else:
                import fcntl

                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                if not os.path.samestat(os.fstat(file.fileno()), path.stat()):
                    raise FileNotFoundError(errno.ENOENT, "its holder has removed the file since it was opened")
        except OSError as error:
            if error.errno not in _NO_LOCKS:
                file.close()
                if error.errno in _HELD:
                    raise BlockingIOError(f"{path} is locked") from error
                raise
        weakref.finalize(self, _release, file, path.absolute())


def _release(file: BinaryIO, path: Path) -> None:
    if sys.platform == "win32":  # which removes no open file
        file.close()
    with file, suppress(OSError):
        path.unlink()


_held: weakref.WeakValueDictionary[tuple[int, int, Path], Lock] = weakref.WeakValueDictionary()


def locked(path: Path) -> Lock:
    """The lock of a file; a thread that holds it already gets the same one."""
    key = os.getpid(), threading.get_ident(), path.resolve()
    lock = _held.get(key)
    if lock is None or not path.exists():
        lock = _held[key] = Lock(path)
    return lock
