"""What a training without labels gave: a page with the last table, curves and pictures."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from mdflow.data.io import write_image
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation._validation import Figures
from mdflow.evaluation.examine import Examiner, shrunk
from mdflow.inference.outputs.visualize import flow_to_colour, panel, typical_speed
from mdflow.networks.network import FlowNetwork
from mdflow.reports import _sections, page
from mdflow.reports._last_table import ON_MOVING, Learned, columns_of, legend_of, true_errors
from mdflow.training.runs.history import read_metrics

MOVING_MEANING = "The reference blurs small moving things, so only large differences on them count."
TRUTH_MEANING = "Ground truth, where there is a column for it, was used neither for training nor for any choice."


def label_free_figures(
    networks: Mapping[str, Learned], examiner: Examiner, judges: Mapping[str, Dataset], binning: int = 1
) -> dict[str, Figures]:
    """The last table of a run without a reference flow: each network's label-free score and EPE, before and after."""
    rows = dict[str, FlowNetwork]()
    for role, one in networks.items():
        rows |= {f"{role} at the start": one.start, role: one.result}
    return {
        name: {"score": examiner(one).score} | true_errors(judges, one, "pad", binning) for name, one in rows.items()
    }


def mask_picture(role: str, pair: Sample) -> str:
    """A pair that a network has learned from: its pseudo-label, and what the mask keeps of it."""
    assert pair.flow12 is not None  # it is labelled
    flows = [flow_to_colour(pair.flow12, typical_speed(pair.flow12), kept) for kept in (None, pair.known1)]
    picture = panel([[shrunk(pair.image1), *flows]], [["frame 1", "pseudo-label", "what the mask keeps"]])
    kept = f"the mask keeps {100 * pair.known1.mean():.0f} % of its pixels"
    return page.picture(picture, f"The {role} has learned from {pair.name}; {kept}, and drops the black ones.")


def write_report(
    folder: Path,
    lead: str,
    remarks: Sequence[str],
    networks: Mapping[str, Learned],
    figures: Mapping[str, Figures],
    examiner: Examiner,
    shown: Mapping[str, Dataset],
    examples: Sequence[tuple[str, Sample]],
) -> None:
    """Write report.html and before_after.png. `examiner` has made the curves; the first set `shown` is the video."""
    (*others, last), pairs = networks.values(), next(iter(shown.values()))
    columns = [*columns_of(figures), ON_MOVING]
    first, marked = pairs[0], sum("--option" not in name for name in figures) - 1
    has_moving = any(ON_MOVING.key in row for row in figures.values())
    meaning = " ".join([*legend_of(figures), *[MOVING_MEANING] * has_moving, TRUTH_MEANING])
    body = [
        *map(page.note, remarks),
        page.section("Figures", page.note(meaning), _sections.figure_table(figures, columns, marked)),
    ]
    stages = read_metrics(folder) if (folder / "metrics.jsonl").exists() else {}
    if any(f"{stage}/held-out" in stages for stage in stages):  # a distillation may have left out every turn
        body.append(page.section("Training curves", *_sections.charts([folder], examiner(last.resized).score)))
    if examples:
        body.append(page.section("Pseudo-labels and the confidence mask", *(mask_picture(*one) for one in examples)))
    for student in others:
        picture = page.picture(*_sections.comparison(first, *student))
        body.append(page.section("The student, before and after", picture))
    for name, dataset in shown.items():
        body.append(page.section(f"Before and after: {name}", *_sections.pictures(dataset, last.resized, last.result)))
    write_image(folder / "before_after.png", _sections.comparison(first, last.resized, last.result)[0])
    page.write_page(folder / "report.html", page.page("Flow learned from unlabelled video", lead, body))
