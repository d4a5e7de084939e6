"""Packing: every sample of a dataset into one LMDB file, by several processes, going on where it was stopped."""

import json
import multiprocessing
from collections.abc import Iterator
from concurrent.futures import Future, ProcessPoolExecutor
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tqdm import tqdm

from mdflow.data.order import runs_of
from mdflow.data.packing.packed import DESCRIPTION, arrays_of, open_store, sample_key
from mdflow.data.sample import Dataset, Sample, evenly, spread
from mdflow.errors import InputError
from mdflow.system.spawning import ByFile, can_spawn, spawning
from mdflow.system.stopping import end_with_parent
from mdflow.system.storage import require_room, whole_file

if TYPE_CHECKING:
    import lmdb

COMPARED = 200  # clips at most, before a file is continued
MEASURED = 3  # samples, from which the size of all is estimated
WAITING = 4  # samples a process that may wait to be written


def pack(dataset: Dataset, source: str, path: Path, workers: int) -> int:
    """Write the samples that are not in the file yet and mark it whole; return how many were written.

    `source` is recorded: InputError if the file was begun with another one, or cannot be written.
    """
    if not path.exists():  # half of a new file could not be continued
        with whole_file(path) as new:
            open_store(new, readonly=False).close()
    with open_store(path, readonly=False) as store:  # which says so if LMDB is not there
        import lmdb

        description = {"name": dataset.name, "length": len(dataset), "source": source}
        begin(store, description, path)
        with store.begin() as transaction:
            missing = [index for index in range(len(dataset)) if transaction.get(sample_key(index)) is None]
        bar = tqdm(total=len(dataset), initial=len(dataset) - len(missing), unit="pair", desc=path.name)
        try:
            for index, sample in read_in_order(dataset, missing, workers):
                put(store, index, sample)
                bar.update()
            write(store, {DESCRIPTION: json.dumps(description | {"whole": True}).encode()})
            store.sync()
        except lmdb.Error as error:
            raise InputError(
                f"{path} cannot be written: {error}; free some space and repeat the command to continue."
            ) from error
        finally:
            bar.close()
    return len(missing)


def require_room_for(dataset: Dataset, path: Path) -> None:
    """Raise InputError if the samples will not fit the disk, even where each shares a frame with the next."""
    sizes = [sum(map(len, arrays_of(one)[1].values())) - one.image2.nbytes for one in spread(dataset, MEASURED)]
    advice = "Give less data or -o on another disk, or take `mdflow shard`, which compresses the frames."
    require_room(path.parent, sum(sizes) / len(sizes) * len(dataset), advice)


def require_unchanged(dataset: Dataset, path: Path) -> None:
    """Raise InputError if the first sample of a clip is in the file with other pixels than it has now."""
    firsts = [int(run[0]) for run in runs_of(dataset) if len(run)]
    with open_store(path, readonly=False) as store, store.begin() as transaction:
        for index in (firsts[place] for place in evenly(len(firsts), COMPARED)):
            if held := transaction.get(sample_key(index)):
                record = json.loads(json.dumps(arrays_of(sample := dataset[index])[0]))
                if json.loads(held)["arrays"]["image1"] != record["arrays"]["image1"]:
                    raise InputError(f"{path} holds other frames than those of {sample.name}; give another -o.")


def begin(store: lmdb.Environment, description: dict[str, object], path: Path) -> None:
    """Record what is being packed; InputError if the file holds something else."""
    with store.begin() as transaction:
        before = transaction.get(DESCRIPTION)
    if before is not None:
        held = {key: value for key, value in json.loads(before).items() if key != "whole"}
        if held != description:
            raise InputError(f"{path} holds {held.get('length')} samples of {held.get('source')}; give another -o.")
    elif store.stat()["entries"]:
        raise InputError(f"'{path}' is another program's LMDB file; choose another -o.")
    else:
        write(store, {DESCRIPTION: json.dumps(description).encode()})


def put(store: lmdb.Environment, index: int, sample: Sample) -> None:
    """Write a sample: arrays that are new, then the record by which it counts as written."""
    record, contents = arrays_of(sample)
    write(store, contents | {sample_key(index): json.dumps(record).encode()})


def write(store: lmdb.Environment, contents: dict[bytes, bytes]) -> None:
    """Put all of it or nothing; what is there already stays as it is, except the description."""
    import lmdb

    while True:
        try:
            with store.begin(write=True) as transaction:
                for key, content in contents.items():
                    transaction.put(key, content, overwrite=key == DESCRIPTION)
            return
        except lmdb.MapFullError:  # on Windows, where the file begins small
            size = store.info()["map_size"]
            store.set_mapsize(size + min(size, 1 << 30))


def read_in_order(dataset: Dataset, indices: list[int], workers: int) -> Iterator[tuple[int, Sample]]:
    """The samples with their indices, read by as many processes; 0 means in this one."""
    if workers < 1 or not can_spawn(dataset):
        yield from ((index, dataset[index]) for index in indices)
        return
    # Spawned: a forked process inherits the locks of OpenCV's threads, and waits for them for ever.
    context = multiprocessing.get_context("spawn")
    sent: Any = ByFile(dataset)  # which arrives as the dataset
    with sent, ProcessPoolExecutor(workers, context, initializer=partial(hold, sent)) as pool:
        waiting: list[tuple[int, Future]] = []
        try:
            for index in indices:
                # The pool starts a process whenever none is idle, so with the first samples.
                with spawning(dataset) if index in indices[: WAITING * workers] else nullcontext():
                    waiting.append((index, pool.submit(held_sample, index)))
                if len(waiting) >= WAITING * workers:
                    first, future = waiting.pop(0)
                    yield first, future.result()
            for first, future in waiting:
                yield first, future.result()
        finally:
            pool.shutdown(cancel_futures=True)


HELD: list[Dataset] = []  # a process reads from its own copy: sent once, not with every index


def hold(dataset: Dataset) -> None:
    """Remember the dataset in a process of the pool, which must not outlive the packing."""
    end_with_parent()
    HELD[:] = [dataset]


def held_sample(index: int) -> Sample:
    """A sample of the process's dataset."""
    return HELD[0][index]
