"""The method of `adapt`: make pairs by the best flow so far, train a preset on them, validate, keep or roll back."""

import copy
from collections.abc import Mapping, Sequence
from functools import partial

import numpy as np

from mdflow.adaptation._learner import Learner, losses
from mdflow.adaptation._result import START, Candidate, chosen
from mdflow.adaptation._synthetic_pairs import Scene, scene_of, synthetic_pair
from mdflow.adaptation._windows import Video
from mdflow.config import _AdaptPresetsConfig
from mdflow.evaluation._five_frames import SCORE
from mdflow.evaluation._validation import Validation, beats_halfway
from mdflow.evaluation.at_speed import AtSpeed
from mdflow.evaluation.examine import Examination
from mdflow.inference.outputs.visualize import flow_to_colour
from mdflow.inference.predictor import Predictor
from mdflow.inference.refiner.pipeline import _plan_of
from mdflow.inference.refiner.plans import COARSE
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import side_by_side
from mdflow.training._clock import Clock
from mdflow.training.loop import train
from mdflow.training.optimiser import make_optimiser
from mdflow.training.runs.folder import RunFolder

ALIGNER = "balanced"  # the preset whose flow makes the pairs, and so the first to learn
# Who learns, for how many parts of the time.
TURNS = (ALIGNER, 2), (ALIGNER, 4), ("fast", 2), ("fastest", 1), ("best", 2)
NETWORK_RATE = 0.06  # LadderFlow's learning rate, as a share of the refiner's


def learn(
    config: _AdaptPresetsConfig, starts: Mapping[str, AtSpeed], video: Video, folder: RunFolder, clock: Clock | None
) -> dict[str, list[Candidate]]:
    """For each preset that learns: its start, and what each of its turns gave."""
    validation = video.validation()

    def validated(name: str, preset: AtSpeed) -> Candidate:
        return Candidate(name, preset, validation(preset))

    turns = [(ALIGNER, 1), (config.speed, 2)] if config.speed else TURNS
    found = {ALIGNER: [validated(START, starts[ALIGNER])]}
    aligner = None
    for number, (speed, parts) in enumerate(turns):
        if speed not in found:
            if not config.speed and chosen(found[ALIGNER]).name == START:
                break  # this video has nothing to teach
            found[speed] = [validated(START, starts[speed])]
        stage = f"turn{number + 1}_{speed}"
        if clock:
            clock.allot(stage, parts / sum(later for _, later in turns[number:]))
        if aligner is not (ahead := preset_of(chosen(found[ALIGNER]))):
            aligner = ahead
            scenes = list(side_by_side(partial(scene_of, Predictor(ahead.network, speed=ALIGNER)), video.training))
        learner = learner_of(preset_of(chosen(found[speed])), ahead, scenes, config.seed, number)
        whole = validated(f"turn {number + 1}", trained(learner, stage, config, validation, folder, clock))
        half = validated(f"{whole.name}, halfway", halfway(starts[speed], preset_of(whole)))
        found[speed].append(whole if beats_halfway(whole.figures, half.figures) else half)
    return found


def learner_of(start: AtSpeed, aligner: AtSpeed, scenes: Sequence[Scene], seed: int, turn: int) -> Learner:
    """What learns in a turn: in the first the refiner alone, so the network changes only if a later one gains more.

    `best` begins as `balanced` does, so it takes that network and those steps as they are.
    """
    first_place = 0 if turn else 1
    if start.speed == "best":
        start, first_place = copy.deepcopy(start), 1 + len(COARSE)
        start.load_state_dict(aligner.state_dict())
        own, learned = (_plan_of(one.speed, one.network)[1] for one in (start, aligner))
        shared = {place: learned[str(int(place) - 1)] for place in own if int(place) < first_place}
        start.network._refiners = {start.speed: {**own, **shared}}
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
    mean, first = copy.deepcopy(end), start.state_dict()
    mean.load_state_dict({name: ((first[name] + last) / 2).half() for name, last in end.state_dict().items()})
    before, after = (_plan_of(one.speed, one.network)[1] for one in (start, end))
    mean.network._refiners = {end.speed: {place: (before[place] + after[place]) / 2 for place in after}}
    return mean


def preset_of(candidate: Candidate) -> AtSpeed:
    """The preset of one that `learn` gave."""
    assert isinstance(candidate.network, AtSpeed)
    return candidate.network
