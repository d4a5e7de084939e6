"""Workers start side by side, however large their work is."""

import os
import sys
import time
from pathlib import Path
from typing import Any

import pytest
import torch

from mdflow.data.loader import loaded


class Meeting:
    """A large dataset. While it is unpickled it waits for another worker to get as far; a sample says if one did."""

    def __init__(self, folder: Path, patience: float) -> None:
        self.folder, self.patience = folder, patience

    def __reduce__(self) -> tuple[Any, ...]:
        return meet, (self.folder, self.patience), {"index": bytes(1 << 20)}

    def __getitem__(self, index: int) -> dict[str, torch.Tensor]:
        return {"workers": torch.tensor(vars(self)["workers"]), "bytes": torch.tensor(len(vars(self)["index"]))}


def meet(folder: Path, patience: float) -> Meeting:
    (folder / str(os.getpid())).touch()
    end = time.monotonic() + patience
    while (workers := len(list(folder.iterdir()))) < 2 and time.monotonic() < end:
        time.sleep(0.05)
    vars(meeting := Meeting(folder, patience)).update(workers=workers)
    return meeting


@pytest.mark.skipif(sys.platform == "win32", reason="there a process inherits no open file")
def test_a_worker_does_not_wait_for_the_one_before_it(tmp_path: Path) -> None:
    batches = list(loaded(Meeting(tmp_path, 60), [[0], [1]], workers=2))
    assert [(int(batch["workers"]), int(batch["bytes"])) for (batch,) in batches] == [(2, 1 << 20)] * 2


def test_workers_start_without_room_for_a_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def full() -> None:
        raise OSError("No space left on device")

    monkeypatch.setattr("tempfile.TemporaryFile", full)
    ((batch,),) = loaded(Meeting(tmp_path, 0), [[0]], workers=1)
    assert int(batch["bytes"]) == 1 << 20
