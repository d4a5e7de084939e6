"""`mdflow adapt` by photometric loss: with --rounds, --init untrained or a setting that only `pretrain` has.

`mdflow pretrain` and `mdflow distill` supersede it. Also the names that mdflow.commands.adapt once had.
"""

import argparse
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from mdflow.config import AdaptConfig, DistillConfig, NetworkConfig
from mdflow.data.sample import Dataset
from mdflow.evaluation.examine import Examiner
from mdflow.inference.presets import preset
from mdflow.legacy._fine_tuning._network_stage import MINUTES, Plan
from mdflow.legacy._fine_tuning._preset_stage import forget_speeds
from mdflow.legacy._fine_tuning._result import VIDEO, Adaptation, for_comparison, measured, save, with_errors  # noqa: F401
from mdflow.legacy._fine_tuning._run import JUDGED_WIDTH, learn, open_data, start_sentence  # noqa: F401
from mdflow.legacy._fine_tuning._selection import Candidate, Stage, TrainingSplit
from mdflow.legacy._fine_tuning._settings import SIZE, STEPS, keys_of  # noqa: F401
from mdflow.legacy._fine_tuning._sources import FOOTAGE, curated_once, curation_row, divided, is_set, refuse_clips_in  # noqa: F401
from mdflow.legacy._fine_tuning.adapting import LABEL_FREE, Account, _write_outcome
from mdflow.legacy.adapt_settings import (  # noqa: F401
    STUDENT,
    AnyStage,
    belongs,
    config_of,
    distill_settings,
    pretrain_settings,
    refuse_what_has_no_effect,
    rounds_of,
    stages_of,
    student_start,
)
from mdflow.legacy.stages import adapt
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import figure_table
from mdflow.training._start import make_network
from mdflow.training.runs.folder import check_run, open_run


def is_asked_for(arguments: argparse.Namespace) -> bool:
    """Whether the flags, or the run that they resume, are of this way."""
    return bool(rounds_of(arguments) or arguments.student or arguments.student_init) or (
        stages_of(arguments) != [AdaptConfig]
    )


def run(arguments: argparse.Namespace, tests: Mapping[str, Dataset]) -> Adaptation:
    """Train and write network.safetensors; whatever can be refused is refused before anything is written."""
    arguments.rounds = rounds_of(arguments)
    if arguments.speed:
        arguments.network = arguments.network or preset(arguments.speed).network
    refuse_what_has_no_effect(arguments)
    clips, roots = divided(arguments.sources)
    configs = [config_of(kind, arguments, bool(clips), roots) for kind in stages_of(arguments)]
    networks = [make_network(learner_of(config), config) for config in configs]
    for config in configs:
        check_run(config, arguments.resume, arguments.overwrite)
    if arguments.overwrite and not arguments.rounds:
        (arguments.out / "distill" / "config.yaml").unlink(missing_ok=True)  # of rounds that the new run has none of
    if not arguments.resume:
        forget_speeds(arguments.out)

    print("This run learns by photometric loss; `mdflow pretrain` and `mdflow distill` supersede that.", flush=True)
    curated = curated_once(clips, arguments.out / "curated", arguments) if clips else []
    data, starts = open_data(configs[0]), [start_sentence(learner_of(config)) for config in configs]
    print("\n".join(starts), flush=True)
    stages, networks, candidates = learn_images(configs, networks, data, arguments)
    others = for_comparison(networks[1:], Examiner(data.held_out, configs[0].score_pairs))
    scores = {root: measured([*others, *candidates], test) for root, test in tests.items()}
    folders, shown = [stage.folder.path for stage in stages], {VIDEO: data.held_out, **tests}
    return save(Adaptation(arguments.out, starts, candidates, others, curated, scores, {}, folders, shown))


def learn_images(
    configs: list[AnyStage], networks: list[FlowNetwork], data: TrainingSplit, arguments: argparse.Namespace
) -> tuple[list[Stage], list[FlowNetwork], list[Candidate]]:
    """Let the network learn from the images, then a student and it from each other if there are rounds.

    Each of the two stages trains one more network: the lists have an entry for each.
    """
    if arguments.minutes:
        print("Learning from the images alone goes by --steps; --minutes has no effect here.", flush=True)
    for sentence in enlarged(data.training, configs[0].augment.crop):
        print(sentence, flush=True)
    opened = [open_stage(config, network, arguments) for config, network in zip(configs, networks, strict=True)]
    stages, networks = [stage for stage, _ in opened], [network for _, network in opened]
    (first, rounds), (network, student) = padded(stages), padded(networks)
    return stages, networks, adapt(first, rounds, network, student, data)


def learner_of(config: AnyStage) -> NetworkConfig:
    """The network that enters with a stage."""
    return config.student if isinstance(config, DistillConfig) else config.network


def open_stage(config: AnyStage, network: FlowNetwork, arguments: argparse.Namespace) -> tuple[Stage, FlowNetwork]:
    """Open a stage's run folder, which keeps what its network starts from; the stage, and the network to train."""
    folder = open_run(config, arguments.resume, arguments.overwrite)
    (network,) = folder.keep_start(**{"student" if isinstance(config, DistillConfig) else "network": network})
    return Stage(config, folder), network


def padded(one_or_two: list[Any]) -> list[Any]:
    """The two entries of a list, the second None where there are no rounds."""
    return [*one_or_two, None][:2]


def enlarged(training: Dataset, crop: tuple[int, int]) -> list[str]:
    """A sentence if the first frames are smaller than what a network is to see of them; else none."""
    height, width = training[0].image1.shape[:2]
    if crop[0] <= height and crop[1] <= width:
        return []
    return [
        f"The frames of {height}x{width} are enlarged to the crop size {crop[0]}x{crop[1]}, which adds no detail and "
        "makes every step slower; use a smaller --size."
    ]


def learn_in_time(
    config: AdaptConfig, network: FlowNetwork, data: TrainingSplit, arguments: argparse.Namespace, began: float
) -> tuple[Stage, list[Candidate], dict[str, list[Candidate]]]:
    """The training of mdflow.adaptation.adapt, by flags."""
    sized = bool(arguments.size) or "augment.crop" in keys_of(arguments.set)
    minutes = None if arguments.steps else arguments.minutes or MINUTES
    plan = Plan(began, minutes, sized, arguments.resume, arguments.overwrite)
    return learn(config, network, data, plan, arguments.speed)


def write_outcome(out: Path, account: Account, stages: list[Stage], shown: dict[str, Dataset]) -> None:
    """Write the best candidate's weights, the report and a picture; print how the candidates did, and which it is."""
    told = {name: value for name, value in vars(account).items() if name != "command"}
    result = Adaptation(out, **told, folders=[stage.folder.path for stage in stages], shown=shown)
    print(_write_outcome(save(result), account.command))


def table(rows: list[tuple[list[str], dict[str, float]]]) -> str:
    """The label-free figures of networks as text."""
    return figure_table(["network"], rows, LABEL_FREE)
