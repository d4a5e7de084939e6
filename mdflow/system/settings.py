"""How settings are read and checked: defaults, a YAML file, then flags, then key.sub=value."""

import re
import sys
from collections import Counter
from collections.abc import Mapping
from contextlib import suppress
from functools import cache, lru_cache, reduce
from itertools import chain
from operator import getitem
from pathlib import Path
from typing import Any

import yaml
from pydantic import BaseModel, ConfigDict, ValidationError, model_validator

from mdflow.errors import InputError, hint
from mdflow.system.text import decoded
from mdflow.system.values import as_meant


class Settings(BaseModel):
    """Frozen; unknown keys are errors. Values are taken as people write them (mdflow.system.values)."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    @model_validator(mode="before")
    @classmethod
    def read(cls, values: Any) -> Any:
        """Each value as its setting's type has it."""
        if not isinstance(values, dict):
            return values
        fields = cls.model_fields
        return {key: as_meant(fields[key].annotation, one) if key in fields else one for key, one in values.items()}


NAME = "name"  # the setting of a group that a single word means

# A date that is none is a ValueError, brackets by the thousand are a RecursionError.
YAML_TROUBLE = (yaml.YAMLError, ValueError, RecursionError)
_DEEPEST = 100  # lists and groups within each other; the parser's time grows with the square of it
# An item of a list such as [Sintel?render=final], whose question mark PyYAML takes for the start of a key.
_WITH_OPTIONS = re.compile(r"""(?<=[\[,]) *+([^\[\],'"?]++\?[^\[\],'"]*?) *(?=[,\]])""")

# In place of pydantic's words, by its types of errors.
MUST = {
    "int_parsing": "an integer",
    "int_type": "an integer",
    "int_from_float": "an integer",
    "float_parsing": "a number",
    "float_type": "a number",
    "bool_parsing": "true or false",
    "bool_type": "true or false",
    "tuple_type": "several values, such as [1, 2]",
    "model_type": "a group of settings; set those in it one by one, with a dot",
    "dict_type": "a group of settings; set those in it one by one, with a dot",
}


def build[Config: Settings](
    kind: type[Config],
    file: Path | dict[str, Any] | None = None,
    overrides: list[str] | None = None,
    base: dict[str, Any] | None = None,
    **flags: Any,
) -> Config:
    """A config of `kind` from its defaults, a YAML file or its values, flags that are not None, then "key.sub=value".

    `base`: values in place of some of the defaults. A flag's double underscore is a dot. Raises InputError naming
    every wrong key (with the nearest right one) and every value out of range.
    """
    return validated(kind, overlay(overlay(kind().model_dump(), base or {}), typed_settings(file, overrides, flags)))


def validated[Config: Settings](kind: type[Config], values: Any) -> Config:
    try:
        return kind.model_validate(values)
    except ValidationError as error:
        raise InputError("; ".join(explain(kind, problem) for problem in error.errors())) from error


def typed_settings(
    file: Path | dict[str, Any] | None, overrides: list[str] | None, flags: Mapping[str, Any]
) -> dict[str, Any]:
    """What was asked for, without any default."""
    values = with_plain_keys(file if isinstance(file, dict) else read_yaml(file)) if file else {}
    for key, value in flags.items():
        if value is not None:
            put(values, key.split("__"), value)
    for override in overrides or []:
        key, text = split_setting(override)
        if kept := _merge(values, key.split("."), parse_value(override, text)):
            warn_once(
                f"'{override}' keeps the earlier {', '.join(kept)}; give --set '{key}={{}}' first to clear the group."
            )
    return values


def _merge(values: dict[str, Any], path: list[str], value: Any) -> list[str]:
    """`put` a value, and return the keys that its group has kept from before."""

    def kept(merged: Any, new: Any, above: str) -> list[str]:
        names = merged if isinstance(new, dict) else ()
        found = (kept(merged[one], new[one], f"{above}.{one}") if one in new else [f"{above}.{one}"] for one in names)
        return list(chain.from_iterable(found))

    put(values, path, value)
    return kept(reduce(getitem, path, values), value, ".".join(path))


@cache
def warn_once(sentence: str) -> None:
    """Print a warning once, although a command reads its settings several times."""
    print(f"Warning: {sentence}", file=sys.stderr, flush=True)


def split_setting(override: str) -> tuple[str, str]:
    """ "key.sub=value" as key, written as settings have it, and value."""
    key, separator, text = override.partition("=" if "=" in override else ":")
    if not separator:
        raise InputError(f"Cannot read the setting '{override}'; expected key.sub=value.")
    return plain_key(key), text


def dump(config: Settings) -> str:
    """The config as YAML that `build` reads back."""
    return as_yaml(config.model_dump(mode="json"))


def as_yaml(values: Mapping[str, Any], flow_style: bool | None = False) -> str:
    """Values as YAML in their order. `flow_style` is PyYAML's."""
    return yaml.dump(values, Dumper=_ShortRows, sort_keys=False, default_flow_style=flow_style)


class _ShortRows(yaml.SafeDumper):
    """Writes each row of a stored recipe in braces, which takes a fifth of the lines."""

    def represent_dict(self, data: Any) -> yaml.MappingNode:
        node = super().represent_dict(data)
        for key, value in node.value:
            if key.value in ("new", "trained") or ("turns" in data and "name" in data and key.value != "turns"):
                value.flow_style = True
        return node


_ShortRows.add_representer(dict, _ShortRows.represent_dict)


def read_yaml(file: Path) -> dict[str, Any]:
    """The mapping in a YAML file."""
    try:
        content = Path(file).read_bytes()
    except OSError as error:
        raise InputError(f"Cannot read the config '{file}': {error.strerror}.") from error
    text = decoded(content, file)
    try:
        values = plain_yaml(text)
    except YAML_TROUBLE as error:
        raise InputError(f"The config '{file}' is not valid YAML: {' '.join(str(error).split())}.") from error
    if values is None:
        return {}
    if not isinstance(values, dict):
        raise InputError(f"The config '{file}' holds a {type(values).__name__}; expected key: value lines.")
    return values


def with_plain_keys(values: Any) -> Any:
    """The same with every key as settings have it."""
    if not isinstance(values, dict):
        return values
    keys = [plain_key(key) if isinstance(key, str) else key for key in values]
    for twice in (key for key, count in Counter(keys).items() if count > 1):
        warn_once(f"the setting '{twice}' is given twice, in two spellings; the last value counts.")
    return dict(zip(keys, map(with_plain_keys, values.values()), strict=True))


def plain_key(key: str) -> str:
    """batch_size for Batch-Size."""
    return key.strip().lower().replace("-", "_")


class _UniqueKeys(yaml.SafeLoader):
    """Warns of a key that stands twice in a mapping, of which PyYAML keeps only the last value."""

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        seen = set()
        for key, _ in node.value if isinstance(node, yaml.MappingNode) else ():
            if (name := str(key.value)) in seen:
                line = key.start_mark.line + 1
                warn_once(f"the key '{name}' stands a second time in line {line}; the last value counts.")
            seen.add(name)
        return super().construct_mapping(node, deep)


def plain_yaml(text: str) -> Any:
    """The value of a YAML text without aliases: a few lines of them can stand for more than any memory holds."""
    node = _composed(text)
    return None if node is None else _UniqueKeys("").construct_document(node)


@lru_cache(maxsize=16)
def _composed(text: str) -> yaml.Node | None:
    """The tree of a YAML text. Planning a run reads the same few files many times."""
    depth = 0
    for event in yaml.parse(text, Loader=yaml.SafeLoader):
        if isinstance(event, yaml.AliasEvent):
            raise yaml.YAMLError("it has an alias (*name); write the value out")
        depth += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
        if depth > _DEEPEST:
            raise yaml.YAMLError(f"it is nested more than {_DEEPEST} deep")
    return yaml.compose(text, yaml.SafeLoader)


def parse_value(override: str, text: str) -> Any:
    """The value of a key=value setting, in YAML's notation."""
    with suppress(*YAML_TROUBLE):
        return plain_yaml(text)
    try:
        return plain_yaml(_WITH_OPTIONS.sub(r"'\1'", text))
    except YAML_TROUBLE as error:
        raise InputError(
            f"Cannot read the value in '{override}'; expected a number, a word or a [list], in which an item with "
            "commas or brackets stands in quotes."
        ) from error


def put(values: dict[str, Any], path: list[str], value: Any) -> None:
    """Set a nested key. A group is laid over the values that the key has already; an empty group clears them."""
    for key in path[:-1]:
        if isinstance(values.get(key), str):
            values[key] = {NAME: values[key]}
        values = values.setdefault(key, {})
        if not isinstance(values, dict):
            raise InputError(f"'{'.'.join(path)}' is inside '{key}', which is a single value.")
    if not (isinstance(value, dict) and value and isinstance(earlier := values.get(path[-1]), dict)):
        values[path[-1]] = value
        return
    values[path[-1]] = merged = overlay(earlier, value)
    for key in (key for key, one in value.items() if isinstance(one, dict)):
        put(merged, [key], value[key])


def overlay(defaults: dict[str, Any], values: dict[str, Any]) -> dict[str, Any]:
    """`values` over `defaults`, key by key: a part of a group that is not named keeps the default of its verb.

    A word in place of a group is its name: `network: raft`.
    """
    laid = {}
    for key, value in values.items():
        default = defaults.get(key)
        if isinstance(default, dict) and isinstance(value, str) and NAME in default:
            value = {NAME: value}
        laid[key] = overlay(default, value) if isinstance(value, dict) and isinstance(default, dict) else value
    return defaults | laid


def flat(values: dict[str, Any], above: str = "") -> dict[str, Any]:
    """A nested mapping with keys such as "data.frame"."""
    found: dict[str, Any] = {}
    for key, value in values.items():
        found |= flat(value, f"{above}{key}.") if isinstance(value, dict) else {above + key: value}
    return found


def nested(values: Mapping[str, Any]) -> dict[str, Any]:
    """Values by keys such as "data.frame" as a nested mapping."""
    found: dict[str, Any] = {}
    for key, value in values.items():
        put(found, key.split("."), value)
    return found


def explain(kind: type[BaseModel], problem: Mapping[str, Any]) -> str:
    """One clause for one of pydantic's errors."""
    place = [str(part) for part in problem["loc"]]
    name = ".".join(place)
    if problem["type"] in MUST:
        return f"'{name}' is {problem['input']!r}: it must be {MUST[problem['type']]}"
    if problem["type"] != "extra_forbidden":
        return f"'{name}' is {problem['input']!r}: {problem['msg'][0].lower()}{problem['msg'][1:]}"
    for part in place[:-1]:
        annotation = kind.model_fields[part].annotation if part in kind.model_fields else None
        if isinstance(annotation, type) and issubclass(annotation, BaseModel):
            kind = annotation
    return f"Unknown setting '{name}': {hint(place[-1], kind.model_fields)}"
