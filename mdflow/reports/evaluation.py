"""What `mdflow evaluate` has measured, as tables and as JSON."""

import math
from typing import Any

from mdflow.evaluation.evaluate import figures_of
from mdflow.evaluation.metrics import HOW_AVERAGED
from mdflow.reports.comparison import Measured, Pooled, median_ms, pooled
from mdflow.reports.tables import ERRORS, LABEL_FREE, REGIONS, Column, narrow_tables

SEEDS, TIME, RATIO = Column("seeds", "seeds", "d"), Column("ms", "ms", ".1f"), Column("ratio", "ratio (95 %)", "s")
HOW_COMPARED = (
    "ratio: the geometric mean over pairs of a row's EPE by the first row's. Its 95 % interval takes pairs to be "
    "independent."
)


def report(measured: list[Measured], per_pair: bool) -> str:
    """The protocol and the tables."""
    heads, found = ("set", "data", "network"), pooled(measured)
    rows = [((one.seeds[0].set_name, one.seeds[0].data_name, one.seeds[0].name), shown(one)) for one in found]
    labelled = [row for row in rows if "epe" in row[1]]
    label_free = [row for row in rows if "score" in row[1]]
    tables = [
        narrow_tables(heads, labelled, [ERRORS[0], SEEDS, ERRORS[1], TIME, RATIO, *ERRORS[2:], *REGIONS]),
        narrow_tables(heads, label_free, [LABEL_FREE[0], SEEDS, *LABEL_FREE[1:], TIME]),
    ]
    if per_pair:
        pairs = [
            ((one.set_name, one.data_name, one.name, pair.name), figures_of([pair]))
            for one in measured
            for pair in one.results
        ]
        tables += [narrow_tables((*heads, "pair"), pairs, columns[1:]) for columns in (ERRORS, LABEL_FREE)]
    lines = [
        protocol(measured, bool(labelled), bool(label_free)),
        "ms: the median time for a pair's flow, on this machine.",
    ]
    lines += [HOW_COMPARED] * any(one.ratio for one in found)
    return "\n\n".join(["\n".join(lines), *filter(None, tables)])


def brief_report(measured: list[Measured]) -> str:
    """The main figures."""
    rows = [((brief_name(one.seeds[0]), one.seeds[0].name), shown(one)) for one in pooled(measured)]
    return narrow_tables(("data", "network"), rows, [ERRORS[0], SEEDS, *ERRORS[1:4], LABEL_FREE[1], TIME, RATIO])


def brief_name(row: Measured) -> str:
    """A row's data as the user calls it, not by its layout; Sintel's passes are told apart."""
    return " ".join([row.data_name, *row.set_name.split()[1:]])


def shown(row: Pooled) -> dict[str, Any]:
    """A row's figures, with its seeds, time and ratio if it has them."""
    more: dict[str, Any] = {"seeds": len(row.seeds) if len(row.seeds) > 1 else None, "ms": row.ms}
    if row.ratio:
        ratio, low, high = row.ratio
        more["ratio"] = f"{ratio:#.3g}" + (f" ({low:#.3g} to {high:#.3g})" if math.isfinite(high) else "")
    return row.figures | {key: value for key, value in more.items() if value is not None}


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
        lines.append("KITTI's layout: EPE and Fl-all are over flow_occ, matched/noc over flow_noc.")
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
                "ms": median_ms(one.results),
                "figures": figures_of(one.results),
                **({"pairs": {pair.name: figures_of([pair]) for pair in one.results}} if per_pair else {}),
            }
            for one in measured
        ],
        "comparison": [compared(one) for one in pooled(measured)],
    }


def compared(row: Pooled) -> dict[str, object]:
    """A row of the table as data. What a row lacks is None, as is an interval without ends."""
    first, (ratio, *interval) = row.seeds[0], row.ratio or (None, 0, math.inf)
    labels = {"set": first.set_name, "data": first.source, "name": first.name, "seeds": len(row.seeds)}
    figures = {"epe": row.figures.get("epe"), "ms": row.ms, "ratio": ratio}
    return labels | figures | {"interval": interval if math.isfinite(interval[1]) else None}
