"""The facts of a training's video and its plan, each in a few lines."""

from collections.abc import Mapping, Sequence

from mdflow.config import DistillConfig
from mdflow.distillation.decide import NOISY
from mdflow.distillation.facts import Facts
from mdflow.distillation.turn import CROP, Turn
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import Size, as_flags, size_of
from mdflow.reports.last_table import Learned
from mdflow.system.settings import flat
from mdflow.training.unsupervised import PHOTOMETRIC

DECIDES = """  Validation compares flows on held-out pairs, and refuses pseudo-labels that are clearly worse.
    It averages the old and the new weights after a turn without a clear gain, or in a preset without a great one.
    If that average is worse than the old weights, or a preset has not clearly gained, it rolls the turn back."""
REPORTS = "  Validation only reports: every turn is kept."
SCALES = {1: "their full size", 2: "half of their size", 4: "a quarter of their size"}
TRAVELS = (
    "The ground plane and the frame before complete this travelling camera's pseudo-labels; --set "
    "complete_labels=false turns that off."
)
CAMERAS = {"fixed": "is fixed", "turns": "moves", "travels": "travels over the ground"}


def plan_lines(turns: Sequence[Turn], run: DistillConfig) -> str:
    """The turns of the first round, and what validation decides."""
    lines, left = ["Plan:" if run.rounds == 1 else f"Plan, for each of up to {run.rounds} rounds:"], 1.0
    for turn in (turn for turn in turns if turn.round == turns[0].round):
        length = f"{turn.steps} steps" if turn.steps else f"{100 * left * turn.share:.0f} % of the time"
        whose = {"files": "the files'", turn.role: "its own"}.get(turn.labels, f"the {turn.labels}'s")
        if turn.role == "student" and any(one.learns_own_flow() for one in turns):
            lines += [f"  The student, {turn.network}, keeps its weights, and its own flow labels and validates."]
            continue
        lines += [f"  The {turn.role}, {turn.network}, learns {whose} pseudo-labels for {length}."]
        lines += [f"    {line}" for line in method_lines(turn, turn.config(run))]
        if turn.encoder_factor != 1:
            lines += [f"    The encoder learns at {turn.encoder_factor:g} times that rate."]
        if turn.head_rate and turn.options().get("head", turn.size == "auto" and run._may_add_head):
            lines += [f"    If the network has a refinement head, the head learns at a rate of {turn.head_rate:g}."]
        elif turn.head_rate:
            lines += [f"    The head_rate of {turn.head_rate:g} applies only to a network with a head."]
        if turn.noisy and turn.noise_factor != 1:
            where = "In noisy video" if turn.noisy == "auto" else "The video counts as noisy, so"
            parts = "the encoder and the head learn" if turn.head_rate else "the encoder learns"
            lines += [f"    {where} {parts} {turn.noise_factor:g} times as fast."]
        elif turn.noise_factor != 1:
            lines += [f"    The noise_factor of {turn.noise_factor:g} does not apply, since the video counts as clear."]
        if turn.camera == "auto":  # the video has not been looked at yet
            lines += [f"    {kind_words(kind)} it takes {listed(flat(row))}." for kind, row in turn.videos.items()]
        left *= 1 - turn.share
    return "\n".join([*lines, DECIDES if run.never_worse and run.reference_flow else REPORTS])


def kind_words(kind: str) -> str:
    """A kind of video at the start of a sentence."""
    return "In noisy video" if kind == "noisy" else f"With a camera that {CAMERAS[kind]}"


def listed(values: Mapping[str, object]) -> str:
    """Values as they are typed."""
    return ", ".join(f"{key}={str(value).lower().replace(' ', '')}" for key, value in values.items())


def facts_lines(
    facts: Facts, wanted: Sequence[Turn], turns: Sequence[Turn], networks: Mapping[str, FlowNetwork]
) -> str:
    """What a run has found of its video, and what follows for each role. `wanted`: the turns before that."""
    found = [f"frames of {facts.frame[1]}x{facts.frame[0]} pixels (width x height)"]
    found += [f"{facts.picture[3]}x{facts.picture[2]} of them between black bars"] if facts.picture else []
    lines = [f"The video has {', '.join(found)}."]
    lines += [f"  The camera {CAMERAS[facts.camera]}."] if facts.camera else []
    is_own = any(turn.learns_own_flow() for turn in turns)
    lines += [f"  {TRAVELS}"] if facts.travel and not is_own else []
    if facts.noise is not None:
        lines += [f"  The noise is {facts.noise:.3f} of the contrast, and noisy video has more than {NOISY:g}."]
    if facts.own_flow is not None:
        result = "learned as it is" if is_own else "corrected"
        lines += [
            f"  On rendered pairs the student's own flow has {facts.own_flow:.2f} times the error of the corrected "
            f"one, so it is {result}; --set teacher_turn.corrected={str(is_own).lower()} changes that."
        ]
    for role, (before, turn) in {one.role: (old, one) for old, one in zip(wanted, turns, strict=True)}.items():
        lines += [f"  {line}" for line in consequences(facts, before, turn, networks[role])]
    return "\n".join(lines)


def consequences(facts: Facts, before: Turn, turn: Turn, network: FlowNetwork) -> list[str]:
    """What the kind of video and the size mean for a role's turn, each with the setting that overrides it."""
    role, lines = turn.role, []
    if turn.camera == "fixed" and turn.trains_head(network):
        lines += [f"Small moving things count more for the {role}; --set {role}_turn.camera=turns turns that off."]
    if row := before.model_copy(update={"camera": turn.camera, "noisy": False}).row():
        off = f"; --set {role}_turn.camera=turns turns that off" * (turn.camera != "turns")
        lines += [f"The {role}'s plan has the recipe's values for such a camera{off}."]
        if CROP in row:
            lines += ["On other video its crops would have {}x{} pixels.".format(*before.values()[CROP])]
    if turn.noisy and turn.noise_factor > 1:
        lines += [
            f"The video counts as noisy, so the {role} learns faster; --set {role}_turn.noisy=false turns that off."
        ]
    elif before.noisy == "auto" and not turn.noisy and (facts.noise or 0) > NOISY:
        lines += [
            f"The {role} keeps the rates of clear video, which spare a fixed camera's small things; --set "
            f"{role}_turn.noisy=true raises them."
        ]
    if turn.speed:
        return [*lines, f"The {role} is trained for the preset {turn.speed}, and runs in it; --speed chooses another."]
    return lines + (size_line(role, turn.options()).splitlines() if turn.options() and size_of(network) else [])


def size_line(role: str, size: Size) -> str:
    """The size that a FastFlowNet has been given, in words and as flags."""
    scale = SCALES.get(size.get("shrink", 0))
    head = ", and the refinement head sharpens its flow" * bool(size.get("head"))
    words = f"The {role} sees the frames at {scale}{head}.\n" if scale else ""
    return f"{words}The {role}'s file will store {as_flags(size)}."


def binning_line(binning: int, role: str) -> str:
    """What it means that a run bins its video."""
    return (
        f"The frames are binned for training: {binning}x{binning} pixels become one. The result shrinks them "
        f"itself, and its flow has the video's size.\n--set {role}.options.binning=1 keeps whole frames."
    )


def lost_head(role: str, learned: Learned, validation: ByReference | None) -> list[str]:
    """A closing remark if the starting weights had a refinement head, and the result has none."""
    if not size_of(learned.start).get("head") or size_of(learned.result)["head"]:
        return []
    effect = "so its flow may be worse"
    if validation:
        before, after = (validation.error(one, learned.fit) for one in (learned.start, learned.result))
        verdict = "and its flow is worse" if after > before else "but its flow is as good"
        effect = f"{verdict}: the EPE to reference went from {before:.3f} to {after:.3f} px"
    return [
        f"The {role} no longer has the refinement head of its starting weights, {effect}. "
        f"--set {role}.options.head=true keeps the head, and distill's default recipe also trains it."
    ]


def method_lines(turn: Turn, config: DistillConfig) -> list[str]:
    """A line each on a turn's confidence mask, losses, samples and optimiser."""
    mask, optimiser = config.confidence, config.optimiser
    masks = ["are not occluded"] * mask.occlusion
    masks += [] if mask.quantile is None else [f"are among the best {100 * mask.quantile:g} % by census distance"]
    masks += [] if mask.threshold is None else [f"have a census distance up to {mask.threshold:g}"]
    if turn.photometric and not config.offline:
        masks = ["are not occluded according to the learner's own flow"]
    losses = [f"distance from the pseudo-labels (exponent {config.supervised.exponent:g})"]
    losses += ["matching of features"] * bool(turn.matching and config.offline)
    if turn.photometric and config.unsupervised and (turn.plain or not config.offline):
        losses += [name for name in sorted(PHOTOMETRIC) if getattr(config.loss, name)]
        losses += ["smoothness"] * bool(config.loss.smooth1 or config.loss.smooth2)
    kind = "Muon" if optimiser.orthogonal else "SOAP" if optimiser.soap else "AdamW" if optimiser.decoupled else "Adam"
    (height, width), count = config.augment.crop, config.batch_size
    crops = f"{count} crop{'s' * (count != 1)} of {height}x{width}"
    limits = f" The network runs at most {turn.most_iterations()} iterations." if turn.iterations else ""
    rendered = f", of which {100 * turn.rendered:.0f} % are rendered scenes with ground truth" * bool(turn.rendered)
    limits += " The update block is frozen." * turn.frozen_update
    return [
        f"Mask: keeps the pixels that {' and '.join(masks)}." if masks else "Mask: none.",
        f"Losses: {', '.join(losses)}.",
        f"Samples: {crops} a step, {100 * (1 - turn.plain):.0f} % augmented{rendered}.",
        f"Optimiser: {kind} at a rate of {optimiser.learning_rate:g}.{limits}",
    ]
