"""A step reads nothing from the GPU, and its recording learns what plain steps do. GPU and graphs are pretended."""

import logging
import sys
from collections import defaultdict
from contextlib import contextmanager, nullcontext
from types import SimpleNamespace

import pytest
import torch
from films import write_moving
from pretended_gpu import pretended_gpus
from safetensors.torch import load_file
from torch import Tensor
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves, tree_map_only
from toy import Translation

from mdflow.commands import main
from mdflow.networks import NETWORKS, create
from mdflow.networks.own import as_flow_network
from mdflow.ops.fixed import Fixed
from mdflow.training import loop, recording

pytestmark = [pytest.mark.slow, pytest.mark.filterwarnings("ignore:.*(CUDA|cuda|pin_memory)")]
aten = torch.ops.aten
WAITING = aten.lift_fresh, aten._linalg_check_errors, aten.is_nonzero  # a copy from the host, and two reads
SMALL = "--size 64x64 --batch-size 2 --device cuda --set score_pairs=1 --set data.workers=0 --set data.frame=64x80"
UNLABELLED = f"{SMALL} --data frames --set reference_flow=false"
SCENES = "--data synthetic?size=[64,80]&length=4&texture_count=2"
SHORT = "--set student_steps=0 --set teacher_steps=6 --set teacher_turn.first_pairs=1"
STATIC = "fastflownet", "gma", "ladderflow", "lightflow", "liteflownet2", "pwcnet", "raft", "raft_small"
FEW = dict.fromkeys(("gma", "raft", "raft_small"), "--set network.options.iterations=2")
RUNS = {
    "pretrain by SOAP, as the masks change": f"pretrain {UNLABELLED} --steps 10 --set loss.mask_from=0",
    "pretrain with its own flow": f"pretrain {UNLABELLED} --steps 6 --recipe paper --set self_from=0 "
    "--set loss.mask_from=0 --set loss.forward_backward_from=0 --set loss.reduced_until=1",
    "fine-tune": f"pretrain {UNLABELLED} --steps 5 --init shipped --set self_weight=0",
    "the teacher, by Muon and with its head": f"distill {UNLABELLED} {SHORT} --set teacher_turn.plain=0.5",
    "the student": f"distill {UNLABELLED} --set student_steps=5 --set teacher_steps=0 --student raft "
    "--set student_turn.first_pairs=1 --set student_turn.iterations=2 --set student_turn.matching=1 "
    "--set student_turn.pair_every=9",
    "the paper's teacher": f"distill {UNLABELLED} --recipe paper --set student_steps=0 --set teacher_steps=5",
    "the paper's student": f"distill {UNLABELLED} --recipe paper --set student_steps=5 --set teacher_steps=0 "
    "--student ladderflow",
    "collages": f"supervise {SMALL} {SCENES} --steps 5 --set collages=true",
    **{name: f"supervise {SMALL} {SCENES} --steps 5 --network {name} {FEW.get(name, '')}" for name in STATIC},
}


class Graph(TorchDispatchMode):
    """Keeps each operation with its tensors and its Python numbers, as a CUDA graph does, and refuses what it would."""

    def __init__(self):
        super().__init__()
        self.operations, self.replays = [], 0

    def __torch_dispatch__(self, function, types, args=(), kwargs=None):
        is_masked = function.overloadpacket in (aten.index, aten.index_put, aten.index_put_) and any(
            one is not None and one.dtype == torch.bool for one in args[1]
        )
        reads = {torch.Tag.data_dependent_output, torch.Tag.dynamic_output_shape} & set(function.tags)
        assert not (is_masked or function.overloadpacket in WAITING), function
        assert not reads or function.overloadpacket is aten.index, function
        result = function(*args, **(kwargs or {}))
        if not (function.is_view or torch.Tag.inplace_view in function.tags) and function.namespace != "profiler":
            self.operations.append((function, *tree_map_only(Tensor, Tensor.detach, (args, kwargs or {}, result))))
        return result

    def replay(self):
        self.replays += 1
        with torch.no_grad(), torch._C.DisableTorchFunction():
            for function, args, kwargs, result in self.operations if self.replays > 1 else ():  # it ran as it recorded
                for kept, new in zip(tree_leaves(result), tree_leaves(function(*args, **kwargs)), strict=True):
                    if isinstance(kept, Tensor) and kept.data_ptr() != new.data_ptr():
                        kept.copy_(new)


@pytest.fixture
def graphs(monkeypatch):
    """The graphs that are recorded, once a test lets the loop record."""
    made = []

    def record(work):
        with (graph := Graph()):
            made.append(graph)
            outcome = work()
        return graph.replay, outcome

    monkeypatch.setattr(recording, "CudaGraphs", lambda _: SimpleNamespace(warming_up=nullcontext, record=record))
    return made


@contextmanager
def kept_constants():
    """Within, the head keeps its constants on the GPU, as it does once CUDA has started."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(torch.cuda, "is_initialized", lambda: sys._getframe(1).f_globals["__name__"] == Fixed.__module__)
        copies = defaultdict(dict)  # in place of each constant's own, which would outlive this GPU
        patch.setattr(Fixed, "copies", property(copies.__getitem__, lambda *_: None), raising=False)
        yield


@pytest.mark.parametrize("run", RUNS)
def test_recorded_steps_read_nothing_and_learn_what_plain_ones_do(run, graphs, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_moving(tmp_path / "frames", count=4, step=3)
    monkeypatch.setattr("mdflow.training.soap.RENEWED_EVERY", 4)
    monkeypatch.setattr("mdflow.distillation.samples.RENDERED_SIZE", (144, 256))
    monkeypatch.setattr("mdflow.kernels.census.has_kernel", lambda *_: False)  # the backward pass would find the CPU's
    weights, is_due = [], loop.is_due
    for is_recorded in False, True:
        monkeypatch.setattr(loop, "can_record", lambda _, network, wanted=is_recorded: wanted and network._is_static)
        with pretended_gpus() as gpus, kept_constants():
            reads = {}  # so far, after each step

            def noting(every, finished, steps, reads=reads, gpus=gpus):
                reads.setdefault(finished, len(gpus.reads))
                return is_due(every, finished, steps)

            monkeypatch.setattr(loop, "is_due", noting)
            assert main([*RUNS[run].split(), "-o", str(is_recorded)]) == 0
        # The first step labels a pair and is logged, and so is the last.
        assert gpus.reads[reads[1] : reads[max(reads) - 1]] == [] and reads[max(reads)] > reads[1]
        weights.append(load_file(next(tmp_path.glob(f"{is_recorded}/checkpoints/best_*"))))
    assert sum(graph.replays - 1 for graph in graphs) >= 2
    torch.testing.assert_close(*weights, atol=2e-6, rtol=0)


def test_every_static_network_is_tried_and_a_users_own_is_not_static():
    small = (name for name in NETWORKS if name not in ("deqflow_large", "deqflow_huge", "deqflow_gigantic"))
    assert {name for name in small if create(name)._is_static} == set(STATIC)
    assert not as_flow_network(torch.nn.Bilinear(1, 1, 1))._is_static and not Translation()._is_static


def test_a_step_is_recorded_for_each_shape_and_anew_where_the_loss_changes(graphs):
    recorded = recording.Recorded(
        lambda batch, progress: ({"sum": batch["x"].sum() + progress}, batch["x"][0]), [0.5], None
    )
    steps = [(1, 0.0)] * 4 + [(2, 0.1)] * 4 + [(1, 0.25), (1, 0.5), (1, 0.5), (1, 0.5), (1, 0.75)]
    sums = [float(recorded({"x": torch.full([size], 8.0)}, progress)[0]["sum"]) for size, progress in steps]
    assert sums == pytest.approx([8] * 4 + [16.1] * 4 + [8] + [8.5] * 4)
    assert [graph.replays for graph in graphs] == [3, 2, 2]


def test_a_step_that_cannot_be_recorded_goes_on_plainly_and_says_so_once(graphs, caplog):
    recorded = recording.Recorded(lambda batch, _: ({"x": batch["x"]}, batch["x"]), [0.5], None)

    def refuse(_):
        raise RuntimeError("operation not permitted when stream is capturing")

    recorded.graphs.record = refuse
    with caplog.at_level(logging.WARNING):
        assert [int(recorded({"x": torch.tensor(step)}, step / 10)[0]["x"]) for step in range(10)] == list(range(10))
    assert caplog.text.count("could not be recorded") == 1
