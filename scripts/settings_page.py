"""docs/settings.md: every setting with its default, what it takes and its meaning, made of mdflow/config.py."""

import ast
import inspect
import json
from collections.abc import Iterable, Iterator
from typing import Any

from mdflow import config
from mdflow.config import (
    DistillConfig,
    NetworkConfig,
    PartnerConfig,
    PretrainConfig,
    QuantizeConfig,
    RunConfig,
    SuperviseConfig,
)
from mdflow.distillation.turn import FIXED, Size, Turn
from mdflow.system.settings import Settings, build

VERBS: dict[str, type[RunConfig]] = {
    "pretrain": PretrainConfig,
    "distill": DistillConfig,
    "supervise": SuperviseConfig,
    "quantize": QuantizeConfig,
}
OPENING = """# Settings

This page lists the settings of `mdflow pretrain`, `distill`, `supervise` and `quantize --stage qat`.
Give a setting by `--set`. These commands also read settings from a YAML file:

    mdflow pretrain --config mine.yaml --set augment.crop=192x256 --set data.sources=[clips,more/clips]

Flags override the file, and `--set` overrides both.
A file [names its recipe](training.md#change-a-run) as `recipe: paper`.
A run folder's `config.yaml` holds all settings.
Values may be written as `192x256`, `2e3`, `5%` or `~/clips`. If a file has a key twice, the last value counts.
A group such as `--set 'network.options={iterations: 6}'` is merged with the file's, and `network.options={}` clears it.

The keys of `plan.yaml`, such as `share`, are listed under [A turn](#a-turn).
This page is made from `mdflow/config.py` and `mdflow/distillation/turn.py` by `make settings`.
"""
RECIPE_FOLDER = """## Recipes

Every `pretrain` and `distill` follows a [recipe](training.md#change-a-run), whose [values](../configs/recipes) replace
the general defaults. This page shows `pretrain` with `scratch` and `fastflownet`, and `distill` with `offline`.

The device decides `batch_size`, `data.workers` and `pairs`.
`distill --dry-run` prints the values of each turn.
"""
_TURN = """## A turn

These are the keys of a turn in `plan.yaml`. `student_turn.KEY` and `teacher_turn.KEY` set all but {fixed}.
The [recipe](../configs/recipes/distill) gives their values; the default holds where it has none.
Only the recipe `offline` reads {offline}.
"""
_COMMON = {
    "data.sources": ("--data", "to learn from your video"),
    "out": ("-o", "for each run"),
    "minutes": ("--minutes", "to train by the clock"),
    "steps": ("--steps", "for a run that can be repeated"),
    "network.name": ("--network", "to train another network"),
    "network.init": ("--init", "to go on from trained weights"),
    "teacher.name": ("--teacher", "to the small network that you will deploy"),
    "teacher.init": ("--init", "to the result of `pretrain`"),
    "student.name": ("--student", "to a network that is accurate on your video"),
    "student.init": ("--student-init", "to trained weights: an untrained student is slow to get ahead"),
    "label_folder": ("--labels", "to learn another program's flow"),
    "device": ("--device", "to choose a GPU"),
    "seed": ("--seed", "to see how far runs differ"),
    "batch_size": ("--batch-size", "up to fill a GPU, down if its memory runs out"),
    "augment.crop": ("--size", "up for large motion, with `data.frame`"),
    "data.frame": (
        "",
        "up if shrinking loses small objects; the default `distill` has `teacher.options.shrink`",
    ),
    "data.workers": ("", "up if a GPU waits for batches"),
    "data.held_out": ("", "to validate on other video"),
    "data.unreadable": ("", "up for a collection with many broken files"),
    "pairs": ("", "down to save disk space; add `renew=true`, or only that many pairs are ever labelled"),
    "optimiser.learning_rate": ("", "down if the loss is not finite"),
    "loss.smooth1": ("", "down if pretraining stays at zero flow, up if its flow is noisy"),
    "precision": ("", "to bfloat16 on processors with AMX"),
}


def settings_page() -> str:
    """The page as Markdown: what every training has, then each verb's own, then the groups in their order."""
    places = groups()
    sections = [_common(), RECIPE_FOLDER, section("Every training", RunConfig)]
    sections += [section(f"`{verb}`", kind, own_defaults(kind)) for verb, kind in VERBS.items()]
    sections += [section(heading(found), kind, above=common_key(found)) for kind, found in places.items()]
    return "\n".join([OPENING, *sections, _turn()])


def _common() -> str:
    """The section of the few settings that users have reason to change."""
    rows = [f"| `{key}` | {f'`{flag}`' if flag else ''} | {reason} |" for key, (flag, reason) in _COMMON.items()]
    return "\n".join(["## The ones to know", "", "| setting | flag | change it |", "|---|---|---|", *rows, ""])


def _turn() -> str:
    """The section on the values of a distillation's turn."""
    rows = []
    for above, kind in (("", Turn), ("size.", Size)):
        schema = kind.model_json_schema()["properties"]
        for name, meaning in meanings_of(kind).items():
            field = kind.model_fields[name]
            is_plain = not (field.is_required() or field.default_factory or isinstance(field.default, Size))
            default = shown(field.default) if is_plain else ""
            rows.append(f"| `{above}{name}` | {default} | {_takes(schema[name])} | {cell(meaning)} |")
    fixed, offline = (key for key in Turn.model_fields if key in FIXED), config.only_in("offline", Turn)
    lead = _TURN.format(fixed=_keys(fixed), offline=_keys(offline))
    return "\n".join([lead, "| key | default | takes | |", "|---|---|---|---|", *rows, ""])


def _keys(keys: Iterable[str]) -> str:
    """Keys in a sentence."""
    return ", ".join(f"`{key}`" for key in keys)


def section(title: str, kind: type[Settings], after: str = "", above: str = "") -> str:
    """A heading, the class's docstring and a table of its own settings that are no groups, their keys below `above`."""
    inherited = RunConfig.model_fields if issubclass(kind, RunConfig) and kind is not RunConfig else {}
    meanings = meanings_of(kind)
    schema, defaults = kind.model_json_schema()["properties"], _defaults_of(kind)
    rows = [
        f"| `{above}{name}` | {shown(defaults[name])} | {_takes(schema[name])} | {cell(meaning)} |"
        for name, meaning in meanings.items()
        if not is_group(kind, name) and name not in inherited
    ]
    table = ["| setting | default | takes | |", "|---|---|---|---|", *rows, ""] if rows else []
    return "\n".join([f"## {title}", "", inspect.getdoc(kind) or "", "", *([after, ""] if after else []), *table])


def _defaults_of(kind: type[Settings]) -> dict[str, Any]:
    """The defaults of a class; for a command, with the values that its default recipe lays over them."""
    base = {}
    if kind is PretrainConfig:
        base = config.recipe_settings("pretrain", "scratch", NetworkConfig().name)
    elif kind is DistillConfig:
        base = config.recipe_settings("distill", "offline")
    found = build(kind, base=base).model_dump(mode="json")
    return found | {"recipe_values": "the installed ones"} if kind is DistillConfig else found


def groups() -> dict[type[Settings], dict[str, list[str]]]:
    """Each group of settings: its keys, and the verbs that have it there."""
    found: dict[type[Settings], dict[str, list[str]]] = {}
    for verb, kind in VERBS.items():
        for key, group in groups_in(kind):
            found.setdefault(group, {}).setdefault(key, []).append(verb)
    return found


def groups_in(kind: type[Settings], above: str = "") -> Iterator[tuple[str, type[Settings]]]:
    """The groups of a config with their keys."""
    for name, field in kind.model_fields.items():
        if is_group(kind, name):
            group: Any = NetworkConfig if field.annotation is PartnerConfig else field.annotation
            yield above + name, group
            yield from groups_in(group, f"{above}{name}.")


def is_group(kind: type[Settings], name: str) -> bool:
    """Whether a setting holds further ones."""
    annotation = kind.model_fields[name].annotation
    return isinstance(annotation, type) and issubclass(annotation, Settings)


def heading(places: dict[str, list[str]]) -> str:
    """The keys of a group, with the verbs where not all have it."""
    return ", ".join(
        f"`{key}`" + ("" if len(verbs) == len(VERBS) else f" ({', '.join(verbs)})") for key, verbs in places.items()
    )


def common_key(places: dict[str, list[str]]) -> str:
    """What the keys of a group's settings begin with, "" where it has several places."""
    return f"{next(iter(places))}." if len(places) == 1 else ""


def own_defaults(kind: type[RunConfig]) -> str:
    """The defaults of a verb that are not those of its groups, in sentences."""
    usual = flat(RunConfig().model_dump(mode="json"))
    for key, group in groups_in(kind):
        usual |= flat(group().model_dump(mode="json"), f"{key}.")
    used = flat(_defaults_of(kind))
    changed = {key: value for key, value in used.items() if usual.get(key, value) != value}
    sentences = [f"This command changes these defaults of the other tables: {listed(changed)}."] if changed else []
    if kind in (PretrainConfig, DistillConfig):
        plain = flat(kind().model_dump(mode="json", exclude={"recipe_values"}))
        others = {key: plain[key] for key in meanings_of(kind) if key in plain and plain[key] != used.get(key)}
        sentences.append(
            f"The table below includes the default recipe. Without any recipe it would have {listed(others)}."
        )
    if kind is DistillConfig:
        sentences += [f"Only the recipe `{one}` reads {_keys(config.only_in(one))}." for one in ("paper", "offline")]
    return "\n\n".join(sentences)


def listed(settings: dict[str, Any]) -> str:
    """Settings with their values."""
    return ", ".join(f"`{key}` {shown(value)}" for key, value in settings.items())


def flat(values: dict[str, Any], above: str = "") -> dict[str, Any]:
    """A nested mapping with keys such as "data.frame"."""
    found: dict[str, Any] = {}
    for key, value in values.items():
        found |= flat(value, f"{above}{key}.") if isinstance(value, dict) and value else {above + key: value}
    return found


def meanings_of(kind: type[Settings]) -> dict[str, str]:
    """The text below each setting of a class in its source; "" where there is none."""
    tree = ast.parse(inspect.getsource(inspect.getmodule(kind) or config))
    body = next(node.body for node in tree.body if isinstance(node, ast.ClassDef) and node.name == kind.__name__)
    found = {}
    for node, below in zip(body, [*body[1:], None], strict=True):
        if isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name):
            text = below.value.value if isinstance(below, ast.Expr) and isinstance(below.value, ast.Constant) else ""
            found[node.target.id] = str(text)
    return found


def shown(value: Any) -> str:
    """A default as one writes it."""
    if value is None:
        return "none"
    return value if isinstance(value, str) else json.dumps(value)


def cell(text: str) -> str:
    """Text for a cell of a table."""
    return " ".join(text.split()).replace("|", "\\|")


def _takes(schema: dict[str, Any]) -> str:
    """`in_words`, where a range alone stands for a number."""
    return in_words(schema).removeprefix("number ")


def in_words(schema: dict[str, Any]) -> str:
    """What a setting takes, by its JSON schema."""
    if "anyOf" in schema:
        return ", ".join("none" if one.get("type") == "null" else in_words(one) for one in schema["anyOf"])
    if "$ref" in schema:
        return "a group"
    if "const" in schema:
        return str(schema["const"])
    if "enum" in schema:
        return ", ".join(map(str, schema["enum"]))
    if schema.get("type") == "array":
        parts = schema.get("prefixItems")
        return f"{len(parts)} of: {in_words(parts[0])}" if parts else f"several of: {in_words(schema['items'])}"
    kinds = {"integer": "integer", "number": "number", "boolean": "boolean", "object": "`key: value`"}
    return kinds.get(schema.get("type", ""), "path" if schema.get("format") == "path" else "text") + limits(schema)


def limits(schema: dict[str, Any]) -> str:
    """The range of a number."""
    words = {"minimum": "from", "exclusiveMinimum": "above", "maximum": "to", "exclusiveMaximum": "below"}
    return "".join(f" {word} {schema[key]:.10g}" for key, word in words.items() if key in schema)


if __name__ == "__main__":
    print(settings_page(), end="")
