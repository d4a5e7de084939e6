"""How a command owns its output: it is the only writer, and it deletes or replaces only what its record proves.

While an `OutputFolder` is open, `whole_file` enters each file below it into the folder's hidden record. The record has
lines of JSON: [name, the folder that it really lies in] before a file is written, the same with its size and time
before it gets its name, and {"job": ...} at the start and the end of a command. A file that matches no line is the
user's. Each kind of output has a record of its own, so that the results of `predict` and a run may share a folder.
"""

import errno
import json
import os
import shutil
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path, PurePath
from typing import Self

from mdflow.errors import InputError
from mdflow.system.lock import Lock, locked
from mdflow.system.paths import require_apart
from mdflow.system.storage import (
    OWNERS,
    NoRoom,
    append_json_lines,
    full_path,
    json_lines,
    make_folder,
    partial_files,
    tag,
    writing,
)

LOCK = ".mdflow-lock"
NAMED = 4  # files in a refusal

type Stamp = tuple[str, int, int]  # a file's real folder, its bytes, and the nanosecond of its last change


class Taken(InputError):
    """A command needs the name of a file that is not mdflow's."""


@dataclass(frozen=True)
class Layout:
    """A kind of output folder. One without a record is another program's if a file in it matches a glob of `taken`."""

    name: str
    taken: tuple[str, ...] = ()

    def record_in(self, folder: Path) -> Path:
        """The hidden file that lists what mdflow wrote into a folder."""
        return folder / f".mdflow-{self.name}"


class OutputFolder:
    """A folder that no other process writes to until it is closed, or else while this object lives.

    Earlier results make way in two steps: they are hidden, and deleted when the `with` block ends. After an error they
    come back in place of the new files. Raises InputError if the folder is in use, unless `exclusive` is false.
    """

    def __init__(self, path: Path, layout: Layout, exclusive: bool = True) -> None:
        self.path, self.layout, self.root, self.record = path, layout, full_path(path), layout.record_in(path)
        self.stamps: dict[str, set[Stamp]] = {}  # by name; a kill may leave a file as it was before its last line
        self.new: set[str] = set()  # claimed since the folder was opened
        self.job: str | None = None  # of a command, which writes each of its files once
        self.stopped_job, self.of_stopped_job = "", set[str]()
        self.trusts = False  # whether files are replaced without proof, as those of a job that goes on
        self.earlier: list[Path] = []  # results that are hidden as soon as a new file is whole
        self.spare = 0  # their bytes
        self.hiding_place, self.old_record = Path(f"{self.record}.earlier"), b""
        self.hidden: dict[Path, Path] = {}  # where each earlier result lies now
        _require_name(path)
        with writing(path):
            if path.is_file():
                raise InputError(f"'{path}' is a file; give a folder for the results.")
        make_folder(path)
        self.lock = _lock_of(path, path / LOCK) if exclusive else None
        try:
            with writing(path):
                self._read()
        except BaseException:
            self.lock = None
            raise
        OWNERS[id(self)] = self

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            self._take_back() if kind else self.delete_earlier()
        finally:
            self.close()

    def close(self) -> None:
        """Let others write to the folder. A record whose files are all gone goes too."""
        OWNERS.pop(id(self), None)
        if not any(os.path.lexists(self.path / name) for name in self.stamps):
            with suppress(OSError):
                self.record.unlink()
        self.lock = None

    def owns(self, path: Path) -> bool:
        """Whether a file is there as mdflow wrote it."""
        stamps = self.stamps.get(name := self._name(path))
        return bool(stamps and os.path.lexists(path) and self._stamp(name, path) in stamps)

    def listed(self) -> list[Path]:
        """The files that the record names, whatever has become of them."""
        return [self.path / name for name in self.stamps]

    def files(self) -> list[Path]:
        """The files that are there as mdflow wrote them."""
        return list(filter(self.owns, self.listed()))

    def size(self) -> int:
        """The bytes that were written since the folder was opened, with the files that are not whole yet."""
        files = [*filter(self.owns, (self.path / name for name in self.new)), *self._partial_files()]
        return sum(file.stat().st_size for file in {*files} - {*self.hidden.values()})

    def require_free(self, paths: Iterable[Path]) -> None:
        """Raise Taken if something that is not mdflow's stands at one of these paths."""
        found = [] if self.trusts else [f"'{one}'" for one in paths if os.path.lexists(one) and not self.owns(one)]
        if found:
            more = f" and {len(found) - NAMED} more" if len(found) > NAMED else ""
            others, them = (f" (likewise {', '.join(found[1:NAMED])}{more})", "them") if found[1:] else ("", "it")
            raise Taken(
                f"{found[0]} was not written by mdflow as far as the folder's record shows, or has changed since"
                f"{others}; move or remove {them}, or give another folder."
            )

    def require_own(self) -> None:
        """Raise Taken if the folder is another program's, as its Layout tells."""
        if not any(self.stamps.values()):
            self.require_free(sorted(file for pattern in self.layout.taken for file in self.path.glob(pattern)))

    def claim(self, path: Path) -> None:
        """Note a file that is about to be written; InputError if its name is not free."""
        if (name := self._name(path)) not in self.new:
            _require_idle(path, _lock_file(path))
            self.require_free([path])
            job = [{"job": self.job}] if self.job is not None and not self.new else []
            append_json_lines(self.record, *job, [name, self._place(name)])
            self.stamps.setdefault(name, set())
            self.new.add(name)
        elif self.job is not None:
            raise InputError(f"Two results would be written to '{path}'; give their inputs different names.")

    def enter(self, path: Path, content: Path | None = None, sync: bool = False) -> None:
        """Record a file as mdflow's, as it is now, or as it will be once the file `content` has taken its name.

        The record of an inner output folder stands for all the files that it proves. `sync` is that of `whole_file`.
        """
        self.hide_earlier()
        with writing(path):
            stamp = self._stamp(name := self._name(path), content or path)
        if stamp not in self.stamps.setdefault(name, set()):
            append_json_lines(self.record, [name, *stamp], sync=sync)
            self.stamps[name].add(stamp)

    def remove(self, files: Iterable[Path]) -> None:
        """Remove those of the files that are mdflow's, and the folders that are empty without them."""
        own = list(self._with_inner(files))
        self.new -= set(map(self._name, own))
        with writing(self.path):
            for file in own:
                file.unlink(missing_ok=True)
        self._remove_empty_folders(own)

    def replace(self, files: Iterable[Path], inputs: Iterable[Path | str | None]) -> None:
        """Name the earlier results that are to make way; InputError if one of them is among the `inputs`."""
        own = list(self._with_inner(earlier := list(files)))
        require_apart([*own, *{file.parent for file in own} - {self.path}], inputs)
        self.earlier, self.spare = earlier, sum(file.stat().st_size for file in own if file.exists())

    def hide_earlier(self) -> None:
        """Move the earlier results out of the way, and out of the record. InputError leaves all of them in place."""
        if not (files := list(self._with_inner(self.earlier))):
            self.earlier = []
            return
        with writing(self.path):
            self.old_record = self.record.read_bytes()
        try:
            for file in filter(os.path.lexists, files):
                with writing(file):
                    self._hide(file)
            self._write_record_anew()
        except BaseException:
            self._restore_hidden()
            raise
        self.earlier = []
        self._remove_empty_folders(files)

    def _hide(self, file: Path) -> None:
        self.hiding_place.mkdir(exist_ok=True)
        self.hidden[file] = self.hiding_place / str(len(self.hidden))
        try:
            file.replace(self.hidden[file])
        except OSError as error:
            if error.errno != errno.EXDEV:
                raise
            # A link leads to another disk. With the name of a partial file, `_read` finds it there after a kill.
            self.hidden[file] = file.with_name(f".{tag(file.name)}.earlier.partial")
            file.replace(self.hidden[file])

    def _write_record_anew(self) -> None:
        """Record the files that are left, and the bare names of the new ones and of those hidden on another disk."""
        with writing(self.path):
            kept = {self._name(file): {self._stamp(self._name(file), file)} for file in self.files()}
            lines: list[object] = [[name, *stamp] for name in kept for stamp in kept[name]]
            lines += [[self._name(file)] for file in self._hidden_elsewhere()]
            lines += [{"job": self.job or ""}, *([name, self._place(name)] for name in self.new)]
            append_json_lines(record := self.hiding_place / "record", *lines)
            record.replace(self.record)
        self.stamps = {name: set() for name in self.new} | kept

    def _hidden_elsewhere(self) -> list[Path]:
        return [file for file, hidden in self.hidden.items() if hidden.parent != self.hiding_place]

    def delete_earlier(self) -> None:
        """Give up the earlier results for good."""
        self.hide_earlier()
        for file in (elsewhere := self._hidden_elsewhere()):
            with suppress(OSError):
                self.hidden[file].unlink()
        self._remove_empty_folders(elsewhere)
        if self.hidden:
            shutil.rmtree(self.hiding_place, ignore_errors=True)
        self.hidden, self.spare = {}, 0

    def _take_back(self) -> None:
        """Put hidden results back, in place of what was written since."""
        if not self.hidden:
            return
        self.remove([self.path / name for name in self.new])
        self._restore_hidden()
        with writing(self.path):
            self.record.write_bytes(self.old_record)
            self._read()

    def _restore_hidden(self) -> None:
        with writing(self.path):
            for file, hidden in self.hidden.items():
                if os.path.lexists(hidden) and not os.path.lexists(file):
                    make_folder(file.parent)
                    shutil.move(hidden, file)  # which copies if the rename fails
        self.hidden = {}
        shutil.rmtree(self.hiding_place, ignore_errors=True)

    def _read(self) -> None:
        """Read the record, and remove the hidden files that a killed command has left."""
        for line in json_lines(self.record) if self.record.exists() else ():
            match line:
                case [str(name), *stamp] if not PurePath(name).anchor and ".." not in PurePath(name).parts:
                    self.stamps.setdefault(name, set())
                    self.of_stopped_job.add(name)
                    match stamp:
                        case [str(place), int(size), int(time)]:
                            self.stamps[name].add((place, size, time))
                case {"job": str(job)}:
                    self.stopped_job, self.of_stopped_job = job, set()
        for partial in self._partial_files():
            partial.unlink()
        shutil.rmtree(self.hiding_place, ignore_errors=True)

    def _with_inner(self, files: Iterable[Path]) -> Iterator[Path]:
        """Those of the files that are mdflow's, and the files of the inner output folders whose records they are."""
        for file in filter(self.owns, files):
            yield file
            if file.name == self.record.name:
                with OutputFolder(file.parent, self.layout) as inner:
                    yield from inner._with_inner(inner.listed())

    def _remove_empty_folders(self, files: Iterable[Path]) -> None:
        for folder in sorted({one for file in files for one in PurePath(self._name(file)).parents[:-1]}, reverse=True):
            with suppress(OSError):
                (self.path / folder).rmdir()

    def _partial_files(self) -> list[Path]:
        names = defaultdict(list)
        for name in map(PurePath, self.stamps):
            names[name.parent].append(name.name)
        return [file for folder, own in names.items() for file in partial_files(self.path / folder, own)]

    def _name(self, path: Path) -> str:
        return full_path(path).relative_to(self.root).as_posix()

    def _place(self, name: str) -> str:
        """Where a file's folder really lies. A link that is put there later leads to files that are not mdflow's."""
        real, root = Path(os.path.realpath((self.root / name).parent)), os.path.realpath(self.root)
        return (real.relative_to(root) if real.is_relative_to(root) else real).as_posix()

    def _stamp(self, name: str, content: Path) -> Stamp:
        if content.name == self.record.name:  # an inner folder's, which grows by itself
            return self._place(name), 0, 0
        found = content.lstat()
        return self._place(name), found.st_size, found.st_mtime_ns


@contextmanager
def own_folder(
    path: Path, layout: Layout, overwrite: bool, job: Mapping[str, object], inputs: Iterable[Path | str | None] = ()
) -> Iterator[OutputFolder]:
    """The output folder of a command. With `overwrite`, no earlier result is left when the block has ended well.

    `job` is what was typed. If the same job was stopped before its end, its files make way, so that it can simply be
    repeated, and they are removed at once if they are refused for their size. An empty job has neither.
    Raises InputError if the folder is in use or another program's, or if one of the `inputs` would be removed.
    """
    with OutputFolder(path, layout) as folder:
        folder.require_own()
        folder.job = tag(json.dumps([Path.cwd(), job], default=str, sort_keys=True)) if job and not overwrite else ""
        if overwrite:
            folder.replace(folder.listed(), inputs)
        elif folder.job and folder.job == folder.stopped_job:
            folder.replace((path / name for name in folder.of_stopped_job), inputs)
            folder.hide_earlier()
        try:
            yield folder
        except NoRoom:
            folder.remove([path / name for name in folder.new if job])
            raise
        except KeyboardInterrupt:
            if any(folder.owns(path / name) for name in folder.new):  # what has been done is kept
                folder.delete_earlier()
            raise
        if folder.new:
            append_json_lines(folder.record, {"job": ""})


@contextmanager
def own_file(path: Path | None, overwrite: bool, inputs: Iterable[Path | str | None] = ()) -> Iterator[None]:
    """Within, no other command writes this file, if one is given. It is made by `whole_file`.

    Raises InputError before the work if the file or its folder is in use, or if it is one of the `inputs` or may not be
    replaced.
    """
    _require_name(path)
    with writing(path or Path()):
        if path and path.is_dir():
            raise InputError(f"'{path}' is a folder; give a file.")
    if path is None or (path.exists() and not path.is_file()):  # a device or a pipe
        yield
        return
    require_apart([path], inputs)
    make_folder(path.parent)
    real = Path(os.path.realpath(path))
    _require_idle(path.parent, real.with_name(LOCK))
    lock = _lock_of(path, _lock_file(real))
    try:
        with writing(path):
            if path.exists() and not overwrite:
                raise InputError(f"'{path}' exists; use --overwrite to replace it.")
            for partial in partial_files(real.parent, [real.name]):
                partial.unlink()
        yield
    finally:
        del lock  # which releases it, though an error's traceback keeps this frame


def _require_name(output: Path | None) -> None:
    if output == Path("-"):
        raise InputError("Results cannot be written to a pipe; give a name in place of '-'.")


def _lock_file(file: Path) -> Path:
    return file.with_name(f".{tag(file.name)}.lock")


def _require_idle(output: Path, lock_file: Path) -> None:
    if os.path.lexists(lock_file):
        _lock_of(output, lock_file)


def _lock_of(output: Path, file: Path) -> Lock:
    with writing(output):
        try:
            return locked(file)
        except BlockingIOError:
            raise InputError(f"'{output}' is in use by another command; wait, or give another -o.") from None
