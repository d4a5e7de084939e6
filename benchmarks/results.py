"""Write the tables and the curves of README.md, docs/results.md and benchmarks/README.md from results.yaml.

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
PAGES = ROOT / "README.md", ROOT / "docs" / "results.md", ROOT / "benchmarks" / "README.md"
MARKED = re.compile(r"(<!-- benchmarks.results: (\w+) -->\n\n)(?:\|.*\n)+(?:\nMeasured at .*\n)?")
HEADLINE = {  # by the names of benchmarks.head
    "DIS": "OpenCV's DIS (medium)",
    "balanced": "`predict`, the default",
    "trained": "five minutes of `distill`",
}
SAMPLES = {"room_test": "sample camera", "drive_test": "sample dashcam"}  # by the folder of their test pairs
DRIVES = {  # by the names of benchmarks.cameras
    "bridge": "lane: bridge",
    "night-road": "lane: night",
    "reflections": "lane: reflections",
    "two-lane": "lane: forest",
    "viaduct": "lane: viaduct",
    "wet": "lane: wet",
    "highway": "lane: highway",
    "kitti": "KITTI odometry",
    "kitti_2015": "KITTI-2015",
}
CAMERAS = DRIVES | {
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
STAGES = {  # by plan
    "stage1": "1. FastFlowNet, unsupervised",
    "student": "2. RAFT, on stage 1's labels",
    "student_labels": "3. FastFlowNet, on RAFT's labels",
    "distillation": "own labels, equal steps",
    "long_distillation": "own labels, equal minutes",
}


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
    """The errors and the times on each sample. Each run has chosen its own input scale."""
    runs = figures.values()
    samples = [f"{SAMPLES.get(run['test'], run['test'])}, {frame_size(run)}" for run in runs]
    yield ["flow by", *samples]
    for name, title in HEADLINE.items():
        yield [title, *(f"{run['epe'][name]:.2f} px in {milliseconds(run, name)} ms" for run in runs)]


def cameras(figures: Figures) -> Rows:
    """The errors on each camera, and the time of its result. The weights for roads are meant for drives alone."""
    yield ["camera", "DIS", "default", "`roads`", "trained", "its time"]
    for name, run in figures.items():
        dis, preset, roads, result = (f"{run['epe'][one]:.2f}" for one in ("DIS", "balanced", "roads", "trained"))
        time = f"{run['time']['trained'][0]:.1f}"
        yield [CAMERAS.get(name, name), dis, preset, roads if name in DRIVES else "", result, time]


def demo(figures: Figures) -> Rows:
    """The errors that `make demo` prints."""
    yield ["", *figures]
    yield ["EPE", *(f"{error:.2f}" for error in figures.values())]


def parts(figures: Figures) -> Rows:
    """What each part of the method gains."""
    yield ["plan", "EPE (range of the seeds)", "ratio (95 % interval)", "the same on KITTI's 22 pairs"]
    for plan, row in figures.items():
        yield [f"`{plan}`", *(with_range(row[key]) for key in ("epe", "ratio", "ratio_on_kitti"))]


def stages(figures: Figures) -> Rows:
    """Where each curve ends. The student is compared with stage 1, and the others with `distillation`."""
    yield ["run", "minutes", "EPE by seed", "ratio (95 % interval)"]
    for plan, title in STAGES.items():
        row, other = figures[plan], "stage 1" if plan == "student" else "equal steps"
        by_seed = ", ".join(f"{run['epe'][max(run['epe'])]:.2f}" for run in row["runs"])
        ratio = f"{with_range(row['ratio'])} of {other}" if "ratio" in row else ""
        yield [title, f"{row['minutes']:.0f}", by_seed, ratio]


TABLES: dict[str, Callable[[Figures], Rows]] = {one.__name__: one for one in (headline, cameras, demo, parts, stages)}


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


def curves(figures: Figures) -> Figure:
    """The error of each run of STAGES over the minutes since stage 1 began."""
    axes = (figure := Figure((7.5, 3.8), layout="constrained")).subplots()
    before = {"stage1": (), "student_labels": ("stage1", "student")}
    for colour, (plan, title) in enumerate(STAGES.items()):
        began = sum(figures[one]["minutes"] for one in before.get(plan, ("stage1",)))
        for number, errors in enumerate(run["epe"] for run in figures[plan]["runs"]):
            minutes = [began + figures[plan]["minutes"] * step / max(errors) for step in errors]
            axes.plot(minutes, list(errors.values()), f"C{colour}.-", linewidth=1, label=None if number else title)
    axes.set(xlabel="minutes of one core", ylabel="EPE in pixels", xlim=0)
    axes.grid(alpha=0.3)
    axes.legend()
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
