"""A function with a fast path for the usual input still takes the unusual ones."""

from pathlib import Path

import av
import cv2
import numpy as np
import pytest
import torch
import torch.nn.functional as F

import mdflow
import teachers
from mdflow.inference.compiled import compiled
from mdflow.inference.outputs.results import VideoFile
from mdflow.inference.outputs.visualize import flow_to_colour
from mdflow.inference.predictor import image_tensor
from mdflow.labels.confidence import image_quantile
from mdflow.networks.convolution import Convolution
from mdflow.ops.geometry import enlarge, resize_flow
from mdflow.ops.losses import robust
from mdflow.training.unsupervised import reduced

RECORDERS = {
    "fx": lambda function, _: torch.fx.symbolic_trace(function),
    "vmap": lambda function, _: lambda maps: torch.vmap(function)(maps[None])[0],
    "compile": lambda function, _: torch.compile(function, fullgraph=True, backend="eager"),
}
FUNCTIONS = {
    "quantile": lambda maps: image_quantile(maps, maps > 0, 0.9),
    "reduced": lambda maps: reduced(maps, 4),
    "enlarge": lambda maps: enlarge(maps, 4),
}


@pytest.mark.parametrize("recorder", RECORDERS)
@pytest.mark.parametrize("name", FUNCTIONS)
def test_a_recorded_function_follows_its_input(name: str, recorder: str) -> None:
    example, maps = torch.randn(2, 1, 1, 16, 24, generator=torch.Generator().manual_seed(0))
    torch.testing.assert_close(RECORDERS[recorder](FUNCTIONS[name], example)(maps), FUNCTIONS[name](maps))


def test_the_quantile_beside_infinite_values_is_the_maximum() -> None:
    values = torch.tensor([1.0, torch.inf, torch.inf]).view(1, 1, 1, 3)
    assert image_quantile(values, torch.ones_like(values), 0.9) == torch.inf


@pytest.mark.parametrize("unknown", [torch.nan, torch.inf])
def test_an_unknown_vector_stays_near_its_place_in_a_flow_with_a_gradient(unknown: float) -> None:
    flow = torch.zeros(1, 2, 32, 48)
    flow[..., 3, 3] = unknown
    known = resize_flow(flow.requires_grad_(), (128, 192)).isfinite()
    assert known[..., 20:, :].all() and known[..., 20:].all() and not known[..., 14, 14].any()


def test_robust_takes_an_epsilon_for_each_channel() -> None:
    epsilon = torch.tensor([0.0, 3.0]).view(1, 2, 1, 1)
    assert robust(torch.ones(1, 2, 1, 1), 0.5, epsilon).flatten().tolist() == [1, 2]


@pytest.mark.parametrize("shape", [(3, 80, 96), (3 * 80 * 96,), (3, 2, 40, 96)])
def test_vectors_in_any_shape_get_the_colours_of_a_flow(shape: tuple[int, ...]) -> None:
    flow = np.random.default_rng(0).normal(size=(240, 96, 2)).astype(np.float32)
    flow[5, 5] = np.nan
    assert np.array_equal(flow_to_colour(flow.reshape(*shape, 2)), flow_to_colour(flow).reshape(*shape, 3))


def test_a_video_takes_pictures_as_tensors(tmp_path: Path) -> None:
    video = VideoFile(tmp_path / "gray.mp4", 10)
    video.write("0", torch.full((31, 32, 3), 100, dtype=torch.uint8))
    video.close()
    with av.open(tmp_path / "gray.mp4") as file:
        assert next(file.decode()).to_ndarray(format="rgb24").mean() == pytest.approx(100, abs=3)


def test_convolutions_run_as_an_ensemble_over_their_weights() -> None:
    layer, maps, weights = Convolution(32, 32, 3, padding=1), torch.rand(1, 32, 8, 8), torch.rand(2, 32, 32, 3, 3)
    with torch.no_grad():
        found = torch.vmap(lambda weight: torch.func.functional_call(layer, {"weight": weight}, maps))(weights)
        torch.testing.assert_close(found[1], F.conv2d(maps, weights[1], layer.bias, padding=1), rtol=1e-3, atol=1e-3)


@pytest.mark.skipif(torch.cuda.is_available(), reason="there it becomes a function that replays a graph")
def test_what_is_compiled_stays_a_module_or_a_method() -> None:
    class Model(torch.nn.Linear):
        @compiled
        def twice(self, x: torch.Tensor) -> torch.Tensor:
            return 2 * x

    model = Model(2, 2)
    assert next(compiled(model).eval().parameters()) is model.weight
    with torch.compiler.set_stance("force_eager"):
        assert model.twice(torch.ones(1)) == 2
        torch.testing.assert_close(compiled(model)(torch.ones(2)), model(torch.ones(2)))


@pytest.mark.parametrize("head", [False, True])
def test_a_binned_network_takes_the_sides_that_it_takes_without_binning(head: bool) -> None:
    noise = np.random.default_rng(0).integers(0, 255, (30, 40, 3), np.uint8)
    scene = cv2.resize(noise, (480, 360), interpolation=cv2.INTER_CUBIC)
    frames = scene[8:328, 12:460], scene[:320, :448]  # 320x448 are odd multiples of 64; all moves by (12, 8)
    network = teachers.load("fastflownet", "older", binning=2, head=head, fine_iterations=0).eval()
    images = [image_tensor(frame) for frame in frames]
    with torch.no_grad():
        forward, backward = (flows[-1] for flows in network.both_directions(*images))
        flows = [forward, -backward, network(*images)[-1], resize_flow(network.sketch(*images), (320, 448))]
    flows.append(mdflow.Predictor(network, "resize", size=(320, 448))(*images))
    for flow in flows:
        assert flow.shape == (1, 2, 320, 448)
        assert flow.flatten(2).median(2).values[0].tolist() == pytest.approx([12, 8], abs=0.5)
