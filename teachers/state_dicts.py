"""State dicts as other programs save them."""

from torch import Tensor

State = dict[str, Tensor]


def without_wrapper(state: State) -> State:
    """The state without the prefix that DataParallel puts before its keys."""
    return {key.removeprefix("module."): value for key, value in state.items()}
