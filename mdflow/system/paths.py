"""Paths as people write them."""

import os
import re
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from mdflow.errors import InputError


def at_home(path: Path | str) -> Path:
    """The path with a leading ~ as the home folder: behind an = and in a config no shell replaces it.

    A path that exists as written stays as it is, and so does ~NAME where nobody has that name.
    """
    path = Path(path)
    if not path.parts or not path.parts[0].startswith("~") or path.exists():
        return path
    try:
        return path.expanduser()
    except RuntimeError:
        return path


@contextmanager
def utf8_name(path: Path) -> Iterator[str]:
    """A name of a file or folder for libraries that take only UTF-8: its own, or else that of a link to it."""
    if not re.search("[\ud800-\udfff]", str(path)):
        yield str(path)
        return
    with tempfile.TemporaryDirectory() as folder:
        (link := Path(folder, "link")).symlink_to(path.absolute())
        yield str(link)


def text_at_home(text: str) -> str:
    """The same of a path in a text, alone or behind names: --out=~/flow, kitti2015=~/KITTI."""
    names, path = re.fullmatch(r"((?:[\w.-]+=)*)(.*)", text, re.DOTALL).groups()
    return f"{names}{at_home(path)}" if path.startswith("~") else text


def named_paths(values: Iterable[object]) -> Iterator[Path]:
    """The files and folders that values of flags or settings name: PATH, NAME=PATH, PATH?OPTIONS, PATH:WEIGHT."""
    for value in values:
        if isinstance(value, list | tuple):
            yield from named_paths(value)
        elif isinstance(value, str | Path):
            texts = {str(value), str(value).partition("=")[2]}
            texts |= {text.rpartition(sign)[0] for text in texts for sign in "?:"}
            yield from filter(os.path.exists, map(at_home, filter(None, texts)))


def require_apart(outputs: Iterable[Path], inputs: Iterable[Path | str | None]) -> None:
    """Raise InputError if something that would be replaced is one of the inputs."""
    given = {os.path.realpath(one): one for one in inputs if one}
    for output in outputs if given else ():
        if source := given.get(os.path.realpath(output)):
            raise InputError(f"'{source}' is the input, and would be replaced; give another -o.")
