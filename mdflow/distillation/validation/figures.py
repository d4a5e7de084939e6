"""What a training measures at its end: the rows of its last table, and how much of a road its result misses."""

import math
from collections.abc import Mapping
from itertools import pairwise

from mdflow.distillation.validation.by_reference import THINNED, ByReference
from mdflow.distillation.validation.classical import ByClassicalReference
from mdflow.evaluation.ratios import REFERENCE
from mdflow.evaluation.validation import Figures
from mdflow.inference.at_speed import AtSpeed
from mdflow.inference.presets import DEFAULT, PRESETS, SHRINK
from mdflow.labels.labels import Origin
from mdflow.networks import create
from mdflow.networks.dis import SMALLEST
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import Size, as_flags, at_size, in_preset, size_of, work_at
from mdflow.ops.arrays import length
from mdflow.reports.conclusion import ROAD_MISSED, start_and_result
from mdflow.reports.last_table import (
    DECIDING,
    DIS,
    MILLISECONDS,
    ON_MOVING,
    SPEED,
    TIME,
    TO_PRESET,
    Learned,
)
from mdflow.reports.sections import SHOWN_PAIRS
from mdflow.stored.trained_for import TrainedFor
from mdflow.system import ranks
from mdflow.training.judging import ALWAYS, Judges, Rows
from mdflow.training.new_head import has_new_head

ALL_PRESETS = 9  # times the default preset's time that all presets take, trained and untrained
MISSED = 0.5  # share of the ground's flow from which the road counts as not learned
LABELLED = 0.08  # share of a frame with the plane's flow; less is the odd pixels of a road that the frames show well


def rows_of(networks: Mapping[str, Learned], validation: ByReference) -> dict[str, tuple[FlowNetwork, str]]:
    """Each network and its fit by name. The last of `networks` is the one to deploy."""
    rows = (
        {DIS: (create("dis"), "pad")} if all(min(one.image1.shape[:2]) >= SMALLEST for one in validation.pairs) else {}
    )
    deployed = list(networks.values())[-1]
    if not isinstance(validation, ByClassicalReference):
        rows |= {SPEED + speed: (AtSpeed(speed), "pad") for speed in (PRESETS if deployed.speed else [DEFAULT])}
    for role, one in networks.items():
        first, last = ("start", "trained") if role == "network" else (f"{role} at the start", role)
        flag = "" if one.fit == "pad" else f", --fit {one.fit}"
        start = at_size(one.start, {"head": False}) if one.got_head else one.start
        start = one.resized if start is one.start and size_of(start) == size_of(one.result) else start
        rows[first + flag] = start, one.fit
        gets_head = size_of(one.result).get("head") and not size_of(start)["head"]
        if size_of(resized := alone(one.resized, {"head": False}) if gets_head else one.resized) != size_of(start):
            rows[f"{first}, at the chosen size"] = resized, one.fit
        if gets_head:
            rows[f"{first}, with the {'untrained' if has_new_head(one.start) else 'shipped'} head"] = (
                one.resized,
                one.fit,
            )
        rows[last + flag] = one.result, one.fit
    if one.speed:
        others = (speed for speed in PRESETS if speed != one.speed)
        return rows | {f"{last}, {SPEED}{speed}": (in_preset(one.result, TrainedFor(speed)), "pad") for speed in others}
    for size in (*validation.sizes(one.result), *[{"head": False}] * bool(size_of(one.result).get("head"))):
        if other := {name: value for name, value in size.items() if size_of(one.result)[name] != value}:
            rows[f"{last}, {as_flags(other)}"] = at_size(one.result, size), "pad"
    return rows


def label_free_rows(networks: Mapping[str, Learned]) -> Rows:
    """The rows of a run without a reference flow: each network before and after."""
    rows = dict[str, tuple[FlowNetwork, str]]()
    for role, one in networks.items():
        rows |= {f"{role} at the start": (one.start, "pad"), role: (one.result, "pad")}
    return rows


def alone(network: FlowNetwork, size: Size) -> FlowNetwork:
    """The network at a size, without the stages of a preset."""
    return at_size(in_preset(network, None), size)


def figures_of(rows: Rows, networks: Mapping[str, Learned], validation: ByReference) -> dict[str, Figures]:
    """The figures of each row of `rows_of`; all ranks measure together."""
    # Those with the head are quick, so they are timed again, by turns with DIS.
    whole = [network for network, fit in rows.values() if fit == "pad"]
    validation.measure([one for one in whole if size_of(one).get("head") or not validation.knows(one)])
    figures = {name: {REFERENCE: validation.error(*row)} for name, row in rows.items()}
    for name, row in rows.items():
        if (on_moving := validation.measured(*row).on_moving) is not None:
            figures[name][ON_MOVING.key] = on_moving
    for one in networks.values():
        before, after = next(names for names in pairwise(rows) if rows[names[1]][0] is one.result)
        figures[after][DECIDING], figures[before][DECIDING] = validation.compared(one.result, one.resized, one.fit)
    if (preset := SPEED + (one.speed or DEFAULT)) in rows and one.fit == "pad":
        figures[after][TO_PRESET] = validation.ratio(one.result, rows[preset][0])
    for name, row in rows.items():
        figures[name][MILLISECONDS] = 1000 * validation.seconds(*row)
        if DIS in rows:
            figures[name][TIME] = validation.seconds(*row) / validation.seconds(*rows[DIS])
    return dict(figures)


def with_true_errors(
    figures: Mapping[str, Figures], rows: Rows, judges: Judges, binning: int = 1
) -> tuple[dict[str, Figures], list[str]]:
    """The figures with each row's EPE on the judged sets, and sentences on what was left unmeasured.

    `binning` is that of the video which the networks have learned from.
    """
    students = [name for name in rows if name.startswith("student")]
    ranked = dict.fromkeys([*start_and_result(figures), *(name for name in rows if name not in students), *students])
    whole = {name: on_whole_frames(*rows[name], 1 if name.startswith((DIS, SPEED)) else binning) for name in ranked}
    errors, notes = judges.measure_rows(whole, slow=[name for name in list(ranked)[ALWAYS:] if name in students])
    return {name: {**figures[name], **errors[name]} for name in figures}, notes


def on_whole_frames(network: FlowNetwork, fit: str, binning: int) -> tuple[FlowNetwork, str]:
    """The network and the fit that see whole frames as these have seen binned ones."""
    if binning == 1:
        return network, fit
    if fit == "pad" and size_of(network):
        return at_size(network, {"binning": binning}), fit
    return network, {by: name for name, by in SHRINK.items()}.get(binning * SHRINK.get(fit, 1), "eighth")


def seconds_to_conclude(networks: Mapping[str, Learned], validation: ByReference) -> float:
    """How long the last validation, this table and the report's pictures will take; without sets that judge."""
    *others, last = networks.values()
    validation.measured(last.start, last.fit)  # now, since at its own size it may take longer than all the rest
    own, pairs = validation.seconds(last.resized, last.fit), len(validation.pairs)
    works = [work_at(size) / work_at(size_of(last.result)) for size in validation.sizes(last.result)]
    works = [ALL_PRESETS * validation.seconds(AtSpeed(DEFAULT)) / own] if last.speed else works
    table = ((sum(works) or 1) + 2 + 4 * size_of(last.result).get("head", 0)) * 1.1 * math.ceil(pairs / ranks.count())
    pictures = 4 * min(pairs, SHOWN_PAIRS) + 2
    return own * (table + pictures) + 2 * sum(validation.seconds(one.start, one.fit) for one in others)


def missed_road(validation: ByReference | None, learned: Learned) -> list[str]:
    """A closing remark if the result misses much of the ground's flow on the held-out pairs."""
    if not (validation and validation.completed):
        return []
    flows = validation.measured(learned.result, learned.fit).flows
    missed = moved = 0.0
    for labels, flow in zip(
        validation.completed[slice(None) if learned.fit == "pad" else validation.few], flows, strict=True
    ):
        plane, ground = labels.flow[THINNED], labels.origin[THINNED] == Origin.GROUND
        ground |= ground.any() & (labels.origin[THINNED] == Origin.PRESET)  # which has found most of a road
        if ground.mean() >= LABELLED:
            missed, moved = missed + length(flow - plane)[ground].sum(), moved + length(plane)[ground].sum()
    if missed <= MISSED * moved:
        return []
    return [f"{ROAD_MISSED}: on held-out pairs the result is off by {missed / moved:.0%} of the ground plane's flow."]
