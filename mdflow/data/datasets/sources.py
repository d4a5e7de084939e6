"""How people name data in a text, after --data and in `data.sources` of a config.

    PATH                              a video, a folder, the root of a data set: its layout says which
    NAME=PATH                         the data set NAME of mdflow.data.DATASETS at a path
    synthetic                         rendered scenes
    ...?key=value&key=value           any of these with options of the data set
    ...:0.3                           any of these with a weight, where several are mixed

What exists on the disk as it is written is a path, whatever signs it holds.
"""

import os
import re
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from mdflow.errors import InputError
from mdflow.system.values import named


class Source(NamedTuple):
    """The parts of a text without a weight: a data set's name, if it says one, its place and its options."""

    name: str | None
    place: str
    options: dict[str, Any]


def read_source(text: str, names: frozenset[str]) -> Source:
    """The parts of "NAME=PATH?key=value"; `names` are those of data sets, so that other paths may hold an =."""
    place, options = split_options(text)
    if place == "synthetic":
        return Source("synthetic", "", options)
    name, _, path = place.partition("=")
    name = named(name, names)
    return (
        Source(name, path, options)
        if path and name in names and not os.path.lexists(place)
        else Source(None, place, options)
    )


def is_on_disk(text: str) -> bool:
    """Whether a text, or what follows its NAME=, is a path that exists."""
    return os.path.lexists(text) or os.path.lexists(re.sub(r"^[\w-]+=", "", text))


def split_weight(source: str) -> tuple[str, float | None]:
    """ "path:0.5" as path and weight; a path that exists as written has none."""
    match = re.fullmatch(r"(.+):(\d*\.?\d+)", source)
    return (match[1], float(match[2])) if match and not is_on_disk(source) else (source, None)


def split_options(source: str) -> tuple[str, dict]:
    """ "path?split=training&step=2" as path and options; a path that exists as written has none."""
    marks = [place for place, sign in enumerate(source) if sign == "?"]
    end = next(
        (end for end in (len(source), *reversed(marks)) if is_on_disk(source[:end])), min(marks, default=len(source))
    )
    path, mark, query = source[:end], source[end : end + 1], source[end + 1 :]
    if path.lower() == "synthetic" and not Path(path).exists():
        path = "synthetic"
    if not mark:
        return path, {}
    pairs = [pair.partition("=") for pair in query.split("&")]
    try:
        options = {key: yaml.safe_load(value) for key, _, value in pairs}
    except yaml.YAMLError:
        options = {}
    if not options or not all(key and value for key, _, value in pairs):
        raise InputError(f"Cannot read the options of '{source}'; expected PATH?key=value&key=value.")
    return path, options
