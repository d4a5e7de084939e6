"""How the process gets its memory from the system, and what Python looks for in it."""

import atexit
import ctypes
import gc
import os
import shutil
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

# Of glibc's malloc.h, and of Linux.
M_TRIM_THRESHOLD, M_MMAP_MAX = -1, -4
MADV_HUGEPAGE = 14
OVERCOMMIT = Path("/proc/sys/vm/overcommit_memory")


def keep_pages() -> bool:
    """Let the C library keep what was freed for what comes next, in huge pages; whether it can (glibc).

    Feature maps have tens of megabytes, and by default each is mapped from the system and given back, with a fault for
    every page that is touched: 4 to 30 % of the time of a network on a CPU; in pages of 2 MB a training step takes an
    eighth less again. The process stays as large as it ever was; so this is for whoever owns the
    process, as commands do, not for a library that is imported.
    """
    if sys.platform != "linux":
        return False
    library = ctypes.CDLL(None)
    if not hasattr(library, "mallopt"):
        return False
    kept = library.mallopt(M_MMAP_MAX, 0) and library.mallopt(M_TRIM_THRESHOLD, -1)
    if kept:
        ask_for_huge_pages(library)
    return bool(kept)


def ask_for_huge_pages(library: ctypes.CDLL) -> None:
    """Let the heap have as many addresses as half of the machine's memory, of huge pages where the system gives such.

    What the heap gets of them later would have plain ones again. Only what is touched takes memory; not so where the
    system is told to count addresses as memory, so there nothing is asked for.
    """
    if OVERCOMMIT.exists() and OVERCOMMIT.read_text(encoding="ascii").strip() == "2":
        return
    page = os.sysconf("SC_PAGE_SIZE")
    size = os.sysconf("SC_PHYS_PAGES") // 2 * page
    library.malloc.restype = ctypes.c_void_p
    start = library.malloc(ctypes.c_size_t(size))
    if start is None:  # as where a process may have no more than so much
        return
    first = -(-start // page) * page
    library.madvise(ctypes.c_void_p(first), ctypes.c_size_t(size - page), MADV_HUGEPAGE)
    library.free(ctypes.c_void_p(start))


def release_pages() -> None:
    """Give the system the pages of the heap's holes (glibc). The heap keeps its addresses, and so its huge pages."""
    if sys.platform == "linux" and hasattr(library := ctypes.CDLL(None), "malloc_trim"):
        library.malloc_trim(ctypes.c_size_t(sys.maxsize))


def keep_objects() -> None:
    """Let Python look for garbage only among what is made from now on.

    The modules of torch are some hundred thousand objects, and to look through them takes as long as a training step.
    """
    gc.freeze()
    atexit.register(gc.unfreeze)  # or they outlive Python, and nanobind prints Triton's as leaks


def machine_bytes() -> int:
    """The memory of the machine, or of the container if that has less."""
    limits = [os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") if hasattr(os, "sysconf") else 1 << 33]
    with suppress(OSError):
        limits += _cgroup_limits(Path("/"))
    return min(limits)


def shareable_bytes() -> int:
    """How much memory processes can share: half of the machine's or the container's, and what /dev/shm has free."""
    limits = [machine_bytes() // 2]
    with suppress(OSError):
        limits.append(shutil.disk_usage("/dev/shm").free)
    return min(limits)


def _cgroup_limits(root: Path) -> Iterator[int]:
    """The memory limits in bytes of this process's control group and of those above it, by cgroup v1 or v2."""
    for line in (root / "proc/self/cgroup").read_text(encoding="utf-8").splitlines():
        controllers, _, group = line.partition(":")[2].partition(":/")
        name = "memory.limit_in_bytes" if controllers else "memory.max"  # v2 names no controllers
        for folder in (Path(group), *Path(group).parents):
            with suppress(OSError, ValueError):  # another controller than memory, or "max" for no limit
                yield int((root / "sys/fs/cgroup" / controllers / folder / name).read_bytes())
