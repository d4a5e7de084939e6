"""The method of `adapt`: refiners learn noise from synthetic pairs, networks learn scenes from pseudo-labels."""

import copy
from collections.abc import Mapping, Sequence
from functools import lru_cache, partial

import numpy as np

from mdflow.adaptation._distilling import Distiller
from mdflow.adaptation._learner import Learner, losses
from mdflow.adaptation._plan import TURNS, Planned
from mdflow.adaptation._result import BY_LABELS, START, Candidate, chosen
from mdflow.adaptation._start_refiners import as_begun
from mdflow.adaptation._synthetic_pairs import Scene, scene_of, synthetic_pair
from mdflow.adaptation._windows import Video
from mdflow.config import _AdaptPresetsConfig
from mdflow.evaluation._five_frames import SCORE
from mdflow.evaluation._reference import MIRRORED, REFERENCE
from mdflow.evaluation._two_frames import figures_on
from mdflow.evaluation._validation import Validation, beats_halfway
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.evaluation.examine import Examination, Examiner
from mdflow.inference.outputs.visualize import flow_to_colour
from mdflow.inference.predictor import Predictor
from mdflow.inference.refiner._stored import PLAN, with_plan
from mdflow.inference.refiner.pipeline import _plan_of
from mdflow.inference.refiner.plans import _shared_steps
from mdflow.networks._mixing import mixed_weights
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import side_by_side
from mdflow.training._clock import Clock
from mdflow.training._turn import Turn
from mdflow.training.loop import train
from mdflow.training.optimiser import make_optimiser
from mdflow.training.runs.folder import RunFolder

ALIGNER = "balanced"  # the preset whose flow makes synthetic pairs, and so the first to learn
NETWORK_RATE = TURNS["round1_teacher"]["rate_share"]  # LadderFlow's, also while it learns beside a refiner
PROMISING = 0.95  # of the start's score: after a first turn that stays above it, the refiner has little to learn


def learn(run: "Turns", plan: Sequence[Planned], plain: FlowNetwork) -> list[Candidate]:
    """Take the turns that suit the video; the `plain` network before and after its own."""
    only, found, kind, candidates = run.config.speed, run.found[ALIGNER], "clean", []
    for one in plan:
        if kind in one.shares and one.turn:
            turn = one.turn.model_copy(update={"share": one.shares[kind], "steps": run.distiller.steps_of(one.stage)})
            if turn.network == plain.name:
                candidates = run.train_plain(plain, turn)
            else:
                run.train_network([ALIGNER, only] if only else list(run.starts), turn)
        elif kind in one.shares and run.windows:
            number, speed = one.stage.removeprefix("turn").split("_")
            run.train_refiner(int(number), speed, one.shares[kind])
        if one is plan[0] and found[-1].figures[SCORE] < PROMISING * found[0].figures[SCORE]:
            kind = "promising" if chosen(found) is found[0] else "noisy"
    return candidates


class Turns:
    """What the turns share. `found` has for each preset that was validated its start, and what each turn gave."""

    def __init__(self, starts: Mapping[str, AtSpeed], windows: Video | None, distiller: Distiller) -> None:
        starts = {speed: as_begun(start, distiller.folder) for speed, start in starts.items()}
        self.config, self.starts, self.windows, self.distiller = distiller.config, starts, windows, distiller
        pairs = distiller.held_out
        self.validation = windows.validation() if windows else Validation(pairs, lambda one: figures_on(one, pairs))
        self.anchors = dict(starts)  # with the network that pseudo-labels taught, where that was kept
        self.found: dict[str, list[Candidate]] = {}
        self.scenes_by, self.labels_by = lru_cache(1)(self.scenes), lru_cache(1)(distiller.labels)
        self.candidates(ALIGNER)

    def kept(self, speed: str) -> AtSpeed:
        """A preset's best weights so far."""
        best = chosen(self.found[speed]) if speed in self.found else None
        return preset_of(best) if best and best.name != START else self.anchors[speed]

    def candidates(self, speed: str) -> list[Candidate]:
        """The list of a preset in `found`."""
        return self.found.setdefault(speed, [self.validated(START, self.starts[speed])])

    def validated(self, name: str, preset: AtSpeed, **more: float) -> Candidate:
        """A preset with its figures."""
        return Candidate(name, preset, self.validation(preset) | more)

    def scenes(self, aligner: AtSpeed) -> list[Scene]:
        """The windows to learn from, parted from their noise by this flow."""
        assert self.windows is not None
        return list(side_by_side(partial(scene_of, Predictor(aligner.network, speed=ALIGNER)), self.windows.training))

    def train_refiner(self, number: int, speed: str, share: float) -> None:
        """A preset learns from synthetic pairs that are made by the best flow so far."""
        found, stage, clock = self.candidates(speed), f"turn{number}_{speed}", self.distiller.clock
        if clock:
            clock.allot(stage, share)
        ahead = self.kept(ALIGNER)
        learner = learner_of(self.kept(speed), ahead, self.scenes_by(ahead), self.config.seed, number - 1)
        preset = trained(learner, stage, self.config, self.validation, self.distiller.folder, clock)
        whole = self.validated(f"turn {number}", preset)
        half = self.validated(f"{whole.name}, halfway", halfway(self.anchors[speed], preset))
        found.append(whole if beats_halfway(whole.figures, half.figures) else half)

    def train_network(self, speeds: Sequence[str], turn: Turn) -> None:
        """LadderFlow learns from pseudo-labels, and each of these presets tries it before its own refiner.

        `best`, whose validation would take a minute, begins as `balanced` does and follows its verdict.
        """
        ahead = self.kept(ALIGNER)
        start = with_weights(self.starts["fast"], ahead.network).network  # fewer coarse steps, as it was trained
        source, by_reference = self.labels_by(ahead)
        network = self.distiller.taught(start, source, turn)
        for speed in sorted(set(speeds), key=lambda one: (one != ALIGNER, one)):
            new = with_weights(self.kept(speed), network)
            if speed != "best":
                figure = {MIRRORED: by_reference.ratio(new, self.kept(speed))}
                self.candidates(speed).append(self.validated(BY_LABELS, new, **figure))
            if chosen(self.found[ALIGNER if speed == "best" else speed]).name == BY_LABELS:
                self.anchors[speed] = new

    def train_plain(self, start: FlowNetwork, turn: Turn) -> list[Candidate]:
        """FastFlowNet, which ONNX and 8 bits take, before and after its turn."""
        source, by_reference = self.labels_by(self.kept(ALIGNER))
        trained, examine = self.distiller.taught(start, source, turn), Examiner(self.distiller.held_out, 1)
        after, before = by_reference.compared(trained, start)
        return [
            Candidate(START, start, examine(start).figures | {REFERENCE: before}),
            Candidate("adapted", trained, examine(trained).figures | {REFERENCE: after}),
        ]


def with_weights(preset: AtSpeed, network: FlowNetwork) -> AtSpeed:
    """A preset with another LadderFlow's weights, in 16 bits as the shipped ones; its refiner stays."""
    new = copy.deepcopy(preset)
    new.network.load_state_dict({name: weights.half() for name, weights in network.state_dict().items()})
    return new


def learner_of(start: AtSpeed, aligner: AtSpeed, scenes: Sequence[Scene], seed: int, turn: int) -> Learner:
    """What learns in a turn: in the first the refiner alone, so the network changes only if a later one gains more.

    `best` begins as `balanced` does, so it takes that network and those steps as they are.
    """
    first_place = 0 if turn else 1
    if start.speed == "best":
        start = copy.deepcopy(start)
        start.load_state_dict(aligner.state_dict())
        (plan, own), (other, learned) = (_plan_of(one.speed, one.network) for one in (start, aligner))
        first_place, shared = _shared_steps(plan, other, learned)
        start.network._refiners = {start.speed: with_plan(plan, {**own, **shared})}
    return Learner(
        start, lambda number: synthetic_pair(scenes, np.random.default_rng([seed, turn, number])), first_place
    )


def trained(
    learner: Learner,
    stage: str,
    config: _AdaptPresetsConfig,
    validation: Validation,
    folder: RunFolder,
    clock: Clock | None,
) -> AtSpeed:
    """The result of one turn of the training loop."""

    def examine(average: FlowNetwork) -> Examination:
        assert isinstance(average, Learner)
        preset, pair = average.preset(), validation.pairs[0]
        figures, flow = validation(preset), Predictor(preset)(pair.image1, pair.image2)
        return Examination(figures, figures[SCORE], flow_to_colour(np.asarray(flow)))

    optimiser = make_optimiser(learner.steps, config.optimiser)
    optimiser.add_param_group({"params": list(learner.network.parameters()), "share": NETWORK_RATE})
    steps, replan = clock.plan(stage) if clock else (config.steps, None)
    step, stream = lambda batch, _: losses(learner, batch), partial(learner.batches, config.batch_size)
    train(learner, step, stream, examine, config, steps, folder, stage, replan, losses, optimiser)
    return learner.preset()


def halfway(start: AtSpeed, end: AtSpeed) -> AtSpeed:
    """The mean of two presets' weights: it keeps more of what was learned than of what was lost (Wortsman 2022)."""
    mean, weights = copy.deepcopy(end), mixed_weights(start.state_dict(), end.state_dict(), 0.5)
    mean.load_state_dict({name: one.half() for name, one in weights.items()})
    (_, before), (plan, after) = (_plan_of(one.speed, one.network) for one in (start, end))
    steps = {place: (before[place] + after[place]) / 2 for place in after if place != PLAN}
    mean.network._refiners = {end.speed: with_plan(plan, steps)}
    return mean


def preset_of(candidate: Candidate) -> AtSpeed:
    """The preset of one that `learn` gave."""
    assert isinstance(candidate.network, AtSpeed)
    return candidate.network
