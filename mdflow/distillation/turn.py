"""One turn of a distillation with all of its values, and how typed settings change it.

Where a value of `Turn` cannot apply, `why_without_effect` in checks.py says so. One that fits only one network or its
trained weights has the type `OfNetwork[...]` or `OfWeights[...]`.
"""

import math
from collections.abc import Collection, Iterable, Mapping
from typing import Annotated, Any, Literal, TypeVar

from pydantic import Field, NonNegativeInt, SerializerFunctionWrapHandler, model_serializer

from mdflow.config import Count, DistillConfig, OnlyOffline, Positive, Share, Weight, only_in
from mdflow.errors import InputError, hint
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import at_size, size_of
from mdflow.system import ranks
from mdflow.system.settings import Settings, build, flat, nested, overlay, validated
from mdflow.training.optimiser import ENCODER_GROUP, HEAD_GROUP

RATE, CROP = "optimiser.learning_rate", "augment.crop"
FIXED = {"stage", "role", "network", "start", "settings"}  # what `ROLE_turn` does not set
SCHEDULE = {"steps", "share", "shift", "labels"}  # what differs between the rounds of a role
PHOTOMETRIC = "loss.", "unsupervised", "labels"  # how the settings begin that only a photometric turn reads
PER_TURN = "batch_size", "augment.", "confidence.", "supervised.", "optimiser.", "multi_frame", *PHOTOMETRIC
RESETS = {"encoder_factor": {RATE}, "noise_factor": {RATE, "encoder_factor", "head_rate"}}  # by these typed rates

Camera = Literal["fixed", "turns", "travels"]
# Where a stored plan is run with another network, such values are the recipe's. Those of the second kind are also
# where it is run with random weights.
_Type = TypeVar("_Type")
OfNetwork = Annotated[_Type, "network"]
OfWeights = Annotated[_Type, "network", "weights"]


class Size(Settings):
    """Options of FastFlowNet. With none, an option stays as the network has it."""

    shrink: Literal[1, 2, 4] | None = None
    """The input scale: the network sees the frames shrunk by this factor."""
    fine_iterations: NonNegativeInt | None = None
    """Number of extra passes on frames that are enlarged to twice their size."""
    head: bool | None = None
    """Whether the network has a refinement head."""
    binning: Literal[1, 2, 4, 8] | None = None
    """Factor by which the video is binned before all else. The last turn's value holds for the whole run."""

    @model_serializer(mode="wrap")
    def _without_unset_binning(self, dump: SerializerFunctionWrapHandler) -> dict[str, Any]:
        return {key: value for key, value in dump(self).items() if value or key != "binning"}

    def options(self) -> dict[str, int]:
        """The options that it gives the network for frames that are binned already."""
        return self.model_dump(exclude_none=True, exclude={"binning"})


class Turn(Settings):
    """One network learns. A stored plan that lacks a value means its default, so no default may change."""

    stage: str = Field(pattern=r"^round[1-9]\d{0,5}_(student|teacher)$")
    """The turn's name in logs and checkpoints, such as `round1_student`."""
    role: Literal["student", "teacher"]
    """Who learns."""
    network: str
    """The name of the network that learns."""
    start: str
    """The weights that the role begins the run with, as `teacher.init` names them."""
    labels: Literal["student", "teacher", "files"]
    """Whose pseudo-labels are learned, unless they are clearly worse. A number sets the weight `labels` instead."""
    corrected: OnlyOffline[OfWeights[Literal["auto"] | bool]] = True
    """Whether the student's flow is corrected; false: it labels and validates as it is; auto: rendered pairs decide."""
    steps: Count | None
    """Number of training steps; none: the clock ends the turn."""
    share: Share = 1
    """Share of a round's minutes. In `plan.yaml` it is the share of the minutes that are left when the turn begins."""
    shift: NonNegativeInt = 0
    """A number that is added to the seed, so that no turn sees the batches of another."""
    rate_share: Positive = 1
    """Factor on the plain setting `optimiser.learning_rate`. A rate that is given for the turn is not scaled."""
    encoder_factor: OfWeights[Positive] = 1
    """Factor on the turn's learning rate for the network's encoder. Giving the turn a rate resets it to 1."""
    camera: Literal["auto", Camera] = "auto"
    """How the camera moves; auto: it is measured. With a fixed one and a head, small moving things count more."""
    noisy: OnlyOffline[OfWeights[Literal["auto"] | bool]] = False
    """Whether `noise_factor` applies, and the head learns only masked labels; auto: if a moving camera is noisy."""
    videos: OfWeights[dict[Literal["noisy", Camera], dict[str, Any]]] = Field(default_factory=dict)
    """The values that the turn takes with a `camera`, or if it is `noisy`. A value that you give replaces them."""
    noise_factor: OnlyOffline[OfWeights[Positive]] = 1
    """Factor on the encoder's and the head's rates in noisy video. Giving the turn any rate but 0 resets it to 1."""
    least_gain: OnlyOffline[OfWeights[Weight]] = 0
    """By how much the column `validation` must fall, or else the old and the new weights are averaged."""
    warm_up_steps: Count = 1
    """Fewest steps in which the learning rate rises, unless `optimiser.warm_up` is 0."""
    size: OfNetwork[Literal["auto"] | Size] = Size()
    """FastFlowNet's options below; auto: the input scale of the preset `speed`, and a head."""
    speed: OnlyOffline[OfNetwork[Literal["fastest", "fast", "balanced", "best"] | None]] = None
    """The preset that a FastFlowNet with a head is trained for, and then runs in; none: it runs as a network alone."""
    head_rate: OnlyOffline[OfNetwork[Weight]] = 0
    """Learning rate of FastFlowNet's refinement head; 0: the head does not learn."""
    held_still: OnlyOffline[OfWeights[Annotated[float, Field(gt=0, le=1)]]] = 1
    """Factor on the motion amid which the head holds blank areas still. Below 1 the head loses its camera step."""
    one_decoder: OfNetwork[bool] = False
    """Whether all levels of FastFlowNet share one decoder. The weights must be untrained, or have learned that way."""
    plain: OnlyOffline[Share] = 0
    """Share of the training samples that are plain crops, without augmentation."""
    lower_edge: OnlyOffline[Share] = 0
    """Share of the plain crops that hold the frame's lower edge, where a road is fastest and a bonnet begins."""
    faster: OnlyOffline[Share] = 0
    """Share of the plain crops in which the ground before a travelling camera is warped to another speed."""
    rendered: OnlyOffline[OfWeights[Share]] = 0
    """Share of the other samples that are rendered with exact flow: drives if the camera travels, else fast scenes."""
    enlarged: OnlyOffline[OfNetwork[Share]] = 0
    """Share of the plain crops that have twice the scale, as FastFlowNet's fine iterations see them, if it has any."""
    halved: OnlyOffline[bool] = False
    """Whether plain crops come from frames at the reduced scale at which the network makes pseudo-labels."""
    photometric: bool = False
    """Whether the turn also has the photometric and smoothness losses. The recipe `offline` has them on plain crops."""
    frozen_norm: bool = False
    """Whether batch normalisation keeps its statistics."""
    frozen_update: OfWeights[bool] = False
    """Whether RAFT's update block keeps its weights."""
    iterations: OfNetwork[Count | None] = None
    """Most iterations of RAFT in a training step; none: all. It labels and is stored with all of its iterations."""
    matching: OnlyOffline[OfWeights[Weight]] = 0
    """Weight of a loss that makes RAFT's features match where the pseudo-labels point."""
    first_pairs: OnlyOffline[Count] = 24
    """Number of pairs that each process labels at the start of the turn, one in each step."""
    pair_every: OnlyOffline[Count] = 16
    """Steps between newly labelled pairs, after the first pairs."""
    settings: dict[str, Any]
    """The turn's batch size, augmentation, mask, losses and optimiser, with the learning rate that applies."""

    @property
    def round(self) -> int:
        """The number in its stage's name."""
        return int(self.stage.partition("_")[0].removeprefix("round"))

    def config(self, run: DistillConfig) -> DistillConfig:
        """The run's settings as this turn has them."""
        own = build(DistillConfig, base=overlay(run.model_dump(), self.settings))
        return own.model_copy(update={"batch_size": math.lcm(own.batch_size, ranks.count())})

    def entered(self, steps: int) -> int:
        """How many pairs a rank has learned from after so many steps."""
        return min(steps, self.first_pairs + steps // self.pair_every)

    def most_iterations(self) -> int | None:
        """The limit on a recurrent network's iterations; with level weights, one iteration for each weight."""
        return self.iterations and (len(self.settings["supervised"]["level_weights"]) or self.iterations)

    def options(self) -> dict[str, int]:
        """Those of the turn's `size`; none while that is `auto`."""
        return self.size.options() if isinstance(self.size, Size) else {}

    def row(self) -> dict[str, Any]:
        """The values in `videos` for the turn's kind of video, by keys such as "augment.crop"."""
        noisy = self.videos.get("noisy", {}) if self.noisy is True else {}
        return flat({} if self.camera == "auto" else self.videos.get(self.camera, {})) | flat(noisy)

    def with_row(self) -> Turn:
        """The turn with those values. They leave `videos`, so that they do not undo an edit of the stored plan."""
        return self.given(self.row())

    def with_edits_kept(self, recipe: Turn) -> Turn:
        """A stored turn whose `videos` spare the values in which it differs from the `recipe`'s turn.

        A stored turn has taken its rows, so one applies only if `camera` or `noisy` was changed since.
        """
        if not (self.row() or "auto" in (self.camera, self.noisy)):
            return self
        edited = self.differences(recipe).keys()
        return self.given({}, [*edited, "rate_share"] if RATE in edited and self.row() else edited)

    def fitted(self, network: FlowNetwork) -> Turn:
        """The turn with its crop rounded down to the stride that a FastFlowNet has at the turn's size."""
        stride = self.without_head(network).stride if size_of(network) else 1
        return self.changed({CROP: [max(side // stride, 1) * stride for side in self.values()[CROP]]})

    def without_head(self, network: FlowNetwork) -> FlowNetwork:
        """The network at the turn's size, but without a head, whose weights would have to be read."""
        return at_size(network, self.options() | {"head": False})

    def learns_own_flow(self) -> bool:
        """Whether the teacher learns the student's flow with no step behind it."""
        return self.corrected is False and (self.role, self.labels) == ("teacher", "student")

    def trains_head(self, learner: FlowNetwork) -> bool:
        """Whether the network has a refinement head that learns in this turn."""
        return bool(self.head_rate and size_of(learner).get("head"))

    def rate_factors(self, learner: FlowNetwork) -> dict[str, float]:
        """The factors on the turn's rate of those `parameter_groups` that have a rate of their own."""
        faster = self.noise_factor if self.noisy is True else 1
        # Only the last group may depend on `noisy`: a checkpoint has the optimiser's state by group.
        factors = (
            {ENCODER_GROUP: faster * self.encoder_factor} if (self.encoder_factor, self.noise_factor) != (1, 1) else {}
        )
        return factors | (
            {HEAD_GROUP: faster * self.head_rate / self.values()[RATE]} if self.trains_head(learner) else {}
        )

    def values(self) -> dict[str, Any]:
        """The turn's settings and own values, by the keys that `ROLE_turn` takes."""
        return flat(self.settings) | self.model_dump(mode="json", exclude=FIXED)

    def differences(self, other: Turn, ignored: Collection[str] = SCHEDULE) -> dict[str, Any]:
        """The values of this turn that another turn does not have, by keys such as "size.shrink"."""
        own, its = ((one.settings, one.model_dump(exclude={*FIXED, *ignored})) for one in (self, other))
        both = zip(map(flat, own), map(flat, its), strict=True)  # apart, since each has a key `labels`
        return {key: value for new, old in both for key, value in new.items() if old.get(key, ...) != value}

    def trimmed(self) -> Turn:
        """The turn without the settings of the photometric loss, if it does not have that loss."""
        unread = () if self.photometric else PHOTOMETRIC
        settings = {key: value for key, value in flat(self.settings).items() if not key.startswith(unread)}
        return self.model_copy(update={"settings": nested(settings)})

    def changed(self, values: Mapping[str, Any]) -> Turn:
        """The turn with other values, by keys such as "plain" or "augment.crop"; InputError for a wrong one."""
        own, settings = self.model_dump(), flat(self.settings)
        for key, value in values.items():
            if key in settings and not (key == "labels" and str(value).isalpha()):  # a weight, or a role
                settings[key] = value
            elif key.partition(".")[0] in Turn.model_fields.keys() - FIXED:
                own = overlay(own, nested({key: value}))
            else:
                raise InputError(f"Unknown setting '{self.role}_turn.{key}': {hint(key, self.values())}")
        checked = flat(build(DistillConfig, base=nested(settings)).model_dump(mode="json"))
        turn = validated(Turn, own | {"settings": nested({key: checked[key] for key in settings})})
        if "rate_share" in values and RATE not in values:
            return turn.at_rate(checked[RATE] / self.rate_share)
        return turn

    def given(self, values: Mapping[str, Any], beaten: Iterable[str] = ()) -> Turn:
        """The turn `changed` for any kind of video: `videos` loses these keys, and the `beaten` ones."""
        gone, rows = {*values, *beaten}, flat(self.model_dump()["videos"])
        rows = {key: one for key, one in rows.items() if key.partition(".")[2] not in gone}
        return self.model_copy(update={"videos": nested(rows)}).changed(values)

    def at_rate(self, rate: float) -> Turn:
        """The turn with its `rate_share` of a learning rate."""
        settings = overlay(self.settings, nested({RATE: float(f"{self.rate_share * rate:g}")}))
        return self.model_copy(update={"settings": settings})

    def steered(self, typed: Mapping[str, Any]) -> Turn:
        """The turn with typed settings: first those for both roles, then those below `ROLE_turn`."""
        prefix, read = f"{self.role}_turn.", flat(self.settings)
        turn = self.given({key: value for key, value in typed.items() if key in read})
        turn = turn.at_rate(turn.values()[RATE]) if RATE in typed else turn
        own = {key.removeprefix(prefix): value for key, value in typed.items() if key.startswith(prefix)}
        rates = {key for key, value in own.items() if value != 0}  # no factor changes a frozen head
        beaten = {RATE, "rate_share"} if own.keys() & {RATE, "rate_share"} else set()
        beaten |= {"share"} if self.steps or any(key.endswith("_turn.share") for key in typed) else set()
        turn = turn.given({key: 1 for key in RESETS if RESETS[key] & rates} | own, beaten)
        if unread := sorted((own.keys() & read.keys()) - turn.trimmed().values().keys()):
            raise InputError(
                f"Unknown setting '{prefix}{unread[0]}': only a turn with {prefix}photometric=true has it."
            )
        return turn


def is_per_turn(key: str, offline: bool) -> bool:
    """Whether each turn of a recipe has its own value of a setting."""
    return key.startswith(PER_TURN) and key not in only_in("paper" if offline else "offline")
