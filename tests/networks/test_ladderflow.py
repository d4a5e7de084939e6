"""What LadderFlow alone does: levels by the frame's size, frames at other sizes, steps that learn alone."""

import pytest
import torch

from mdflow.errors import InputError
from mdflow.networks import create


def flows_of(size, **options):
    torch.manual_seed(0)
    network = create("ladderflow", **options).eval()
    generator = torch.Generator().manual_seed(1)
    images = torch.rand(2, 1, 3, *size, generator=generator)
    with torch.no_grad():
        return network(*images)


@pytest.mark.parametrize(("size", "levels"), [((64, 64), 5), ((448, 1024), 5), ((64, 1032), 6), ((64, 4096), 7)])
def test_a_larger_frame_gets_more_levels(size, levels):
    flows = flows_of(size)
    assert len(flows) == levels + 1
    assert max(flows[0].shape[-2:]) <= 16


@pytest.mark.parametrize(
    ("options", "steps", "last"),
    [
        ({"coarse_steps": 2}, 9, 32),
        ({"finest_steps": 3}, 7, 32),
        ({"shrink": 2}, 5, 16),
        ({"fine_steps": 2}, 7, 64),
        ({"shrink": 2, "fine_steps": 1}, 6, 32),
    ],
)
def test_options_say_how_often_and_how_closely_it_looks(options, steps, last):
    flows = flows_of((128, 192), **options)
    assert len(flows) == steps + 1
    assert flows[-2].shape[-2] == last
    assert flows[-1].shape == (1, 2, 128, 192)


def test_sides_that_halve_to_odd_numbers_are_taken():
    assert flows_of((72, 136))[-1].shape == (1, 2, 72, 136)


def test_no_gradient_passes_from_a_flow_to_those_before_it():
    network = create("ladderflow").train()
    images = torch.rand(2, 1, 3, 64, 64)
    first, *_, last = network(*images)
    first.retain_grad()
    last.sum().backward()
    assert first.grad is None
    assert network.head2.weight.grad.abs().sum() > 0


def test_training_looks_at_the_frames_as_they_are():
    network = create("ladderflow", shrink=2, fine_steps=1)
    images = torch.rand(2, 1, 3, 64, 64)
    assert [flow.shape[-1] for flow in network.train()(*images)] == [1, 2, 4, 8, 16, 64]


@pytest.mark.parametrize("options", [{"coarse_steps": 0}, {"fine_steps": -1}, {"shrink": 0}])
def test_impossible_options_are_refused(options):
    with pytest.raises(InputError, match="LadderFlow needs"):
        create("ladderflow", **options)


@pytest.mark.parametrize("shift", [(1, 0), (-1, 0), (0, 1), (0, -1)])
def test_a_new_decoder_moves_towards_the_match(shift):
    torch.manual_seed(0)
    network, features = create("ladderflow"), torch.randn(1, 32, 24, 24)
    context, (flow, state) = torch.zeros_like(features), network.start(features)

    def step(right, down):
        other = features.roll((down, right), (2, 3))
        return network.step(features, other, context, flow, state)[0][0, :, 6:-6, 6:-6].mean((1, 2))

    difference = step(*shift) - step(-shift[0], -shift[1])
    assert difference @ torch.tensor(shift, dtype=torch.float32) > 0.06
