import pytest
import torch

from mdflow.networks.solver import relaxed


@pytest.mark.parametrize("shape", [(1, 1, 1), (1, 1, 6), (2, 5, 1), (2, 4, 6), (3, 5, 7)])
def test_the_sweeps_are_the_same_with_and_without_a_gradient(shape):
    torch.manual_seed(0)
    equations, beyond = 0.3 * torch.rand(7, *shape), 2 * torch.rand(5)
    equations[5, ..., -1] = equations[6, :, -1] = 0
    torch.testing.assert_close(relaxed(equations, beyond), relaxed(equations.clone().requires_grad_(), beyond))
