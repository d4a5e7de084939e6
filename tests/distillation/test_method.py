"""FastFlowNet and RAFT with the defaults: each part of the method acts."""

import copy
from unittest.mock import patch

import numpy as np
import pytest
import torch
from noisy import panning, written

from mdflow.commands import main
from mdflow.data.augment import geometry, lens
from mdflow.distillation import labelling as pooling
from mdflow.distillation import method, samples
from mdflow.labels.labels import LabelledPair
from mdflow.training.runs.history import read_metrics
from teachers import load


def test_both_learn_from_each_other_with_mask_augmentation_and_all_losses(tmp_path, monkeypatch, capsys):
    clip, run = written(tmp_path / "clip", panning(10, step=8, noise=2)), tmp_path / "run"
    labels, steps, outputs, masked, terms_of = [], [], {}, pooling.masked, method.label_terms

    def mask(*arguments):
        labels.extend(pairs := masked(*arguments))
        return pairs

    def step(turn, config, network, batch, progress):
        with network.register_forward_hook(lambda _, __, flows: outputs.update({network.name: len(flows)})):
            terms, first = terms_of(turn, config, network, batch, progress), next(network.parameters())
        assert terms.pop("kept_share") == batch["valid1"].float().mean()
        acting = {name for name, one in terms.items() if torch.autograd.grad(one, first, retain_graph=True)[0].any()}
        steps.append((network.name, acting, copy.deepcopy(network.state_dict())))
        spoilt = batch | {"flow12": batch["flow12"] + 50 * (1 - batch["valid1"])}
        assert torch.allclose(terms_of(turn, config, network, spoilt)["supervised"], terms["supervised"])
        return terms

    monkeypatch.setattr(pooling, "masked", mask)
    monkeypatch.setattr(method, "label_terms", step)
    compose = lens.albumentations.Compose
    flags = "--init older --size 64x64 --set teacher.options.head=false --set score_pairs=1 --steps 4"
    with (
        patch.object(method, "RefinedFlow", wraps=method.RefinedFlow) as labelling,
        patch.object(geometry, "get_affine_matrix2d", wraps=geometry.get_affine_matrix2d) as kornia,
        patch.object(compose, "__call__", autospec=True, side_effect=compose.__call__) as albumentations,
        patch.object(samples, "hard_views", wraps=samples.hard_views) as viewing,
        patch.object(samples, "plain_crops", wraps=samples.plain_crops) as cropping,
    ):
        assert main(f"distill --teacher fastflownet --student raft --data {clip} -o {run} {flags}".split()) == 0

    assert [call.args[0].name for call in labelling.call_args_list] == ["fastflownet", "raft"]
    assert [one[:2] for one in steps] == 4 * [("raft", {"supervised"})] + 2 * [
        ("fastflownet", {"supervised", "census", "smooth1"}),  # one of its four samples is a plain crop
        ("fastflownet", {"supervised"}),
    ]
    stored = load("raft", run / "student.safetensors")
    assert (outputs["raft"], labelling.call_args.args[0].iterations, stored.iterations) == (4, 12, 12)
    for (name, _, start), (_, _, later) in (steps[:2], steps[4:6]):
        shipped = load(name, "older" if name == "fastflownet" else None)
        assert all(torch.equal(value, start[key]) for key, value in shipped.state_dict().items())
        changed = [key for key in start if not torch.equal(start[key], later[key])]
        assert changed and not [key for key in changed if "running" in key]
    moved = {key for key, value in load("raft").state_dict().items() if not torch.equal(value, steps[3][2][key])}
    assert {key.partition(".")[0] for key in moved} == {"features", "context", "upsampling"}  # not the update block
    assert labels
    for pair in map(LabelledPair.sample, labels):  # what leaves the frame is dropped, and a tenth of the rest
        assert not pair.valid1[:, :7].any() and 0.85 < pair.valid1[3:-3, 12:-3].mean() < 0.99
        assert np.median(pair.flow12, (0, 1)) == pytest.approx([-8, 0], abs=0.2)
    views, crops = (sum(len(call.args[0]) for call in one.call_args_list) for one in (viewing, cropping))
    assert views + crops == 4 + 8 and views > 2 and crops > 2 + 2  # two of each are plain; other crops are rendered
    assert kornia.call_count == viewing.call_count + cropping.call_count and albumentations.call_count == 2 * len(
        labels
    )

    metrics, page, told = read_metrics(run), (run / "report.html").read_text(encoding="utf-8"), capsys.readouterr().out
    assert metrics["round1_teacher"][0]["learning_rate"] == pytest.approx(1.5e-4 / 4)  # even so short a turn warms up
    figures = metrics["round1_teacher/held-out"][4]
    needed = min(figures["reference_before"] * 0.95, figures["reference_before"] - 0.05)
    assert (figures["reference"] >= needed) == ("refused_round1_teacher" in told)
    assert page.count("the mask keeps") == 2 and "The student, before and after" in page
    assert all(row in told for row in ("student at the start", "teacher, --option fine_iterations=0", "time, DIS = 1"))
    times = {row.split("  ")[0]: row.split()[-1] for row in told.splitlines() if row.startswith(("student", "teacher"))}
    assert times["teacher"] == times["teacher at the start"] != times["student"] == times["student at the start"]
