"""The error of a network over the hours of a long `distill`: without a refiner, as a share of DIS's.

    python -m benchmarks.hours RUN=MINUTES... --on SET... [--points 4] [--chart FILE]

MINUTES is the processor time that the run took. It must have kept its checkpoints, of which it writes two a minute:
give it `--set keep=1000`. Its last turn is measured. The errors are kept in RUN/hours.json, and not measured again;
the checkpoints can then be deleted. FIRST=MINUTES,SECOND=MINUTES is one curve of two runs in a row.
"""

import argparse
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import numpy as np

from benchmarks.three_scripts import errors, labelled_pairs
from mdflow.data.sample import Sample
from mdflow.networks import create
from mdflow.networks.checkpoint import load_network
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import text_table
from mdflow.training.runs.folder import read_checkpoint


def weights_along(run: Path, points: int) -> Iterator[tuple[int, FlowNetwork]]:
    """The step and the network at the start of a run, and at so many checkpoints at about equal distances."""
    folder = run / "checkpoints"
    last = max((path for path in folder.glob("last_round*") if not path.suffix), default=None)
    if last is None:
        raise SystemExit(f"'{run}' has no checkpoints of a round; give the folder of a run of distill.")
    network = load_network(folder / f"start_{last.name.rpartition('_')[2]}.safetensors").eval()
    yield 0, network
    paths = {state["step"]: path for path in folder.glob(f"{last.name}*") if (state := read_checkpoint(path))}
    steps = np.array(sorted(paths))
    wanted = np.linspace(0, steps[-1], points + 1)[1:]
    for step in np.unique(steps[np.abs(steps - wanted[:, None]).argmin(1)]).tolist():
        state = read_checkpoint(paths[step])
        assert state is not None  # it was read before
        network.load_state_dict(state["average"])
        yield step, network


def errors_along(run: Path, points: int, sets: Mapping[str, list[Sample]]) -> dict[int, list[float]]:
    """The EPE on each set, by step."""
    file, found = run / "hours.json", {}
    kept = json.loads(file.read_text()) if file.exists() else {}
    if kept and not any(run.glob("checkpoints/last_round*")) and all(set(sets) <= set(one) for one in kept.values()):
        return {int(step): [kept[step][name] for name in sets] for step in sorted(kept, key=int)}
    for step, network in weights_along(run, points):
        known = kept.setdefault(str(step), {})
        known |= {name: float(errors(network, [pairs])[0]) for name, pairs in sets.items() if name not in known}
        file.write_text(json.dumps(kept))
        found[step] = [known[name] for name in sets]
    return found


def curve_of(runs: str, points: int, sets: Mapping[str, list[Sample]]) -> dict[float, tuple[int, list[float]]]:
    """The steps so far and the EPE on each set by hours, of RUN=MINUTES or of several with commas between them."""
    curve: dict[float, tuple[int, list[float]]] = {}
    hours, steps = 0.0, 0
    for run, minutes in re.findall(r"(.+?)=([\d.]+)(?:,|$)", runs):
        found, length = errors_along(Path(run), points, sets), float(minutes) / 60
        curve |= {hours + length * (step / max(found)): (steps + step, own) for step, own in found.items()}
        hours, steps = hours + length, steps + max(found)
    if not curve:
        raise SystemExit(f"Expected RUN=MINUTES, such as runs/raft=60, got '{runs}'.")
    return curve


def draw(curves: Mapping[str, Mapping[float, float]], path: Path) -> None:
    """Write the chart of each run's shares by hours."""
    from matplotlib.figure import Figure

    figure = Figure((6.4, 3.6), layout="constrained")
    axes = figure.subplots()
    for name, curve in curves.items():
        axes.plot(list(curve), list(curve.values()), "o-", label=name)
    axes.set(xlabel="hours of one core", ylabel="EPE as a share of DIS's", yscale="log")
    axes.yaxis.set_major_formatter("{x:g}")
    axes.yaxis.set_minor_formatter("{x:g}")
    axes.tick_params("y", which="both", labelsize="small")
    axes.legend(frameon=False)
    axes.grid(alpha=0.3)
    figure.savefig(path, dpi=100)


def main(words: Sequence[str] | None = None) -> None:
    """Print the table, and draw the chart."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs", nargs="+", metavar="RUN=MINUTES")
    parser.add_argument("--on", nargs="+", required=True, metavar="SET", help="labelled sets of other scenes")
    parser.add_argument("--points", type=int, default=4, help="of each run, beside its start")
    parser.add_argument("--chart", type=Path)
    arguments = parser.parse_args(words)
    sets = {source: labelled_pairs(source) for source in arguments.on}
    dis, lines = errors(create("dis"), list(sets.values())), []
    curves: dict[str, dict[float, float]] = {}
    for runs in arguments.runs:
        name = Path(runs.partition("=")[0]).name
        for hours, (step, own) in curve_of(runs, arguments.points, sets).items():
            shares = own / dis
            curves.setdefault(name, {})[hours] = shares.mean()
            lines.append([name, str(step), *(f"{one:.2f}" for one in (hours, *shares)), f"{shares.mean():.3f}"])
    print(text_table(["run", "step", "hours", *(Path(source).name for source in sets), "mean"], lines))
    if arguments.chart:
        draw(curves, arguments.chart)


if __name__ == "__main__":
    main()
