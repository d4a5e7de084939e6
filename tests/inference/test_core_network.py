"""FastFlowNet and its head in the core, against PyTorch: from a Predictor, and as an exported file."""

import copy
import os
import shutil
import struct
import sys
import zlib
from pathlib import Path

import cv2
import numpy as np
import pytest
import torch
from noisy import panning

from mdflow import InputError, Predictor, read_flow, read_image
from mdflow.commands import main
from mdflow.inference.core.choice import exported_plan
from mdflow.inference.core.plan import packed
from mdflow.inference.matching import behind_ladderflow
from mdflow.inference.predictor import image_tensor
from mdflow.kernels.core_library import has_core, library, open_context
from mdflow.networks.checkpoint import save_network
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
RECORDED = Path(__file__).parents[2] / "core" / "tests" / "recorded"
PAIR = [read_image(RECORDED / name) for name in ("1.ppm", "2.ppm")]
# In pixels. A head amplifies rounding: 1e-5 is usual, but the sanitizers' build with -O1 has had 6e-4.
WITH_HEAD = 2e-3 if "-fsanitize" in os.environ.get("CXX", "") else 5e-4


def result(**options):
    return load("fastflownet", "older", **{"shrink": 2, "fine_iterations": 0, "head": True} | options)


def by_pytorch(network, pair):
    return Predictor(network)(*map(image_tensor, pair))[0].permute(1, 2, 0).numpy()


def assert_alike(network, *pairs):
    context, limit = open_context(packed({"own": exported_plan(network)})), WITH_HEAD if network.head else 5e-4
    for pair in pairs:
        expected = by_pytorch(network, pair)
        apart = np.abs(context.compute(pair, False)[0] - expected) / max(np.abs(expected).mean(), 1)
        assert apart.mean() < limit and np.quantile(apart, 0.99) < 20 * limit
        assert apart.max() < (400 if network.head else 20) * limit  # a head amplifies rounding in single cells


@pytest.mark.parametrize("head", [True, False])
@pytest.mark.parametrize("shrink", [1, 2, 4])
def test_every_scale_has_the_flow_of_pytorch_at_every_frame_size(shrink, head):
    sizes = (1, 1), (9, 203), (150, 20), (96, 128), (150, 203)
    assert_alike(result(shrink=shrink, head=head), *([one[:height, :width] for one in PAIR] for height, width in sizes))


@pytest.mark.parametrize(
    "options",
    [
        {"shrink": 1, "fine_iterations": 1},
        {"shrink": 4, "fine_iterations": 2, "border": "replicate", "head": False},
        {"shrink": 1, "coarse_passes": 2},
        {"coarse_passes": 1, "head": False},
        {"preprocessing": "bgr", "activate_costs": False, "head": False},
        {"preprocessing": "each"},
        {"normalize": False, "head": False},
    ],
    ids=str,
)
def test_options_have_the_flow_of_pytorch(options):
    assert_alike(result(**options), PAIR)


@pytest.mark.slow
def test_frames_of_720p_get_a_coarse_pass():
    pair = [cv2.resize(one, (1280, 720)) for one in PAIR]
    assert np.array_equal(*(Predictor(result(shrink=1, coarse_passes=passes))(*pair) for passes in (None, 1)))


@pytest.mark.parametrize("binning", [2, 4, 8])
def test_binning_has_the_flow_of_pytorch_and_of_a_small_video(binning):
    assert_alike(network := result(binning=binning), PAIR, [one[:1, :9] for one in PAIR])
    small = [one[:96, :128] for one in PAIR]
    flow = Predictor(network)(*(one.repeat(binning, 0).repeat(binning, 1) for one in small))
    assert np.abs(cv2.resize(flow, (128, 96)) / binning - Predictor(result())(*small)).mean() < 1e-3
    assert [packed({"own": exported_plan(one)})[8] for one in (result(), network)] == [7, 7]
    stored = [result(), network]
    for one in stored:
        del one.refinement.last_step
    assert [packed({"own": exported_plan(one)})[8] for one in stored] == [5, 5]
    for one in stored:  # a head of release 0.3.0 needs no later library
        one.refinement.still_limits[:] = torch.tensor([0.125, 0.375])
    assert [packed({"own": exported_plan(one)})[8] for one in stored] == [3, 4]


@pytest.mark.slow
@pytest.mark.parametrize(("size", "options"), [((1280, 720), {"shrink": 1}), ((1920, 1080), {})], ids=str)
def test_large_frames_have_the_flow_of_pytorch(size, options):
    assert_alike(result(**options), list(panning(2, step=9, size=size[::-1])))


@pytest.mark.slow
@pytest.mark.parametrize("options", [{}, {"shrink": 1, "binning": 2}, {"shrink": 4}], ids=str)
def test_a_pan_by_200_pixels_is_found_at_1080p(options):
    scene = cv2.resize(read_image(RECORDED.parents[2] / "data/room_test/training/image_2/000006_10.jpg"), (2120, 1080))
    flow = Predictor(result(**options))(scene[:, 200:], scene[:, :-200])
    assert np.abs(flow[:, :-200] - (200, 0)).mean() < 1


def test_the_recorded_file_is_written_byte_for_byte():
    """The file stands for those that users have stored, so its bytes stay. core/tests/testing.h has its names."""
    networks = {
        "half": load("fastflownet", "older", shrink=2, fine_iterations=0, head=True),
        "full": load("fastflownet", "older", shrink=1, fine_iterations=0, head=True, border="replicate"),
        "headless": load("fastflownet", "older", shrink=2, fine_iterations=1, coarse_passes=1),
    }
    for head in networks["half"].refinement, networks["full"].refinement:
        head.still_limits[:] = torch.tensor([(1.0, 3.0), (0.0, 0.25), (0.125, 0.375), (0.125, 0.375)])
        del head.last_step
    recorded = (RECORDED / "fastflownet.mdflow").read_bytes()
    written = packed({name: exported_plan(network) for name, network in networks.items()})
    assert zlib.crc32(recorded) == 0x66CC4037
    # The first biases of the head's steps are sums, whose last bits depend on the processor; so does the checksum.
    words = np.stack([np.frombuffer(one, "<f4", offset=20) for one in (recorded, written)])
    others = words[:, np.not_equal(*words.view("<u4"))]
    assert written[:16] == recorded[:16] and others.shape[1] <= 96
    assert np.allclose(*others, rtol=1e-3, atol=0)


CHANGES = {
    "method": lambda network, _: setattr(network, "encode", network.encode),
    "constant": lambda network, _: setattr(network, "stepwise", not network.stepwise),
    "slope": lambda network, _: setattr(list(network.children())[2][1], "negative_slope", 0.2),
    "padding": lambda network, _: setattr(list(network.children())[2][0], "padding_mode", "reflect"),
    "bias": lambda network, _: setattr(list(network.children())[2][0], "bias", None),
    "costs": lambda network, _: setattr(network.correlate, "displacements", network.correlate.displacements[::-1]),
    "class": lambda network, patch: patch.setattr(type(network), "stepwise", not network.stepwise),
}


@pytest.mark.parametrize("speed", [None, "fast"])
@pytest.mark.parametrize("change", CHANGES)
def test_a_changed_network_runs_in_pytorch_and_says_so(change, speed, monkeypatch):
    predictor = behind_ladderflow(speed) if speed else Predictor(result())
    predictor.network.note = "an attribute that nothing reads"
    assert predictor.describe().endswith("in the C library")
    CHANGES[change](predictor.network, monkeypatch)
    for plan in ("fastflownet.fastflownet_steps", "preset.ladderflow_step"):
        monkeypatch.setattr(f"mdflow.inference.core.{plan}", None)
    monkeypatch.setattr("mdflow.networks.ladderflow.climb", None)
    assert "in PyTorch, since" in predictor.describe() and np.isfinite(predictor(*PAIR)).all()


def test_predict_and_evaluate_run_an_exported_file(tmp_path, capsys):
    file, images = str(RECORDED / "fastflownet.mdflow"), [str(RECORDED / name) for name in ("1.ppm", "2.ppm")]
    assert main(["predict", *images, "--checkpoint", file, "-o", str(tmp_path)]) == 0
    assert np.array_equal(read_flow(tmp_path / "flow/1.flo")[0], open_context(Path(file)).compute(PAIR, False)[0])
    for flags in ["--checkpoint", file], ["--network", f"fastflownet={file}"]:
        assert main(["evaluate", *flags, "--data", "synthetic?length=1&texture_count=4"]) == 0
        assert "EPE" in capsys.readouterr().out
    predictor = Predictor(checkpoint=file)
    assert np.array_equal(predictor(*PAIR), read_flow(tmp_path / "flow/1.flo")[0])
    assert np.array_equal(predictor.both(*PAIR).flow21, predictor(*PAIR[::-1])) and "C library" in predictor.describe()
    with pytest.raises(InputError, match="runs as it was exported"):
        Predictor(checkpoint=file, fit="half")


def test_the_binding_keeps_its_network_when_the_file_is_gone(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(RECORDED.parents[1] / "python")
    monkeypatch.setattr("mdflow_core._library", library)
    file = shutil.copy(RECORDED / "fastflownet.mdflow", tmp_path)
    expected = (dense := sys.modules["mdflow_core"].DenseFlow(weights=file)).calc(*PAIR)
    Path(file).unlink()
    dense.clear()
    assert np.array_equal(copy.copy(dense).calc(*PAIR), expected)


def test_blank_areas_are_as_in_pytorch_with_a_new_head_and_with_a_stored_one():
    network, sky = result(shrink=1), np.stack([PAIR[0], PAIR[0] ^ 1])
    sky[:, :70] = 255
    sky[1, 110:, :80] = PAIR[1][110:, :80]
    assert_alike(network, list(sky))
    network.refinement.still_limits[:] = torch.tensor([(0.3, 0.8), (0.05, 0.25), (0.06, 0.12), (0.125, 0.375)])
    assert_alike(network, list(sky))
    network.load_state_dict({key: one for key, one in network.state_dict().items() if "still_limits" not in key})
    assert_alike(network, list(sky), PAIR)


def test_a_predictor_takes_the_core_both_ways_and_follows_its_weights():
    predictor = Predictor(network := result())
    both, expected = predictor.both(*PAIR), predictor.both(*map(image_tensor, PAIR))
    assert np.array_equal(both.flow12, open_context(packed({"own": exported_plan(network)}), 3).compute(PAIR, False)[0])
    assert np.array_equal(both.flow21, predictor(*PAIR[::-1]))
    assert (both.visible1 == expected.visible1[0, 0].numpy()).mean() > 0.995 > both.visible1.mean()
    network.refinement.steps[3].mean += 3
    assert np.array_equal(predictor(*PAIR), Predictor(network)(*PAIR))
    assert not np.array_equal(predictor(*PAIR), both.flow12)


def test_hooks_and_broken_weights_stay_with_pytorch():
    predictor, calls = Predictor(network := result()), []
    with network.decoder3.register_forward_hook(lambda *_: calls.append(1)):
        predictor(*PAIR)
    network.decoder2.conv7.bias.data[:] = torch.nan
    assert calls == [1] and np.isnan(predictor(*PAIR)).all()


@pytest.mark.slow
def test_an_exported_file_has_the_trained_weights(tmp_path, capsys):
    network, out = result(), tmp_path / "mine.mdflow"
    network.refinement.steps[3].last.bias += 0.3
    network.decoder2.conv7.bias.data += 0.01
    save_network(tmp_path / "teacher.safetensors", network)
    assert main(["export", "--network", f"fastflownet={tmp_path}/teacher.safetensors", "-o", str(out)]) == 0
    assert "differs from PyTorch by" in capsys.readouterr().out
    assert np.abs(open_context(out).compute(PAIR, False)[0] - by_pytorch(network, PAIR)).mean() < WITH_HEAD


@pytest.mark.parametrize(
    ("flags", "words"),
    [
        ("fastflownet --option finest_iterations=1", "finest_iterations=1"),
        ("fastflownet --option coarse_passes=9", "coarse_passes=9"),
        ("fastflownet --int8", "leave out --int8"),
        ("raft_small", "not the network raft_small"),
    ],
)
def test_what_the_core_cannot_run_is_refused_by_name(flags, words, tmp_path, capsys):
    assert main(["export", "--network", *flags.split(), "-o", str(tmp_path / "mine.mdflow")]) == 2
    assert words in capsys.readouterr().err and not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("word", "value", "words"),
    [
        (1, 8, "shrink is not 1, 2 or 4"),
        (2, 1, "not as many as it needs"),
        (7, 99, "99 as coarse_passes"),
        (11, 16, "cells do not go"),
        (16, 0, "a step that it cannot take"),
        (32, 4, "a step that it cannot take"),
        (39, 1, "cells do not go"),
    ],
)
def test_a_damaged_plan_is_refused(word, value, words):
    content = bytearray((RECORDED / "fastflownet.mdflow").read_bytes())
    struct.pack_into("<i", content, content.rindex(b"half\0") + 20 + 4 * word, value)
    struct.pack_into("<I", content, 16, zlib.adler32(content[20:]))
    with pytest.raises(InputError, match=words):
        open_context(bytes(content))
