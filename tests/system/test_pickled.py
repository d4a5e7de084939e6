"""The archives that torch.save writes."""

import io
from pathlib import Path

import pytest
import torch

from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.system.pickled import read_pickled

PATH = Path("net.pth")
SAVED = {"weight": torch.arange(64.0), "epoch": 77}


def archive() -> bytes:
    torch.save(SAVED, file := io.BytesIO())
    return file.getvalue()


def test_no_changed_byte_changes_what_is_read():
    content, refused = archive(), 0
    for place in range(len(content)):
        try:
            found = read_pickled(content[:place] + bytes([content[place] ^ 1]) + content[place + 1 :], PATH)
        except InputError as error:
            refused += "damaged" in str(error)
        else:
            torch.testing.assert_close(found, SAVED, rtol=0, atol=0)
    assert refused > SAVED["weight"].nbytes


def test_an_archive_that_was_saved_without_checksums_opens():
    with torch.utils.serialization.config.patch("save.compute_crc32", False):
        content = archive()
    torch.testing.assert_close(read_pickled(content, PATH), SAVED)


@pytest.mark.parametrize("is_wrapped", [False, True])
def test_a_state_dict_names_its_network_as_a_checkpoint(tmp_path, is_wrapped):
    network = create("raft_small", iterations=6)
    saved = {"model": torch.nn.DataParallel(network).state_dict(), "epoch": 3} if is_wrapped else network.state_dict()
    torch.save(saved, tmp_path / "mine.pth")
    opened = Predictor(checkpoint=tmp_path / "mine.pth").network
    assert opened.description() == network.description()
    torch.testing.assert_close(opened.state_dict(), network.cpu().state_dict())
