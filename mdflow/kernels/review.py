"""Whether the refiner can run, which the flag `--review` and the argument `review` ask for."""

from mdflow.kernels.core_library import has_core


def has_review() -> bool:
    """The refiner exists only in the core. The first call on a machine may compile that."""
    return has_core()
