"""--speed: what it settles, and that flags which are given win."""

import numpy as np
import pytest
import torch

from mdflow.commands import main
from mdflow.data.io import read_flow, read_image, write_image
from mdflow.inference.outputs.writing import how_long
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import PRESETS
from mdflow.kernels.core_library import has_core
from mdflow.stored.shipped import PRESET_NETWORK
from teachers import WEIGHTS, load


@pytest.fixture
def frames(tmp_path):
    scene = np.random.default_rng(0).integers(0, 256, (64, 70, 3), np.uint8)
    (tmp_path / "frames").mkdir()
    for number in range(3):
        write_image(tmp_path / "frames" / f"{number}.png", np.roll(scene, number, axis=1))
    return str(tmp_path / "frames")


@pytest.mark.parametrize("speed", PRESETS)
@pytest.mark.parametrize("given", [{}, {"review": False}, {"fit": "pad"}, {"size": (64, 128)}], ids=str)
def test_every_speed_has_the_presets_one_network_whatever_else_is_given(speed, given):
    own = load("fastflownet", PRESET_NETWORK).decoder3.conv7.weight
    assert torch.equal(Predictor(speed=speed, **given).network.decoder3.conv7.weight, own)


def test_predict_says_its_speed_and_how_long_it_takes(frames, tmp_path, capsys):
    best = ["predict", frames, "--speed", "best", "--network", "zero"]
    assert main([*best, "-o", str(tmp_path / "refined")]) == 0
    said = capsys.readouterr().out
    assert said.startswith("Preset best: zero, then a variational refinement; --speed fastest, fast or balanced for")
    assert "s a pair" not in said  # two pairs are done before it could be said
    assert main([*best, "--no-refine", "-o", str(tmp_path / "plain")]) == 0
    flows = [read_flow(tmp_path / folder / "flow" / "0.flo")[0] for folder in ("refined", "plain")]
    assert flows[0].any() and not flows[1].any()


def test_a_network_that_is_given_is_taken_as_it_is(frames, tmp_path, capsys):
    assert main(["predict", frames, "--network", "zero", "-o", str(tmp_path / "out")]) == 0
    assert "Preset" not in capsys.readouterr().out
    assert not read_flow(tmp_path / "out" / "flow" / "0.flo")[0].any()


def test_evaluate_compares_speeds(frames, capsys):
    assert main(["evaluate", "--speed", "fast", "--speed", "best", "--data", frames]) == 0
    said = capsys.readouterr().out
    assert said.count(" fast ") == said.count(" best ") == 1
    assert main(["evaluate", "--data", frames]) == 2
    assert "use --network NAME, or --speed" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("seconds", "pairs", "said"),
    [
        (0.2, 4, "0.2 s a pair, so about a second or two"),
        (0.21, 50, "10 seconds for 50"),
        (1.5, 812, "20 minutes"),
        (0.21, None, "0.21 s a pair."),
    ],
)
def test_how_long_in_words(seconds, pairs, said):
    assert said in how_long(seconds, pairs)


@pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")
@pytest.mark.parametrize(("flags", "review"), [([], True), (["--fit", "pad"], True), (["--no-review"], False)])
def test_the_review_can_be_left_out(frames, tmp_path, capsys, flags, review):
    assert main(["predict", frames, "--speed", "fast", *flags, "-o", str(tmp_path / "out")]) == 0
    assert ("candidate fusion" in capsys.readouterr().out) == review
    expected = Predictor(speed="fast", review=review)(*(read_image(f"{frames}/{number}.png") for number in (0, 1)))
    assert np.array_equal(read_flow(tmp_path / "out" / "flow" / "0.flo")[0], expected)


def test_weights_that_are_given_at_fast_are_fastflownets(frames, tmp_path):
    flags = ["--checkpoint", str(WEIGHTS / "older_fastflownet.safetensors")]
    assert main(["predict", frames, "--speed", "fast", *flags, "-o", str(tmp_path / "out")]) == 0
    predict = Predictor(load("fastflownet", "older"), speed="fast", review=has_core())
    expected = predict(*(read_image(f"{frames}/{number}.png") for number in (0, 1)))
    assert np.array_equal(read_flow(tmp_path / "out" / "flow" / "0.flo")[0], expected)
    assert main(["evaluate", "--speed", "fast", *flags, "--data", frames]) == 0


@pytest.mark.parametrize("speed", ["fast", "best"])
@pytest.mark.parametrize(
    ("flags", "keywords"),
    [
        ("--refine", {"refine": True}),
        ("--no-refine", {"refine": False}),
        ("--refine --no-review", {"refine": True, "review": False}),
        ("--size 64x128", {"size": (64, 128)}),
        ("--fit pad", {"fit": "pad"}),
    ],
)
def test_flags_and_keywords_mean_the_same(frames, tmp_path, speed, flags, keywords):
    assert main(["predict", frames, "--speed", speed, *flags.split(), "--to", "1", "-o", str(tmp_path / "out")]) == 0
    expected = Predictor(speed=speed, **keywords)(*(read_image(f"{frames}/{number}.png") for number in (0, 1)))
    assert np.array_equal(read_flow(tmp_path / "out" / "flow" / "0.flo")[0], expected)
