"""Mutual distillation, MDFlow's stages 2 and 3 (Kong & Yang, TCSVT 2022). `take` and its steps are the method.

The teacher is the light network that is deployed. It teaches a stronger student, which then teaches it back. Either can
get ahead of the one that taught it, because the labels are refined and masked, and the samples harder than the video.
"""

import copy
from collections.abc import Sequence
from functools import partial

from mdflow.data.augment.geometry import with_geometry, with_window
from mdflow.distillation.labelling import Labelling
from mdflow.distillation.loss import label_terms
from mdflow.distillation.paper import paper_step
from mdflow.distillation.rollback import settle
from mdflow.distillation.run import Run
from mdflow.distillation.samples import Samples
from mdflow.distillation.turn import Turn
from mdflow.evaluation.ratios import GAIN
from mdflow.evaluation.validation import digest_of
from mdflow.labels.sources import OwnFlow, RefinedFlow
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import set_size
from mdflow.system import ranks
from mdflow.training.head import set_holding
from mdflow.training.runs.kept import kept
from mdflow.training.stream import batches


def follow(run: Run, turns: Sequence[Turn]) -> None:
    """Take the turns, until the teacher gains nothing in one; then choose whether its preset keeps the fusion."""
    saved = ranks.from_first([any(run.folder.path.glob(f"checkpoints/last_{one.stage}*")) for one in turns])
    for index, turn in enumerate(turns):
        set_size(run.networks[turn.role], turn.options())
        was_left_out = not saved[index] and any(saved[index:])  # before the run was stopped
        may_end = turn.role == "teacher" and not any(saved[index + 1 :])
        if not was_left_out and not take(run, turn) and may_end:
            break
    run.settle_fusion()


def take(run: Run, turn: Turn) -> bool:
    """One network learns from the other; whether it has gained."""
    if not (by := run.labelling(turn)):  # the other network, unless its pseudo-labels are clearly worse
        return False
    source, learner = run.networks[by], run.networks[turn.role]
    before = copy.deepcopy(learner)
    earlier = kept(run.folder, turn.stage, learner) if run.decides else None
    if run.shares_weights and (turn.role == "student" or run.is_ahead(source, learner)):
        learner.load_state_dict(source.state_dict())
    set_holding(learner, turn.held_still)
    (learn_offline if run.config.offline else learn_as_in_paper)(run, turn, by, before)
    has_gained = validate(run, turn, before, earlier)
    run.trained |= {turn.role} if digest_of(learner) != digest_of(before) else set()
    return has_gained


def learn_offline(run: Run, turn: Turn, by: str, before: FlowNetwork) -> None:
    """Label and mask pairs as the turn goes on, make augmented samples of them, and train on those."""
    config, learner = turn.config(run.config), run.networks[turn.role]
    flow_of = OwnFlow(run.networks[by]) if turn.learns_own_flow() else RefinedFlow(run.networks[by], config.refiner)
    pool = Labelling(run, turn, flow_of, before).pool
    samples = Samples(turn, config, pool, turn.enlarged if learner._skips_fine_iterations() else 0)
    run.train(turn, before, partial(label_terms, turn, config, learner), samples.batches)
    run.note(turn, by, flow_of.refiner)


def learn_as_in_paper(run: Run, turn: Turn, by: str, before: FlowNetwork) -> None:
    """Train by `paper_step`, which labels, masks and augments each batch itself."""
    config = turn.config(run.config)
    previous = config.multi_frame > 0 and not turn.photometric
    draws, source = [with_window] * turn.photometric + [with_geometry], run.networks[by]
    stream = partial(batches, run.material.video, config, draws=draws, shift=turn.shift, previous=previous)
    may_record = source._is_static and not previous  # the host fits the geometry of the frame before
    run.train(turn, before, partial(paper_step, turn, source, run.networks[turn.role], config), stream, may_record)


def validate(run: Run, turn: Turn, before: FlowNetwork, earlier: FlowNetwork | None) -> bool:
    """Roll back a turn that did harm, and average an unclear one with its start; whether the learner has gained."""
    learner = run.networks[turn.role]
    if not run.decides:
        if run.is_classical and run.validation and run.ratio(turn, learner, before) >= GAIN:
            run.remarks.append(
                f"{turn.stage}: validation found no clear gain, but the new weights are kept, since DIS's flow can "
                "hide one. Compare the pictures in report.html, or train for longer."
            )
        return True
    run.remarks += settle(turn, learner, before, earlier, partial(run.compared, turn), run.folder)
    ratio = run.ratio(turn, learner, before)
    run.student_start = before if turn.role == "student" and ratio >= GAIN else None
    return ratio < 1
