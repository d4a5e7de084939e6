"""A report is passed on, so it names the user's files without the folders that they lie in."""

import re
from collections.abc import Iterable
from pathlib import PureWindowsPath

from mdflow.config import NetworkConfig, RunConfig
from mdflow.data import DATASETS
from mdflow.data.datasets.sources import read_source, split_weight
from mdflow.errors import InputError


def short_name(source: str) -> str:
    """The last part of a path or a source of data, with those of its options that are no paths."""
    try:
        name, place, options = read_source(split_weight(source)[0], frozenset(DATASETS))
    except InputError:  # a program may call a set anything
        name, place, options = None, source, {}
    query = "&".join(f"{key}={value}" for key, value in options.items() if not re.search(r"[/\\]", str(value)))
    last = PureWindowsPath(place).name  # which splits at both kinds of slash
    return (last or name or ".") + f"?{query}" * bool(query)


def short_names(sources: Iterable[str]) -> dict[str, str]:
    """The `short_name` of each source, with a number where an earlier one has the same."""
    found, counts = dict[str, str](), dict[str, int]()
    for source in dict.fromkeys(sources):
        name = short_name(source)
        counts[name] = counts.get(name, 0) + 1
        found[source] = name if counts[name] == 1 else f"{name} ({counts[name]})"
    return found


def private_names(config: RunConfig, judged: Iterable[str]) -> dict[str, str]:
    """What a report calls each path that a run was given. `judged` are the names of its sets with ground truth."""
    networks = [group for _, group in config if isinstance(group, NetworkConfig)]
    paths = [config.out, getattr(config, "label_folder", None), *config.data.sources]
    paths += [value for one in networks for value in (one.name, one.init)]
    return {str(path): short_name(str(path)) for path in paths if path} | short_names(judged)


def without_paths(text: str, names: dict[str, str]) -> str:
    """A text with those names in place of the paths."""
    paths = sorted((path for path in names if path != names[path]), key=len, reverse=True)
    whole = rf"(?<![\w/])({'|'.join(map(re.escape, paths))})(?![\w/])"
    return re.sub(whole, lambda path: names[path[0]], text) if paths else text


def pair_name(name: str) -> str:
    """A pair's name with its clip, but without the folders above that."""
    return "/".join(name.split("/")[-2:])
