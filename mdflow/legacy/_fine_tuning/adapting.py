"""The report of an adaptation: what was done to which video, what it gave, before and after side by side."""

import textwrap
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from mdflow.data.io import write_image
from mdflow.data.sample import Dataset
from mdflow.evaluation.at_speed import FROM_LABELS
from mdflow.evaluation.quality import CENSUS_OF_UNRELATED
from mdflow.legacy._fine_tuning._other_scenes import OTHER_SCENES
from mdflow.legacy._fine_tuning._result import Adaptation, epe_key
from mdflow.legacy._fine_tuning._selection import Candidate, _forgets, best
from mdflow.legacy._fine_tuning.composed import COMPOSED
from mdflow.legacy._fine_tuning.known_motion import CAMERA, KNOWN
from mdflow.reports import page, tables
from mdflow.reports._sections import (  # noqa: F401 (imported from here too)
    LARGEST_ERROR,
    SHOWN_PAIRS,
    UNEXPLAINED,
    Figures,
    charts,
    comparison,
    figure_table,
    line_of,
    pictures,
    totals,
    unexplained_picture,
)
from mdflow.reports.tables import Column, Row

_MEANING = (
    "Warped frames, camera motion: the video's own frames, moved by a known flow or by a synthetic pan, turn and zoom. "
    "3-frame error: two flows in a row against the one that skips a frame. Other scenes: synthetic ones with "
    "large motion, which stand for all other video."
)
LABEL_FREE = (
    Column("score", "score", ".2f"),
    Column("census", "census", ".2f"),
    Column("consistency", "consistency px", ".2f"),
    Column("visible", "visible %", ".1f"),
    Column(KNOWN, "EPE, warped frames", ".3f"),
    Column(CAMERA, "EPE, camera motion", ".3f"),
    Column(COMPOSED, "3-frame error px", ".3f"),
)
AT_SPEED = (
    Column(FROM_LABELS, "EPE to pseudo-labels", ".3f"),
    *LABEL_FREE[-3:],
    Column(OTHER_SCENES, "EPE, other scenes", ".2f"),
)
LABELLED = (Column("epe", "EPE px", ".2f"), Column("fl", "Fl-all %", ".1f"), Column("score", "score", ".2f"))


@dataclass(frozen=True)
class Account:
    """What a report tells.

    starts: sentences on the weights that the networks started from. candidates: the start first. others: networks
    shown for comparison. curated: one row a clip, as CURATION heads them. judged: for each labelled root the
    figures of the candidates and others, by name. speeds: the candidates of each speed that has weights of its own,
    with their EPE on those roots under `epe_key`.
    """

    command: str
    starts: Sequence[str]
    candidates: Sequence[Candidate]
    others: Sequence[Candidate]
    curated: Sequence[Sequence[str]] = ()
    judged: Mapping[str, Mapping[str, Figures]] = field(default_factory=dict)
    speeds: Mapping[str, Sequence[Candidate]] = field(default_factory=dict)


CURATION = ("video", "frames", "pairs used", "left out")


def _write_outcome(result: Adaptation, command: str) -> str:
    """Write report.html and before_after.png into the folder of an adaptation; its figures for the terminal."""
    account = Account(
        command, result.starts, result.candidates, result.others, result.curated, result.judged, result.speeds
    )
    start, chosen, video = result.candidates[0], best(result.candidates), next(iter(result.shown.values()))
    picture, _ = comparison(video[len(video) // 2], start.network, chosen.network)
    write_image(result.out / "before_after.png", picture)
    write_report(result.out / "report.html", account, result.folders, result.shown)
    rows = [([one.name], one.figures) for one in (*result.others, *result.candidates)]
    parts = ["\nOn your video, without ground truth (lower is better, except for the visible share):"]
    parts += [tables.figure_table(["network"], rows, LABEL_FREE)]
    if result.speeds:
        parts += ["The presets:", tables.figure_table(["preset", "network"], speed_rows(account), AT_SPEED)]
    before, after = start.figures["score"], chosen.figures["score"]
    lines = [f"The result is '{chosen.name}': label-free score {before:.2f} at the start, {after:.2f} now."]
    if FROM_LABELS in start.figures:
        parts += [textwrap.fill(_MEANING, 120)]
        lines += [lead(start, chosen)]
    lines += [*speed_leads(account), f"Wrote {result.out}/network.safetensors, report.html and before_after.png."]
    return "\n\n".join([*parts, "\n".join(lines)])


def write_report(path: Path, account: Account, folders: Sequence[Path], shown: Mapping[str, Dataset]) -> None:
    """Write the page; `folders` are the stages' run folders in order, `shown` the datasets whose pairs are pictured."""
    start, result = account.candidates[0], best(account.candidates)
    body = [
        page.command_line(account.command),
        *map(page.note, account.starts),
        page.section("Figures", *figure_sections(account)),
        *(
            [page.section("The presets", *speed_sections(account, next(iter(shown.values()))))]
            if account.speeds
            else []
        ),
        page.section("Training curves", *charts(folders, start.figures["score"])),
        *(
            page.section(f"Before and after: {name}", *pictures(dataset, start.network, result.network))
            for name, dataset in shown.items()
        ),
    ]
    if account.curated:
        body.append(page.section("Curation", page.table(CURATION, account.curated)))
    page.write_page(path, page.page("Flow adapted to your video", lead(start, result), body))


def lead(start: Candidate, result: Candidate) -> str:
    """The outcome in one sentence."""
    if FROM_LABELS in start.figures:
        return labels_lead(f"The network {start.network.name}", start, result)
    before, after = start.figures["score"], result.figures["score"]
    if result is start:
        return f"Training did not improve the label-free score ({before:.2f}), so the original weights are kept."
    gain = 100 * (before - after) / before
    return f"The label-free score fell from {before:.2f} to {after:.2f}, by {gain:.0f} %: {result.name}."


def figure_sections(account: Account) -> list[str]:
    """The label-free table, and one for each labelled root; the result is marked."""
    everyone = [*account.others, *account.candidates]
    marked = len(account.others) + list(account.candidates).index(best(account.candidates))
    figures = {one.name: one.figures for one in everyone}
    parts = [
        page.note(
            "On your video, without ground truth. Lower is better, except for the visible share. The score is the "
            f"census distance; an occluded pixel counts as {CENSUS_OF_UNRELATED:g}. Consistency: between forward and "
            f"backward flow. {_MEANING} The marked row is the result."
        ),
        figure_table(figures, LABEL_FREE, marked),
    ]
    for root, found in account.judged.items():
        parts += [page.note(f"Evaluated on {root}, which was not used for training or selection:")]
        parts += [figure_table({one.name: found[one.name] for one in everyone}, LABELLED, marked)]
    return parts


def speed_rows(account: Account) -> list[Row]:
    """The figures of each candidate of each speed."""
    return [([speed, one.name], one.figures) for speed, found in account.speeds.items() for one in found]


def speed_leads(account: Account) -> list[str]:
    """The outcome for each preset."""
    return [
        labels_lead(f"Preset {speed}", found[0], best(found, FROM_LABELS), "shipped") + _forgotten(found)
        for speed, found in account.speeds.items()
    ]


def _forgotten(found: Sequence[Candidate]) -> str:
    """A further sentence where the trained weights were refused for their loss on other scenes."""
    if len(found) < 2 or not _forgets(found[1], found[0]):
        return ""
    loss = 100 * (found[1].figures[OTHER_SCENES] / found[0].figures[OTHER_SCENES] - 1)
    return f" The trained weights lose {loss:.1f} % on other scenes; for this video alone, --set never_worse=false."


def labels_lead(who: str, start: Candidate, result: Candidate, first: str = "original") -> str:
    """What came of learning labels, in one sentence; `first` is a word for the weights of the start."""
    if result is start:
        return f"{who} keeps the {first} weights: the adapted ones did not pass validation."
    before, after = (one.figures[FROM_LABELS] for one in (start, result))
    return f"{who} takes '{result.name}': EPE to the pseudo-labels {before:.3f} px at the start, {after:.3f} now."


def speed_sections(account: Account, footage: Dataset) -> list[str]:
    """For each speed its outcome, its table with the result marked, and one pair if it has changed."""
    columns = [*AT_SPEED, *(Column(epe_key(root), epe_key(root), ".3f") for root in account.judged)]
    parts = [
        page.note(
            "LadderFlow and the refiner, as predict runs them with this folder as its --checkpoint. Pseudo-labels "
            "are no ground truth; of a long video these are of pairs that LadderFlow was not trained on."
        )
    ]
    for sentence, found in zip(speed_leads(account), account.speeds.values(), strict=True):
        result = best(found, FROM_LABELS)
        parts += [
            page.note(sentence),
            figure_table({one.name: one.figures for one in found}, columns, list(found).index(result)),
        ]
        if result is not found[0]:
            parts.append(page.picture(*comparison(footage[len(footage) // 2], found[0].network, result.network)))
    return parts
