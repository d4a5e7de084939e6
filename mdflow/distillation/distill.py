"""A whole distillation: read the request, plan, look at the video, take the turns, and report."""

import copy
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import NamedTuple

from mdflow.config import UNTRAINED, DistillConfig
from mdflow.data.io import write_image
from mdflow.data.unjudged import AllJudged
from mdflow.distillation import method, session
from mdflow.distillation.asked import read_request, require_data
from mdflow.distillation.binning import binning_of_turns, binning_role
from mdflow.distillation.checks import require_inputs
from mdflow.distillation.facts import Drive, Facts, can_label_ground, find_drive
from mdflow.distillation.plan import Plan, make_plan
from mdflow.distillation.plan_text import facts_lines, lost_head, plan_lines
from mdflow.distillation.recipe import is_outmatched, recipe_of
from mdflow.distillation.run import Run
from mdflow.distillation.starts import is_downloaded
from mdflow.distillation.stored_plan import stored_facts
from mdflow.distillation.training_data import Material
from mdflow.distillation.turn import Turn
from mdflow.distillation.validation.figures import missed_road
from mdflow.errors import InputError
from mdflow.networks.one_decoder import start_with_one_decoder
from mdflow.networks.scale import BINNINGS
from mdflow.networks.sizes import on_binned_video, set_size, size_of
from mdflow.reports.completed import completed_picture
from mdflow.reports.last_table import Learned
from mdflow.stored.trained_for import TrainedFor
from mdflow.system import local_ranks, ranks
from mdflow.training.devices import advice_on_memory, training_modes
from mdflow.training.messages import announce, list_left_out, say, say_data, say_time, warn, write_results
from mdflow.training.request import Request, described
from mdflow.training.runs.folder import Onlooker, RunFolder, check_run, open_run, require_place
from mdflow.training.start import origin_of

PASSES = {True: 1.3, False: 3.0}  # offline: samples and labels; online: both directions, and the other network


class Video(NamedTuple):
    """A run's video with its split, and the facts that a resumed run has `stored`."""

    material: Material
    drive: Drive | None
    stored: Facts | None


@training_modes()
def run_distillation(request: Request) -> session.Trained:
    """Train, then write teacher.safetensors, student.safetensors and report.html into the run folder."""
    ranks.join()
    asked = read_request(request)
    if not request.goes_on(asked.config):
        require_data(asked.request)
    began, plan = session.get_ready(asked.config, request), make_plan(asked)
    warn_of_new_student(plan.starts)
    _ = plan.judges  # read here, once for all processes
    return local_ranks.run_on(session.processes_of(plan.config, request, plan.turns), partial(train, plan, began))


@training_modes()
def dry_run(request: Request) -> None:
    """Do what a run does before its first step, and print its plan. Nothing is written or downloaded."""
    ranks.join()
    asked = read_request(request)
    require_place(asked.config.out)
    if asked.resumed is not None:
        check_run(asked.config, resume=True)
    elif not request.file:  # the plan of a config file is worth seeing without a video too
        require_data(asked.request)
    session.get_ready(asked.config, request, download=False)
    plan = make_plan(asked, download=False)
    _ = plan.judges  # a fault in them is refused, even without a video
    try:
        if asked.resumed is None:
            require_data(asked.request)
        has_video = bool(len(plan.dataset))
    except AllJudged:
        raise
    except InputError as error:
        has_video = False
        warn(f"{str(error).rstrip('.')}. The plan below has not seen the video, and may change once it does.")
    warn_of_new_student(plan.starts)
    say(" ".join(f"The {role} starts {origin_of(getattr(plan.starts, role))}." for role in plan.networks))
    if any(is_downloaded(getattr(plan.starts, role)) for role in plan.networks):
        warn("a dry run downloads no weights, so the run itself may measure the video's noise differently.")
    processes = session.processes_of(plan.config, request, plan.turns)
    if has_video:
        local_ranks.run_on(processes, partial(print_plan, plan))
    else:
        say_plan(plan, plan.turns, processes)


def print_plan(plan: Plan) -> None:
    """What each rank does in a dry run."""
    with begin_run(plan, look_at_video(plan), Onlooker(plan.config.out)):
        pass


def train(plan: Plan, began: float) -> session.Trained:
    """What each rank does."""
    config, request, video = plan.starts, plan.request, look_at_video(plan)
    steps = {role: sum(turn.steps or 0 for turn in plan.turns if turn.role == role) for role in plan.networks}
    folder = open_run(plan.config, request.resume, request.overwrite, request.file, plan.judges)
    with folder, advice_on_memory(config):
        lead = announce(folder, config, [(getattr(config, role), steps[role]) for role in steps])
        work = {turn.role: (plan.networks[turn.role], turn.config(config), steps[turn.role]) for turn in plan.turns}
        say_time(folder, [] if config.minutes else list(work.values()), PASSES[config.offline])
        with begin_run(plan, video, folder) as (run, turns, learned):
            run.clock = session.clock_of(config, folder, began, run.validation, learned, plan.judges)
            try:
                method.follow(run, turns)
            finally:
                list_left_out(folder, plan.dataset)
            write_results(folder, run.networks, request)
            report(run, learned, lead)
    return session.Trained(config.out, list(run.networks.values())[-1], run.remarks, run.networks.get("student"))


def look_at_video(plan: Plan) -> Video:
    """Look for a drive, choose the binning, and hold pairs out. What is wrong is refused before a run is replaced."""
    config, networks, turns, dataset = plan.starts, plan.networks, plan.turns, plan.dataset
    for new in {turn.role for turn in turns if turn.one_decoder and turn.start == UNTRAINED}:
        start_with_one_decoder(networks[new])
    require_inputs(turns, networks, dataset)
    stored = stored_facts(config.out) if plan.request.goes_on(config) else None
    drive, binning = find_drive(config, turns, dataset, stored), binning_of_turns(config, networks, turns)
    if drive and binning and not stored and not can_label_ground(dataset, binning, binning_role(networks, turns)):
        drive = None
    material = session.material_of(config, dataset, plan.request, binning, travels=bool(drive))
    material.order.index_of(0)  # which checks the flow files
    return Video(material, drive, stored)


@contextmanager
def begin_run(plan: Plan, video: Video, folder: RunFolder) -> Iterator[tuple[Run, list[Turn], dict[str, Learned]]]:
    """Measure the video and print the plan; the run, its decided turns, and each network with a copy of its start."""
    material, (travel, survey) = video.material, video.drive or (None, None)
    networks = dict(zip(plan.networks, folder.keep_start(**plan.networks), strict=True))
    with ExitStack() as stack:
        stack.enter_context(material.binned_for(networks, plan.turns))
        say_data(plan.dataset)
        session.say_split(material, binning_role(networks, plan.turns) or "teacher")
        run = Run(plan.starts, networks, material, folder, survey=survey)
        headless = {role for role, network in networks.items() if not size_of(network).get("head", True)}
        turns, learned = run.begin(plan.turns, travel, video.stored), dict[str, Learned]()
        for role, network in networks.items():
            own = [turn for turn in turns if turn.role == role]
            is_halved = own[-1].halved if own else role == "student"
            fit = run.validation.fit(is_halved) if run.validation else "pad"
            got_head = role in headless and bool(size_of(network)["head"])
            learned[role] = Learned(copy.deepcopy(network), network, fit, got_head)
            set_size(network, own[0].options() if own else {})
            if own and (speed := own[-1].speed):
                network._trained_for = TrainedFor(speed)
                binning = min(material.division.binning * run.further_binning(own[-1]), BINNINGS[-1])
                stack.enter_context(on_binned_video([network], binning))
        if ranks.number() == 0 and run.facts:
            say(facts_lines(run.facts, plan.turns, turns, networks))
        say_plan(plan, turns)
        yield run, turns, learned


def say_plan(plan: Plan, turns: Sequence[Turn], processes: int = 1) -> None:
    """Print the recipe, the device with the last turn's batch size, and the turns."""
    config = plan.starts
    say(described(recipe_of(config), plan.request, turns[-1].config(config) if turns else config, processes))
    say(plan_lines(turns, config))


def report(run: Run, learned: dict[str, Learned], lead: str) -> None:
    """Print the closing table and remarks, and write the report with its pictures."""
    folder, validation, division = run.folder, run.validation, run.material.division
    run.remarks += [line for role in learned for line in lost_head(role, learned[role], validation)]
    run.remarks += missed_road(validation, list(learned.values())[-1])
    is_completed = (run.facts and run.facts.travel) or (validation and validation.completed)
    if folder.writes and run.completed:
        write_image(folder.path / "completed.png", completed_picture(run.completed))
    elif folder.writes and not is_completed:  # an overwritten run's
        (folder.path / "completed.png").unlink(missing_ok=True)
    remarks, held_out, examples = [*run.lines, *run.remarks], validation or division.pairs, list(run.examples.items())
    session.conclude(folder, run.config, lead, remarks, learned, held_out, examples, division.binning)


def warn_of_new_student(config: DistillConfig) -> None:
    """Warn if the recipe paper will leave the teacher as it is."""
    if not config.offline and is_outmatched(config):
        warn(
            f"the student {config.student.name} starts from scratch and will not get ahead of a trained teacher in "
            "this budget, so by the recipe paper the teacher will gain nothing. To train the student alone, give --set "
            "teacher_steps=0. For a trained one, give --student-init shipped, published or FILE, or --student "
            "torchvision:raft_large."
        )
