"""A lock that ends with its process, however that ends."""

import os
import sys
import threading
import weakref
from pathlib import Path


class Lock:
    """Holds a file until `release`, or until nothing refers to it. BlockingIOError if somebody else holds it."""

    def __init__(self, path: Path) -> None:
        file = path.open("ab")
        self.release = weakref.finalize(self, file.close)
        try:
            if sys.platform == "win32":
                import msvcrt

                msvcrt.locking(file.fileno(), msvcrt.LK_NBLCK, 1)
            else:
                import fcntl

                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError) as error:
            self.release()
            raise BlockingIOError(f"{path} is locked") from error
        except OSError:
            pass  # some clusters' file systems have no locks


_held: weakref.WeakValueDictionary[tuple[int, int, Path], Lock] = weakref.WeakValueDictionary()


def locked(path: Path) -> Lock:
    """The lock of a file; a thread that holds it already gets the same one."""
    key = os.getpid(), threading.get_ident(), path.resolve()
    lock = _held.get(key)
    if lock is None or not lock.release.alive or not path.exists():
        lock = _held[key] = Lock(path)
    return lock
