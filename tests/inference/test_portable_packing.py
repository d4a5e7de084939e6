"""The same weights pack to the same bytes on every processor."""

import math
from decimal import Decimal

import numpy as np
import pytest

from mdflow.stored.fastflownet import HEAD, STEPS, part_of, step_weights
from mdflow.stored.shipped import PRESET_NETWORK
from mdflow.stored.weights import head_in, metadata_of


@pytest.mark.parametrize("number", range(len(STEPS)))
def test_computed_weights_are_the_nearest_floats_to_their_exact_values(number):
    """Neither `decimal` nor `fsum` depends on the processor, as a BLAS kernel and NumPy's `exp` do."""
    state = part_of(head_in(metadata_of(PRESET_NETWORK)), f"{HEAD}.steps.{number}")
    state = {name: one.astype(np.float32) for name, one in state.items()}
    relaxations = [float(2 / (1 + Decimal(-one).exp())) for one in state["beyond"].tolist()]
    terms = state["first.weight"].astype(float) * state["mean"] / state["deviation"]
    biases = [math.fsum([bias, *-row]) for bias, row in zip(state["first.bias"], terms, strict=True)]
    expected = np.array(relaxations + biases, "<f4")
    assert step_weights(state)[: len(expected)].tobytes() == expected.tobytes()
