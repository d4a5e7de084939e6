"""Fine-tune a network on your own footage without labels, and write a report that compares it with the original."""

import argparse
import shlex
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

from mdflow.commands._unlabelled import open_labelled
from mdflow.commands.adapt_footage import (
    FOOTAGE,  # noqa: F401 (imported from here too, as others below)
    curated_once,
    curation_row,  # noqa: F401
    divided,
    is_set,  # noqa: F401
    refuse_clips_in,  # noqa: F401
)
from mdflow.commands.adapt_labels import MINUTES, Plan, learn_labels
from mdflow.commands.adapt_settings import (
    SIZE,  # noqa: F401
    STEPS,  # noqa: F401
    STUDENT,  # noqa: F401
    AnyStage,
    belongs,  # noqa: F401
    config_of,
    distill_settings,  # noqa: F401
    pretrain_settings,  # noqa: F401
    refuse_what_has_no_effect,
    rounds_of,
    stages_of,
    student_start,  # noqa: F401
)
from mdflow.commands.adapt_speeds import forget_speeds, learn_speeds, save_speeds, speeds_of
from mdflow.commands.predictor import parse_size
from mdflow.commands.speed import add_speed_argument
from mdflow.commands.training import make_network, open_training_data, origin_of
from mdflow.config import AdaptConfig, DistillConfig, NetworkConfig
from mdflow.data.batches import Cached
from mdflow.data.io import write_image
from mdflow.data.sample import Dataset
from mdflow.evaluation.at_speed import FROM_LABELS
from mdflow.evaluation.evaluate import evaluate
from mdflow.evaluation.examine import Examiner
from mdflow.inference.adapted import RESULT
from mdflow.inference.presets import preset
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.network import FlowNetwork
from mdflow.reports.adapting import (
    AT_SPEED,
    LABEL_FREE,
    Account,
    comparison,
    epe_key,
    lead,
    speed_leads,
    speed_rows,
    write_report,
)
from mdflow.reports.tables import figure_table
from mdflow.system.lanes import in_lanes
from mdflow.system.settings import split_setting
from mdflow.training.adapt import Candidate, Shrunk, Stage, TrainingSplit, adapt, best, judged
from mdflow.training.loop import pick_device
from mdflow.training.runs.folder import check_run, open_run

JUDGED_WIDTH = 640
TEXTS = (
    "network",
    "speed",
    "init",
    "student",
    "student_init",
    "minutes",
    "steps",
    "rounds",
    "batch_size",
    "seed",
    "device",
)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow adapt`."""
    parser.add_argument("sources", nargs="+", metavar="VIDEO", help="videos, folders of frames, datasets")
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="RUN", help="the run folder")
    parser.add_argument("--network", metavar="NAME", help="the network to adapt (default fastflownet)")
    add_speed_argument(parser, "make weights for this speed alone (default: for all)")
    parser.add_argument("--init", metavar="FILE", help="initial weights: a file, shipped (default) or untrained")
    parser.add_argument("--student", metavar="NAME", help="the second network for --rounds (default raft_small)")
    parser.add_argument("--student-init", metavar="FILE", help="its initial weights: a file, shipped or untrained")
    parser.add_argument("--minutes", type=parse_minutes, help=f"how long it may take (default {MINUTES:g})")
    parser.add_argument("--steps", type=int, help="training steps in total, in place of --minutes")
    parser.add_argument(
        "--rounds",
        type=int,
        default=0,
        help="rounds of mutual distillation with a second network after that (default 0)",
    )
    parser.add_argument("--batch-size", type=int, help="cropped image pairs per step (default 2)")
    parser.add_argument("--size", type=parse_size, metavar="HxW", help="training crop size (default: by the footage)")
    parser.add_argument("--seed", type=int)
    parser.add_argument("--device", help="cpu, cuda, or auto")
    parser.add_argument(
        "--judge", nargs="+", default=[], metavar="ROOT", help="labelled datasets to evaluate on; not used for training"
    )
    parser.add_argument(
        "--set", action="append", default=[], metavar="KEY.SUB=VALUE", help="a training setting, see docs/settings.md"
    )
    parser.add_argument("--resume", action="store_true", help="resume from the last checkpoint in the run folder")
    parser.add_argument("--overwrite", action="store_true", help="replace an existing run")


def run(arguments: argparse.Namespace) -> None:
    """Adapt, then write network.safetensors and report.html into the run folder.

    Whatever can be refused is refused before anything is written.
    """
    began = time.monotonic()
    arguments.rounds = rounds_of(arguments)
    if arguments.speed:
        arguments.network = arguments.network or preset(arguments.speed).network
    refuse_what_has_no_effect(arguments)
    tests = {root: open_labelled(root) for root in arguments.judge}
    clips, roots = divided(arguments.sources)
    configs = [config_of(kind, arguments, bool(clips), roots) for kind in stages_of(arguments)]
    networks = [make_network(learner_of(config), config) for config in configs]
    for config in configs:
        check_run(config, arguments.resume, arguments.overwrite)
    if arguments.overwrite and not arguments.rounds:
        (arguments.out / "distill" / "config.yaml").unlink(missing_ok=True)  # of rounds that the new run has none of
    if not arguments.resume:
        forget_speeds(arguments.out)

    curated = curated_once(clips, arguments.out / "curated", arguments) if clips else []
    data, starts = open_data(configs[0]), [start_sentence(learner_of(config)) for config in configs]
    print("\n".join(starts), flush=True)
    if isinstance(configs[0], AdaptConfig):
        stage, candidates, speeds = learn_in_time(configs[0], networks[0], data, arguments, began)
        stages = [stage]
    else:
        speeds = {}
        stages, networks, candidates = learn_images(configs, networks, data, arguments)
    others = for_comparison(networks[1:], Examiner(data.held_out, configs[0].score_pairs))
    scores = {root: measured([*others, *candidates], test) for root, test in tests.items()}
    speeds = {speed: [with_errors(one, tests) for one in found] for speed, found in speeds.items()}
    account = Account(command_of(arguments), starts, candidates, others, curated, scores, speeds)
    write_outcome(arguments.out, account, stages, {"the footage": data.held_out} | tests)
    print(f"Use it:  {use_of(arguments, clips)}")


def parse_minutes(text: str) -> float:
    """A number above 0, at most a day."""
    try:
        minutes = float(text)
    except ValueError:
        minutes = 0
    if not 0 < minutes <= 1440:
        raise argparse.ArgumentTypeError(f"'{text}' is no number of minutes; expected one from 1 to 1440")
    return minutes


def learn_in_time(
    config: AdaptConfig, network: FlowNetwork, data: TrainingSplit, arguments: argparse.Namespace, began: float
) -> tuple[Stage, list[Candidate], dict[str, list[Candidate]]]:
    """Let the network learn labels, and in the last part of the minutes that of the speeds; the candidates of both."""
    sized = bool(arguments.size) or any(split_setting(one)[0] == "augment.crop" for one in arguments.set)
    minutes = None if arguments.steps else arguments.minutes or MINUTES
    plan = Plan(began, minutes, sized, arguments.resume, arguments.overwrite)
    speeds = speeds_of(config, arguments.speed)
    first = plan._replace(minutes=minutes * (1 - config.speeds)) if minutes and speeds else plan
    # What goes by the clock cannot be repeated anyway.
    with in_lanes(minutes is not None and not config.deterministic and pick_device(config.device).type == "cpu"):
        stage, candidates = learn_labels(config, network, data, first)
        return stage, candidates, learn_speeds(stage.config, speeds, data, plan) if speeds else {}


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


def open_data(config: AnyStage) -> TrainingSplit:
    """The pairs to learn from; smaller ones of the same are judged on, since scores without labels over-fit little."""
    training = open_training_data(config)
    return TrainingSplit(training, Cached(Shrunk(training, JUDGED_WIDTH)))


def for_comparison(students: list[FlowNetwork], examine: Examiner) -> list[Candidate]:
    """What the report shows beside the candidates: no motion at all, and the student if there is one."""
    zero = judged("zero flow", create("zero"), examine)
    return [zero, *(judged(f"the student, {student.name}", student, examine) for student in students)]


def write_outcome(out: Path, account: Account, stages: list[Stage], shown: dict[str, Dataset]) -> None:
    """Write the best candidate's weights, the report and a picture; print how the candidates did, and which it is."""
    start, result = account.candidates[0], best(account.candidates)
    footage = next(iter(shown.values()))
    picture, _ = comparison(footage[len(footage) // 2], start.network, result.network)
    write_image(out / "before_after.png", picture)
    rows = [([one.name], one.figures) for one in (*account.others, *account.candidates)]
    print(f"\nOn the footage, without ground truth (lower is better, except for the visible share):\n\n{table(rows)}\n")
    if account.speeds:
        print(f"At the speeds:\n\n{figure_table(['speed', 'network'], speed_rows(account), AT_SPEED)}\n")
    save_speeds(out, account.speeds)
    save_network(out / RESULT, result.network)
    write_report(out / "report.html", account, [stage.folder.path for stage in stages], shown)
    before, after = start.figures["score"], result.figures["score"]
    print(f"The result is '{result.name}': label-free score {before:.2f} at the start, {after:.2f} now.")
    if FROM_LABELS in start.figures:
        print(lead(start, result))
    for sentence in speed_leads(account):
        print(sentence)
    print(f"Wrote {out}/network.safetensors, report.html and before_after.png.")


def use_of(arguments: argparse.Namespace, clips: list[Path]) -> str:
    """The command that gives the flow of the first clip with what was learned."""
    speed = ["--speed", arguments.speed] if arguments.speed else []
    clip = str(clips[0]) if clips else "CLIP"
    return shlex.join(["mdflow", "predict", clip, "-o", "flow", "--checkpoint", str(arguments.out), *speed])


def table(rows: list[tuple[list[str], dict[str, float]]]) -> str:
    """The label-free figures of networks as text."""
    return figure_table(["network"], rows, LABEL_FREE)


def padded(one_or_two: list[Any]) -> list[Any]:
    """The two entries of a list, the second None where there are no rounds."""
    return [*one_or_two, None][:2]


def start_sentence(network: NetworkConfig) -> str:
    """Where a network's weights come from, for people."""
    return f"{network.name} starts {origin_of(network)}."


def enlarged(training: Dataset, crop: tuple[int, int]) -> list[str]:
    """A sentence if the first frames are smaller than what a network is to see of them; else none."""
    height, width = training[0].image1.shape[:2]
    if crop[0] <= height and crop[1] <= width:
        return []
    return [
        f"The frames of {height}x{width} are enlarged to the crop size {crop[0]}x{crop[1]}, which adds no detail and "
        "makes every step slower; use a smaller --size."
    ]


def measured(networks: list[Candidate], test: Dataset) -> dict[str, dict[str, float]]:
    """The figures of each network on a labelled set."""
    return {one.name: evaluate(one.network, test, label_free=True) for one in networks}


def with_errors(candidate: Candidate, tests: dict[str, Dataset]) -> Candidate:
    """A candidate that has its EPE on each labelled set among its figures, under `epe_key`."""
    errors = {epe_key(root): evaluate(candidate.network, test)["epe"] for root, test in tests.items()}
    return replace(candidate, figures=candidate.figures | errors)


def command_of(arguments: argparse.Namespace) -> str:
    """The command line that does this again."""
    parts = ["mdflow", "adapt", *arguments.sources, "-o", str(arguments.out)]
    for name in TEXTS:
        if getattr(arguments, name) is not None:
            parts += [f"--{name.replace('_', '-')}", str(getattr(arguments, name))]
    if arguments.size:
        parts += ["--size", "x".join(map(str, arguments.size))]
    parts += ["--judge", *arguments.judge] if arguments.judge else []
    return shlex.join(parts + [part for setting in arguments.set for part in ("--set", setting)])
