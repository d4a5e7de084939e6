"""The manual's errors are those of the weights and the code that ship."""

import shutil
from pathlib import Path

import pytest

from benchmarks import shipped_errors
from benchmarks.shipped_errors import PAGES, ROOT, SPEEDS, hashes, main, measure, networks, page, read_records
from mdflow.kernels.core_library import has_core

AGAIN = "run python -m benchmarks.shipped_errors {} --on data/room_test pairs/*"
ROOM = ROOT / "data" / "room_test"


@pytest.fixture
def copies(tmp_path, monkeypatch):
    records, *pages = (Path(shutil.copy(file, tmp_path)) for file in (shipped_errors.RECORDS, *PAGES))
    monkeypatch.setattr(shipped_errors, "RECORDS", records)
    monkeypatch.setattr(shipped_errors, "PAGES", pages)


@pytest.mark.parametrize("name", [*SPEEDS, shipped_errors.ALONE, *networks()])
def test_the_errors_are_of_the_shipped_files(name):
    assert read_records().get(name, {}).get("sha256") == hashes(name), AGAIN.format(name)


def test_the_tables_are_made_from_the_records():
    for file in PAGES:
        assert page(file) == file.read_text(encoding="utf-8"), "run python -m benchmarks.shipped_errors"


@pytest.mark.skipif(not has_core(), reason="needs the refiner")
@pytest.mark.parametrize("name", ["fastest", "fast", "balanced", "ladderflow"])
def test_the_code_still_gives_the_recorded_error(name):
    assert measure(name, ROOM) == pytest.approx(read_records()[name]["epe"]["room_test"], rel=0.03), AGAIN.format(name)


def test_errors_on_other_sets_stay_until_the_weights_change(copies, monkeypatch):
    before = read_records()
    main(["zero"])
    assert read_records()["zero"]["epe"] == pytest.approx(before["zero"]["epe"], abs=1e-3)
    monkeypatch.setattr(shipped_errors, "hashes", lambda name: {"file": "new"})
    main(["zero"])
    assert list(read_records()["zero"]["epe"]) == ["room_test"]
    assert "| Sintel clean | 3 | – |" in shipped_errors.PAGES[0].read_text(encoding="utf-8")


@pytest.mark.parametrize(("folder", "words"), [("mine", "not in the table"), ("piv", "8 pairs, not 3")])
def test_other_pairs_are_refused(copies, tmp_path, capsys, folder, words):
    with pytest.raises(SystemExit, match="2"):
        main(["zero", "--on", str(shutil.copytree(ROOM, tmp_path / folder))])
    assert words in capsys.readouterr().err
