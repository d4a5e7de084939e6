"""What `mdflow evaluate` has measured, as tables and as JSON."""

from typing import NamedTuple

from mdflow.evaluation.evaluate import PairResult, figures_of
from mdflow.evaluation.metrics import HOW_AVERAGED
from mdflow.reports.tables import ERRORS, LABEL_FREE, REGIONS, figure_table


class Measured(NamedTuple):
    """One network on one set."""

    set_name: str
    source: str
    data_name: str  # as much of `source` as tells it from the others
    network: str
    name: str  # `network` with the flags that changed its flow
    method: str  # what ran, in words
    fit: str
    results: list[PairResult]


def report(measured: list[Measured], per_pair: bool) -> str:
    """The protocol and the tables."""
    heads = ("set", "data", "network")
    rows = [((one.set_name, one.data_name, one.name), figures_of(one.results)) for one in measured]
    labelled, label_free = figure_table(heads, rows, ERRORS), figure_table(heads, rows, LABEL_FREE)
    tables = [labelled, figure_table(heads, rows, REGIONS), label_free]
    if per_pair:
        pairs = [
            ((*labels, pair.name), figures_of([pair]))
            for (labels, _), one in zip(rows, measured, strict=True)
            for pair in one.results
        ]
        tables += [figure_table((*heads, "pair"), pairs, columns[1:]) for columns in (ERRORS, LABEL_FREE)]
    return "\n\n".join([protocol(measured, bool(labelled), bool(label_free)), *filter(None, tables)])


def brief_report(measured: list[Measured]) -> str:
    """The main figures. Data is called as the user calls it, not by its layout; Sintel's passes are told apart."""
    names = [(" ".join([one.data_name, *one.set_name.split()[1:]]), one.name) for one in measured]
    rows = [(name, figures_of(one.results)) for name, one in zip(names, measured, strict=True)]
    return figure_table(("data", "network"), rows, [*ERRORS[:4], LABEL_FREE[1]])


def protocol(measured: list[Measured], labelled: bool, label_free: bool) -> str:
    """How the figures that there are were taken, in words."""
    sets_by_fit: dict[str, list[str]] = {}
    for one in measured:
        sets_by_fit.setdefault(one.fit, []).append(one.set_name)
    fits = "; ".join(f"{fit}: {', '.join(dict.fromkeys(names))}" for fit, names in sets_by_fit.items())
    lines = [f"How frames are fitted to the stride (see mdflow evaluate --help): {fits}."]
    lines += dict.fromkeys(f"{one.name}: {one.method}." for one in measured if one.method != one.name)
    if labelled:
        lines += [
            HOW_AVERAGED,
            "Only pixels with ground truth count. A number in brackets is the number of pairs behind a figure.",
        ]
    if labelled and any(one.set_name.startswith("kitti") for one in measured):
        lines.append("KITTI: EPE and Fl-all are over flow_occ, matched/noc over flow_noc.")
    if label_free:
        lines.append(
            "Without ground truth: score and census are census distances, consistency is |forward + backward flow|; "
            "lower is better."
        )
    return "\n".join(lines)


def as_json(measured: list[Measured], per_pair: bool) -> dict[str, object]:
    """The same as data: keys as mdflow.evaluation.metrics.summarise and mdflow.evaluation.quality name them."""
    return {
        "averages": HOW_AVERAGED,
        "results": [
            {
                "set": one.set_name,
                "data": one.source,
                "network": one.network,
                "name": one.name,
                "method": one.method,
                "fit": one.fit,
                "figures": figures_of(one.results),
                **({"pairs": {pair.name: figures_of([pair]) for pair in one.results}} if per_pair else {}),
            }
            for one in measured
        ],
    }
