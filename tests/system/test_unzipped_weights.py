"""Weights in the format of torch.save before PyTorch 1.6, in which several authors published theirs."""

import io
import pickle
import tracemalloc
from collections import Counter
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


def test_the_plain_values_of_a_training_come_back():
    saved = [Counter([100, 150]), torch.Size([2, 3]), torch.device("cuda", 1), torch.bfloat16, torch.uint16, 1j]
    saved += [{1, 2}, set(), frozenset("a"), b"\x00\xff", b"", bytearray(b"\xfe"), bytearray()]
    for protocol in (2, 5):
        torch.save(saved, file := io.BytesIO(), pickle_protocol=protocol, _use_new_zipfile_serialization=False)
        found = read_pickled(file.getvalue(), PATH)
        assert found == saved and list(map(type, found)) == list(map(type, saved))


def test_negated_and_conjugated_views_and_tensors_with_attributes_keep_their_values():
    values, noted = torch.tensor([1 + 2j, 3 - 4j]), [torch.ones(2), torch.nn.Parameter(torch.ones(3))]
    for one in noted:
        one.note = "any"
    found = read_pickled(unzipped([values.conj(), torch._neg_view(torch.tensor([2.0, -4.0])), *noted]), PATH)
    assert [one.tolist() for one in found] == [[1 - 2j, 3 + 4j], [-2, 4], [1, 1], [1, 1, 1]]


@pytest.mark.parametrize(
    "content",
    [
        b"\x80\x05" + pickle.BYTEARRAY8 + (10**8).to_bytes(8, "little"),
        unzipped(Reduced(bytearray, (10**8,))),
        unzipped(Reduced(bytes, (10**8,))),
        unzipped(Reduced(set, (torch.ones(1).expand(10**5),))),
    ],
    ids=["opcode", "bytearray", "bytes", "set"],
)
def test_no_memory_is_taken_for_a_length_that_is_only_stated(content):
    tracemalloc.start()
    try:
        with pytest.raises(InputError, match="damaged"):
            read_pickled(content, PATH)
        assert tracemalloc.get_traced_memory()[1] < 10**6
    finally:
        tracemalloc.stop()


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
