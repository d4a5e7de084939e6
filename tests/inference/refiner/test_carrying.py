"""A film's flow of the pair before is a second guess, and only where it fits."""

import numpy as np
import pytest

from mdflow import Predictor
from mdflow.errors import InputError
from mdflow.inference.refiner.carrying import better_of, carried
from mdflow.networks import create


def film(motion, frames=3, size=(64, 96), seed=0):
    """Gray frames of a smooth texture that moves by `motion` pixels a frame to the right."""
    rng = np.random.default_rng(seed)
    y, x = np.mgrid[: size[0], : size[1]]
    waves = [(rng.uniform(-0.4, 0.4, 2), rng.uniform(0, 6)) for _ in range(8)]
    moved = [x - motion * number for number in range(frames)]
    return [
        (128 + 12 * sum(np.sin(a * place + b * y + phase) for (a, b), phase in waves)).astype(np.float32)
        for place in moved
    ]


def even(x, size=(64, 96)):
    return np.stack([np.full(size, x, np.float32), np.zeros(size, np.float32)])


def test_a_flow_is_carried_to_where_it_ends():
    flow = np.zeros((2, 4, 6), np.float32)
    flow[:, 1, 1], flow[:, 3, 4] = (3, 2), (9, 0)  # the second leaves the frame
    arrived = carried(flow)
    assert tuple(arrived[:, 3, 4]) == (3, 2)
    assert np.isnan(arrived[:, 1, 1]).all() and not arrived[:, 0, 0].any()


def test_the_guess_is_taken_where_it_fits_and_not_behind_a_cut():
    one, two, _ = film(6)
    assert (better_of(one, two, even(0), even(6))[0, 12:-12, 12:-12] == 6).all()
    assert (better_of(one, two, even(6), even(0)) == even(6)).all()
    assert (better_of(one, film(6, seed=9)[0], even(0), even(6))[0] == 0).mean() > 0.8
    assert (better_of(one, two, even(0), np.full_like(even(0), np.nan)) == 0).all()


def test_a_predictor_takes_the_flow_before():
    frames = [np.repeat(frame[..., None], 3, axis=-1).astype(np.uint8) for frame in film(6)]
    predictor = Predictor(create("zero"), refine=True)  # which cannot find 6 px by itself
    before = even(6).transpose(1, 2, 0)
    flow = predictor(*frames[:2], before=before)
    assert abs(np.median(flow[..., 0]) - 6) < 0.2
    assert abs(np.median(predictor(*frames[:2])[..., 0]) - 6) > 0.5
    with pytest.raises(InputError, match="the images' size"):
        predictor(*frames[:2], before=before[:-1])
