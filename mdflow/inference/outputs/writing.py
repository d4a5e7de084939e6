"""`mdflow predict` of one footage. A predictor is a mdflow.Predictor, or an exported file that is called as one."""

import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from tqdm import tqdm

from mdflow.data.datasets.folders import entries
from mdflow.data.reading.footage import Footage
from mdflow.errors import InputError
from mdflow.inference.outputs.cut_marks import CUTS, CutMarks
from mdflow.inference.outputs.disk import DiskUse, input_files, require_empty_folder
from mdflow.inference.outputs.formats import GRAY, MOTION, STACK, Outputs, open_results
from mdflow.inference.outputs.gray_flow import require_within_bound
from mdflow.inference.stream import stream_of
from mdflow.ops.directions import BOTH_WAYS, CONFIDENCES, JudgedDirections
from mdflow.system.ownership import Layout, OutputFolder, own_folder
from mdflow.system.storage import with_ending

CLIPS = "clips.jsonl"  # among the results of many clips: the settings, and a line for each clip that is finished
PREDICTIONS = Layout("predict", taken=("flow/[!.]*", "colour/[!.]*", "colour.mp4", CLIPS))
BESIDE = Layout("predict")  # for results that join those in a folder
RESULTS = {
    "flow",
    "colour",
    "occlusion1",
    "occlusion2",
    "confidence",
    "figure",
    "flow_backward",
    "colour_backward",
    CUTS,
}


def write_footage(
    footage: Footage, predictor: Any, outputs: Outputs, out: Path, overwrite: bool, job: Mapping[str, object]
) -> int:
    """Write the results of the chosen pairs into `out`, and return their number. `job` is that of `own_folder`."""
    layout = BESIDE if not overwrite and _goes_beside(footage, out) else PREDICTIONS
    with own_folder(out, layout, overwrite, job, input_files(footage)) as folder:
        if not _goes_beside(footage, out):
            require_empty_folder(out, overwrite)
        return write_pairs(footage, predictor, outputs, folder)


def write_pairs(
    footage: Footage,
    predictor: Any,
    outputs: Outputs,
    folder: OutputFolder,
    later: float = 0,
    outer: Sequence[OutputFolder] = (),
) -> int:
    """The same into an open folder. `later` and `outer` are those of DiskUse, for a clip among many."""
    for note in footage.notes:
        tqdm.write(note)
    disk = DiskUse(folder, outputs.format, outputs.both, footage.pair_count, later, outer)
    if outputs.format != STACK:  # whose planes all have one size
        footage._on_other_size = lambda fault: tqdm.write(f"Warning: {fault}, so that pair is left out.", sys.stderr)
    with open_results(footage, folder.path, outputs) as results:
        count = _predict(footage, predictor, results, disk, outputs)
    if not count and not footage.unreadable:
        raise InputError(f"{footage.source} has no pair of frames of the same size; crop or resize them.")
    for sentence in footage.unreadable:
        tqdm.write(f"Left out: {sentence}")
    return count


def _predict(footage: Footage, predictor: Any, results: Any, disk: DiskUse, outputs: Outputs) -> int:
    both, confidence = outputs.both or outputs.format == MOTION, outputs.confidence
    ways, sure = BOTH_WAYS if both else BOTH_WAYS[:1], CONFIDENCES[: 1 + both] if confidence else []
    count, start, stream, cuts = 0, 0.0, stream_of(predictor), CutMarks(footage, disk.folder.path)
    for name, image1, image2 in tqdm(footage.pairs(), total=footage.pair_count, unit="pair", leave=False):
        pair = stream(image1, image2, *ways[1:], *sure)
        if outputs.format == GRAY and outputs.bound is None:
            require_within_bound(f"'{name}' of {footage.source}", pair.flow, has_begun=count > 0)
        if not count:
            disk.before_first_pair(image1[..., 0].size)
        if pair.is_cut:  # before the flow, which a stop would otherwise leave without its mark
            cuts.write(name)
        if both:
            found = JudgedDirections.of_core([*map(pair.output, ways)], image1, image2)
            results.write_both(name, image1, image2, found)
        else:
            results.write_forward(name, pair.flow)
        if confidence:
            results.write_confidence(name, *map(pair.output, sure))
        count += 1
        if count == 1:  # which also made ready what the others find
            disk.folder.require_free(_later_files(disk.folder, name, footage))
            disk.after_first_pair(image1[..., 0].size)
            start = time.perf_counter()
        elif count == 2 and footage.pair_count != 2:
            tqdm.write(how_long(time.perf_counter() - start, footage.pair_count) + disk.in_words())
    cuts.sum_up(count)
    return count


def _later_files(folder: OutputFolder, first: str, footage: Footage) -> Iterator[Path]:
    """The files that a footage's pairs will get, by those that the pair with the name `first` has got."""
    for file in sorted(folder.new):
        kind, _, rest = file.partition("/")
        if rest == first + (suffix := Path(file).suffix):
            yield from (with_ending(folder.path / kind / name, suffix) for name in footage.names[:-1])
        elif file.endswith("_00001.jpg"):
            numbers = range(footage.pair_count or 0)
            yield from (folder.path / file.replace("00001", f"{number + 1:05d}") for number in numbers)


def _goes_beside(footage: Footage, out: Path) -> bool:
    """Whether a folder has results of other footage alone, a file a pair, of which this one's would replace none."""
    kinds = entries(out)
    if not kinds or not all(kind.is_dir() and kind.name in RESULTS for kind in kinds):
        return False
    written = {path.relative_to(kind).with_suffix("").as_posix() for kind in kinds for path in kind.rglob("*.*")}
    # A pipe does not know the names of its frames before they come.
    return bool(footage.names) and written.isdisjoint(footage.names)


def how_long(seconds: float, pairs: int | None) -> str:
    """How long the footage will take, by what one pair took; None: so many that nobody knows."""
    if pairs is None:
        return f"{seconds:.2g} s a pair."
    whole = seconds * pairs
    total = f"{whole / 60:.0f} minutes" if whole >= 120 else f"{whole:.0f} seconds" if whole >= 2 else "a second or two"
    return f"{seconds:.2g} s a pair, so about {total} for {pairs} pairs."
