"""Every interface that takes a checkpoint gives the flow of `predict --checkpoint`, or says how far from it it is."""

import json
import re
from contextlib import chdir
from pathlib import Path

import numpy as np
import pytest
from own_refiner import with_plan

import mdflow
from mdflow import DenseFlow, InputError, Predictor, read_flow, write_flow, write_image
from mdflow.commands import main
from mdflow.demo_page.viewing import estimate
from mdflow.inference.refiner.plans import PLANS, weights_of
from mdflow.kernels.core_library import has_core
from mdflow.networks.checkpoint import save_network
from mdflow.networks.sizes import in_preset
from mdflow.ops.arrays import length
from mdflow.stored.trained_for import TrainedFor
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
SAMPLE = mdflow.open_dataset(Path(__file__).parents[2] / "data" / "room_test")[0]
PAIR = [np.ascontiguousarray(image[:128, :192]) for image in (SAMPLE.image1, SAMPLE.image2)]
RESULT, PLAIN, ADAPTED, FOLDER = "result.safetensors", "plain.safetensors", "adapted.safetensors", "adapted"


@pytest.fixture(scope="module", autouse=True)
def among_checkpoints(tmp_path_factory):
    """A result for `fast`, a network without a preset, and an adapted refiner, as a file and in a run's folder."""
    with chdir(tmp_path_factory.mktemp("checkpoints")):
        Path(FOLDER, "speeds").mkdir(parents=True)
        network = load("fastflownet", "older", shrink=2, fine_iterations=0, head=True)
        save_network(Path(RESULT), in_preset(network, TrainedFor("fast", fusion=False)))
        for file in (PLAIN, f"{FOLDER}/network.safetensors"):
            save_network(Path(file), network)
        ladder = load("ladderflow")
        ladder._refiners = {"balanced": with_plan(PLANS["balanced"], weights_of("balanced"))}
        for file in (ADAPTED, f"{FOLDER}/speeds/balanced.safetensors"):
            save_network(Path(file), ladder)
        Path("pair").mkdir()
        for number, image in enumerate(PAIR):
            write_image(f"pair/{number}.png", image)
        yield


def predicted(*flags):
    assert main(["predict", "pair", "-o", "out", "--overwrite", *flags]) == 0
    return read_flow(next(Path("out/flow").glob("*.flo")))[0]


def on_desk(*flags, upload=None):
    """The flow of the first choice of `mdflow demo`, or of an uploaded file."""
    desks = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("mdflow.commands.demo.serve", lambda desk, *_: desks.append(desk))
        assert main(["demo", *flags]) == 0
    return estimate(desks[0].bring(Path(upload))[1] if upload else next(iter(desks[0].networks.values())), *PAIR).flow12


def on_static_page(*flags):
    """The flow of the first choice of a static page, by the file that the browser gets."""
    assert main(["demo", "--static", "page", "--overwrite", *flags]) == 0
    first = json.loads(Path("page/networks.json").read_text())[0]
    return Predictor(speed=first.get("preset"), checkpoint=f"page/{first.get('weights', 'presets.mdflow')}")(*PAIR)


def exported(*flags):
    assert main(["export", "-o", "mine.mdflow", "--overwrite", "--data", "pair", *flags]) == 0
    return Predictor(checkpoint="mine.mdflow")(*PAIR)


def in_application(call):
    """The flow of the predictor that a function or a command of the applications opens."""
    opened, original = [], Predictor.__init__

    def note(predictor, *given, **named):
        original(predictor, *given, **named)
        opened.append(predictor)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Predictor, "__init__", note)
        call()
    return opened[0](*PAIR)


def by_command(line):
    return lambda file: in_application(lambda: main([*line.split(), "--overwrite", "--checkpoint", file]))


BY_CHECKPOINT = {
    "Predictor": lambda file: Predictor(checkpoint=file)(*PAIR),
    "both": lambda file: Predictor(checkpoint=file).both(*PAIR).flow12,
    "video": lambda file: next(Predictor(checkpoint=file).video(PAIR)).flow,
    "DenseFlow": lambda file: DenseFlow(checkpoint=file).calc(*(image[..., ::-1] for image in PAIR), None),
    "track()": lambda file: in_application(lambda: mdflow.track(PAIR, np.float32([[50, 50]]), checkpoint=file)),
    "interpolate()": lambda file: in_application(lambda: mdflow.interpolate(*PAIR, checkpoint=file)),
    "track": by_command("track pair --grid 64 -o tracks"),
    "interpolate": by_command("interpolate pair -o between.mp4"),
    "demo": lambda file: on_desk("--checkpoint", file),
    "demo --static": lambda file: on_static_page("--checkpoint", file),
    "export": lambda file: exported("--checkpoint", file),
}
BY_NAME = {
    "predict --network": lambda file: predicted("--network", f"fastflownet={file}"),
    "teachers.load": lambda file: Predictor(load("fastflownet", file))(*PAIR),
    "demo --network": lambda file: on_desk("--network", f"fastflownet={file}"),
    "upload": lambda file: on_desk("--network", "zero", upload=file),
    "demo --static --network": lambda file: on_static_page("--network", f"fastflownet={file}"),
    "export --network": lambda file: exported("--network", f"fastflownet={file}"),
}
WAYS = [(way, file) for way in BY_CHECKPOINT | BY_NAME for file in (RESULT, PLAIN)]
WAYS += [(way, file) for way in ("Predictor", "DenseFlow", "track()", "demo") for file in (ADAPTED, FOLDER)]


@pytest.mark.parametrize(("way", "file"), WAYS)
def test_an_interface_gives_the_flow_of_predict(way, file):
    assert length((BY_CHECKPOINT | BY_NAME)[way](file) - predicted("--checkpoint", file)).max() < 0.01


def test_the_forms_differ_by_more_than_that():
    flows = [predicted("--checkpoint", RESULT, *flags) for flags in ([], ["--speed", "balanced"])]
    assert all(length(flows[0] - other).max() > 0.2 for other in (flows[1], predicted("--checkpoint", PLAIN)))


@pytest.mark.parametrize("flags", [f"--checkpoint {RESULT}", f"--network fastflownet={RESULT}"])
def test_evaluate_measures_the_flow_of_predict_and_names_its_preset(flags, tmp_path, capsys):
    for number, image in enumerate(PAIR):
        write_image(tmp_path / f"{number}.png", image)
    write_flow(tmp_path / "0.flo", truth := predicted("--checkpoint", RESULT))
    words = ["evaluate", "--data", str(tmp_path), "--brief", "mine", "--json", "figures.json", "--overwrite"]
    assert main([*words, *flags.split()]) == 0
    assert json.loads(Path("figures.json").read_text())["results"][0]["figures"]["epe"] < 1e-3
    said = re.search(r"mine runs in the preset fast, .* EPE of ([\d.]+) px", capsys.readouterr().out)
    alone = Predictor(load("fastflownet", RESULT, head=False))(*PAIR)
    assert float(said[1]) == pytest.approx(length(alone - truth).mean(), abs=0.01)


def said_distance(capsys):
    return float(re.search(r"flow is ([\d.]+) px on average from .* preset fast", capsys.readouterr().out)[1])


@pytest.mark.parametrize(
    "flags", ["--option fine_iterations=1", "--option coarse_passes=1", "--fit half", "--no-review", "--speed best"]
)
def test_predict_says_how_far_a_flag_moves_the_flow(flags, capsys):
    usual = predicted("--checkpoint", RESULT)
    assert "first pair" not in capsys.readouterr().out
    changed = predicted("--checkpoint", RESULT, *flags.split())
    assert said_distance(capsys) == pytest.approx(length(changed - usual).mean(), abs=0.006)


@pytest.mark.parametrize("weights", [["--checkpoint", RESULT], []], ids=["result", "default"])
@pytest.mark.parametrize("flags", ["--option coarse_passes=1", "--fit half"])
def test_coarse_passes_and_a_fit_keep_the_preset(weights, flags, capsys):
    predicted(*weights, *flags.split())
    assert f"Preset {'fast' if weights else 'balanced'}: " in capsys.readouterr().out


def test_coarse_passes_act_within_the_preset():
    one, none = (predicted("--checkpoint", RESULT, "--option", f"coarse_passes={count}") for count in (1, 0))
    assert length(one - none).max() > 0.01


@pytest.mark.parametrize("flags", ["--option fine_iterations=1", "--speed balanced"])
def test_export_says_how_far_its_file_is_from_the_preset(flags, capsys):
    apart = length(exported("--checkpoint", RESULT, *flags.split()) - Predictor(checkpoint=RESULT)(*PAIR)).mean()
    assert said_distance(capsys) == pytest.approx(apart, abs=0.006)


@pytest.mark.slow
def test_an_onnx_file_says_its_distance_from_the_preset_and_refuses_what_it_cannot_follow(capsys):
    pytest.importorskip("onnxruntime")
    assert main(["export", "--speed", "fast", "--size", "128x192", "--data", "pair", "-o", "fast.onnx"]) == 0
    said = said_distance(capsys)
    assert said == pytest.approx(
        length(predicted("--onnx", "fast.onnx") - predicted("--speed", "fast")).mean(), abs=0.006
    )
    for flags in ("--background moving", "--speed best"):
        assert main(["predict", "pair", "--onnx", "fast.onnx", "-o", "refused", *flags.split()]) == 2
    with pytest.raises(InputError, match="runs as it was exported"):
        DenseFlow(onnx="fast.onnx", background="moving")


@pytest.mark.parametrize(
    "given", [{"review": False}, {"refine": False}, {"checkpoint": PLAIN}, {"checkpoint": "mine.mdflow"}], ids=str
)
def test_a_moving_background_is_refused_where_it_would_be_held_still(given):
    exported("--checkpoint", PLAIN)
    with pytest.raises(InputError, match="A moving background needs the stages of a preset"):
        Predictor(background="moving", **given)


@pytest.mark.parametrize("setting", ["refiner=false", "teacher.options.head=false", "teacher.options.shrink=1"])
def test_distill_refuses_a_speed_that_it_cannot_train_for(setting, capsys):
    assert main(["distill", "--data", "pair", "--speed", "fast", "--dry-run", "--set", setting]) == 2
    assert f"With {setting} the teacher cannot be trained for the preset fast" in capsys.readouterr().err


def test_distill_warns_if_the_size_of_a_turn_leaves_the_preset(capsys):
    flags = "--data pair --speed fast --dry-run --set teacher_turn.size.shrink=1 --set reference_flow=false"
    assert main(["distill", *flags.split()]) == 0
    assert "the teacher is not trained for the preset fast" in capsys.readouterr().err
