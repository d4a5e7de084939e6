"""The true EPE of both networks over the time of one distillation.

    python -m benchmarks.long_run CAMERA -o OUT [--minutes 60] [--rounds 2] [--seed 0] [--on SET...]

A camera as for benchmarks.cameras. The run's checkpoints are copied on the way, and measured after its end, so that it
has the machine to itself. Writes OUT/run and OUT/errors.png. A stopped run goes on; a finished one is only measured.
`--on` adds what the run cost on other video: the EPE on labelled sets as a share of DIS's, before and after.
"""

import argparse
import copy
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from pathlib import Path

import numpy as np
from matplotlib.figure import Figure

from benchmarks.cameras import ROWS, _finish
from benchmarks.shares import error, from_frames, pairs_at
from mdflow import Predictor
from mdflow.commands.evaluate import FITS_OF_SETS
from mdflow.data.augment._label_samples import labelling_shrink
from mdflow.data.sample import Sample
from mdflow.evaluation._label_quality import FITS
from mdflow.evaluation._validation import digest_of
from mdflow.networks._sizes import as_flags, at_size, size_of
from mdflow.networks.checkpoint import load_network
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import text_table
from mdflow.system.storage import write_whole
from mdflow.training.runs._resuming import CLOCK, read_note
from mdflow.training.runs.folder import read_checkpoint
from teachers import load

COPIES = 24  # in the whole run
NAMES = {"teacher": "FastFlowNet", "student": "RAFT"}


def _copy_checkpoint(out: Path) -> None:
    """That of the turn at hand, if one is at hand, under the name STAGE-SECONDS."""
    clock = read_note(out / "run" / CLOCK)
    for stage in clock.get("starts", {}).keys() - clock.get("done", {}).keys():
        (out / "copies").mkdir(exist_ok=True)
        with suppress(FileNotFoundError):  # the run is replacing it
            content = (out / "run" / "checkpoints" / f"last_{stage}").read_bytes()
            write_whole(out / "copies" / f"{stage}-{clock['seconds']:08.0f}", content)


def _over_time(out: Path, role: str) -> Iterator[tuple[float, FlowNetwork]]:
    """The seconds and the network, at the size of its result: its start, the copies, and what each turn kept."""
    folder, clock = out / "run" / "checkpoints", read_note(out / "run" / CLOCK)
    network = load_network(out / "run" / f"{role}.safetensors")
    network.load_state_dict(load_network(folder / f"start_{role}.safetensors").state_dict())
    yield 0, network
    for stage in (one for one in clock["done"] if one.endswith(role)):
        yield clock["starts"][stage], network
        for file in sorted(out.glob(f"copies/{stage}-????????")):
            if state := read_checkpoint(file):
                network = copy.deepcopy(network)
                network.load_state_dict(state["average"])
                yield int(file.name.rpartition("-")[2]), network
        network = load_network(folder / f"kept_{stage}.safetensors")
        yield clock["ends"][stage], network
    if not list(clock["done"])[-1].endswith(role):
        yield max(clock["ends"].values()), network


def _curve(out: Path, role: str, pairs: Sequence[Sample], fit: str = "pad") -> list[tuple[float, float]]:
    """The minutes and the EPE; the same weights are measured once."""
    errors, points = dict[bytes, float](), []
    for seconds, network in _over_time(out, role):
        if (digest := digest_of(network)) not in errors:
            errors[digest] = error(from_frames(Predictor(network, fit)), pairs)
        points.append((seconds / 60, errors[digest]))
    return points


def _before_and_after(run: Path) -> dict[str, FlowNetwork]:
    """Start and result of both networks by title, each at the size of either, so that only their weights differ."""
    found = {}
    for role, name in NAMES.items():
        both = [load_network(run / f"{stem}.safetensors") for stem in (f"checkpoints/start_{role}", role)]
        for size in map(size_of, both):
            for when, network in zip(("before", "after"), both, strict=True):
                found[f"{name} {when} {as_flags(size)}".strip()] = at_size(network, size)
    return found


def _table_of_sets(networks: Mapping[str, FlowNetwork], roots: Sequence[Path]) -> str:
    """Their EPE as `mdflow evaluate` gives it, as a share of DIS's."""
    shares = {title: list[float]() for title in networks}
    for root in roots:
        pairs, fit = pairs_at(str(root)), FITS_OF_SETS.get(root.name, "pad")
        yardstick = error(from_frames(Predictor(load("dis"), fit)), pairs)
        for title, network in networks.items():
            shares[title].append(error(from_frames(Predictor(network, fit)), pairs) / yardstick)
    lines = [[title, *(f"{one:.2f}" for one in [*own, np.mean(own)])] for title, own in shares.items()]
    return text_table(["DIS = 1", *(root.name for root in roots), "mean"], lines)


def _draw(curves: Mapping[str, Sequence[tuple[float, float]]], file: Path) -> None:
    """A line of (minutes, EPE) for each name."""
    figure = Figure(figsize=(7, 3.2), layout="constrained")
    axes = figure.subplots()
    for name, points in curves.items():
        axes.plot(*zip(*points, strict=True), marker=".", label=name)
    axes.set(xlabel="minutes", ylabel="true EPE in pixels", xlim=0, ylim=0)
    axes.grid(alpha=0.3)
    axes.legend()
    figure.savefig(file)


def main(words: Sequence[str] | None = None) -> None:
    """Train, print the table and draw it."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("camera", type=Path, metavar="CAMERA")
    parser.add_argument("-o", "--out", type=Path, required=True)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--on", nargs="+", type=Path, default=[], metavar="SET")
    arguments = parser.parse_args(words)
    out, pairs = arguments.out, pairs_at(str(arguments.camera / "test"))
    flags = [f"--{name}={getattr(arguments, name)}" for name in ("minutes", "rounds", "seed")]
    with ThreadPoolExecutor(1) as pool:
        run = pool.submit(_finish, [*ROWS["raft"].split(), arguments.camera / "clips", *flags], out / "run")
        while wait([run], 60 * arguments.minutes / COPIES).not_done:
            _copy_checkpoint(out)
        run.result()
    curves = {name: _curve(out, role, pairs) for role, name in NAMES.items()}
    if (fit := FITS[labelling_shrink(pairs[0].image1)]) != "pad":  # at which it learns and labels
        curves[f"{NAMES['student']}, --fit {fit}"] = _curve(out, "student", pairs, fit)
    _draw(curves, out / "errors.png")
    lines = [[name, f"{minutes:.1f}", f"{epe:.3f}"] for name, points in curves.items() for minutes, epe in points]
    print(text_table(["network", "minutes", "EPE"], lines), flush=True)
    if arguments.on:
        print(_table_of_sets(_before_and_after(out / "run"), arguments.on))


if __name__ == "__main__":
    main()
