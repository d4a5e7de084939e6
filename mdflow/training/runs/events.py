"""Taking steps out of TensorBoard's files. Its own `purge_step` would also hide those of the other stages."""

import io
from collections.abc import Iterable
from pathlib import Path

from tensorboard.compat.proto.event_pb2 import Event
from tensorboard.summary.writer.record_writer import RecordWriter

from mdflow.system.paths import utf8_name
from mdflow.system.storage import write_whole
from mdflow.training.runs.roles import VALIDATION


def forget_events(files: Iterable[Path], stage: str, step: int) -> None:
    """Remove what a stage logged after `step` steps were done. A loss has the number of its step, which is one less."""
    from tensorboard.backend.event_processing.event_file_loader import RawEventFileLoader  # it may load TensorFlow

    def is_later(record: bytes) -> bool:
        event = Event.FromString(record)
        tags = [one.tag.removeprefix(f"{stage}/") for one in event.summary.value if one.tag.startswith(f"{stage}/")]
        return any(event.step >= step + tag.startswith(("held-out/", "panel", VALIDATION)) for tag in tags)

    for file in files:
        with utf8_name(file) as name:
            records = list(RawEventFileLoader(name).Load())
        if len(kept := [record for record in records if not is_later(record)]) < len(records):
            writer = RecordWriter(content := io.BytesIO())
            for record in kept:
                writer.write(record)
            write_whole(file, content.getvalue())
