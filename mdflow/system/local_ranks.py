"""Ranks on the cores of one machine, started by the training itself.

A light network's maps are too small to keep several threads busy, and Python runs between its operations. A process for
each pair of the batch does nearly as much more as there are cores.
"""

import os
import pickle
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import cv2
import torch
import torch.distributed as dist

from mdflow.errors import InputError
from mdflow.system import ranks
from mdflow.system.memory import keep_objects, keep_pages
from mdflow.system.stopping import end_with_parent, ignore_stop_signal

MOST = 4  # processes: larger batches gain little in minutes, and each process takes a gigabyte
LAST_WORDS = 5  # seconds that a failing process gets to end


def usable() -> int:
    """How many processes this machine's cores suit: a power of two, and 1 under torchrun."""
    if not (dist.is_available() and dist.is_gloo_available()) or dist.is_initialized():
        return 1
    return min(1 << (torch.get_num_threads().bit_length() - 1), MOST)


def run_on[Result](count: int, work: Callable[[], Result]) -> Result:
    """Call `work` here and, pickled, in `count` - 1 more processes, as the ranks of one group.

    They share this process's threads, and end with it. An InputError of any of them is raised here.
    """
    if count == 1:
        return work()
    threads = max(torch.get_num_threads() // count, 1)
    with tempfile.TemporaryDirectory(prefix="mdflow-") as name, ExitStack() as stack:
        folder = Path(name)
        (folder / "work").write_bytes(pickle.dumps((count, threads, work)))
        others = [stack.enter_context(_started(folder, rank)) for rank in range(1, count)]
        try:
            if not all(other.stdout and other.stdout.read(1) for other in others):
                raise RuntimeError("A process of the training ended before it began.")
            with _joined(folder, 0, count, threads):
                return work()
        except RuntimeError as error:  # as the others' end shows here
            for refusal in folder.glob("refused*"):
                raise InputError(refusal.read_text(encoding="utf-8")) from None
            for other in others:  # or its last words might not be written yet
                with suppress(subprocess.TimeoutExpired):
                    other.wait(LAST_WORDS)
            for log in folder.glob("log*"):
                error.add_note(log.read_text(encoding="utf-8", errors="replace")[-2000:])
            raise


@contextmanager
def _started(folder: Path, rank: int) -> Iterator[subprocess.Popen[bytes]]:
    """Another rank's process, with this one's packages; it writes a byte when it is about to join."""
    command = [sys.executable, "-P", "-m", __name__, str(folder), str(rank)]
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))}
    with (
        (folder / f"log{rank}").open("wb") as log,
        subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, env=environment) as one,
    ):
        try:
            yield one
        finally:
            one.kill()


@contextmanager
def _joined(folder: Path, rank: int, count: int, threads: int) -> Iterator[None]:
    """Within, this process is a rank, on so many threads. Only this machine can reach it."""
    before = torch.get_num_threads(), cv2.getNumThreads(), os.environ.get("GLOO_SOCKET_IFNAME")
    loopback = [name for _, name in socket.if_nameindex() if name in ("lo", "lo0")]
    if loopback and before[2] is None:
        os.environ["GLOO_SOCKET_IFNAME"] = loopback[0]
    store = dist.FileStore(str(folder / "store"), count)
    dist.init_process_group("gloo", store=store, rank=rank, world_size=count, timeout=ranks.PATIENCE)
    if before[2] is None:
        os.environ.pop("GLOO_SOCKET_IFNAME", None)
    torch.set_num_threads(threads)
    cv2.setNumThreads(threads)
    ranks.alike = True
    try:
        yield
    finally:
        ranks.alike = False
        dist.destroy_process_group()
        torch.set_num_threads(before[0])
        cv2.setNumThreads(before[1])


def _serve(folder: Path, rank: int) -> None:
    """Be a rank of `run_on`. The first one is told of a stop, and passes it on."""
    ignore_stop_signal()
    end_with_parent(lambda: os.read(0, 1))  # nothing is ever written to this pipe
    count, threads, work = pickle.loads((folder / "work").read_bytes())
    keep_pages()
    keep_objects()
    print(flush=True)
    sys.stdout = sys.stderr
    with _joined(folder, rank, count, threads):
        try:
            work()
        except InputError as error:
            (folder / f"refused{rank}").write_bytes(str(error).encode(errors="backslashreplace"))


if __name__ == "__main__":
    _serve(Path(sys.argv[1]), int(sys.argv[2]))
