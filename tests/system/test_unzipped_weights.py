"""Weights in the format of torch.save before PyTorch 1.6, in which several authors published theirs."""

import io
from pathlib import Path

import pytest
import torch

from mdflow.errors import InputError
from mdflow.system.pickled import read_pickled
from mdflow.system.unzipped_weights import TYPES, tensor_in

PATH = Path("old.pth")


def unzipped(content) -> bytes:
    torch.save(content, file := io.BytesIO(), _use_new_zipfile_serialization=False)
    return file.getvalue()


class Reduced:
    def __init__(self, *reduced):
        self.reduced = reduced

    def __reduce__(self):
        return self.reduced


def test_tensors_of_each_type_views_and_a_state_dicts_metadata_come_back():
    whole, state = torch.arange(24.0).view(4, 6), torch.nn.BatchNorm2d(3).state_dict()
    saved = {name: whole.to(dtype) for name, dtype in TYPES.items()}
    saved |= {"view": whole[1:, ::2].T, "empty": torch.ones(0), "own": torch.nn.Parameter(-whole), "state": state}
    found = read_pickled(unzipped(saved | {"epoch": 7}), PATH)
    assert found.pop("epoch") == 7 and found["state"]._metadata == state._metadata
    torch.testing.assert_close(found, saved, rtol=0, atol=0)


def test_code_is_refused_and_not_run(tmp_path):
    with pytest.raises(InputError, match="never executed"):
        read_pickled(unzipped(Reduced(Path.touch, (tmp_path / "ran",))), PATH)
    assert not any(tmp_path.iterdir())


def test_the_state_of_a_tensor_cannot_be_set():
    resized = Reduced(*torch.ones(2).__reduce_ex__(2), (torch.ones(1), 0, (99,), (1,)))
    with pytest.raises(InputError, match="never executed"):
        read_pickled(unzipped(resized), PATH)


def test_a_file_that_is_cut_off_anywhere_is_refused():
    content = unzipped({"weight": torch.ones(3), "bias": torch.ones(2)})
    for end in range(len(content)):
        with pytest.raises(InputError, match="damaged"):
            read_pickled(content[:end], PATH)


def test_no_memory_is_taken_for_values_that_the_file_cannot_have(monkeypatch):
    content, asked = unzipped(torch.ones(100_000))[:1000], []
    monkeypatch.setattr(torch, "empty", lambda *shape, **_: asked.append(shape))
    with pytest.raises(InputError, match="damaged"):
        read_pickled(content, PATH)
    assert not asked


def test_a_tensor_cannot_reach_beyond_its_storage():
    with pytest.raises(RuntimeError, match="out of bounds"):
        tensor_in(torch.ones(4), 1, (4,), (1,))
