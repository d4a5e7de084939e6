"""A whole pretraining, from what was asked for to weights and a report."""

import copy
from functools import partial

from mdflow.config import UNTRAINED, PretrainConfig, _recipe
from mdflow.evaluation._validation import Validation, is_ahead
from mdflow.system import ranks
from mdflow.system.settings import overlay
from mdflow.training import pretrain
from mdflow.training._start import open_training_data, start_of
from mdflow.training.devices import _training_modes
from mdflow.training.runs.folder import open_run
from mdflow.workflows import _run
from mdflow.workflows._request import GIVEN, Request, described, for_device

PASSES = 2.2  # both directions, and the photometric loss
NO_GAIN = (
    "The trained weights are not ahead of those that the run began with, checkpoints/start_network.safetensors. "
    "Train for longer (--minutes), or on video with more motion."
)


@_training_modes()
def run(request: Request) -> _run.Trained:
    """Train, then write network.safetensors and report.html into the run folder."""
    ranks.join()
    recipe, config = config_of(request)
    return _run.on_cores(config, request, partial(train, recipe, config, request))


def config_of(request: Request) -> tuple[str, PretrainConfig]:
    """The name of the recipe, by default the one that suits the start, and the settings."""
    asked = request.config(PretrainConfig)
    is_trained = start_of(asked.network) not in (UNTRAINED, GIVEN)
    recipe = request.recipe or ("finetune" if is_trained else "paper" if request.file_has_method() else "scratch")
    base = _recipe("pretrain", recipe, request.name_of("network", asked) == "ladderflow")
    if start_of(asked.network) != UNTRAINED:
        base.pop("network", None)  # weights bring their options
    return recipe, request.config(PretrainConfig, overlay(base, for_device(asked, recipe == "scratch")))


def train(recipe: str, config: PretrainConfig, request: Request, began: float) -> _run.Trained:
    """What each rank does."""
    network = _run.network_of("network", config, request)
    dataset, held_out = open_training_data(config), _run.open_held_out(config)
    with open_run(config, request.resume, request.overwrite) as folder:
        lead = _run.announce(folder, config, [(config.network, config.steps)])
        _run.say(described(recipe, request, config))
        (network,) = folder.keep_start(network=network)
        _run.say_time(folder, config, [(network, config.steps)], PASSES)
        start = copy.deepcopy(network)
        validation = Validation.on_pairs(held_out, config.score_pairs, config.data.frame)
        clock = _run.clock_of(config, folder, began, validation, start)
        try:
            pretrain.run(config, network, dataset, held_out, folder, clock)
        finally:
            _run.list_left_out(folder, dataset)
        _run.write_result(folder, "network", network)
        remarks = [] if is_ahead(validation(network), validation(start)) else [NO_GAIN]
        _run.conclude(folder, lead, remarks, {"start": start, "trained": network}, validation, request.judges)
    return _run.Trained(config.out, network, remarks)
