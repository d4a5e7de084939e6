"""A preset's confidence: low where a vector is assumed or wrong, and the same in the core as in its training."""

from pathlib import Path

import cv2
import numpy as np
import pytest
import torch

from mdflow import Predictor, open_dataset
from mdflow.errors import InputError
from mdflow.inference.core.plan import ONE_MODEL, Kind, Plan, packed, wholes
from mdflow.inference.core.preset import built_in_plan, shipped_stage_weights
from mdflow.inference.stages import LAST
from mdflow.kernels.core_library import has_core, open_context
from mdflow.networks.head import HEAD
from scripts.make_weights.stages.confidence import PRESETS, Confidence, Sampler, find_unseen
from scripts.make_weights.stages.inputs import StageInputs
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
ROOM = Path(__file__).parents[2] / "data" / "room_test"
SIZE = 360, 640


def texture(seed):
    noise = cv2.GaussianBlur(np.random.default_rng(seed).normal(size=(*SIZE, 3)), (0, 0), 2)
    return 128 + 30 * noise / noise.std()


def film(scenes, speed):
    rng = np.random.default_rng(0)
    (pair,) = Predictor(speed=speed).video(rng.normal(one, 0.7).round().clip(0, 255).astype(np.uint8) for one in scenes)
    return pair


@pytest.mark.parametrize("speed", ["fast", "balanced"])
def test_a_shaded_blank_panel_is_not_sure_though_the_texture_around_it_is(speed):
    scene = texture(1)
    scene[60:300, 160:480] = np.linspace(130, 170, 320)[:, None]
    pair = film([scene, np.roll(scene, (3, 9), (0, 1))], speed)
    assert (pair.confidence[110:250, 210:430] > 0.9).mean() < 0.02
    assert (pair.confidence[30:-30, 30:130] > 0.9).mean() > 0.9


@pytest.mark.parametrize("speed", ["fast", "balanced"])
def test_stripes_that_slide_along_themselves_are_not_sure(speed):
    profile = cv2.GaussianBlur(np.random.default_rng(2).normal(128, 120, (SIZE[0], 1)), (0, 0), 3)
    scene = np.broadcast_to(profile[..., None], (*SIZE, 3))
    assert (film([scene, np.roll(scene, (4, 12), (0, 1))], speed).confidence > 0.9).mean() < 0.1


@pytest.mark.parametrize("speed", ["fast", "balanced"])
def test_things_smaller_than_a_cell_that_the_flow_misses_are_mostly_not_sure(speed):
    scenes, things = [texture(3), texture(3)], np.zeros(SIZE, bool)
    for y in range(40, 320, 50):
        for x in range(40, 580, 70):
            scenes[0][y : y + 4, x : x + 4] = scenes[1][y + 13 : y + 17, x + 21 : x + 25] = 10
            things[y : y + 4, x : x + 4] = True
    pair = film(scenes, speed)
    missed = things & (np.linalg.norm(pair.flow - (21, 13), axis=2) > 1)
    assert missed.sum() > 100 and (pair.confidence[missed] > 0.9).mean() < 0.25
    assert (pair.confidence[~things] > 0.9).mean() > 0.8


@pytest.mark.parametrize("levels", [np.linspace(60, 200, 320), 128 + 60 * np.sin(np.arange(320) / 3)])
def test_the_motion_of_shaded_and_of_striped_areas_counts_as_unseen_in_training(levels):
    scene = texture(4)
    scene[:, :320] = np.random.default_rng(0).normal(levels[:, None], 1, (SIZE[0], 320, 3))
    unseen = find_unseen(scene.round().astype(np.uint8))
    assert unseen[:, :280].all() and not unseen[:, 320:].any()


@pytest.mark.slow
@pytest.mark.parametrize("speed", PRESETS)
def test_the_core_gives_the_confidence_that_was_trained(speed):
    network, weights, pair = load("fastflownet"), shipped_stage_weights(), open_dataset(ROOM)[0]
    step, layers, images = network.get_submodule(HEAD).last(), Confidence(), [pair.image1, pair.image2]
    torch.nn.utils.vector_to_parameters(torch.tensor(weights[LAST][len(step.packed()) :]).float(), layers.parameters())
    sampler = Sampler(step, StageInputs(network, weights, LAST), np.random.default_rng(0))
    example = sampler.make_example(speed, images, pair.flow12, pair.known1, np.ones(pair.known1.shape))
    (found,) = sampler.contexts[speed].compute(images, False, ["confidence"])
    cell = sampler.inputs_of(speed, images)[0].cell
    pixels = (example.places.numpy() + 1) / 2 * example.inputs.shape[:0:-1] * cell - 0.5
    given = cv2.remap(found, pixels[None].astype(np.float32), None, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    assert np.abs(layers(example).sigmoid().detach().numpy() - given).mean() < 0.01 and given.std() > 0.1


def with_one_layer(speed, biases):
    """A preset as release 0.8.0 exported it, whose confidence has these three logits everywhere."""
    *steps, last = built_in_plan(speed).steps()
    assert last.kind == Kind.LAST_STEP
    own = last.weights[: len(load("fastflownet").get_submodule(HEAD).last().packed())]
    old = last._replace(
        weights=np.concatenate([own, np.zeros(3 * 16 * 9), biases]), settings=wholes(1), version=ONE_MODEL
    )
    return packed({"own": Plan(lambda: [*steps, old], [], None)})


@pytest.mark.parametrize(("speed", "chance"), [("balanced", 0.25), ("fast", 0.5), ("fastest", 0.75)])
def test_a_file_of_version_8_keeps_its_confidence(speed, chance):
    images = [texture(seed).astype(np.uint8) for seed in (5, 5)]
    content = with_one_layer(speed, np.log([1 / 3, 1, 3]))
    (found,) = open_context(content).compute(images, False, ["confidence"])
    assert content[8] == 8 and found == pytest.approx(chance, abs=1e-5)


def test_a_file_of_version_8_cannot_have_two_layers():
    steps = [step._replace(version=ONE_MODEL) for step in built_in_plan("fast").steps()]
    with pytest.raises(InputError, match="the confidence's layers"):
        open_context(packed({"own": Plan(lambda: steps, [], None)}))
