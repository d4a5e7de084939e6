"""Files that are there whole or not at all, whatever happens while they are written."""

import errno
import hashlib
import json
import os
import shutil
import time
import weakref
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from itertools import pairwise
from pathlib import Path
from typing import Protocol

from mdflow.errors import InputError

LONGEST_NAME = 255  # bytes
_PAUSES = (0.02, 0.1, 0.5)  # seconds
_NO_SYNC = (errno.EACCES, errno.EPERM, errno.EINVAL, errno.ENOTSUP, errno.EBADF, errno.EISDIR)


class Owner(Protocol):
    """An output folder that is open (mdflow.system.ownership), by its absolute path."""

    root: Path

    def claim(self, path: Path) -> None:
        """Note a file that is about to be written; InputError if its name is not free."""

    def enter(self, path: Path, content: Path, sync: bool) -> None:
        """Record the size and time that a file will have once the file `content` has taken its name."""


OWNERS: weakref.WeakValueDictionary[int, Owner] = weakref.WeakValueDictionary()


class NoRoom(InputError):
    """Results were refused because they will not fit the disk."""


@contextmanager
def writing(path: Path) -> Iterator[None]:
    """Turn what the system says against writing to `path` (no space, read-only) into an InputError that names it."""
    try:
        yield
    except OSError as error:
        is_full = error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)
        advice = "free some space or choose another folder" if is_full else "choose another place"
        raise InputError(f"Cannot write to '{path}': {error.strerror or error}; {advice}.") from error


def make_folder(path: Path) -> None:
    """Make a folder and those above it; InputError when that fails."""
    try:
        path.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise InputError(f"The folder '{path}' cannot be made: {error.strerror}.") from error


@contextmanager
def whole_file(path: Path, suffix: str = "", previous: Sequence[Path] = (), sync: bool = True) -> Iterator[Path]:
    """A hidden file to write and check, which replaces `path` if the block ends without an error.

    `suffix` ends its name, for libraries that choose a format by it. The old content moves to previous[0], what was
    there to previous[1], and so on. `sync` brings the file to the disk, so that it outlives a loss of power. An open
    output folder records the files below it. Raises InputError when the file cannot be written.
    """
    given = str(path)
    with writing(path):
        above = full_path(path).parents
        owners = [owner for owner in reversed(list(OWNERS.values())) if owner.root in above]
        if owner := max(owners, key=lambda owner: len(owner.root.parts), default=None):
            for file in (path, *previous):
                owner.claim(file)
        elif path.exists() and not path.is_file():  # a device or a pipe cannot be replaced
            yield path
            return
        else:
            path = Path(os.path.realpath(path))  # a link that the user has named stays a link
        if path.exists() and not os.access(path, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
        partial = path.with_name(f".{tag(path.name)}.{os.urandom(4).hex()}.partial{suffix}")
        try:
            yield partial
            _put_in_place(partial, [path, *previous], sync, owner)
        except InputError as error:  # the hidden name tells the user nothing
            error.args = (str(error).replace(str(partial), given),)
            raise
        finally:
            with suppress(OSError):
                partial.unlink()


def write_whole(path: Path, content: bytes, previous: Sequence[Path] = (), sync: bool = True) -> None:
    """Write bytes by `whole_file`."""
    with whole_file(path, previous=previous, sync=sync) as partial:
        partial.write_bytes(content)


def append_json_lines(path: Path, *lines: object, sync: bool = False) -> None:
    """Append to a file of JSON lines. A line begins with its line break, so that half a line spoils no later one."""
    with writing(path.parent), path.open("a", encoding="utf-8") as file:
        file.write("".join(f"\n{json.dumps(line)}" for line in lines))
        if sync:
            file.flush()
            os.fsync(file.fileno())


def json_lines(path: Path) -> Iterator[object]:
    """The values in a file of JSON lines, but for lines that were not written to their end."""
    for line in path.read_bytes().splitlines():
        with suppress(ValueError):
            yield json.loads(line)


def partial_files(folder: Path, names: Collection[str]) -> list[Path]:
    """The hidden files of `whole_file` for these names in a folder: being written, or left by a killed process."""
    found = list(folder.glob(".*.*.partial*"))
    tags = set(map(tag, names)) if found else set()
    return [file for file in found if file.name.split(".")[1] in tags]


def full_path(path: Path) -> Path:
    """The absolute path without "..", and with its links as they are."""
    return Path(os.path.normpath(path.absolute()))


def tag(text: str) -> str:
    """Twelve characters that stand for a text of any length."""
    return hashlib.sha256(os.fsencode(text)).hexdigest()[:12]


def with_ending(stem: Path, ending: str) -> Path:
    """The path with an ending added. A name that would be too long for a file is cut, and stays unlike others."""
    name = stem.name
    if len(os.fsencode(name + ending)) > LONGEST_NAME:
        name = f"{os.fsencode(name)[:200].decode(errors='ignore')}_{tag(name)}"
    return stem.with_name(name + ending)


def new_file(stem: Path, ending: str) -> Path:
    """The path `with_ending`, whose folder is made."""
    make_folder(stem.parent)
    return with_ending(stem, ending)


def require_room(folder: Path, needed: float, advice: str, freed: float = 0) -> None:
    """Raise NoRoom with the advice unless so many bytes fit the folder's disk, once `freed` bytes are removed."""
    free = shutil.disk_usage(folder).free + freed
    if needed > free:
        raise NoRoom(
            f"The results need {amount(needed)}, and the disk of '{folder}' has {amount(free)} for them. {advice}"
        )


def amount(count: float) -> str:
    """A number of bytes for people."""
    power = min((len(str(int(count))) - 1) // 3, 4)
    return f"{round(count / 1000**power, 1):g} {('bytes', 'kB', 'MB', 'GB', 'TB')[power]}"


def _put_in_place(partial: Path, paths: Sequence[Path], sync: bool, owner: Owner | None) -> None:
    if sync:
        with partial.open("r+b") as file:
            os.fsync(file.fileno())
    with suppress(OSError):
        shutil.copymode(paths[0], partial)  # a private file stays private
    for newer, older in reversed(list(pairwise([partial, *paths]))):
        if newer is partial or newer.exists():
            if owner:
                owner.enter(older, newer, sync)
            _replace(newer, older)
    if sync:
        _sync_folder(partial.parent)


def _replace(source: Path, target: Path) -> None:
    """Rename a file over another. Windows refuses that while either is open, as a virus scanner has new ones."""
    for pause in _PAUSES:
        with suppress(PermissionError):
            source.replace(target)
            return
        time.sleep(pause)
    source.replace(target)


def _sync_folder(folder: Path) -> None:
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
