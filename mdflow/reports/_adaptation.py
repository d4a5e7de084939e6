"""The report of `adapt`: for each preset whether it has gained, and held-out frames before and after."""

import textwrap
from collections.abc import Sequence

from mdflow.adaptation._result import START, VIDEO, Adaptation, Candidate, chosen, epe_key
from mdflow.data.io import write_image
from mdflow.evaluation._five_frames import DRIFT, PHOTOMETRIC, SCORE
from mdflow.evaluation._reference import MIRRORED, REFERENCE
from mdflow.inference._resolve import resolve
from mdflow.reports import _sections, page, tables
from mdflow.reports.tables import Column

COLUMNS = (
    Column(DRIFT, "drift %", ".1f"),
    Column(PHOTOMETRIC, "photometric", ".3f"),
    Column(SCORE, "score", ".2f"),
    Column(MIRRORED, "disagreement", ".2f"),
)
MEANING = (
    "On held-out frames, without ground truth; lower is better, and none is an estimate of the EPE. Drift: two chained "
    "flows against the one that skips a frame. Photometric: gray levels between frames that are four apart. The score, "
    "their product as a share of the start's, judges the refiner. The network is judged by the disagreement with the "
    "flow on mirrored and shrunk frames, as a share of that before its turn."
)


def report(result: Adaptation, command: str) -> str:
    """Write report.html and before_after.png into the folder of an adaptation; its figures for the terminal."""
    if len(result.candidates) == 1:  # nothing was trained, so its report stays
        return "\n".join(result.starts)
    columns = [*COLUMNS, *(Column(epe_key(root), epe_key(root), ".3f") for root in result.judged)]
    body = [page.command_line(command), *map(page.note, [*result.starts, MEANING])]
    rows: list[tables.Row] = []
    for speed, found in result.speeds.items():
        figures, kept = {one.name: one.figures | {SCORE: share(one, found)} for one in found}, chosen(found)
        rows += [([speed, name], row) for name, row in figures.items()]
        runs = page.note(f"It runs {resolve(speed, checkpoint=result.out).describe()}.")
        body.append(page.section(f"Preset {speed}", runs, _sections.figure_table(figures, columns, found.index(kept))))
        if kept is not found[0] or len(result.speeds) == 1:
            for pairs in result.shown.values():
                body += _sections.pictures(pairs, found[0].network, kept.network)
    first, video = next(iter(result.speeds.values())), result.shown[VIDEO]
    picture, _ = _sections.comparison(video[len(video) // 2], first[0].network, chosen(first).network)
    write_image(result.out / "before_after.png", picture)
    page.write_page(result.out / "report.html", page.page("Flow adapted to your video", outcome(result), body))
    table = tables.figure_table(["preset", "weights"], rows, columns)
    written = f"Wrote {result.out}/speeds, network.safetensors, report.html and before_after.png."
    return f"\n{table}\n\n{textwrap.fill(MEANING, 120)}\n\n{outcome(result)}\n{written}"


def share(candidate: Candidate, found: Sequence[Candidate]) -> float:
    """A score as a share of the start's."""
    return candidate.figures[SCORE] / found[0].figures[SCORE]


def outcome(result: Adaptation) -> str:
    """Which presets have new weights, and whether the plain network has."""
    kept = {speed: chosen(found).name for speed, found in result.speeds.items()}
    gained = ", ".join(f"{speed} ({name})" for speed, name in kept.items() if name != START)
    others = ", ".join(speed for speed, name in kept.items() if name == START)
    presets = f"Adapted: {gained}." + (f" No clear gain from their own turns: {others}." if others else "")
    if not gained:
        presets = "No clear gain on held-out frames: all presets keep the weights that they started from."
    before, after = (one.figures[REFERENCE] for one in result.candidates)
    verdict = "keeps its weights" if result.network is result.candidates[0].network else "is adapted"
    return f"{presets}\nFastFlowNet {verdict}: {before:.3f} px in validation before its turn, {after:.3f} after."
