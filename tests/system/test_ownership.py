"""Whole files, and folders that know what mdflow wrote."""

import errno
import json
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from pathlib import Path

import pytest

from mdflow.errors import InputError
from mdflow.system.ownership import Layout, OutputFolder, own_file, own_folder
from mdflow.system.storage import make_folder, whole_file, with_ending, write_whole
from mdflow.system.text import as_cell

LAYOUT = Layout("test")


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def command(*names, overwrite=False, job="job", layout=LAYOUT, stop=None):
    with own_folder(Path("out"), layout, overwrite, {"job": job}):
        for name in names:
            make_folder(Path("out", name).parent)
            write_whole(Path("out", name), job.encode())
        if stop:
            raise stop


def files(folder="out"):
    found = (file for file in Path(folder).rglob("[!.]*") if file.is_file())
    return {file.relative_to(folder).as_posix(): file.read_text() for file in found}


def test_the_earlier_file_stays_until_the_new_one_has_passed_its_check():
    (path := Path("net")).write_text("old")
    path.chmod(0o600)
    with pytest.raises(InputError, match="differs"), whole_file(path) as partial:
        partial.write_text("bad")
        raise InputError("differs")
    assert list(Path().iterdir()) == [path] and path.read_text() == "old"
    write_whole(path, b"new")
    assert path.read_text() == "new" and path.stat().st_mode & 0o777 == 0o600


def test_a_named_link_stays_a_link_and_a_pipe_a_pipe():
    Path("link").symlink_to("real")
    write_whole(Path("link"), b"new")
    assert Path("link").is_symlink() and Path("real").read_text() == "new"
    os.mkfifo("pipe")
    with ThreadPoolExecutor(1) as reader, own_file(Path("pipe"), overwrite=False):
        read = reader.submit(Path("pipe").read_bytes)
        write_whole(Path("pipe"), b"figures")
        assert read.result() == b"figures"


def test_overwriting_removes_what_mdflow_wrote_and_nothing_else():
    command("flow/0", "flow/1", "both/0")
    command("weights", layout=Layout("other"))
    Path("out/flow/truth").write_text("mine")
    command("flow/0", overwrite=True, job="new")
    assert files() == {"flow/0": "new", "flow/truth": "mine", "weights": "job"} and not Path("out/both").exists()


def test_a_name_that_mdflow_has_given_up_is_the_users_again():
    command("0", "1")
    command("0", overwrite=True)
    Path("out/1").write_text("mine")
    with pytest.raises(InputError, match="'out/1' was not written by mdflow"):
        command("0", "1", overwrite=True)
    assert files()["1"] == "mine"


@pytest.mark.parametrize(("text", "later"), [("JOB", 1000), ("longer", 0)], ids=["time", "size"])
def test_a_file_that_has_changed_is_the_users(text, later):
    command("0", "1")
    time = (file := Path("out/1")).stat().st_mtime_ns
    file.write_text(text)
    os.utime(file, ns=(time, time + later))
    with pytest.raises(InputError, match="'out/1' was not written by mdflow"):
        command("0", "1", overwrite=True, job="new")
    assert files() == {"0": "job", "1": text}
    command("2", overwrite=True)
    assert files() == {"1": text, "2": "job"}


def test_a_record_without_sizes_and_times_proves_nothing():
    Path("out").mkdir()
    for name in "012345":
        Path("out", name).write_text("old")
    Path("out/.mdflow-test").write_text("\n".join(json.dumps([name, "."]) for name in "012345"))
    with pytest.raises(InputError, match=r"'out/0' was not .* \(likewise 'out/1', 'out/2', 'out/3' and 2 more\)"):
        command("0", overwrite=True, layout=Layout("test", taken=("[0-9]",)))
    assert files() == dict.fromkeys("012345", "old")


@pytest.mark.parametrize("overwrite", [True, False], ids=["finished", "stopped"])
def test_earlier_results_come_back_after_a_refusal_and_are_still_ours(overwrite):
    with suppress(KeyboardInterrupt):
        command("flow/0", "flow/1", stop=None if overwrite else KeyboardInterrupt)
    before = {file: file.stat().st_mtime_ns for file in Path("out").rglob("[!.]*") if file.is_file()}
    with pytest.raises(InputError, match="no room"):
        command("flow/0", "other/0", overwrite=overwrite, stop=InputError("no room"))
    assert before == {file: file.stat().st_mtime_ns for file in Path("out").rglob("[!.]*") if file.is_file()}
    command("2", overwrite=overwrite)
    assert sorted(one.name for one in Path("out").iterdir()) == [".mdflow-test", "2"]


def test_what_a_killed_command_has_hidden_is_removed():
    command("0")
    folder = OutputFolder(Path("out"), LAYOUT)
    folder.replace(folder.files(), [])
    write_whole(Path("out/1"), b"new")
    folder.close()
    command("2", overwrite=True)
    assert sorted(one.name for one in Path("out").iterdir()) == [".mdflow-test", "2"]


def test_two_results_do_not_get_one_name():
    with pytest.raises(InputError, match="Two results would be written to 'out/0'"):
        command("0", "0")


def test_a_file_and_its_folder_have_no_two_writers():
    def write_file():
        with own_file(Path("out/0"), True):
            return True

    with ThreadPoolExecutor(1) as other:
        with OutputFolder(Path("out"), LAYOUT), pytest.raises(InputError, match="'out' is in use"):
            other.submit(write_file).result()
        with own_file(Path("out/0"), True), pytest.raises(InputError, match="'out/0' is in use"):
            other.submit(command, "0").result()
        with own_file(Path("out/1"), True):
            assert other.submit(write_file).result()


@pytest.mark.parametrize(
    ("number", "said"), [(errno.ESTALE, "is in use"), (errno.EIO, "Cannot write"), (errno.ENOLCK, "")]
)
def test_only_a_file_system_without_locks_goes_without_one(number, said, monkeypatch):
    def refuse(*_):
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr("fcntl.flock", refuse)
    with pytest.raises(InputError, match=said) if said else nullcontext():
        command("0")


def test_only_a_stopped_job_of_the_same_words_makes_way():
    command("earlier", job="earlier")
    with pytest.raises(KeyboardInterrupt):
        command("0", "1", stop=KeyboardInterrupt)
    command(job="another")
    assert files().keys() == {"earlier", "0", "1"}
    command("0")
    command()  # it has ended this time
    assert files().keys() == {"earlier", "0"}


def test_links_lead_to_no_file_of_the_user():
    command("flow/0", "picture")
    Path("out/flow").rename("moved")
    Path("moved/0").write_text("mine")
    Path("out/flow").symlink_to("../moved")
    Path("out/picture").unlink()
    Path("out/picture").symlink_to("../moved/0")
    with pytest.raises(InputError, match="'out/picture' was not written by mdflow"):
        command("picture", overwrite=True)
    command("other", overwrite=True)
    assert files("moved") == {"0": "mine"} and Path("out/picture").is_symlink()


def test_a_folder_may_be_a_link_to_another_disk():
    Path("out").mkdir()
    Path("disk").mkdir()
    Path("out/flow").symlink_to("../disk")
    command("flow/0", "flow/1")
    command("flow/0", overwrite=True)
    assert files("disk").keys() == {"0"}


def test_a_damaged_record_names_nothing_outside_its_folder():
    command("0")
    Path("mine").write_text("mine")
    stamp = str(Path.cwd()), 4, Path("mine").stat().st_mtime_ns
    lines = [["../mine", *stamp], [str(Path("mine").absolute()), *stamp], ["0", [], {}, 1], 3]
    with Path("out/.mdflow-test").open("a") as record:
        record.write("".join(f"\n{json.dumps(line)}" for line in lines) + '\n["hal')
    command("1", overwrite=True)
    command("2", overwrite=True)
    assert Path("mine").exists() and files().keys() == {"2"}


@pytest.mark.parametrize("own", [lambda: OutputFolder(Path("out"), LAYOUT), lambda: own_file(Path("out"), True)])
def test_an_output_has_one_writer(own):
    def write():
        with own():
            return True

    with ThreadPoolExecutor(1) as other:
        with own(), pytest.raises(InputError, match="'out' is in use by another command"):
            other.submit(write).result()
        assert other.submit(write).result() and not list(Path().rglob(".*"))


def test_names_that_are_cut_stay_apart():
    names = {with_ending(Path("ä" * 125 + end), ".json").name for end in ("ab", "ac")}
    assert len(names) == 2 and all(len(name.encode()) <= 255 and name.endswith(".json") for name in names)


def test_a_cell_is_no_formula():
    assert [as_cell(text) for text in ("=1+1", " @cmd", "-2+3", "-12", "tail")] == [
        "'=1+1",
        "' @cmd",
        "'-2+3",
        "-12",
        "tail",
    ]


def fail_renames(monkeypatch, number, fails):
    replace = Path.replace

    def failing(source, target):
        if fails(source, target):
            raise OSError(number, os.strerror(number))
        return replace(source, target)

    monkeypatch.setattr(Path, "replace", failing)


@pytest.mark.parametrize("fate", ["refused", "finished", "killed"])
def test_earlier_results_on_another_disk_are_kept_until_the_end(fate, monkeypatch):
    make_folder(Path("out")), make_folder(Path("disk"))
    Path("out/flow").symlink_to("../disk")
    command("flow/0", "flow/1", job="old")
    fail_renames(monkeypatch, errno.EXDEV, lambda source, target: ("flow" in source.parts) != ("flow" in target.parts))
    if fate == "refused":
        with pytest.raises(InputError, match="no room"):
            command("flow/0", overwrite=True, stop=InputError("no room"))
        assert {one.name: one.read_text() for one in Path("disk").iterdir()} == {"0": "old", "1": "old"}
    if fate == "killed":
        folder = OutputFolder(Path("out"), LAYOUT)
        folder.replace(folder.files(), [])
        write_whole(Path("out/flow/0"), b"new")
        assert folder.size() == len(b"new")
        folder.close()
    command("flow/2", overwrite=True)
    assert [one.name for one in Path("disk").iterdir()] == ["2"]


@pytest.mark.parametrize("written", [(), ("0",)])
@pytest.mark.parametrize("stuck", ["1", "record"])
def test_a_failed_rename_deletes_nothing(stuck, written, monkeypatch):
    command("0", "1", "2", job="old")
    with monkeypatch.context() as patch, pytest.raises(InputError, match="Cannot write"):
        fail_renames(patch, errno.EIO, lambda source, _: source.name == stuck)
        command(*written, overwrite=True)
    assert files() == dict.fromkeys("012", "old")
    command("3", overwrite=True)  # they are still in the record
    assert files().keys() == {"3"}
