"""A whole distillation, from what was asked for to weights and a report."""

import copy
from contextlib import ExitStack
from functools import partial

from mdflow.config import UNTRAINED, DistillConfig
from mdflow.data._for_threads import keep_one_file_open
from mdflow.data.io import write_image
from mdflow.distillation import method, session
from mdflow.distillation.binning import binning_of_turns, binning_role
from mdflow.distillation.checks import require_inputs
from mdflow.distillation.drive_search import drive_of
from mdflow.distillation.plan import planned
from mdflow.distillation.plan_text import facts_lines, lost_head, plan_lines
from mdflow.distillation.recipe import is_outmatched, recipe_of
from mdflow.distillation.run import Run
from mdflow.distillation.starts import networks_of, on_roads, resolved, roles_of
from mdflow.distillation.training_data import size_for
from mdflow.distillation.turn import Turn
from mdflow.networks._one_decoder import start_with_one_decoder
from mdflow.networks._sizes import set_size
from mdflow.networks.checkpoint import load_weights, read_network
from mdflow.reports._completed import completed_picture, missed_road
from mdflow.reports._last_table import Learned, table_of, true_errors
from mdflow.system import ranks
from mdflow.training._start import open_training_data, origin_of
from mdflow.training.devices import _advice_on_memory, _training_modes
from mdflow.training.messages import announce, list_left_out, say, say_data, say_time, warn, write_results
from mdflow.training.request import Request, described
from mdflow.training.runs._resuming import ended_without_plan
from mdflow.training.runs.folder import check_run, open_run

PASSES = {True: 1.3, False: 3.0}  # offline: samples and labels; online: both directions, and the other network


@_training_modes()
def run_distillation(request: Request) -> session.Trained:
    """Train, then write teacher.safetensors, student.safetensors and report.html into the run folder."""
    ranks.join()
    config, turns = planned(request)
    warn_of_new_student(resolved(config, request))
    results = {role: config.out / f"{role}.safetensors" for role in roles_of(config)}
    if request.goes_on(config) and ranks.from_first(ended_without_plan(config, results.values())):
        check_run(config, resume=True)
        networks = networks_of(resolved(config, request), request)
        for role, file in results.items() if ranks.number() == 0 else ():
            load_weights(networks[role].eval(), read_network(file)[2], file)
        say(f"'{config.out}' is finished, and stays as it is.")
        if request.judges and ranks.number() == 0:
            print(table_of({role: true_errors(request.judges, one) for role, one in networks.items()}))
        return session.Trained(config.out, list(networks.values())[-1], [], networks.get("student"))
    return session.on_cores(config, request, partial(train, config, turns, request), turns)


def dry_run(request: Request) -> None:
    """Print the plan, without reading the video or writing anything."""
    config, turns = planned(request)
    starts, processes = resolved(config, request), session.processes_of(config, request, turns)
    if request.goes_on(config):
        check_run(config, resume=True)
    warn_of_new_student(starts)
    print(*(f"The {role} starts {origin_of(getattr(starts, role))}." for role in roles_of(config)))
    print(summary(config, turns, request, processes), plan_lines(turns, config), sep="\n")


def warn_of_new_student(config: DistillConfig) -> None:
    """Warn if the recipe paper will leave the teacher as it is."""
    if not config.offline and is_outmatched(config):
        warn(
            f"the student {config.student.name} starts from scratch and will not get ahead of a trained teacher in "
            "this budget, so by the recipe paper the teacher will gain nothing. To train the student alone, give --set "
            "teacher_steps=0. For a trained one, give --student-init shipped, published or FILE, or --student "
            "torchvision:raft_large."
        )


def summary(config: DistillConfig, turns: tuple[Turn, ...], request: Request, processes: int = 1) -> str:
    """The recipe, the device and the last turn's batch size, in a sentence."""
    return described(recipe_of(config), request, turns[-1].config(config) if turns else config, processes)


def train(asked: DistillConfig, turns: tuple[Turn, ...], request: Request, began: float) -> session.Trained:
    """What each rank does."""
    config = resolved(asked, request)
    networks, dataset = networks_of(config, request), open_training_data(config, request.goes_on(config))
    for new in {turn.role for turn in turns if turn.one_decoder and turn.start == UNTRAINED}:
        start_with_one_decoder(networks[new])
    if config.offline:  # which reads single pairs from all over the video
        keep_one_file_open(dataset)
    require_inputs(turns, networks, dataset)
    size = size_for(config, networks.values(), turns)
    binning = binning_of_turns(config, networks, turns)
    drive = drive_of(config, dataset, networks, turns, config.out if request.goes_on(config) else None, size, binning)
    if drive.survey:
        config, turns, networks = on_roads(asked, request, turns, networks)
    material = session.material_of(config, dataset, request, size, binning, travels=bool(drive.travel))
    binning = material.division.binning
    material.order.index_of(0)  # flow files are refused before an earlier run is replaced
    steps = {role: sum(turn.steps or 0 for turn in turns if turn.role == role) for role in networks}
    with open_run(asked, request.resume, request.overwrite) as folder, _advice_on_memory(config), ExitStack() as stack:
        lead = announce(folder, config, [(getattr(config, role), steps[role]) for role in networks])
        say(summary(config, turns, request))
        networks = dict(zip(networks, folder.keep_start(**networks), strict=True))
        stack.enter_context(material.binned_for(networks, turns))
        work = {turn.role: (networks[turn.role], turn.config(config), steps[turn.role]) for turn in turns}
        say_time(folder, [] if config.minutes else list(work.values()), PASSES[config.offline])
        say_data(dataset)
        session.say_split(material, binning_role(networks, turns) or "teacher")
        done = Run(config, networks, material, folder)
        wanted, turns = turns, tuple(done.begin(turns, bool(config.reference_flow), drive))
        validation, learned = done.validation, dict[str, Learned]()
        for role, network in networks.items():
            own = [turn for turn in turns if turn.role == role]
            is_halved = own[-1].halved if own else role == "student"
            learned[role] = Learned(copy.deepcopy(network), network, validation.fit(is_halved) if validation else "pad")
            set_size(network, own[0].options() if own else {})
        if folder.writes and done.facts:
            say(facts_lines(done.facts, wanted, turns, networks, material))
        say(plan_lines(turns, config))
        done.clock = session.clock_of(config, folder, began, validation, learned)
        try:
            method.follow(done, turns)
        finally:
            list_left_out(folder, dataset)
        write_results(folder, networks, request)
        done.remarks += [line for role in learned for line in lost_head(role, learned[role], validation)]
        done.remarks += missed_road(validation, list(learned.values())[-1])
        if folder.writes and done.completed:
            write_image(folder.path / "completed.png", completed_picture(done.completed))
        elif folder.writes and not drive.travel:  # an overwritten run's
            (folder.path / "completed.png").unlink(missing_ok=True)
        remarks = [*done.lines, *done.remarks]
        held_out, examples = validation or material.division.pairs, list(done.examples.items())
        session.conclude(folder, config, lead, remarks, learned, held_out, request.judges, examples, binning)
    return session.Trained(config.out, list(networks.values())[-1], done.remarks, networks.get("student"))
