"""Learning from the labels that a committee gave to footage, for as long as there is time."""

import copy
import math
from collections.abc import Iterator
from functools import partial
from itertools import count

import torch
from torch import Tensor

from mdflow.adaptation._request import FOLDER
from mdflow.config import AdaptConfig
from mdflow.data import open_dataset
from mdflow.data.augment.copy_paste import WithThings
from mdflow.data.batches import Batch, Cached, batches
from mdflow.data.mixture import Mixture
from mdflow.data.sample import Dataset
from mdflow.evaluation.examine import Examiner
from mdflow.legacy._fine_tuning.deadline import Deadline
from mdflow.legacy._fine_tuning.ensemble import Covering
from mdflow.legacy._fine_tuning.freezing import (
    coarse_weights,
    feature_weights,
    resting,
    rests_but_for_detail,
    weights_in,  # noqa: F401 (imported from here too)
)
from mdflow.legacy._fine_tuning.known_motion import MovedFrames
from mdflow.legacy._fine_tuning.projected_muon import optimiser_for, spares
from mdflow.legacy._fine_tuning.rehearsal import drift, lacks_speed, rehearsals
from mdflow.legacy._fine_tuning.views import view_losses, views
from mdflow.networks._modes import for_training
from mdflow.networks.network import FlowNetwork
from mdflow.system import lanes
from mdflow.training._clock import seconds_of_step
from mdflow.training.augment import draw_window
from mdflow.training.loop import train
from mdflow.training.runs.folder import RunFolder
from mdflow.training.supervise import labelled_loss

STAGE = FOLDER
PIXELS = 64 * 1024  # of a crop, at most
# Sides of the frames that crops are cut from, by the crop's: what always sees its footage whole forgets other scenes.
ROOM = 4 / 3
LEAVING = 0.2  # how much a label counts that leads out of a crop: the committee saw there what the network does not see
TIMED = 1  # steps that give a first guess of how long one takes, as `seconds_of_step` times them
SLOWER = 1.5  # times as long as that one takes a step of the training, with its loader, optimiser and checkpoints
REHEARSING = 0.125  # the share of sparing steps that have a scene to rehearse
FEWEST, MOST = 50, 4000  # steps


def crop_for(frame: tuple[int, int], stride: int) -> tuple[int, int]:
    """The crop (height, width), multiples of `stride`, that shows most of a frame for its price.

    Nearly whole frames that are shrunk teach more than parts of large ones, where what moves far leaves the crop.
    """
    stride = math.lcm(stride, 64)
    largest = [max(side // stride, 1) * stride for side in frame]  # small frames are not enlarged

    def shown(size: tuple[int, int]) -> tuple[float, float]:
        scales = size[0] / frame[0], size[1] / frame[1]
        return min(scales) / max(scales) * min(size[0] * size[1] / PIXELS, 1) ** 0.5, -max(size)

    heights, widths = (range(stride, side + 1, stride) for side in largest)
    return max(((height, width) for height in heights for width in widths if height * width <= PIXELS), key=shown)


def frame_for(crop: tuple[int, int]) -> tuple[int, int]:
    """The size of the frames that the crop is cut from."""
    return round(ROOM * crop[0]), round(ROOM * crop[1])


def lessons(labels: Dataset, config: AdaptConfig) -> Dataset:
    """The labelled footage, its frames moved by a known motion, and synthetic scenes of what it may not show."""
    settings = config.data.synthetic.model_dump() | {"size": config.data.frame}
    own, labels = 1 - config.scenes, Covering(labels, config.data.frame)
    parts: list[tuple[Dataset, float]] = [(labels, own * (1 - config.moved))]
    parts += [(MovedFrames(labels), own * config.moved)] if config.moved else []
    parts += [(open_dataset("synthetic", **settings), config.scenes)] if config.scenes else []
    datasets, shares = zip(*parts, strict=True)
    return Mixture([Cached(one) for one in datasets] if config.data.cache else datasets, shares)


def steps_in(seconds: float, network: FlowNetwork, config: AdaptConfig, labels: Dataset | None = None) -> int:
    """A first guess of how many steps a training of so many seconds has on this machine.

    With `labels` views of them take the place of the crops in most steps of FastFlowNet, and cost less.
    """
    slower = SLOWER if labels is None or share_of_crops(network, config) == 1 else 1
    at_once = lanes.LANES if lanes.opened.get() else 1
    return min(max(int(at_once * seconds / (slower * seconds_of_step(network, config))), FEWEST), MOST)


def share_of_crops(network: FlowNetwork, config: AdaptConfig) -> float:
    """In how many of the steps crops are learned: in all, unless a FastFlowNet has its views."""
    return config.crops if network.windowed and (config.wide or config.close) else 1.0


def turns(share: float, steps: int) -> int:
    """How often in the first steps something was done that has a share of them, from the very first on."""
    return math.ceil(share * steps)


def has_turn(share: float, step: int) -> bool:
    """Whether it is done in this step."""
    return turns(share, step + 1) > turns(share, step)


def loss_of(network: FlowNetwork, config: AdaptConfig, batch: Batch) -> Tensor:
    """Distance from the labels; what rendered scenes say of pixels that leave the crop counts in full.

    Crops are cut at whole pixels: between them frames would be blurred, and the network forget sharp ones.
    """
    leaving = torch.where(batch["rendered"], 1.0, LEAVING).view(-1, 1, 1, 1)
    window = draw_window(batch["coloured1"], config.augment)
    crops = {name: window.cut(batch[name]) for name in ("coloured1", "coloured2", "flow12", "valid1")}
    return labelled_loss(network, crops, config.augment, config.supervised, leaving)


def terms_of(
    network: FlowNetwork, config: AdaptConfig, batch: Batch, start: FlowNetwork | None = None
) -> dict[str, Tensor]:
    """The loss of a step: the `roots` of that of its crops and its views, and of the drift from a `start`."""
    detail = bool(batch.get("detail", True))
    terms = {"supervised": loss_of(network, config, batch)} if "flow12" in batch else {}
    terms |= view_losses(network, config, batch, detail)
    finest = bool(batch.get("old_detail"))
    if start is not None and "old_image1" in batch and (finest or not rests_but_for_detail(network)):
        terms["drift"] = config.rehearsal * drift(network, start, batch, finest, config.supervised.gamma)
    return roots(terms)


def stream_of(labels: Dataset, network: FlowNetwork, config: AdaptConfig, start: int) -> Iterator[Batch]:
    """What each step from `start` on learns: views, a scene to rehearse, and in their turns crops and detail."""
    share, detail = share_of_crops(network, config), config.share_of_detail
    things = WithThings(lessons(labels, config), config.data.frame, config.seed)
    crops = batches(things, config, turns(share, start), labels=True)
    seen = views(labels, config, network.stride, start)
    old = old_scenes(labels, network, config, start)
    old_detail = config.detail if config.wide else 0  # else the exact ones of the close views hold the finest level
    if spares(config):
        old_detail = 1 if detail else 0  # few steps rehearse, so each holds the finest level if that learns
    for number in count(start):
        batch = next(seen)
        if rehearses(config):
            batch |= next(old) | {"old_detail": torch.tensor(has_turn(old_detail, number))}
        if has_turn(share, number):
            batch |= next(crops)
        yield batch | {"detail": torch.tensor(has_turn(detail, number))}


def old_scenes(labels: Dataset, network: FlowNetwork, config: AdaptConfig, start: int) -> Iterator[Batch]:
    """What each step from `start` on rehearses. Of sparing steps only a few do: mostly they lose the fastest things."""
    if not spares(config):
        # Other networks would spend most of their time on enlarged scenes.
        return rehearsals(network, config.seed, start, network.windowed and lacks_speed(labels))
    fast = lacks_speed(labels)
    large = fast and not config.detail_alone  # those go without the finest level
    scenes = rehearsals(network, config.seed + 1, turns(REHEARSING, start), fast, enlarged=large)
    return (next(scenes) if has_turn(REHEARSING, number) else {} for number in count(start))


def rehearses(config: AdaptConfig) -> bool:
    """Whether the network is held to its start on synthetic scenes."""
    return bool(config.scenes and config.rehearsal)


def roots(terms: dict[str, Tensor]) -> dict[str, Tensor]:
    """The root of each, or the error of one fast synthetic scene would drown all that slow footage has to teach."""
    return {name: (term + 1e-3).sqrt() for name, term in terms.items()}


def run(
    config: AdaptConfig,
    network: FlowNetwork,
    labels: Dataset,
    held_out: Dataset,
    folder: RunFolder,
    deadline: Deadline | None = None,
) -> None:
    """Train `network` in place on labelled footage, with pictures of `held_out`."""
    start = for_training(copy.deepcopy(network)).requires_grad_(False) if rehearses(config) else None
    if lanes.opened.get():  # they read their own batches, and leave a loader's workers no core
        config = config.model_copy(update={"data": config.data.model_copy(update={"workers": 0})})

    def step(twin: FlowNetwork, batch: Batch) -> dict[str, Tensor]:
        learn = config.features == 1 or torch.rand(()) < config.features
        with resting([] if learn else feature_weights(twin)):
            return terms_of(twin, config, batch, start)

    with resting([] if config.coarse else coarse_weights(network)):
        train(
            learner=network,
            step=lambda batch, progress: step(network, batch),
            stream=partial(stream_of, labels, network, config),
            examine=Examiner(held_out, config.score_pairs),
            config=config,
            steps=config.steps,
            folder=folder,
            stage=STAGE,
            replan=deadline,
            twin_step=step,
            optimiser=optimiser_for(network, config),
        )
