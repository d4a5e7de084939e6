"""The binning of a run's video: typed, stored in a plan, that of the starting weights, or by the frames' size."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from mdflow.config import DistillConfig, PretrainConfig
from mdflow.data.frame_sizes import FrameSizes, Shape
from mdflow.data.large_frames import WIDE_WINDOW, binned, stays_whole, windowed
from mdflow.data.sample import PairList, Sample
from mdflow.data.split import Division, checksums
from mdflow.distillation.turn import Size, Turn
from mdflow.inference import presets
from mdflow.networks.network import FlowNetwork
from mdflow.networks.scale import BINNINGS, LARGE
from mdflow.networks.sizes import binning_of, size_of
from mdflow.system.settings import warn_once

PAIRS = 3  # of the usual size, that take the place of held-out pairs of another one


@dataclass
class Chooser:
    """Chooses a binning by the size that most of the `frames` have, and held-out pairs of that size."""

    frames: FrameSizes
    whole: bool = False  # whether the frames must be small enough to be labelled whole
    usual: list[Sample] = field(default_factory=list)  # in place of the held-out pairs, if some have another size

    def __call__(self, pairs: Sequence[Sample]) -> int:
        """The binning; from 1080p on that at which the presets run their network."""
        frames = self.frames
        shapes = [*(clip.shape for clip in frames.clips), *(pair.image1.shape[:2] for pair in pairs)]
        others = [shape for shape in shapes if not frames.is_usual(shape)]
        if others and max(height * width for height, width in shapes) >= LARGE:
            warn_once(mixed_sizes(frames.usual.shape, others))
            if not all(frames.is_usual(pair.image1.shape) for pair in pairs):
                self.usual = frames.usual_pairs(pairs, PAIRS)
        return for_whole_frames(frames) if self.whole or frames.pixels >= presets.LARGE else 1

    def on_usual_pairs(self, division: Division) -> Division:
        """The division, validating on frames of the size that most of the video has."""
        if not self.usual:
            return division
        pairs = PairList(windowed(binned(pair, division.binning), WIDE_WINDOW) for pair in self.usual)
        # A video that is too short to hold pairs out has no checksums, and keeps all pairs for training.
        return replace(
            division, pairs=pairs, frames=division.frames and division.frames.union(*map(checksums, self.usual))
        )


def for_whole_frames(frames: FrameSizes) -> int:
    """The least binning at which frames are labelled whole, as the ground before a travelling camera needs them."""
    return next((one for one in BINNINGS if stays_whole(frames.pixels / one**2)), BINNINGS[-1])


def mixed_sizes(usual: Shape, others: Sequence[Shape]) -> str:
    """The warning that a video has frames of several sizes."""
    most, *rest = (f"{width}x{height}" for height, width in dict.fromkeys([usual, *others]))
    return (
        f"the frame sizes differ: most pairs are about {most} pixels (width x height), others {', '.join(rest)}. The "
        f"binning and the input scale are chosen for {most}, and may not suit the rest; train on each size by itself "
        "if you need both."
    )


def binning_for(config: PretrainConfig | DistillConfig, role: str, network: FlowNetwork, is_open: bool) -> int | None:
    """The network's own binning; None if the run chooses one with its size.

    A typed `shrink` is meant for the frames as the network sees them now, so it fixes the binning too.
    """
    is_typed = getattr(config, role).options.keys() & {"binning", "shrink"}
    return None if is_open and config.reference_flow and size_of(network) and not is_typed else binning_of(network)


def binning_role(networks: Mapping[str, FlowNetwork], turns: Sequence[Turn]) -> str | None:
    """The role whose option `binning` holds for a run; None if the network that learns last has no such option."""
    return turns[-1].role if turns and size_of(networks[turns[-1].role]) else None


def binning_of_turns(config: DistillConfig, networks: Mapping[str, FlowNetwork], turns: Sequence[Turn]) -> int | None:
    """That of the network which learns last. Flow files may have detail that the frames lack, so they choose none."""
    if not (role := binning_role(networks, turns)):
        return 1
    if isinstance(size := turns[-1].size, Size) and size.binning:
        return size.binning
    return binning_for(config, role, networks[role], size == "auto" and not config.label_folder)
