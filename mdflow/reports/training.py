"""What a training without labels gave: a conclusion, a picture and a small table, and the rest folded away."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

import numpy as np
from torch import Tensor

from mdflow.data.io import read_image, write_image
from mdflow.data.sample import Dataset, Sample
from mdflow.errors import InputError
from mdflow.evaluation.examine import Examiner, shrunk
from mdflow.evaluation.validation import Figures
from mdflow.inference.core.preset import shipped
from mdflow.inference.outputs.visualize import SMALLEST_CAPTION, flow_to_colour, panel, typical_speed
from mdflow.inference.presets import DEFAULT
from mdflow.networks.own import is_code
from mdflow.reports import page, sections
from mdflow.reports.conclusion import ROAD_MISSED, Ending, conclusion, start_and_result
from mdflow.reports.gains import Supervision, gain_table, preset_table
from mdflow.reports.last_table import (
    ON_MOVING,
    Learned,
    columns_of,
    has_presets,
    legend_of,
)
from mdflow.reports.private import pair_name, without_paths
from mdflow.stored.shipped import PRESET_NETWORK
from mdflow.training.judging import surviving
from mdflow.training.runs.history import read_metrics
from mdflow.training.runs.layout import REPORT_PICTURES

HOW_TO_RUN = "Run the command in the folder of the run, with your video in place of VIDEO."
MOVING_MEANING = "The reference blurs small moving things, so only large differences on them count."
TRUTH_MEANING = "Ground truth, where there is a column for it, was used neither for training nor for any choice."
COMPLETED = (
    "Left to right: a frame, its pseudo-labels from the pair alone, what the whole video added, and the completed "
    "pseudo-labels. Orange comes from the ground plane, blue from the frame before and purple from the default "
    "preset; green is fixed to the camera."
)
LIKE_ZERO_FLOW = "not clearly better than zero flow"  # in the remark on a result that finds no motion


def mask_picture(role: str, pair: Sample) -> tuple[np.ndarray, str]:
    """A pair of a network's turn with its pseudo-label and what the mask keeps of it, and a caption."""
    assert pair.flow12 is not None  # it is labelled
    flows = [flow_to_colour(pair.flow12, typical_speed(pair.flow12), kept) for kept in (None, pair.known1)]
    picture = panel([[shrunk(pair.image1), *flows]], [["frame 1", "pseudo-label", "what the mask keeps"]])
    kept = f"the mask keeps {100 * pair.known1.mean():.0f} % of its pixels"
    return picture, f"{pair_name(pair.name)}, from the {role}'s turn; {kept}, and drops the black ones."


@dataclass(frozen=True)
class Report:
    """What a run's report is made of. Its texts may have paths; the page calls each by its entry in `names`."""

    folder: Path
    lead: str
    """What was trained."""
    remarks: Sequence[str]
    networks: Mapping[str, Learned]
    figures: Mapping[str, Figures]
    examiner: Examiner
    """It has made the curves."""
    video: Dataset
    """Held-out pairs, which may have a reference flow."""
    supervision: Supervision
    examples: Sequence[tuple[str, Sample]] = ()
    """A labelled pair of each role."""
    judged: Mapping[str, Dataset] = field(default_factory=dict)
    """Pairs with ground truth, by the name of their set."""
    notes: Sequence[str] = ()
    """Sentences on the true errors."""
    names: dict[str, str] = field(default_factory=dict)

    def write(self) -> str:
        """Write report.html and its pictures; its opening sentences for the terminal, which have the whole paths."""
        role, last = list(self.networks.items())[-1]
        ending, pictures = (
            ending_of(self.folder, role, last, self.remarks),
            page.Pictures(self.folder / REPORT_PICTURES),
        )
        figures = {name: {self.hide(key): row[key] for key in row} for name, row in self.figures.items()}
        flows = sections.flows_of(first := self.video[0], last.resized, last.result)
        body = [page.note(HOW_TO_RUN), pictures.add(*flow_picture(first, flows[ending.is_unchanged :]))]
        body += [*self.tables(figures), *completed_labels(self.folder, pictures)]
        body.append(page.folded("What the run did", *(page.note(self.hide(one)) for one in (self.lead, *self.remarks))))
        body += [page.folded("All figures", *all_figures(figures)), self.curves(), *self.picture_sections(pictures)]
        write_image(self.folder / "before_after.png", sections.comparison(first, flows, estimated=True)[0])
        opening = conclusion(figures, ending._replace(code=self.hide(ending.code)))
        page.write_page(self.folder / "report.html", "Optical flow on unlabelled video", opening, body)
        return conclusion(self.figures, ending._replace(file=str(self.folder / ending.file)))

    def hide(self, text: str) -> str:
        """A text without the user's paths."""
        return without_paths(text, self.names)

    @cached_property
    def unchanged(self) -> list[str]:
        """The roles whose networks have the weights that they started with."""
        return [role for role, one in self.networks.items() if is_unchanged(one)]

    def tables(self, figures: Mapping[str, Figures]) -> list[str]:
        """The first table, and below the presets' the turns of a run that has changed its network."""
        (role, last), notes = list(self.networks.items())[-1], [page.note(self.hide(one)) for one in self.notes]
        turns = gain_table(figures, self.supervision, self.unchanged)
        if not (last.speed and has_presets(figures)):
            return [*turns, *notes]
        if role in self.unchanged:
            return [*preset_table(figures, last.speed, is_changed=False), *notes]
        return [*preset_table(figures, last.speed), *notes, page.folded("What each turn changed", *turns)]

    def curves(self) -> str:
        """The section with the curves; a distillation that has left out every turn has none."""
        stages = read_metrics(self.folder) if (self.folder / "metrics.jsonl").exists() else {}
        if not any(f"{stage}/held-out" in stages for stage in stages):
            return ""
        start = list(self.networks.values())[-1].resized
        return page.folded("Training curves", *sections.charts(stages, self.examiner(start).score))

    def picture_sections(self, pictures: page.Pictures) -> Iterator[str]:
        """The pseudo-labels, and the flow before and after of each network that has changed."""
        masks = (pictures.add(*mask_picture(*one)) for one in self.examples)
        yield page.folded("Pseudo-labels and the confidence mask", *masks)
        *others, (role, last) = self.networks.items()
        for one in (one for other, one in others if other not in self.unchanged):
            flows = sections.flows_of(first := self.video[0], one.start, one.result, one.fit)
            yield page.folded("The student, before and after", pictures.add(*sections.comparison(first, flows, True)))
        if role in self.unchanged:
            return
        shown = [("your video", sections.comparisons(self.video, last.resized, last.result, estimated=True))]
        for name, pairs in self.judged.items():
            with surviving(name):
                shown.append((self.hide(name), sections.comparisons(pairs, last.resized, last.result)))
        for name, own in shown:
            yield page.folded(f"Before and after: {name}", *(pictures.add(*one) for one in own))


def is_unchanged(network: Learned) -> bool:
    """Whether it has the weights that it started with."""
    return are_equal(network.resized.state_dict(), network.result.state_dict())


def ending_of(folder: Path, role: str, network: Learned, remarks: Sequence[str]) -> Ending:
    """What became of the network that the run gives to deploy."""
    before, name = network.resized.state_dict(), str(network.result.description()["network"])
    is_default = bool(network.speed) and are_equal(before, shipped(PRESET_NETWORK).state_dict())
    return Ending(
        file=f"{role}.safetensors",
        is_unchanged=is_unchanged(network),
        was_refused=any(folder.glob(f"checkpoints/refused_*_{role}.safetensors")),
        finds_no_motion=any(LIKE_ZERO_FLOW in remark for remark in remarks),
        misses_road=any(remark.startswith(ROAD_MISSED) for remark in remarks),
        speed=network.speed or DEFAULT,
        from_default=is_default,
        code=name if is_code(name) else "",
    )


def are_equal(one: Mapping[str, Tensor], other: Mapping[str, Tensor]) -> bool:
    """Whether two state dicts have the same weights."""
    return one.keys() == other.keys() and all(one[key].cpu().equal(other[key].cpu()) for key in one)


def flow_picture(pair: Sample, flows: Sequence[np.ndarray]) -> tuple[np.ndarray, str]:
    """A frame with its flow before and after training on one colour scale, or with its one flow; and a caption."""
    scale = max(map(typical_speed, flows))
    row = [shrunk(pair.image1), *(flow_to_colour(flow, scale) for flow in flows)]
    colours = f"The hue is the direction of motion; white is none, and full colour is {scale:.1f} px."
    titles = ["frame", "flow before training", "flow after training"] if len(flows) > 1 else ["frame", "flow"]
    picture = panel([row], [titles], _caption=max(SMALLEST_CAPTION, row[0].shape[1] // 14))
    return picture, f"{pair_name(pair.name)}. {colours}"


def completed_labels(folder: Path, pictures: page.Pictures) -> list[str]:
    """The section with the run folder's picture of completed pseudo-labels, if it has one that can be read."""
    try:
        picture = read_image(folder / "completed.png")
    except InputError:
        return []
    return [page.section("Completed pseudo-labels", pictures.add(picture, COMPLETED))]


def all_figures(figures: Mapping[str, Figures]) -> list[str]:
    """The whole last table, below its legend."""
    has_moving = any(ON_MOVING.key in row for row in figures.values())
    meaning = " ".join([*legend_of(figures), *[MOVING_MEANING] * has_moving, TRUTH_MEANING])
    marked = list(figures).index(start_and_result(figures)[1])
    return [page.note(meaning), sections.figure_table(figures, [*columns_of(figures), ON_MOVING], marked)]
