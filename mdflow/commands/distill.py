"""Train a small network on your own video, without labels (stages 2 and 3 of MDFlow).

What the run finds:
    Before a fixed camera, small moving things count more, and the head also learns from small pasted objects. In noisy
    video, such as darkness or heavy rain, the encoder and the head learn faster. Black bars count for neither fact. In
    place of a repeated frame, training takes the next pair that moves. Each printed fact names the setting that
    overrides it.

Drives:
    The run looks for upright frames with a road ahead or behind, for a quarter of the time in which the camera moves; a
    side window does not count. The shipped RAFT says where ground, vehicles and bonnet are, so a run without shipped
    weights does not look. A clip's speed is easily learned by heart, so the result is averaged with its start, unless
    it halves the validation error. In the report's picture of completed pseudo-labels the lane should be orange or
    purple, a bonnet green, and vehicles neither.

Large frames:
    Frames of 1080p and more are binned for the training, unless you give a binning, a shrink or --labels. Of a frame
    above half a million pixels only a part is labelled, preferably where something moves.

Validation:
    Pseudo-labels are refused if they err by more than 1.5 times the learning network's own, or if they come from a
    student that is hardly better than zero flow. Trained weights are kept if their error is below 0.95 of the old
    ones', and for a trained FastFlowNet also 0.01 px lower. Otherwise the two are averaged. A network in a preset keeps
    that average only if it gains as much, and any other unless it has 1.02 of the old error or more. The column
    `validation` leaves out the reference's unreliable pixels, and cannot be compared between runs. --set
    never_worse=false keeps every turn. To hold out whole shots, the run looks for cuts only in video of up to 1,500
    pairs, and fewer above 640x360.

Flow files:
    With --labels the run first compares a few files with their frames. It corrects numbers that are off by one, and
    refuses flow of the opposite direction, other axes or another scale. Fog and moving shadows can speak against true
    flow, so --set check_labels=false takes each file as it is named.

The true error:
    The sets of --judge are a column of the report, and a curve in it, in TensorBoard and in metrics.jsonl. A resumed or
    repeated run keeps them. They are checked before the first step, as evaluate checks its sets; a later fault gives a
    warning. A pair of --data is left out if it has a judged file, a copy of one, or a frame with the same pixels. A
    frame that was scaled or compressed anew is not recognised. A run by minutes measures a million pixels for each
    minute, or four million on a GPU, and a quarter of them for the curve. Its last table ends after a tenth of the
    minutes, and says if it has measured only a part. A run by steps measures every pair.

Settings:
    optimiser.learning_rate is scaled down for trained weights, unless it has the prefix student_turn. or teacher_turn.
    A value that has no effect gives a warning. The head is trained only behind a FastFlowNet that has been trained
    before. --set teacher_steps=0 trains only the student. --set student_steps=0 --set teacher_turn.labels=teacher
    leaves the student out, and --set teacher.options.head=false the head.

The run folder:
    panels/ shows the flow of three fixed pairs as training goes on, and checkpoints/best_* has the weights with the
    best label-free score. TensorBoard's groups `teacher` and `student` have the mask's kept share and the validation
    error.

Memory:
    Labelled pairs lie in a pool on the run's device, and take 32 to 62 bytes a pixel. A CPU keeps 128 of them and a GPU
    1,024, but never more than fit into 30 % of the memory. A resumed run labels them again before its first step.

Resuming:
    A resumed run follows the config.yaml and plan.yaml in its folder. A longer run keeps its earlier result unless
    validation prefers the new one, and a replaced result stays in checkpoints/.

When training goes wrong:
    A step whose loss or gradient is not finite moves no weight. Its batch is kept in bad_batches/, on a GPU only if the
    step is logged. After 20 in a row the run stops, with the last good weights in checkpoints/. A run also stops if
    more than 1 % of the pairs are unreadable. On SIGTERM or Ctrl+C it saves, and ends with status 143 or 130.
"""

import argparse
from pathlib import Path

from mdflow.commands import unlabelled
from mdflow.commands.training import add_training_arguments
from mdflow.config import DistillConfig, recipes_of
from mdflow.distillation import distill
from mdflow.inference.presets import DEFAULT, PRESETS
from mdflow.training.request import Request


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow distill`."""
    parser.add_argument("--teacher", metavar="NAME", help="the small network that you keep (default fastflownet)")
    parser.add_argument(
        "--student", metavar="NAME", help="the slower network, used only in training (default raft_small)"
    )
    parser.add_argument(
        "--student-init",
        type=Path,
        metavar="FILE",
        help="initial weights of the student, as --init; or teacher: the teacher's, with more iterations",
    )
    parser.add_argument(
        "--speed", choices=PRESETS, help=f"the preset that the result is trained for and runs in (default {DEFAULT})"
    )
    parser.add_argument("--rounds", type=int, help="most rounds; both networks train in each (default 1)")
    parser.add_argument(
        "--recipe",
        choices=list(recipes_of("distill")),
        help="offline (default): pseudo-labels once for each pair; paper: for each batch",
    )
    parser.add_argument(
        "--labels",
        type=Path,
        metavar="FOLDER",
        help="flow files, named as the frames, for the network that you name to learn",
    )
    parser.add_argument(
        "--dry-run",
        action="store_true",
        help="look at the video and print the plan; --set student_turn.KEY=VALUE or teacher_turn.KEY=VALUE changes it",
    )
    add_training_arguments(parser, DistillConfig, "shipped where there are such, and for fastflownet the default's")
    unlabelled.add_unlabelled_arguments(parser)


def run(arguments: argparse.Namespace) -> None:
    """Train both, then write teacher.safetensors, student.safetensors and report.html into the run folder."""
    (distill.dry_run if arguments.dry_run else distill.run_distillation)(_request_of(arguments))


def _request_of(arguments: argparse.Namespace) -> Request:
    flags = {"teacher__name": arguments.teacher, "teacher__init": arguments.init, "rounds": arguments.rounds}
    flags |= {"student__name": arguments.student, "student__init": arguments.student_init}
    flags["teacher_turn__speed"] = arguments.speed
    return unlabelled.request_of(arguments, **flags, label_folder=arguments.labels)
