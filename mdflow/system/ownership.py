"""How a command owns its output: it is the only writer, and it deletes or replaces only what mdflow wrote.

While an `OutputFolder` is open, `whole_file` enters each file below it into the folder's hidden record before it
writes the file. The record has a line of JSON for each file, [name, the folder that it really lies in], and lines
{"job": ...} at the start and the end of a command. Each kind of output has a record of its own, so that the results of
`predict` and a run may share a folder.
"""

import json
import os
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import chain
from pathlib import Path, PurePath
from typing import Self

from mdflow.errors import InputError
from mdflow.system.lock import Lock, locked
from mdflow.system.storage import OWNERS, NoRoom, full_path, make_folder, partial_files, tag, writing


@dataclass(frozen=True)
class Layout:
    """A kind of output folder. Patterns are those of Path.glob.

    `earlier` finds the files in a folder of a release that kept no record. A folder that has neither a record nor such
    files is another program's if something in it matches `taken`. Files that match `unrecorded` are mdflow's by their
    names alone, since libraries or other processes write them.
    """

    name: str
    earlier: Callable[[Path], Iterable[Path]] = lambda _: ()
    taken: tuple[str, ...] = ()
    unrecorded: tuple[str, ...] = ()


class OutputFolder:
    """A folder that no other process writes to until it is closed, or else while this object lives.

    Raises InputError if the folder is in use (unless `exclusive` is false) or another program's.
    """

    def __init__(self, path: Path, layout: Layout, exclusive: bool = True) -> None:
        self.path, self.layout, self.root = path, layout, full_path(path)
        self.record = path / f".mdflow-{layout.name}"
        self.is_first = not os.path.lexists(self.record)
        self.places: dict[str, str] = {}  # of the recorded files, by their names
        self.new: set[str] = set()  # written since the folder was opened
        self.stopped_job, self.of_stopped_job = "", set[str]()
        self.pending: list[object] = []  # lines that enter the record with the next file
        with writing(path):
            if path.is_file():
                raise InputError(f"'{path}' is a file; give a folder for the results.")
        make_folder(path)
        self.lock = _lock_of(path, path / ".mdflow-lock") if exclusive else None
        try:
            with writing(path):
                self._read()
        except BaseException:
            self.close()
            raise
        OWNERS[id(self)] = self

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Let others write to the folder. A first command that has written nothing leaves no record either."""
        OWNERS.pop(id(self), None)
        if self.is_first and not any(os.path.lexists(self.path / name) for name in self.places):
            with suppress(OSError):
                self.record.unlink()
        self.lock = None

    def files(self) -> list[Path]:
        """The files that mdflow wrote, and that are still there."""
        recorded = [self.path / name for name in self.places if self._is_recorded(name)]
        unrecorded = [file for pattern in self.layout.unrecorded for file in self.path.glob(pattern)]
        return [file for file in dict.fromkeys(recorded + unrecorded) if file.is_file()]

    def all_files(self) -> Iterator[Path]:
        """These files, and those of the inner output folders, whose records are among them."""
        for file in self.files():
            yield file
            if self._is_inner_record(file):
                with OutputFolder(file.parent, self.layout) as inner:
                    yield from inner.all_files()

    def size(self) -> int:
        """The bytes of all files, with those that are being written, and without the records."""
        files = chain(self.all_files(), self._partial_files())
        return sum(file.stat().st_size for file in files if not self._is_inner_record(file))

    def require_free(self, paths: Iterable[Path]) -> None:
        """Raise InputError if something that mdflow did not write stands at one of these paths."""
        for path in paths:
            name = self._name(path)
            if os.path.lexists(path) and not (self._is_recorded(name) or self._is_unrecorded(name)):
                raise InputError(
                    f"'{path}' was not written by mdflow, which needs that name; move it away, or give another folder."
                )

    def claim(self, path: Path) -> None:
        """Record a file that is about to be written; InputError if somebody else's file has its name."""
        name = self._name(path)
        if name not in self.new and not self._is_unrecorded(name):
            self.require_free([path])
            self.places[name] = self._place(name)
            self.note([name, self.places[name]])
            self.new.add(name)

    def note(self, *lines: object) -> None:
        """Append to the record."""
        append_json_lines(self.record, *self.pending, *lines)
        self.pending = []

    def remove(self, files: Iterable[Path]) -> None:
        """Remove those of the files that mdflow wrote, and the folders that are empty without them.

        The record of an inner output folder stands for all the files that it names.
        """
        names = {name for name in map(self._name, files) if self._is_recorded(name) or self._is_unrecorded(name)}
        if not names:
            return
        with suppress(InputError):  # a full disk must not prevent a removal
            self.note()
        with writing(self.path):
            for file in (self.path / name for name in names):
                if self._is_inner_record(file) and file.exists():
                    with OutputFolder(file.parent, self.layout) as inner:
                        inner.remove(inner.files())
                if not file.is_dir():
                    file.unlink(missing_ok=True)
        for folder in sorted({above for name in names for above in PurePath(name).parents[:-1]}, reverse=True):
            with suppress(OSError):
                (self.path / folder).rmdir()
        self.new -= names
        self.places = {name: place for name, place in self.places.items() if name not in names}
        if not self.places:
            with writing(self.path):
                self.record.write_bytes(b"")
        else:
            self.note({"removed": sorted(names)})

    def remove_earlier(self) -> None:
        """Remove what mdflow wrote before the folder was opened, and has not written again."""
        self.remove(file for file in self.files() if self._name(file) not in self.new)

    def _read(self) -> None:
        if self.is_first:
            self.places = {name: self._place(name) for name in map(self._name, self.layout.earlier(self.path))}
            self.pending = [[name, place] for name, place in self.places.items()]
            if not self.places:
                self.require_free(file for pattern in self.layout.taken for file in self.path.glob(pattern))
            return
        for line in json_lines(self.record):
            match line:
                case [str(name), str(place)] if not PurePath(name).anchor and ".." not in PurePath(name).parts:
                    self.places[name] = place
                    self.of_stopped_job.add(name)
                case {"removed": list(names)}:
                    for name in names:
                        self.places.pop(str(name), None)
                case {"job": str(job)}:
                    self.stopped_job, self.of_stopped_job = job, set()
        for partial in self._partial_files():
            partial.unlink()

    def _partial_files(self) -> list[Path]:
        names = defaultdict(list)
        for name in map(PurePath, self.places):
            names[name.parent].append(name.name)
        return [file for folder, own in names.items() for file in partial_files(self.path / folder, own)]

    def _name(self, path: Path) -> str:
        return full_path(path).relative_to(self.root).as_posix()

    def _place(self, name: str) -> str:
        """Where a file's folder really lies. A link that is put there later leads to files that are not mdflow's."""
        real, root = Path(os.path.realpath((self.root / name).parent)), os.path.realpath(self.root)
        return (real.relative_to(root) if real.is_relative_to(root) else real).as_posix()

    def _is_recorded(self, name: str) -> bool:
        return name in self.places and self.places[name] == self._place(name)

    def _is_inner_record(self, file: Path) -> bool:
        return file.name == self.record.name and file != self.record

    def _is_unrecorded(self, name: str) -> bool:
        return any(PurePath("/", name).match(f"/{pattern}") for pattern in self.layout.unrecorded)


@contextmanager
def own_folder(
    path: Path, layout: Layout, overwrite: bool, job: Mapping[str, object], inputs: Iterable[Path | str | None] = ()
) -> Iterator[OutputFolder]:
    """The output folder of a command. With `overwrite`, no earlier result is left when the block has ended.

    `job` is what was typed. If the same job was stopped before its end, its files are removed first, so that it can
    simply be repeated, and they are removed at once if they are refused for their size. An empty job has neither.
    Raises InputError as OutputFolder does, or if overwriting would remove one of the `inputs`.
    """
    key = tag(json.dumps([Path.cwd(), job], default=str, sort_keys=True)) if job and not overwrite else ""
    with OutputFolder(path, layout) as folder:
        if overwrite:
            _require_apart(folder.all_files(), inputs)
        elif key and key == folder.stopped_job:
            folder.remove(path / name for name in folder.of_stopped_job)
        folder.pending.append({"job": key})
        try:
            yield folder
        except NoRoom:
            folder.remove(path / name for name in folder.new if job)
            raise
        if overwrite:
            folder.remove_earlier()
        if folder.new:
            folder.note({"job": ""})


@contextmanager
def own_file(path: Path | None, overwrite: bool, inputs: Iterable[Path | str | None] = ()) -> Iterator[None]:
    """Within, no other command writes this file, if one is given. It is made by `whole_file`.

    Raises InputError before the work if the file is in use, is one of the `inputs`, or may not be replaced.
    """
    with writing(path or Path()):
        if path and path.is_dir():
            raise InputError(f"'{path}' is a folder; give a file.")
    if path is None or (path.exists() and not path.is_file()):  # a device or a pipe
        yield
        return
    _require_apart([path], inputs)
    make_folder(path.parent)
    real = Path(os.path.realpath(path))
    lock = _lock_of(path, real.with_name(f".{tag(real.name)}.lock"))
    try:
        with writing(path):
            if path.exists() and not overwrite:
                raise InputError(f"'{path}' exists; use --overwrite to replace it.")
            for partial in partial_files(real.parent, [real.name]):
                partial.unlink()
        yield
    finally:
        del lock  # which releases it, though an error's traceback keeps this frame


def append_json_lines(path: Path, *lines: object) -> None:
    """Append to a file of JSON lines. A line begins with its line break, so that half a line spoils no later one."""
    with writing(path.parent), path.open("a", encoding="utf-8") as file:
        file.write("".join(f"\n{json.dumps(line)}" for line in lines))


def json_lines(path: Path) -> Iterator[object]:
    """The values in a file of JSON lines, but for lines that were not written to their end."""
    for line in path.read_bytes().splitlines():
        with suppress(ValueError):
            yield json.loads(line)


def _lock_of(output: Path, file: Path) -> Lock:
    with writing(output):
        try:
            return locked(file)
        except BlockingIOError:
            raise InputError(f"'{output}' is in use by another command; wait, or give another -o.") from None


def _require_apart(outputs: Iterable[Path], inputs: Iterable[Path | str | None]) -> None:
    """Raise InputError if a file that would be replaced is one of the inputs."""
    given = {os.path.realpath(one): one for one in inputs if one}
    for output in outputs:
        if source := given.get(os.path.realpath(output)):
            raise InputError(f"'{source}' is the input, and would be replaced; give another -o.")
