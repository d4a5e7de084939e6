"""The GPU's training of RAFT and FastFlowNet, on a CPU. Its kernels have one source for both devices."""

import numpy as np
import pytest
import torch
import torch.nn.functional as F

from mdflow.data.texture_bank import make_textures
from mdflow.networks import fastflownet as product
from mdflow.stored.shipped import PRESET_NETWORK
from scripts.make_weights.gpu import __main__ as training
from scripts.make_weights.gpu import costs, fastflownet, raft, videos
from scripts.make_weights.gpu.layers import to_nhwc
from scripts.make_weights.gpu.native import CUDA
from scripts.make_weights.gpu.optimiser import orthogonalize
from scripts.make_weights.gpu.pool import Pool, Source, pack_pair
from teachers import WEIGHTS, load

pytestmark = pytest.mark.skipif(CUDA, reason="the bounds are those of float32, and a GPU computes in bfloat16")
FILES = {"raft": WEIGHTS / "raft.safetensors", "fastflownet": PRESET_NETWORK}
SHIFT = 6, 5


def shifted_pair(height, width):
    """Two images (1,3,H,W) whose flow is SHIFT."""
    noise = torch.rand(1, 3, 40, 60, generator=torch.Generator().manual_seed(0))
    image = F.interpolate(noise, (height + 8, width + 8), mode="bicubic").clamp(0, 1)
    return image[..., 5:-3, 8:], image[..., :-8, 2:-6]


def leaves_of(network):
    return {key: one.float().clone().requires_grad_("running" not in key) for key, one in network.state_dict().items()}


def assert_alike(ours, weights, theirs, network):
    assert (ours - theirs).abs().mean() < 1e-4
    for flow in ours, theirs:
        flow.square().mean().backward()
    for key, one in network.named_parameters():
        if one.dim() == 4 and not key.startswith(("up3", "up4", "up5", "up6")):
            assert torch.cosine_similarity(weights[key].grad.flatten(), one.grad.flatten(), 0) > 0.999, key


def test_raft_has_the_products_flow_and_gradients():
    network, images = load("raft", iterations=3).requires_grad_(), shifted_pair(128, 128)
    ours = raft.Raft().estimate(weights := leaves_of(network), torch.cat(images), 3)
    assert_alike(ours, weights, network(*images)[-1], network)


@pytest.mark.parametrize("size", [(64, 128), (96, 160)], ids=["even levels", "odd levels"])
def test_fastflownet_has_them_but_for_the_gradient_of_a_warps_flow(size, monkeypatch):
    monkeypatch.setattr(product, "has_warp", lambda *_: False)
    monkeypatch.setattr(product, "warp", lambda maps, flow, warp=product.warp: warp(maps, flow.detach()))
    network, images = load("fastflownet", PRESET_NETWORK, head=False).requires_grad_(), shifted_pair(*size)
    ours = fastflownet.estimate(weights := leaves_of(network), torch.cat(images))[-1]
    assert_alike(ours, weights, 4 * network(*(F.interpolate(one, scale_factor=2) for one in images))[-2], network)


@pytest.fixture
def pool():
    torch.manual_seed(0)
    return Pool(make_textures(4, 0), 1e8)


def as_if_full(pool, source):
    """A source with few pairs is seldom drawn."""
    count = int(pool.counts[source])
    pool.entries[source, : 60 * count] = pool.entries[source, :count].repeat(60, 1)
    pool.counts[source] *= 60


@pytest.mark.parametrize("source", [Source.SCENES, Source.PLANES, Source.WORLDS], ids=lambda one: one.name)
def test_a_samples_flow_explains_its_frames_better_than_one_that_is_a_pixel_off(source, pool):
    images = 255 * to_nhwc(torch.cat(shifted_pair(128, 192)))
    pool.add(Source.SCENES, pack_pair(images, torch.ones(2, 128, 192), torch.tensor(SHIFT).expand(1, 128, 192, 2)))
    as_if_full(pool, Source.SCENES)
    shares = torch.tensor([0.0, source == Source.SCENES, 0, source == Source.WORLDS])
    images, truth, sources = pool.render(torch.tensor([1]), shares, 24, 96, 128)
    assert (sources == source).all()
    (first, second), flow = to_nhwc(images).chunk(2), to_nhwc(truth[:, :2])

    def mismatch(off):
        return (costs.warp(second, flow + torch.tensor(off), False) - first).abs().flatten(1).median(1).values

    for off in (1, 0), (-1, 0), (0, 1), (0, -1):
        assert (mismatch((0, 0)) < mismatch(off)).float().mean() > 0.7


def test_a_full_pool_replaces_its_oldest_pair(pool):
    for number in range(pool.slots[Source.SCENES] + 1):
        pool.add(Source.SCENES, torch.full((3, 8, 8), number, dtype=torch.int32))
    kept = pool.pixels.flatten()[pool.entries[Source.SCENES, : pool.counts[Source.SCENES], 0]]
    assert sorted(kept.tolist()) == list(range(1, number + 1))


def test_video_is_labelled_both_ways_and_masked_where_it_leaves_the_frame(pool):
    texture = make_textures(2, 0)[1]
    clip = np.stack([texture[:96, 4 * number :][:, :128] for number in range(8)])
    videos.label(pool, [clip], load("raft").state_dict(), np.random.default_rng(0), 1)
    maps = pool.pixels.flatten()[pool.entries[Source.VIDEO, 0, 0] :][: 4 * 96 * 128].view(4, 96, 128, 1)
    kept, (forward, backward) = maps[0].view(torch.uint8)[..., 3] > 0, maps[2:].view(torch.float16)[..., 0]
    assert kept[:, 32:].float().mean() > 0.8 and not kept[:, :2].any()
    assert min(abs(forward.median() + 4 * gap) for gap in videos.GAPS) < 0.3
    assert abs(forward.median() + backward.median()) < 0.3


@pytest.mark.parametrize("shape", [(16, 72), (72, 16)])
def test_muon_evens_out_the_singular_values(shape):
    values = torch.linalg.svdvals(orthogonalize(torch.randn(2, *shape, generator=torch.Generator().manual_seed(0))))
    assert values.min() > 0.6 and values.max() < 1.25


@pytest.mark.parametrize("name", FILES)
def test_steps_on_one_batch_lower_its_loss_and_the_result_opens(name, pool, tmp_path):
    learner = training.make_learner(name, FILES[name], pool, 0)
    loss, found = learner.recipe.make_loss(lambda function: function), []

    def watched(*given):
        found.append(loss(*given))
        return found[-1]

    learner.weights.rate.fill_(learner.recipe.rate / 10)
    for _ in range(4):
        learner.seed.fill_(3)
        torch.manual_seed(0)
        learner.step(watched, (2, 64, 96))
    assert found[-1][0] < found[0][0]
    learner.weights.average.copy_(learner.weights.flat.detach())
    learner.save(tmp_path / "trained.safetensors")
    trained = load(name, tmp_path / "trained.safetensors").state_dict()
    for key, one in learner.weights.split(learner.weights.average).items():
        assert torch.equal(trained[key], one.half().float())


def test_a_gradient_that_is_no_number_moves_no_weight(pool):
    weights = training.make_learner("fastflownet", PRESET_NETWORK, pool, 0).weights
    weights.decay, before = 0, weights.flat.detach().clone()
    weights.rate.fill_(1)
    weights.descend(torch.ones_like(before).index_fill(0, torch.tensor(7), torch.nan))
    assert torch.equal(weights.flat, before)
