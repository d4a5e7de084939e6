"""What may differ when a run is resumed: its machine, pool and paths, a greater length, smaller batches."""

import hashlib
import json
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Any

import numpy as np

from mdflow.data import DATASETS
from mdflow.data.datasets.sources import read_source, split_weight
from mdflow.errors import InputError
from mdflow.system.storage import write_whole

CLOCK, FINGERPRINTS = "checkpoints/clock.json", ".fingerprints.json"
PLAN, DIVISION, LABELS = "plan.yaml", "checkpoints/start_held_out.npz", "label_cache"
PLAN_COPY = "checkpoints/start_plan.yaml"  # stands in for a plan.yaml that was damaged and removed
MACHINE = ("out", "device", "data.workers", "data.reuse", "checkpoint_every")
POOL = "pairs", "renew"  # of a distillation
MEMORY = "batch_size", "augment.crop"  # may be lowered, for a GPU whose memory has run out
STEPS = ("steps", "student_steps", "teacher_steps")
PATHS = ("sources", "held_out", "textures", "init", "label_folder")  # how the keys of such settings end
WORDS = "", "auto", "shipped", "roads", "published", "teacher", "untrained"  # where else a path stands
FILES, BYTES = 16, 1 << 16  # of a folder, and of each file, in a fingerprint


def may_change(key: str, before: dict[str, Any], now: dict[str, Any], run: Path) -> bool:
    """Whether a run can go on with another value of a setting. Keys are flat, as "data.sources"."""
    old, new = before.get(key), now.get(key)
    if key in ("minutes", "rounds") or (key in STEPS and not before.get("minutes")):
        return bool(old and new and new > old)
    if key in MEMORY:
        return bool(np.less_equal(now[key], before[key]).all())
    if key.endswith(PATHS):
        known = read_note(run / FINGERPRINTS).get(key) or fingerprints(old, run)
        found = fingerprints(new, run)
        # Of an older run whose files are gone, nothing is known.
        return len(known) == len(found) and all(one in (other, None) for one, other in zip(known, found, strict=True))
    return key in (*MACHINE, "recipe", "check_labels", "judge") or (key in POOL and "renew" in now)


def note_changes(before: dict[str, Any], now: dict[str, Any], run: Path) -> None:
    """Keep the fingerprints of a run's files, and tell its clock of minutes that were added."""
    if not (run / FINGERPRINTS).exists():
        write_note(run / FINGERPRINTS, {key: fingerprints(now[key], run) for key in now if key.endswith(PATHS)})
    if before.get("minutes") and now["minutes"] > before["minutes"] and (clock := read_note(run / CLOCK)):
        write_note(run / CLOCK, clock | {"added": clock.get("added", 0) + 60 * (now["minutes"] - before["minutes"])})


def fingerprints(sources: list[str] | str | None, run: Path) -> list[str | None]:
    """For each source a hash of its options and its first files, wherever they lie; None if it cannot be read."""
    found: list[str | None] = []
    for source in [sources] if isinstance(sources, str) else sources or []:
        try:
            plain, weight = split_weight(source)
            name, place, options = read_source(plain, frozenset(DATASETS))
            is_word = place.partition(":")[0] in WORDS and not (place and Path(place).exists())
            digest = hashlib.sha256(repr((name, options, weight, is_word and place)).encode())
            for path in [] if is_word else islice(files_in(Path(place).expanduser(), run.resolve()), FILES):
                with path.open("rb") as file:
                    digest.update(b"%d" % path.stat().st_size + file.read(BYTES))
            found.append(digest.hexdigest())
        except OSError, InputError:
            found.append(None)
    return found


def files_in(path: Path, run: Path) -> Iterator[Path]:
    """A file, or those below a folder in order; not hidden ones, nor the run's own."""
    if path.is_file():
        yield path
    elif path.resolve() != run:
        for entry in sorted(path.iterdir()):
            yield from [] if entry.name.startswith(".") else files_in(entry, run)


def read_note(path: Path) -> dict[str, Any]:
    """A small JSON file of a run; empty if there is none."""
    try:
        return dict(json.loads(path.read_bytes())) if path.exists() else {}
    except (ValueError, TypeError) as error:
        raise InputError(f"'{path}' is damaged; remove it, and resume again.") from error


def write_note(path: Path, values: dict[str, Any]) -> None:
    """Write such a file."""
    write_whole(path, json.dumps(values).encode())
