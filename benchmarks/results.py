"""Write the tables and the curves of the README and the manual from results.yaml.

    python -m benchmarks.results

The file has each table's figures, with the commit and the machine that they were measured on. The flag `--record` of
a benchmark stores them there. Those of `demo` are what `make demo` prints.
"""

import argparse
import re
import subprocess
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import yaml
from matplotlib.figure import Figure

from benchmarks.timing import machine

Figures = dict[str, Any]
Rows = Iterator[list[str]]

ROOT = Path(__file__).parents[1]
RECORDS, CURVES = Path(__file__).with_suffix(".yaml"), ROOT / "benchmarks" / "three_stages.png"
PAGES = ROOT / "README.md", ROOT / "docs" / "results.md", ROOT / "docs" / "method.md", ROOT / "benchmarks" / "README.md"
MARKED = re.compile(r"(<!-- benchmarks.results: (\w+) -->\n\n)(?:\|.*\n)+(?:\nMeasured at .*\n)?")
HEADLINE = {  # by the names of benchmarks.head
    "DIS": "OpenCV's DIS (medium)",
    "balanced": "`predict`, the default",
    "fast": "`--speed fast`",
    "trained": "`fast` after five minutes of `distill`",
}
SAMPLES = {"room_test": "sample camera", "drive_test": "sample dashcam"}  # by the folder of their test pairs
CAMERAS = {  # by the names of benchmarks.cameras
    "bridge": "dashcam: bridge",
    "night-road": "dashcam: night",
    "reflections": "dashcam: reflections",
    "two-lane": "dashcam: forest",
    "viaduct": "dashcam: viaduct",
    "wet": "dashcam: wet",
    "highway": "dashcam: highway",
    "kitti": "KITTI odometry",
    "kitti_2015": "KITTI-2015",
    "tum": "hand-held (TUM)",
    "snow": "snowfall",
    "facade": "pan, 1080p",
    "icl": "office (ICL-NUIM) †",
    "tartanair": "flight (TartanAir) †",
    "sintel_clean": "film (Sintel clean) †",
    "sintel_final": "film (Sintel final) †",
    "heavy_rain": "heavy rain †",
    "night": "night †",
    "fixed": "small things, fixed camera †",
    "fixed_night": "the same at night †",
}
IN_PRESETS = "kitti_2015", "sintel_clean", "sintel_final"  # the table of the presets has their untrained errors
STAGES = {  # by the rows of benchmarks.three_stages
    "stage1": "1. FastFlowNet, unsupervised",
    "doubled": "stage 1 for twice the steps",
    "stage2": "2. RAFT, on stage 1's labels",
    "stage3": "3. FastFlowNet, on RAFT's labels",
    "own_labels": "baseline: its own labels",
    "unsupervised": "baseline: the unsupervised loss",
    "paper": "stage 3 by `paper`, a tenth of the steps",
    "DIS": "DIS",
}
RIVALS = "own_labels", "unsupervised", "paper"  # they go on from stage 1, as stage 3 does
# The run that has to end before another can begin.
AFTER = dict.fromkeys(("stage2", "own_labels", "unsupervised"), "stage1") | dict.fromkeys(("stage3", "paper"), "stage2")


def read_records() -> Figures:
    """Each table's `commit`, `machine` and `figures`."""
    return yaml.safe_load(RECORDS.read_text(encoding="utf-8"))


def record(name: str, figures: Figures) -> None:
    """Replace a table's figures by those of this commit and machine."""
    commit = subprocess.check_output(["git", "rev-parse", "--short", "HEAD"], cwd=ROOT, encoding="utf-8").strip()
    records = read_records() | {name: {"commit": commit, "machine": machine(), "figures": figures}}
    text = yaml.safe_dump(records, sort_keys=False, default_flow_style=None, width=120)
    RECORDS.write_text(f"# The manual's results. After a change, run: python -m benchmarks.results\n{text}", "utf-8")


def with_range(values: Sequence[float]) -> str:
    """A figure, and in brackets the two ends that may follow it."""
    return f"{values[0]:g}" if len(set(values)) == 1 else "{:.2f} ({:.2f} to {:.2f})".format(*values)


def frame_size(run: Figures) -> str:
    """The width and height of the frames that a run was measured on."""
    return "{1}×{0}".format(*run["frame"])


def milliseconds(run: Figures, method: str) -> str:
    """A method's time for a pair: its median share of DIS's time, times DIS's milliseconds."""
    return f"{run['dis_ms'] * run['time'][method][0]:.0f}"


def headline(figures: Figures) -> Rows:
    """The errors and the times on each sample."""
    runs = figures.values()
    samples = [f"{SAMPLES.get(run['test'], run['test'])}, {frame_size(run)}" for run in runs]
    yield ["flow by", *samples]
    for name, title in HEADLINE.items():
        yield [title, *(f"{run['epe'][name]:.2f} px in {milliseconds(run, name)} ms" for run in runs)]


def cameras(figures: Figures) -> Rows:
    """The errors on each camera, and the result's as a share of the default's."""
    yield ["camera", "DIS", "default", "trained", "ratio"]
    for name, run in figures.items():
        (camera, _, speed), epe = name.rpartition(" "), run["epe"]
        untrained = ("below" if camera in IN_PRESETS else f"{epe[one]:.2f}" for one in ("DIS", "balanced"))
        title = CAMERAS.get(camera, camera) + f", `{speed}`" * (speed != "balanced")
        yield [title, *untrained, f"{epe['trained']:.2f}", f"{epe['trained'] / epe['balanced']:.2f}"]


def demo(figures: Figures) -> Rows:
    """The errors that `make demo` prints."""
    yield ["", *figures]
    yield ["EPE", *(f"{error:.2f}" for error in figures.values())]


def stages(figures: Figures) -> Rows:
    """Where each run ends. A ratio below 1 is a gain."""
    yield ["run", "hours", *figures["stage1"]["epe"], "ratio to stage 1", "stage 3's ratio to it"]
    for name, row in figures.items():
        hours = f"{row['hours']:.2f}" if "hours" in row else ""
        ratios = [with_range(row[key]) if key in row else "" for key in ("ratio", "ratio_of_stage3")]
        yield [STAGES[name], hours, *(f"{one:.2f}" for one in row["epe"].values()), *ratios]


TABLES: dict[str, Callable[[Figures], Rows]] = {one.__name__: one for one in (headline, cameras, demo, stages)}


def table(name: str) -> str:
    """One of TABLES as Markdown, with its commit and processor below it."""
    found = read_records()[name]
    titles, *rows = TABLES[name](found["figures"])
    first, *others = (f"| {' | '.join(row)} |\n" for row in (titles, *rows))
    source = f"\nMeasured at commit `{found['commit']}` ({found['machine'].partition(',')[0]}).\n"
    return "".join([first, "|---" * len(titles) + "|\n", *others, source])


def page(file: Path) -> str:
    """A page with the tables of the records."""
    return MARKED.sub(lambda found: found[1] + table(found[2]), file.read_text(encoding="utf-8"))


def hours_until(row: str, figures: Figures) -> float:
    """The hours of a run and of the runs that it needs."""
    return float(figures[row]["hours"] + (hours_until(AFTER[row], figures) if row in AFTER else 0))


def curves(figures: Figures) -> Figure:
    """The ratio to stage 1 at the end of each run, over all the hours that it needs, joined to the run before it."""
    figure = Figure((8, 3.8), layout="constrained")
    axes = figure.subplots()
    for row in (row for row in figures if row != "DIS"):
        hours, (ratio, low, high) = hours_until(row, figures), figures[row]["ratio"]
        colour, label = f"C{list(STAGES).index(row)}", STAGES[row].replace("`", "")
        axes.errorbar(hours, ratio, [[ratio - low], [high - ratio]], fmt="o", color=colour, elinewidth=0.8, label=label)
        if before := AFTER.get(row):
            axes.plot([hours_until(before, figures), hours], [figures[before]["ratio"][0], ratio], "--", color=colour)
    axes.set(xlabel="hours of one core, with the earlier stages", ylabel="EPE as a ratio to stage 1", xlim=0)
    axes.grid(alpha=0.3)
    axes.legend(fontsize="small")
    return figure


def main(words: Sequence[str] | None = None) -> None:
    """Write the pages and the picture."""
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args(words)
    for file in PAGES:
        file.write_text(page(file), encoding="utf-8")
    figures = read_records()["stages"]["figures"]
    curves(figures).savefig(CURVES, dpi=110, metadata={"Description": yaml.safe_dump(figures)})


if __name__ == "__main__":
    main()
