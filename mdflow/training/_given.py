"""How a distillation begins whose networks and data sets a program has given."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from torch import nn

from mdflow.config import DistillConfig
from mdflow.data._division import is_same
from mdflow.data._frame_sizes import FrameSizes
from mdflow.data.sample import Dataset
from mdflow.evaluation._by_reference import ByReference
from mdflow.networks._own import as_flow_network
from mdflow.networks._sizes import binning_of
from mdflow.training._binning import binning_of_turns
from mdflow.training._checks import check_settings, require_inputs, with_fitting_weights
from mdflow.training._clock import Clock
from mdflow.training._material import set_up, size_for
from mdflow.training._plan import plan_of
from mdflow.training._run import Run
from mdflow.training._start import GIVEN, is_trained
from mdflow.training._travel import drive_of
from mdflow.training._turn import Turn
from mdflow.training.runs._planned import resumed_turns, with_stored_recipes
from mdflow.training.runs.folder import RunFolder


@contextmanager
def begun(
    config: DistillConfig,
    teacher: nn.Module,
    student: nn.Module,
    dataset: Dataset,
    held_out: Dataset,
    folder: RunFolder,
    clock: Clock | None,
    validation: ByReference | None,
) -> Iterator[tuple[Run, list[Turn]]]:
    """The run of `distill.run`'s arguments, and its decided turns. Within, the networks take binned frames."""
    check_settings(config := with_stored_recipes(config, folder.path))
    networks = {"student": as_flow_network(student), "teacher": as_flow_network(teacher)}
    given = {role: {"name": one.description()["network"], "init": GIVEN} for role, one in networks.items()}
    is_good = partial(is_trained, may_open_shipped=config.reference_flow is True)
    trained = [role for role, one in networks.items() if (is_good(one) if config.offline else one._fine_tuned)]
    fresh = plan_of(DistillConfig.model_validate(config.model_dump() | given), trained)
    by_role = {turn.role: turn for turn in fresh}
    turns = [turn.with_edits_kept(by_role.get(turn.role, turn)) for turn in resumed_turns(folder.path, fresh)]
    # The paper's recipe learns from all that its caller gives it.
    is_other = (
        not config.offline or config.data.held_out or dataset.name == "synthetic" or not is_same(dataset, held_out)
    )
    decides, binning = bool(config.never_worse and config.reference_flow), binning_of_turns(config, networks, turns)
    if not binning and (validation or not decides):  # no size is chosen, or it is on the caller's own pairs
        binning = binning_of(networks[turns[-1].role])
    require_inputs(turns, networks, dataset)
    size = size_for(config, networks.values(), turns)
    drive = drive_of(config, dataset, networks, turns, folder.path, size, binning)
    material = set_up(config, dataset, held_out if is_other else None, folder.path, size, binning, bool(drive.travel))
    if not config.offline:  # its batches are all that is read of the caller's video
        material.video, material.frames = dataset, FrameSizes(held_out)
    clock = clock or (Clock(config.minutes, folder) if config.minutes else None)
    done = Run(config, networks, material, folder, clock, validation)
    with material.binned_for(networks, turns := with_fitting_weights(turns, networks, config)):
        yield done, done.begin(turns, decides, drive)
