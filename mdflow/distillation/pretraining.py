"""A whole pretraining, from what was asked for to weights and a report."""

import copy
from collections.abc import Container, Sequence
from contextlib import ExitStack
from dataclasses import replace
from functools import partial

import numpy as np

from mdflow.config import UNTRAINED, PretrainConfig, recipe_settings
from mdflow.data.sample import Sample
from mdflow.distillation import session
from mdflow.distillation.binning import binning_for
from mdflow.distillation.checks import long_with_one_decoder
from mdflow.distillation.plan_text import lost_head
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.evaluation.validation import affordable_pixels
from mdflow.migrations.configs import migrated
from mdflow.networks.network import FlowNetwork
from mdflow.networks.one_decoder import has_one_decoder, start_with_one_decoder
from mdflow.networks.raft_start import start_as_matcher
from mdflow.networks.sizes import Size, binning_of, candidate_sizes, first_near_best, on_binned_video, set_size, size_of
from mdflow.reports.last_table import Learned
from mdflow.system import local_ranks, ranks
from mdflow.system.settings import overlay
from mdflow.training import pretrain
from mdflow.training.devices import advice_on_memory, pick_device, training_modes
from mdflow.training.dry_run import say_run
from mdflow.training.judging import Judges, open_judges
from mdflow.training.messages import announce, list_left_out, say, say_data, say_time, warn, write_results
from mdflow.training.request import Request, described, for_device, network_of, only_network
from mdflow.training.runs.folder import open_run
from mdflow.training.runs.resuming import DIVISION
from mdflow.training.start import open_training_data, start_of

GPU_BATCH_FACTOR = 8  # of FastFlowNet, as in configs/recipes/distill/offline.yaml
GPU_SIZES = {"augment": {"crop": (256, 320)}, "data": {"frame": (320, 384)}}  # of FastFlowNet from random weights
PASSES = 2.2  # both directions, and the photometric loss
NO_GAIN = "The trained weights are not ahead of those that the run began with, checkpoints/start_network.safetensors."
STILL, FAST = 0.5, 10  # pixels a frame: video moves too little to learn from, or further than random weights match


@training_modes()
def run(request: Request) -> session.Trained:
    """Train, then write network.safetensors and report.html into the run folder."""
    ranks.join()
    recipe, config = config_of(request)
    began = session.get_ready(config, request)
    work = partial(train, recipe, config, request, began, open_judges(config, request.judges))
    return local_ranks.run_on(session.processes_of(config, request), work)


def dry_run(request: Request) -> None:
    """Print what a run would do."""
    ranks.join()
    recipe, config = config_of(request)
    say(described(recipe, request, config))
    say_run(config, request)


def config_of(request: Request) -> tuple[str, PretrainConfig]:
    """The name of the recipe, by default the one that suits the start, and the settings."""
    values = migrated(request.file_values(), request.file) if request.file else {}
    request = replace(request, flags=request.flags | {"recipe": request.recipe}, values=values)
    request = request.with_one_optimiser(PretrainConfig).as_begun(PretrainConfig)
    asked = request.config(PretrainConfig)
    opened = partial(network_of, config=asked, request=request)
    recipe = asked.recipe or ("finetune" if session.starts_trained("network", asked, opened) else "scratch")
    base = recipe_settings("pretrain", recipe, request.name_of("network", asked)) | {"recipe": recipe}
    if start_of(asked.network) != UNTRAINED:
        base.pop("network", None)  # weights bring their options
    is_light = recipe == "scratch" and request.name_of("network", asked) == "fastflownet"
    derived = for_device(asked, recipe == "scratch", GPU_BATCH_FACTOR if is_light else 1)
    if is_light and pick_device(asked.device).type == "cuda":
        derived = overlay(derived, GPU_SIZES)
    return recipe, request.config(PretrainConfig, overlay(base, derived))


def train(recipe: str, config: PretrainConfig, request: Request, began: float, judges: Judges) -> session.Trained:
    """What each rank does."""
    network = only_network(config, request)
    if config.one_decoder and start_of(config.network) == UNTRAINED:
        start_with_one_decoder(network)
    if config.matching_start and start_of(config.network) == UNTRAINED and not request.modules:
        start_as_matcher(network)
    if config.one_decoder and has_one_decoder(network) and not request.goes_on(config):
        for sentence in long_with_one_decoder("one_decoder", config.steps, config.minutes):
            warn(sentence)
    dataset = open_training_data(config, judges)
    binning = binning_for(config, "network", network, has_open_size(network, config))
    material = session.material_of(config, dataset, request, binning)
    binning = material.division.binning
    with (
        open_run(config, request.resume, request.overwrite, request.file, judges) as folder,
        advice_on_memory(config),
        ExitStack() as stack,
    ):
        lead = announce(folder, config, [(config.network, config.steps)])
        say(described(recipe, request, config))
        (network,) = folder.keep_start(network=network)
        say_time(folder, [] if config.minutes else [(network, config, config.steps)], PASSES)
        say_data(dataset)
        session.say_split(material, "network")
        if folder.writes:
            material.division.save(folder.path / DIVISION)
        chooses_size = config.reference_flow and has_open_size(network, config)
        stack.enter_context(on_binned_video([network], binning))
        if not (chooses_size or config.minutes):
            material.division = material.division.within(affordable_pixels(config))
        learned = Learned(copy.deepcopy(network), network)
        validation = material.validation() if config.reference_flow else None
        if loses_head(network, config):
            set_size(network, {"head": False})
            say("The result will not have the refinement head; --set network.options.head=true keeps it.")
        clock = session.clock_of(config, folder, began, validation, {"network": learned}, judges)
        video = dataset if dataset.name == "synthetic" else material.video
        try:
            pretrain.run(config, network, video, material.division.pairs, folder, clock)
        finally:
            list_left_out(folder, dataset)
        if validation and chooses_size:
            set_size(network, best_size(network, validation, config.network.options))
        write_results(folder, {"network": network}, request)
        remarks = lost_head("network", learned, validation)
        if validation and not validation.ratio(network, learned.resized) < 1:
            remarks.append(f"{NO_GAIN} {advice_for(validation.references)}")
        held_out = validation or material.division.pairs
        session.conclude(folder, config, lead, remarks, {"network": learned}, held_out, (), binning)
    return session.Trained(config.out, network, remarks)


def best_size(network: FlowNetwork, validation: ByReference, typed: Container[str]) -> Size:
    """The first of the network's sizes whose error is near the least. A preset cannot say: there is no head."""
    sizes = candidate_sizes(network, validation.sizes(network), typed)
    return sizes[first_near_best(list(np.c_[validation.by_size(network, sizes)])) if len(sizes) > 1 else 0]


def loses_head(network: FlowNetwork, config: PretrainConfig) -> bool:
    """Whether the starting weights have a head that nobody has asked to keep."""
    return bool(size_of(network).get("head")) and "head" not in config.network.options


def has_open_size(network: FlowNetwork, config: PretrainConfig) -> bool:
    """Whether a size is to be chosen: random weights have none, and an inherited one was chosen on other frames."""
    is_inherited = size_of(network).get("shrink", 1) * binning_of(network) > 1
    return config.one_decoder or is_inherited or loses_head(network, config)


def advice_for(references: Sequence[Sample]) -> str:
    """What to try after a run without gain, by how fast the reference flow of the held-out pairs moves."""
    speeds = [np.linalg.norm(one.flow12, axis=-1).ravel() for one in references if one.flow12 is not None]
    slow, fast = np.percentile(np.concatenate(speeds), [10, 90])
    if slow > FAST:
        return (
            f"Nearly all of the video moves by {slow:.0f} px a frame or more, and an untrained network learns from "
            "slow motion first. Add slower video, start from trained weights (--init shipped), or train for longer."
        )
    return f"Train for longer (--minutes){', or on video with more motion' * bool(fast < STILL)}."
