"""LightFlow in the layout of FlowNetL, a PyTorch reimplementation (the paper released no weights)."""

from pathlib import Path

from mdflow.errors import InputError
from mdflow.system.pickled import read_pickled
from teachers.release import Release, State, rename

BLOCKS = {
    **{f"conv{number}": f"down.{number - 1}" for number in (1, 2, 3)},
    **{f"conv{level}a": f"down.{level - 1}" for level in (4, 5, 6)},
    **{f"conv{level}b": f"refine.{level}" for level in (4, 5, 6)},
    **{f"conv{number}": f"up.{number - 7}" for number in range(7, 12)},
    **{f"conv{number}": f"predict.{number - 12}" for number in range(12, 17)},
}


def convert(state: State) -> State:
    """The release's keys to ours."""
    return rename(state, {rf"{theirs}\.": f"{ours}." for theirs, ours in BLOCKS.items()})


def options_in(path: Path) -> dict[str, object]:
    """The div_flow that FlowNetL's training saves beside the weights; its command line leaves that a string."""
    content = read_pickled(path.read_bytes(), path)
    if not isinstance(content, dict) or "div_flow" not in content:
        return {}
    try:
        return {"div_flow": float(content["div_flow"])}
    except (TypeError, ValueError) as error:
        raise InputError(
            f"'{path}' has the div_flow {content['div_flow']!r}, expected a number; give the option div_flow."
        ) from error


RELEASE = Release(
    network="lightflow",
    options={},
    source="https://arxiv.org/abs/1804.05830",
    licence="MIT",
    published="FlyingChairs EPE 3.45 (paper 3.14; at widths 0.75 and 0.5: 3.63 and 4.44)",
    convert=convert,
)
