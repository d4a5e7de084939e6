import subprocess
import sys

import cv2
import numpy as np
import pytest

from mdflow.commands import main
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.io import read_flow, write_image
from mdflow.inference.outputs.results import VideoFile


def noise(*shape: int, kind: type = np.uint8) -> np.ndarray:
    return np.random.default_rng(0).integers(0, np.iinfo(kind).max + 1, shape, kind)


def test_a_pair_gives_a_flow_file_and_a_picture(tmp_path, capsys):
    for name in ("a", "b"):
        write_image(tmp_path / f"{name}.png", noise(33, 47, 3))
    paths = [str(tmp_path / f"{name}.png") for name in ("a", "b")]
    assert main(["predict", "--network", "zero", *paths, "-o", str(tmp_path / "out")]) == 0
    assert "Wrote the flow of 1 pair(s)" in capsys.readouterr().out
    flow, _ = read_flow(tmp_path / "out" / "flow" / "a.flo")
    assert flow.shape == (33, 47, 2)
    assert (tmp_path / "out" / "colour" / "a.png").exists()


def test_a_video_gives_flow_files_and_videos(tmp_path):
    video = VideoFile(tmp_path / "clip.mp4", 25)
    for _ in range(3):
        video.write("", noise(32, 48, 3))
    video.close()
    command = ["predict", "--network", "zero", str(tmp_path / "clip.mp4"), "--both", "--format", "png"]
    assert main([*command, "-o", str(tmp_path / "out")]) == 0
    found = {path.name for path in (tmp_path / "out").glob("[!.]*")}
    folders = {"flow", "flow_backward", "occlusion1", "occlusion2"}
    assert found == folders | {"colour.mp4", "colour_backward.mp4", "figure.mp4"}
    assert sorted(path.name for path in (tmp_path / "out" / "flow").iterdir()) == ["000000.png", "000001.png"]


def test_frames_can_become_a_video(tmp_path):
    frames = tmp_path / "frames"
    frames.mkdir()
    for number in range(3):
        write_image(frames / f"{number}.png", noise(20, 30, 3))
    command = ["predict", "--network", "zero", str(frames), "--pictures", "mp4", "--format", "none"]
    assert main([*command, "-o", str(tmp_path / "out")]) == 0
    assert [path.name for path in (tmp_path / "out").glob("[!.]*")] == ["colour.mp4"]


def test_overwriting_is_asked_for(tmp_path, capsys):
    for name in ("a", "b"):
        write_image(tmp_path / f"{name}.png", noise(20, 30, 3))
    paths = [str(tmp_path / f"{name}.png") for name in ("a", "b")]
    command = ["predict", "--network", "zero", *paths, "-o", str(tmp_path / "out")]
    assert main(command) == 0
    (tmp_path / "out" / "flow" / "a.flo").write_bytes(b"mine")
    assert main(command) == 2
    assert "--overwrite" in capsys.readouterr().err
    assert (tmp_path / "out" / "flow" / "a.flo").read_bytes() == b"mine"
    assert main([*command, "--overwrite"]) == 2  # a changed file is the user's
    (tmp_path / "out" / "flow" / "a.flo").unlink()
    assert main([*command, "--overwrite"]) == 0
    assert (tmp_path / "out" / "flow" / "a.flo").read_bytes() != b"mine"


@pytest.mark.parametrize(
    "pixels",
    [noise(21, 35), noise(21, 35, 4), noise(21, 35, 3, kind=np.uint16), noise(5, 3, 3), noise(1, 1, 3)],
    ids=["gray", "alpha", "16 bit", "below the stride", "one pixel"],
)
def test_unusual_images_work(tmp_path, pixels):
    for name in ("a", "b"):
        cv2.imwrite(str(tmp_path / f"{name}.png"), pixels)
    paths = [str(tmp_path / f"{name}.png") for name in ("a", "b")]
    command = ["predict", "--network", "fastflownet", "--checkpoint", "untrained", *paths]
    assert main([*command, "-o", str(tmp_path / "out")]) == 0
    flow, _ = read_flow(tmp_path / "out" / "flow" / "a.flo")
    assert flow.shape == (*pixels.shape[:2], 2)
    assert np.isfinite(flow).all()


def test_weights_may_be_named_with_the_network_and_the_network_left_out(tmp_path):
    for number, name in enumerate("ab"):
        write_image(tmp_path / f"{name}.png", np.roll(noise(64, 64, 3), number, axis=1))
    command = ["predict", str(tmp_path / "a.png"), str(tmp_path / "b.png"), "--option", "fine_iterations=0", "-o"]
    flows = []
    ways = [["--network", "fastflownet=untrained"], ["--checkpoint", "untrained"], ["--network", "fastflownet"], []]
    for number, way in enumerate(ways):
        assert main([*command, str(tmp_path / str(number)), *way]) == 0
        flows.append(read_flow(tmp_path / str(number) / "flow" / "a.flo")[0])
    assert np.array_equal(flows[0], flows[1])
    assert np.array_equal(flows[2], flows[3])
    assert not np.array_equal(flows[0], flows[2])


def test_fine_iterations_can_be_left_out(tmp_path):
    sample = Synthetic(length=1, size=(128, 192), motion=(1.0, 4.0), seed=11, texture_count=8)[0]
    for name, image in (("a", sample.image1), ("b", sample.image2)):
        write_image(tmp_path / f"{name}.png", image)
    command = ["predict", "--network", "fastflownet=older", str(tmp_path / "a.png"), str(tmp_path / "b.png"), "-o"]
    assert main([*command, str(tmp_path / "fine")]) == 0
    assert main([*command, str(tmp_path / "plain"), "--option", "fine_iterations=0"]) == 0
    flows = [read_flow(tmp_path / folder / "flow" / "a.flo")[0] for folder in ("plain", "fine")]
    errors = [np.linalg.norm(flow - sample.flow12, axis=-1).mean() for flow in flows]
    assert errors[1] < 0.95 * errors[0]


@pytest.mark.parametrize("out", ["results.v2", "threshold_0.5/", "2024.01.05", "opened_in_finder"])
def test_a_folder_for_results_may_have_a_dot_or_a_hidden_file(tmp_path, monkeypatch, out):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "opened_in_finder").mkdir()
    (tmp_path / "opened_in_finder" / ".DS_Store").touch()
    for name in ("a", "b"):
        write_image(f"{name}.png", noise(20, 30, 3))
    assert main(["predict", "--network", "zero", "a.png", "b.png", "-o", out]) == 0
    assert (tmp_path / out / "flow" / "a.flo").exists()


def test_a_tilde_behind_an_equals_sign_is_the_home_folder(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.chdir(tmp_path)
    for name in ("a", "b"):
        write_image(f"{name}.png", noise(20, 30, 3))
    assert main(["predict", "--network", "zero", "a.png", "b.png", "--out=~/flow"]) == 0
    assert (tmp_path / "home" / "flow" / "flow" / "a.flo").exists() and not (tmp_path / "~").exists()


def test_confidence_is_written_as_gray_pictures(tmp_path):
    for name in ("a", "b"):
        write_image(tmp_path / f"{name}.png", noise(33, 47, 3))
    paths = [str(tmp_path / f"{name}.png") for name in ("a", "b")]
    command = ["predict", "--network", "dis", *paths, "--confidence"]
    assert main([*command, "-o", str(tmp_path / "one")]) == 0
    assert {path.name for path in (tmp_path / "one").glob("[!.]*")} == {"flow", "colour", "confidence"}
    assert cv2.imread(str(tmp_path / "one" / "confidence" / "a.png"), cv2.IMREAD_UNCHANGED).shape == (33, 47)
    assert main([*command, "--both", "-o", str(tmp_path / "two")]) == 0
    assert (tmp_path / "two" / "confidence_backward" / "a.png").exists()


def test_a_film_comes_through_a_pipe(tmp_path):
    """As from `ffmpeg -f yuv4mpegpipe - | mdflow predict - -o out`; results that need the whole film are refused."""
    frames = b"".join(b"FRAME\n" + noise(32 * 48 * 3).tobytes() for _ in range(4))
    command = [sys.executable, "-m", "mdflow", "predict", "-", "--network", "zero", "-o", str(tmp_path / "out")]
    film = b"YUV4MPEG2 W48 H32 F25:1 Ip A1:1 C444\n" + frames
    assert "flow of 3 pair(s)" in subprocess.run(command, input=film, capture_output=True).stdout.decode()
    assert {path.name for path in (tmp_path / "out" / "flow").iterdir()} == {f"00000{n}.flo" for n in range(3)}
    refused = subprocess.run([*command, "--format", "tif"], input=film, capture_output=True)
    assert refused.returncode == 2 and b"needs the whole video" in refused.stderr


def test_results_of_other_footage_may_lie_beside(tmp_path, capsys):
    for name in ("a", "b", "c"):
        write_image(tmp_path / f"{name}.png", noise(20, 30, 3))
    out = ["-o", str(tmp_path / "out"), "--network", "zero"]
    assert main(["predict", str(tmp_path / "a.png"), str(tmp_path / "b.png"), *out]) == 0
    assert main(["predict", str(tmp_path / "b.png"), str(tmp_path / "c.png"), *out]) == 0
    assert {path.name for path in (tmp_path / "out" / "flow").iterdir()} == {"a.flo", "b.flo"}
    (tmp_path / "out" / "notes.txt").write_text("mine")
    assert main(["predict", str(tmp_path / "c.png"), str(tmp_path / "a.png"), *out]) == 2
    assert "is not empty" in capsys.readouterr().err


@pytest.mark.parametrize("flags", [["--pictures", "mp4"], ["--format", "tif"]])
def test_one_file_of_all_pairs_is_not_replaced_by_that_of_other_footage(tmp_path, capsys, flags):
    for name in ("a", "b", "c", "d"):
        write_image(tmp_path / f"{name}.png", noise(20, 30, 3))
    command = ["--network", "zero", "-o", str(tmp_path / "out"), *flags]
    assert main(["predict", str(tmp_path / "a.png"), str(tmp_path / "b.png"), *command]) == 0
    assert main(["predict", str(tmp_path / "c.png"), str(tmp_path / "d.png"), *command]) == 2
    assert "is not empty" in capsys.readouterr().err


def test_a_film_from_a_pipe_replaces_no_results(tmp_path, monkeypatch, capsys):
    (tmp_path / "out" / "flow").mkdir(parents=True)
    (tmp_path / "out" / "flow" / "000000.flo").write_bytes(b"mine")
    frames = b"".join(b"FRAME\n" + noise(3, 16, 16).tobytes() for _ in range(2))
    (tmp_path / "film.y4m").write_bytes(b"YUV4MPEG2 W16 H16 F25:1 Ip A1:1 C444\n" + frames)
    with (tmp_path / "film.y4m").open("rb") as pipe:
        monkeypatch.setattr("sys.stdin", pipe)
        assert main(["predict", "--network", "zero", "-", "-o", str(tmp_path / "out")]) == 2
    assert "was not written by mdflow" in capsys.readouterr().err
    assert (tmp_path / "out" / "flow" / "000000.flo").read_bytes() == b"mine"
