"""The options of data sets, as their constructors have them: which there are, and of what kind."""

import inspect
from collections.abc import Sequence

from mdflow.data.datasets.known import DATASETS
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.system.values import as_meant

WORDS = {int: "an integer", float: "a number", str: "a word", bool: "true or false", range: "an integer or several"}
SEVERAL = (range, tuple[str, ...])


def build(name: str, options: dict) -> Dataset:
    """Construct a dataset; InputError for an option that it does not have, or of another kind."""
    known = inspect.signature(DATASETS[name]).parameters
    unknown = sorted(set(options) - set(known))
    if unknown:
        raise InputError(f"The dataset {name} has no option {', '.join(unknown)}; expected some of {', '.join(known)}.")
    options = {key: as_meant(known[key].annotation, value) for key, value in options.items()}
    for key, value in options.items():
        kind = known[key].annotation
        if not is_of(kind, value):
            raise InputError(f"The option {key} of the dataset {name} must be {WORDS[kind]}, got {value}.")
    options = {key: several(value) if known[key].annotation in SEVERAL else value for key, value in options.items()}
    if name == "synthetic":
        from mdflow.config import SyntheticConfig  # here, since the settings' models take long to import
        from mdflow.system.settings import build as read_settings

        checked = read_settings(SyntheticConfig, **options)
        options = {key: getattr(checked, key) for key in options}
    return DATASETS[name](**options)


def is_of(kind: type, value: object) -> bool:
    """Whether an option's value is of the kind that its dataset asks for, as far as WORDS knows it."""
    if kind == str | None:
        kind = str
    if kind is range:
        return all(type(one) is int for one in several(value))
    return kind not in WORDS or type(value) is kind or (kind is float and type(value) is int)


def several(value: object) -> Sequence:
    """The values of an option that takes several, of which one may be given by itself."""
    return value if isinstance(value, list | tuple | range) else [value]
