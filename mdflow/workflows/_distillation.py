"""A whole distillation, from what was asked for to weights and a report."""

import copy
import sys
from dataclasses import replace
from functools import partial
from typing import Any

from mdflow.config import (
    _FROM_TEACHER,
    SHIPPED,
    UNTRAINED,
    DistillConfig,
    PartnerConfig,
    _recipe,
)
from mdflow.errors import InputError
from mdflow.evaluation._validation import Validation
from mdflow.networks import NETWORKS, create
from mdflow.networks._own import is_code
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.settings import overlay, put
from mdflow.training import distill
from mdflow.training._paper import without_effect
from mdflow.training._rounds import TRAINED_FASTFLOWNET, is_long
from mdflow.training._start import open_training_data, start_of
from mdflow.training.devices import _training_modes, pick_device
from mdflow.training.pseudo_labels._offline import Labeller
from mdflow.training.runs.folder import begun, open_run
from mdflow.workflows import _run
from mdflow.workflows._request import Request, described, for_device
from teachers import known_name

PASSES = {True: 1.3, False: 3.0}  # offline: samples and labels; online: both directions, and the other network
DEEPER = {"coarse_steps": 1, "finest_steps": 1, "coarse_passes": 1, "iterations": 4}  # of a student than its teacher
# The shipped RAFT (small) also looks at enlarged frames, in twenty times the time; the refinement does that job here.
PLAIN = {"raft_small": {"fine_iterations": 0, "finest_iterations": 0, "fine_training": False}}
# A CPU has time for a few thousand steps of a new RAFT, on one pair each.
NEW_RAFT = {"iterations": 3, "normalize": True, "context_norm": "instance", "border": "replicate"}
ROLES = "student", "teacher"  # in the order of their turns
FEW_STEPS = 50  # of a student from scratch that will not get to teach, where no length is given


@_training_modes()
def run(request: Request) -> _run.Trained:
    """Train, then write teacher.safetensors, student.safetensors and report.html into the run folder."""
    ranks.join()
    recipe, config = config_of(request)
    warn_of_new_student(config)
    return _run.on_cores(config, request, partial(train, recipe, config, request))


def config_of(request: Request) -> tuple[str, DistillConfig]:
    """The name of the recipe, and the settings. The setting `offline` is the other way to name a recipe."""
    if request.recipe:
        request = replace(request, flags=request.flags | {"offline": _recipe("distill", request.recipe)["offline"]})
    typed = request.typed()
    asked = request.config(DistillConfig, {"offline": not request.file_has_method()})
    if "offline" not in typed and (needed := without_effect(asked)) and not is_settled(asked, request):
        _run.say(f"Only the recipe paper has {', '.join(needed)}, so this run takes it.")
        return config_of(replace(request, recipe="paper"))
    recipe = request.recipe or ("offline" if asked.offline else "paper")
    base: dict[str, Any] = {}
    if asked.label_folder:
        named = {key.partition(".")[0] for key in typed} & set(ROLES) or {"teacher"}
        if len(named) > 1 and all(asked.turns()):
            raise InputError(
                "With --labels one network learns; give either --teacher and --init, or --student and --student-init."
            )
        base = {f"{role}_steps": 0 for role in ROLES if role not in named}
    if start_of(asked.student) == _FROM_TEACHER:
        base["student"] = {"name": asked.teacher.name}
    elif start_of(asked.student) == SHIPPED and asked.offline:
        base["student"] = {"options": PLAIN.get(known_name(asked.student.name), {})}
    for role in ROLES:  # new weights have the options that `pretrain` gives them
        if asked.offline and start_of(getattr(asked, role)) == UNTRAINED:
            base[role] = _recipe("pretrain", "scratch", request.name_of(role, asked) == "ladderflow").get("network", {})
    base |= _recipe("distill", recipe, learning(request.config(DistillConfig, base), request) == {"ladderflow"})
    base = overlay(base, offline_defaults(asked, request) if asked.offline else {})
    config = request.config(DistillConfig, overlay(base, for_device(asked, asked.offline)))
    if "offline" not in typed and (unused := without_effect(config)):
        warn(f"{', '.join(unused)} has no effect in the recipe {recipe}; --recipe paper uses it.")
        values = config.model_dump()
        for key, default in unused.items():
            put(values, key.split("."), default)
        config = DistillConfig(**values)
    distill._check(config)  # before a folder is made
    return recipe, config


def offline_defaults(asked: DistillConfig, request: Request) -> dict[str, Any]:
    """What follows in the recipe offline from the networks, and from the settings that were typed."""
    typed = request.typed()
    found: dict[str, Any] = {"renew": "pairs" not in typed}
    if is_too_new(asked) and not asked.minutes and "steps" not in typed:
        found["student_steps"] = FEW_STEPS
    is_new_raft = request.name_of("student", asked) == "raft" and start_of(asked.student) == UNTRAINED
    if is_new_raft and "student" not in request.modules and pick_device(asked.device).type == "cpu":
        found["student"] = {"options": NEW_RAFT}
    is_trained = request.name_of("teacher", asked) == "fastflownet" and start_of(asked.teacher) != UNTRAINED
    if is_trained and asked.turns()[1] and "data.frame" not in typed:
        found["augment"] = {"crop": list(asked.data.frame)}  # on smaller ones it unlearns large blank surfaces
    if is_trained and asked.turns()[1] and not asked.label_folder:  # in files only the census mask finds occlusions
        found |= TRAINED_FASTFLOWNET
    return found


def is_settled(config: DistillConfig, request: Request) -> bool:
    """Whether flow files, or the run that is resumed, leave no choice of a recipe."""
    return bool(config.label_folder) or ranks.from_first(request.resume and begun(config.out))


def learning(config: DistillConfig, request: Request) -> set[str]:
    """The names of the networks that the optimiser has to suit: not a trained student that will mostly teach."""
    if start_of(config.student) == _FROM_TEACHER:
        return {request.name_of("teacher", config)}
    names = [request.name_of(role, config) for role, steps in zip(ROLES, config.turns(), strict=True) if steps]
    start = start_of(config.student)
    teaches = start == SHIPPED or (start != UNTRAINED and not is_code(config.student.name))
    return set(names[-1:] if teaches else names)


def roles_of(config: DistillConfig) -> list[str]:
    """The networks that take part: both, but with labels from files only those that learn."""
    learners = [role for role, steps in zip(ROLES, config.turns(), strict=True) if steps]
    return learners if config.label_folder and learners else list(ROLES)


def warn(sentence: str) -> None:
    """Print it once, among the errors."""
    if ranks.number() == 0:
        print(f"Warning: {sentence}", file=sys.stderr, flush=True)


def is_too_new(config: DistillConfig) -> bool:
    """Whether a student from scratch will not get to teach a trained teacher."""
    if is_code(config.student.name) and str(config.student.init) != UNTRAINED:  # the code may load weights
        return False
    is_new = start_of(config.student) == UNTRAINED != start_of(config.teacher)
    return is_new and all(config.turns()) and not config.label_folder and not is_long(config)


def warn_of_new_student(config: DistillConfig) -> None:
    """Say beforehand that the paper's teacher will have nobody to learn from."""
    if config.offline or not is_too_new(config):
        return
    warn(
        f"the student {config.student.name} starts from scratch and will not get ahead of a trained teacher in this "
        "budget, so by the recipe paper the teacher will gain nothing. To train the student alone, give --set "
        "teacher_steps=0. To start from RAFT's published weights:\n"
        '    pip install ".[torchvision]"    and repeat the command with    --student torchvision:raft_large\n'
        "or give --student-init FILE, or --student raft_small, whose weights are shipped."
    )


def train(recipe: str, config: DistillConfig, request: Request, began: float) -> _run.Trained:
    """What each rank does."""
    networks = networks_of(config, request)
    dataset = open_training_data(config)
    places, held_out = distill._divided(config, dataset, _run.open_held_out(config))
    labeller = Labeller(dataset, places, config)
    if labeller.files:  # refused before an earlier run is replaced
        next(labeller.from_files())
    learners = {role: one for role, one in zip(ROLES, learners_of(config), strict=True) if role in networks}
    with open_run(config, request.resume, request.overwrite) as folder:
        lead = _run.announce(folder, config, list(learners.values()))
        _run.say(described(recipe, request, config))
        networks = dict(zip(networks, folder.keep_start(**networks), strict=True))
        work = [(networks[role], steps) for role, (_, steps) in learners.items()]
        _run.say_time(folder, config, work, PASSES[config.offline])
        student, teacher = work[0][0], work[-1][0]  # the same, if one alone learns from files
        shown = {f"{list(networks)[-1]} at the start": copy.deepcopy(teacher), **networks}
        validation = Validation.on_pairs(held_out, config.score_pairs, config.data.frame)
        clock = _run.clock_of(config, folder, began, validation, teacher)
        try:
            done = distill._rounds(config, teacher, student, labeller, held_out, folder, clock, validation)
        finally:
            _run.list_left_out(folder, dataset)
        for role, network in reversed(networks.items()):
            _run.write_result(folder, role, network)
        if done.selection.student_is_lost():  # a remark has its figure
            del shown["student"]
        remarks = done.selection.remarks
        _run.conclude(folder, lead, [*remarks, *done.lines.values()], shown, validation, request.judges)
    return _run.Trained(config.out, teacher, remarks, networks.get("student"))


def learners_of(config: DistillConfig) -> list[tuple[PartnerConfig, int]]:
    """Both networks in the order of their turns, each with its steps in all rounds."""
    turns = zip((config.student, config.teacher), config.turns(), strict=True)
    return [(learner, config.rounds * steps) for learner, steps in turns]


def networks_of(config: DistillConfig, request: Request) -> dict[str, FlowNetwork]:
    """The networks by their roles, in the order of their turns."""
    if start_of(config.student) != _FROM_TEACHER:
        return {role: _run.network_of(role, config, request) for role in roles_of(config)}
    teacher = _run.network_of("teacher", config, request)
    return {"student": student_from(teacher, config), "teacher": teacher}


def student_from(teacher: FlowNetwork, config: DistillConfig) -> FlowNetwork:
    """The teacher with more iterations; a copy of a user's own network."""
    if config.student.name != config.teacher.name and known_name(config.student.name) != known_name(
        config.teacher.name
    ):
        raise InputError(
            f"The student {config.student.name} cannot start from the weights of the teacher {config.teacher.name}; "
            f"give --student {config.teacher.name}, or another --student-init."
        )
    if getattr(teacher, "name", None) not in NETWORKS:
        return copy.deepcopy(teacher)
    own: dict[str, Any] = teacher.options
    deeper = {name: (own[name] or 0) + more for name, more in DEEPER.items() if name in own}
    student = create(teacher.name, **(own | deeper | config.student.options))
    try:
        student.load_state_dict(teacher.state_dict())
    except RuntimeError as error:
        raise InputError(
            f"With the options {config.student.options} the teacher's weights do not fit the student; leave these out, "
            "or give another --student-init."
        ) from error
    return student.to(next(teacher.parameters()).device)
