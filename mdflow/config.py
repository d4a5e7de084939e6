"""Every setting of a run, with its default and, below it, its meaning; `make settings` makes docs/settings.md of it.

A run's config.yaml has all of its values, and that of `distill` also its recipes. So a new setting or a changed recipe
needs no migration. To rename a key or to change its meaning, raise the format's number and extend mdflow/migrations.
"""

from collections.abc import Sequence
from copy import deepcopy
from functools import cache
from pathlib import Path
from typing import Annotated, Any, Literal, TypeVar

from pydantic import (
    AfterValidator,
    Field,
    NonNegativeInt,
    ValidationError,
    ValidatorFunctionWrapHandler,
    WrapValidator,
    model_validator,
)
from pydantic_core import PydanticCustomError

from mdflow.errors import InputError, hint
from mdflow.system.settings import Settings, overlay, read_yaml


def _one_error(value: Any, check: ValidatorFunctionWrapHandler) -> Any:
    """The checked value of `reference_flow`; pydantic would give an error for each of its two types."""
    try:
        return check(value)
    except ValidationError as error:
        raise PydanticCustomError("reference_flow", "It must be true, false or classical") from error


def _known_format(number: int) -> int:
    """The checked number of a stored file's format."""
    if number > FORMAT:
        raise PydanticCustomError("format", f"This mdflow reads formats up to {FORMAT}, so install a newer one")
    return number


def _whole_recipe(recipe: dict[str, Any]) -> dict[str, Any]:
    """A checked entry of `recipe_values`. The values in its rows are checked when a turn takes them."""
    counts = "batch_factor", "samples_per_pair"

    def is_row(row: Any) -> bool:
        if not (isinstance(row, dict) and all(isinstance(row.get(key, 1), int) for key in counts)):
            return False
        groups = (row.get(key, {}) for key in ("settings", "options", "student_options"))
        devices = (row[key] for key in ("cpu", "cuda") if key in row)
        return all(isinstance(one, dict) for one in groups) and all(map(is_row, devices))

    try:
        table = recipe["turns"]
        entries = table["defaults"], *table["roles"].values(), *table["networks"].values()
        rows = [row for entry in (*entries, table.get("untrained_student", {})) for row in entry.values()]
        is_whole = isinstance(recipe["name"], str) and all(map(is_row, [*rows, table.get("outmatched", {})]))
    except KeyError, TypeError, AttributeError:
        is_whole = False
    if not is_whole:
        raise PydanticCustomError("recipe", "It is no recipe; leave out recipe_values to take the installed recipes")
    return recipe


FORMAT = 2  # of config.yaml and plan.yaml; mdflow/migrations/configs.py reads the earlier ones

# Both recipes of `distill` read a setting, unless its type names one. Other commands read all that they have.
_Type = TypeVar("_Type")
_OnlyPaper = Annotated[_Type, "paper"]
OnlyOffline = Annotated[_Type, "offline"]

Weight = Annotated[float, Field(ge=0)]
Share = Annotated[float, Field(ge=0, le=1)]
Count = Annotated[int, Field(ge=1)]
Positive = Annotated[float, Field(gt=0)]
Size = tuple[Count, Count]
_Minutes = Annotated[float, Field(gt=0, le=100_000)]
Seed = Annotated[int, Field(ge=0, lt=2**32)]

# Words for weights to start from, where else a file is named.
UNTRAINED, SHIPPED, AUTO = "untrained", "shipped", "auto"
ROADS = "roads"  # the shipped weights for drives
DEFAULT_MODEL = "default"  # the FastFlowNet and the head of the presets, which are also its shipped weights
OLDER = "older"  # the FastFlowNet that files of format 1 and before mean by "shipped"
FROM_TEACHER = "teacher"
CLASSICAL = "classical"  # as `reference_flow`
_Reference = Annotated[Literal["classical"] | bool, WrapValidator(_one_error)]


class SyntheticConfig(Settings):
    """Synthetic scenes, where `synthetic` is among the data."""

    length: Count = 1000
    """Number of sequences."""
    size: Size = (256, 320)
    """Height and width of the frames."""
    motion: tuple[Positive, Positive] = (0.5, 20.0)
    """Slowest and fastest typical motion of a scene, in pixels a frame."""
    seed: Seed = 0
    """Each seed gives other scenes."""
    frames: Annotated[int, Field(ge=2)] = 2
    """Frames of a sequence; each two in a row are a pair."""
    camera: Share = 0.4
    """Share of the scenes seen by a camera that moves through space; the others are layers in the image plane."""
    hard: Share = 0.0
    """Share of the scenes with plain and finely tiled surfaces, shadows and reflections."""
    regular: Share = 0.0
    """Share of the scenes whose large surfaces repeat, as bricks, tiles and nets do."""
    appearance: bool = True
    """Whether exposure, shading, blur and noise differ between the frames."""
    filmed: Share = 0.0
    """Share of the scenes with the motion blur of a shutter, half of them compressed as a video."""
    textures: Path | None = None
    """Folder of your own images; half of the textures are cut from them."""
    texture_count: Count = 96
    """Number of textures that the scenes share."""
    still: Share = 0.0
    """Share of the scenes with zero flow, in which nothing visible moves."""
    drives: Share = 0.0
    """Share of the scenes that are a dashcam's drives, with speeds and a codec of their own."""


class DataConfig(Settings):
    """What is learned from, and how frames are brought to the network."""

    sources: tuple[str, ...] = ("synthetic",)
    """Videos, folders of frames, data sets or `synthetic`; a weight may follow each (`clips:0.7`)."""
    held_out: tuple[str, ...] = ()
    """Validation data. If empty, unseen synthetic scenes or held-out frames serve; `supervise` takes its own data."""
    frame: Size = (256, 320)
    """Height and width of the part of a frame that is augmented; `distill` cuts it only under `paper`."""
    resize: bool = True
    """Whether larger frames are first shrunk until they just cover `frame`; `distill` reads it only under `paper`."""
    cache: bool = False
    """Whether decoded frames stay in memory after the first epoch."""
    unreadable: Share = 0.01
    """Share of the samples that may be skipped as unreadable before the run stops."""
    workers: NonNegativeInt = 1
    """Number of processes that decode and render frames; with 0 the training process does that itself."""
    reuse: Count | None = None
    """Samples for each pair read, unless `offline`; none: a GPU 8; a CPU 32 by `minutes`, 1 with labels, else 4."""
    synthetic: SyntheticConfig = SyntheticConfig()


class AugmentConfig(Settings):
    """Augmentation, drawn once for a pair's images, flow and masks; the defaults are SMURF's ranges."""

    crop: Size = (192, 256)
    """Height and width of what the network sees of a frame; multiples of its stride."""
    flip_horizontal: Share = 0.5
    """Probability of mirroring left and right."""
    flip_vertical: Share = 0.1
    """Probability of mirroring top and bottom."""
    zoom: _OnlyPaper[tuple[float, float]] = (-0.2, 0.6)
    """Range of the magnification, as powers of 2."""
    stretch: _OnlyPaper[float] = 0.2
    """Largest stretch of one side against the other, as a power of 2."""
    rotation: _OnlyPaper[float] = 10.0
    """Largest rotation, in degrees."""
    relative: _OnlyPaper[float] = 0.0
    """Largest motion that is added between the two frames, in pixels."""
    colour: Annotated[float, Field(ge=0, le=3)] = 1.0
    """Strength of changes of colour, blur and noise; 0: none."""
    asymmetric: Share = 0.2
    """Share of the pairs whose two frames get different colours."""
    eraser: _OnlyPaper[Share] = 0.5
    """Probability that boxes of the second frame are painted over."""
    eraser_size: _OnlyPaper[tuple[float, float]] = (50.0, 100.0)
    """Smallest and largest side of such a box, in pixels."""


class OptimiserConfig(Settings):
    """The optimiser, gradient clipping and the course of the learning rate: warm-up, constant, linear decay."""

    learning_rate: Annotated[float, Field(gt=0)] = 4e-4
    """The highest learning rate; `distill` fine-tunes at a share of it, and prints the rate that applies."""
    weight_decay: Weight = 1e-5
    """Weight decay."""
    warm_up: Share = 0.02
    """Share of the run in which the rate rises from 0."""
    constant: Share = 0.6
    """Share of the run after which the rate falls. Set it to `warm_up` for the one-cycle schedule."""
    final: Share = 0.05
    """What is left of the rate at the end, as a share of the highest."""
    halve_at: tuple[Share, ...] = ()
    """Shares of the run at each of which the rate is halved."""
    decoupled: bool = True
    """Whether weight decay is decoupled (AdamW); false adds it to the gradient (Adam)."""
    orthogonal: bool = False
    """Whether convolutions learn by Muon, at the same rates as by AdamW. Setting only this to false chooses AdamW."""
    soap: bool = False
    """Whether all weights learn by SOAP, best at about three times the rate. `orthogonal` takes precedence."""
    decay_biases: bool = True
    """Whether biases decay too."""
    clip: Annotated[float, Field(gt=0)] = 1.0
    """Largest norm of the gradient."""
    ema: Share = 0.999
    """Decay of the moving average of the weights, which is the result."""


class RunConfig(Settings):
    """What all trainings have, beside the groups below."""

    format: Annotated[Count, AfterValidator(_known_format)] = FORMAT
    """The format of a stored `config.yaml` or `plan.yaml`. Your own files need none."""
    out: Path = Path("runs/run")
    """The run folder."""
    steps: Count = 1000
    """Number of training steps."""
    batch_size: Count = 4
    """Pairs in a step."""
    seed: Seed = 0
    """The same seed gives the same weights on a CPU, with the same number of threads."""
    device: str = "auto"
    """`cpu`, `cuda`, `cuda:1` ...; auto: the GPU if there is one."""
    precision: Literal["auto", "float32", "bfloat16"] = "auto"
    """auto: bfloat16 on GPUs that have it, else float32."""
    deterministic: bool = False
    """Whether PyTorch takes its deterministic, slower algorithms where it has them."""
    checkpoint_every: Count = 500
    """Steps between checkpoints, beside one every 30 seconds; a stopped run goes on from the last."""
    keep: Count = 2
    """Number of checkpoints that are kept."""
    panel_every: Count = 250
    """Steps between pictures of held-out pairs."""
    score_every: Count = 250
    """Steps between validations on held-out pairs."""
    score_pairs: Count = 8
    """Number of held-out pairs; unless you set it, a short `pretrain` or `distill` on a CPU takes fewer."""
    judge: list[str] = Field(default_factory=list)
    """Labelled data sets whose EPE is reported. Their frames are left out of the data, and decide nothing."""
    data: DataConfig = DataConfig()
    augment: AugmentConfig = AugmentConfig()
    optimiser: OptimiserConfig = OptimiserConfig()


class NetworkConfig(Settings):
    """A network and the weights that it starts from."""

    name: str = "fastflownet"
    """One of `mdflow networks`."""
    options: dict[str, Any] = Field(default_factory=dict)
    """Options of the network, such as `network.options.iterations=6`; others are those of its weights."""
    init: Path = Path(UNTRAINED)
    """A file of weights; `shipped`: mdflow's; `published`: the authors'; `untrained`; `auto`: shipped ones if any."""


class PartnerConfig(NetworkConfig):
    """A network that teaches another."""

    init: Path = Path(AUTO)
    """As `network.init`; for the student also `teacher`: the teacher's weights, with more iterations."""


class UnsupervisedConfig(Settings):
    """The loss without labels: how well two frames explain each other under the flow. A weight of 0 is off."""

    l1: Weight = 0.0
    """Weight of the absolute difference of colours."""
    charbonnier: Weight = 0.0
    """Weight of the Charbonnier distance, a smooth form of the absolute difference."""
    ssim: Weight = 0.0
    """Weight of the structural difference (SSIM)."""
    census: Weight = 1.0
    """Weight of the census distance, which ignores changes of brightness."""
    census_radius: Count = 3
    """Radius of the census window: 3 compares 7×7 pixels."""
    ternary: Weight = 0.0
    """Weight of ARFlow's census distance, the mean of 3×3 pixels."""
    reduced: _OnlyPaper[tuple[Count, ...]] = (2, 4, 8)
    """The photometric terms also count on frames reduced by each of these factors: large motion is found sooner."""
    reduced_until: _OnlyPaper[Share] = 0.5
    """Share of the run after which the `reduced` frames no longer count."""
    smooth1: Weight = 4.0
    """Weight of first-order smoothness: neighbours move alike."""
    smooth2: Weight = 0.0
    """Weight of second-order smoothness: the flow changes evenly."""
    smooth_at: Count = 4
    """Smoothness is measured on a grid of 1/this of the image."""
    smooth_native: _OnlyPaper[bool] = False
    """Whether a pyramid's own flow on that grid is measured (UFlow); false: the last flow, shrunk and so blurred."""
    smooth_in_pixels: bool = True
    """Whether it is measured in pixels (UFlow); false: in shares of the shorter side (ARFlow)."""
    smooth_until: _OnlyPaper[Share] = 1.0
    """Share of the run after which smoothness is off."""
    smooth_outputs: _OnlyPaper[Count | None] = None
    """As `outputs`, for smoothness alone (ARFlow: 1); none: the same."""
    edge: Weight = 150.0
    """How far smoothness gives way at edges of the image."""
    outputs: _OnlyPaper[Count] = 1
    """How many of the network's last flows are judged."""
    gamma: _OnlyPaper[Annotated[float, Field(gt=0, le=1)]] = 0.8
    """Each earlier flow counts this much of the next one."""
    occlusion: _OnlyPaper[Literal["none", "range_map", "forward_backward"]] = "forward_backward"
    """How occluded pixels are found, which the photometric loss then leaves out."""
    mask_from: _OnlyPaper[Share] = 0.2
    """Share of the run before which all pixels inside the frame count."""
    forward_backward_from: _OnlyPaper[Share] = 0.5
    """Share of the run before which `range_map` takes the place of `forward_backward`."""
    full_image_warp: _OnlyPaper[bool] = True
    """Whether a crop is compared with the whole other frame, not with its crop alone."""


class SupervisedConfig(Settings):
    """The distance of a network's flows from known ones: labels, or another network's flow."""

    gamma: Annotated[float, Field(gt=0, le=1)] = 0.8
    """Each earlier flow counts this much of the next one."""
    level_weights: tuple[Weight, ...] = ()
    """In place of `gamma` a weight for each flow, the coarsest first; 0: not judged."""
    distance: Literal["euclidean", "l1"] = "euclidean"
    """l1: the sum of the horizontal and the vertical distance."""
    exponent: Annotated[float, Field(gt=0, le=1)] = 1.0
    """Below 1 large errors count less; 0.4 is usual for fine-tuning."""
    unit: Positive = 1.0
    """Pixels that the distance is counted in (FlowNet and its successors: 20)."""
    full_size: bool = False
    """Whether coarse flows are enlarged before they are judged; false: the labels are reduced."""
    reduction: Literal["mean", "sum"] = "mean"
    """Over the pixels of a flow."""
    largest: Positive | None = None
    """Pixels that move faster than this are not judged; none: all are."""
    uncertainty: Weight = 0.0
    """Weight of learning to predict one's own error (U2Flow: 0.005); needs a network with the option `uncertainty`."""


class ConfidenceConfig(Settings):
    """Which of a teaching network's labels are learned from.

    In the recipe `paper` only the student's turn has this mask. The teacher's turn masks by the teacher's own
    occlusion, and reads only `deviation`.
    """

    occlusion: bool = True
    """Whether pixels are left out that the other frame does not show."""
    threshold: float | None = None
    """Largest census distance between the frames under a label, at most 46.8; none: any."""
    quantile: Share | None = 0.9
    """Share of each image's visible pixels that is kept, those of the smallest census distance; none: all."""
    soft: _OnlyPaper[Positive | None] = None
    """Census distance at which a label's weight has fallen to 1/e; none: all weigh alike."""
    deviation: _OnlyPaper[Positive | None] = None
    """Error in pixels, predicted by the student, at which its label's weight has fallen to 1/e (U2Flow); none: off."""


class SuperviseConfig(RunConfig):
    """`mdflow supervise`: training with labels."""

    network: NetworkConfig = NetworkConfig()
    loss: SupervisedConfig = SupervisedConfig()
    freeze_batch_norm: bool = False
    """Whether batch normalisation keeps its statistics, for fine-tuning with small batches."""
    collages: bool = False
    """Whether samples get `distill`'s synthetic camera motion and pasted objects, in place of zoom and eraser."""


class QuantizeConfig(RunConfig):
    """`mdflow quantize --stage qat`: the float network teaches its integer version."""

    steps: Count = 500
    """Number of training steps."""
    # Scenes as fast as frames of videos: the ranges of a calibration clip what it never saw.
    data: DataConfig = DataConfig(synthetic=SyntheticConfig(motion=(0.5, 96.0)))
    network: NetworkConfig = NetworkConfig()
    # The distance itself would be that of the few fastest pixels, which one rounding or another throws off.
    loss: SupervisedConfig = SupervisedConfig(exponent=0.5)
    optimiser: OptimiserConfig = OptimiserConfig(learning_rate=2e-5)  # at 1e-4 the weights wander off


class PretrainConfig(RunConfig):
    """`mdflow pretrain`: training without labels; with `self_weight` also against the network's own flow."""

    recipe: str | None = None
    """The recipe, as by `--recipe`; none: `finetune` from trained weights, and else `scratch`."""
    network: NetworkConfig = NetworkConfig()
    loss: UnsupervisedConfig = UnsupervisedConfig()
    self_weight: Weight = 0.1
    """Weight of the distance between the flow on augmented frames and that on unchanged ones (ARFlow)."""
    self_from: Share = 0.6
    """Share of the run after which `self_weight` is phased in, over a tenth of the run."""
    self_loss: SupervisedConfig = SupervisedConfig()
    anchor: Weight = 0.0
    """Weight of the distance from the starting weights' flow on occluded pixels."""
    labels: Weight = 0.0
    """Weight of the distance from the starting weights' flow on visible pixels."""
    one_decoder: bool = False
    """Whether an untrained FastFlowNet learns with one decoder for all levels, and then gets a size for the video."""
    matching_start: bool = False
    """Whether an untrained RAFT, GMA or DEQ-Flow starts with channels that move its flow towards better matches."""
    reference_flow: _Reference = True
    """Whether the presets' flow validates and chooses the size; classical: DIS's does; false: nothing does."""
    minutes: _Minutes | None = None
    """How long the run takes by the clock, in place of its steps; such a run cannot be repeated bit for bit."""


class DistillConfig(RunConfig):
    """`mdflow distill`: a fast teacher and a slower student teach each other without labels (MDFlow)."""

    teacher: PartnerConfig = PartnerConfig(name="fastflownet")
    student: PartnerConfig = PartnerConfig(name="raft_small")
    rounds: Count = 1
    """Most rounds; in each the student learns first, and then the teacher."""
    teacher_steps: NonNegativeInt | None = None
    """The teacher's steps in each round. With none it takes `steps`, and with 0 it does not learn."""
    student_steps: NonNegativeInt | None = None
    """As `teacher_steps`. Unless you give `steps` or `minutes`, a trained student on a CPU takes 50."""
    loss: UnsupervisedConfig = UnsupervisedConfig(reduced=(), mask_from=0.0, forward_backward_from=0.0)
    unsupervised: Weight = 1.0
    """Weight of the photometric and smoothness losses in the teacher's turn."""
    labels: Weight = 1.0
    """Weight of the distance from the pseudo-labels in the teacher's turn."""
    multi_frame: _OnlyPaper[Weight] = 0.0
    """Weight of labels for pixels that the next frame hides, from the frame before (SMURF); needs video."""
    supervised: SupervisedConfig = SupervisedConfig()
    confidence: ConfidenceConfig = ConfidenceConfig()
    minutes: _Minutes | None = None
    """How long the run takes by the clock, in place of its steps; such a run cannot be repeated bit for bit."""
    never_worse: bool = False
    """Whether validation refuses pseudo-labels that are clearly worse, and takes back a turn that did harm."""
    reference_flow: _Reference = True
    """As in `pretrain`; false: every turn is taken and kept; classical: an added head starts from random weights."""
    offline: bool = False
    """Whether pseudo-labels are made once for a pair and learned many times. `recipe: paper` is the same as false."""
    pairs: OnlyOffline[Count] = 256
    """Most pairs that get pseudo-labels in an offline turn; with `renew`, the most that the pool holds at once."""
    renew: OnlyOffline[bool] = False
    """Whether new pairs replace the oldest during a turn. The default recipe does so unless you set `pairs`."""
    refiner: bool = False
    """Whether pseudo-labels may go through the refiner, which learned from synthetic truth; false: a plain step."""
    complete_labels: OnlyOffline[bool] = False
    """Whether pseudo-labels are corrected by the default preset, and a drive's completed by its ground plane."""
    from_default: OnlyOffline[bool] = False
    """Whether FastFlowNet starts from the default's weights unless `init` is given; false: from `older`."""
    label_folder: Path | None = None
    """Folder of flow files, named as the frames, that are the pseudo-labels in place of a network's flow."""
    check_labels: bool = True
    """Whether those files are renumbered or refused if they do not fit their frames; false: each is used as named."""
    student_turn: dict[str, Any] = Field(default_factory=dict)
    """Values of the student's turns alone, named as in `plan.yaml`: `student_turn.iterations=8`."""
    teacher_turn: dict[str, Any] = Field(default_factory=dict)
    """Values of the teacher's turns alone. A learning rate that is given here is not scaled for fine-tuning."""
    recipe_values: tuple[Annotated[dict[str, Any], AfterValidator(_whole_recipe)], ...] = Field(
        default_factory=lambda: _installed("distill"), repr=False
    )
    """The recipes, which a run stores so that its files mean the same after an update. Delete it for today's."""

    @model_validator(mode="before")
    @classmethod
    def by_recipe(cls, values: Any) -> Any:
        """The values with `offline` in place of the name of a `recipe`."""
        if not (isinstance(values, dict) and "recipe" in values):
            return values
        others = {key: one for key, one in values.items() if key != "recipe"}
        return others | {"offline": _named_recipe("distill", str(values["recipe"]))["offline"]}

    def turns(self) -> tuple[int, int]:
        """The steps of a round in which the student learns, and the teacher."""
        student, teacher = (self.steps if own is None else own for own in (self.student_steps, self.teacher_steps))
        return student, teacher

    @property
    def _may_see_roads(self) -> bool:
        """Whether the shipped RAFT may look for the ground: not in a run that otherwise opens no shipped weights."""
        return self.reference_flow != CLASSICAL and bool(self.refiner or self.reference_flow)

    @property
    def _may_add_head(self) -> bool:
        """Whether FastFlowNet may get a head: the shipped one comes with the refiner, since both are supervised."""
        return self.refiner or self.reference_flow == CLASSICAL


# The defaults above are what stored runs and Python programs build on; a recipe says how it differs from them.
# An installed package has a copy of the recipes beside this file, a checkout has them at its top.
_INSTALLED = Path(__file__).with_name("_recipes")
RECIPE_FOLDER = _INSTALLED if _INSTALLED.is_dir() else Path(__file__).parents[1] / "configs" / "recipes"


def recipes_of(verb: str) -> dict[str, Path]:
    """The files of a command's recipes by name."""
    return {path.stem: path for path in sorted((RECIPE_FOLDER / verb).glob("*.yaml"))}


def _installed(verb: str) -> tuple[dict[str, Any], ...]:
    """A command's recipes, each with its `name`."""
    return tuple({"name": name} | deepcopy(read_recipe(file)) for name, file in recipes_of(verb).items())


def _named_recipe(verb: str, name: str, stored: Sequence[dict[str, Any]] = ()) -> dict[str, Any]:
    """One of the recipes that a file has `stored`, or else the installed one; not to be changed."""
    if found := [one for one in stored if one["name"] == name]:
        return found[0]
    files = recipes_of(verb)
    if name not in files:
        raise InputError(f"Unknown recipe '{name}': {hint(name, files)}")
    return read_recipe(files[name])


def recipe_settings(verb: str, name: str, network: str = "", stored: Sequence[dict[str, Any]] = ()) -> dict[str, Any]:
    """The settings of a recipe, with those that it has for a network; InputError for an unknown name."""
    recipe = _named_recipe(verb, name, stored)
    settings = {key: one for key, one in recipe.items() if key not in ("name", "networks", "turns")}
    return deepcopy(overlay(settings, recipe.get("networks", {}).get(network, {})))


@cache
def read_recipe(file: Path) -> dict[str, Any]:
    """A recipe's file, which is read once; not to be changed."""
    return read_yaml(file)


def recipe_turns(verb: str, name: str, stored: Sequence[dict[str, Any]] = ()) -> dict[str, Any]:
    """The table of a recipe for its turns; not to be changed."""
    return _named_recipe(verb, name, stored)["turns"]


@cache
def only_in(mark: str, kind: type[Settings] = DistillConfig) -> tuple[str, ...]:
    """The settings whose type has a mark, such as the one recipe that reads them, by keys such as "augment.zoom"."""
    keys = []
    for name, field in kind.model_fields.items():
        if isinstance(group := field.annotation, type) and issubclass(group, Settings):
            keys += [f"{name}.{key}" for key in only_in(mark, group)]
        elif mark in field.metadata:
            keys.append(name)
    return tuple(keys)
