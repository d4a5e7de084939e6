"""Pseudo-labels that are made once for a pair, better than one pass of their network gives them."""

import threading
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from copy import copy
from dataclasses import replace
from itertools import chain, islice

import numpy as np
import torch
from torch import Tensor

from mdflow.config import ConfidenceConfig, DistillConfig
from mdflow.data._completion.labels import Completed, Completion
from mdflow.data._division import AS_IT_IS, ForTraining, bounded
from mdflow.data._flow_files import FlowFiles
from mdflow.data._for_threads import for_thread
from mdflow.data._large_frames import WIDE_WINDOW, WINDOW, binned, windowed
from mdflow.data.augment._label_samples import FOR_HEAD, labelling_shrink
from mdflow.data.batches import Batch, _covering
from mdflow.data.sample import Sample, _Pairs
from mdflow.errors import InputError
from mdflow.evaluation._label_quality import RefinedFlow
from mdflow.evaluation.examine import image_planes
from mdflow.inference.predictor import image_tensor
from mdflow.networks._head import HEAD
from mdflow.networks._modes import fewer_iterations
from mdflow.networks.network import FlowNetwork
from mdflow.ops.geometry import inside_frame
from mdflow.system import ranks
from mdflow.training._head import head_loss
from mdflow.training._spread import own_places
from mdflow.training._turn import Turn
from mdflow.training.devices import pick_device
from mdflow.training.pseudo_labels._matching import matching_loss
from mdflow.training.pseudo_labels.confidence import reliable_mask
from mdflow.training.pseudo_labels.uncertainty import _judged
from mdflow.training.supervise import freeze_batch_norm
from mdflow.training.unsupervised import _forward_terms, add_terms

LEAST_OF_CROP = 0.8  # of its sides that a window has; such a crop is enlarged a little, as those of small video are


class Labeller:
    """Goes round the training pairs of a video, in an order that is spread over it, and labels them.

    Of several ranks each labels its share of the pairs, and learns from that. Without config.renew the round has only
    config.pairs of them. Frames are shrunk to cover `size`, or data.frame where `size_for` says so.
    """

    def __init__(self, video: ForTraining, config: DistillConfig, size: tuple[int, int] = AS_IT_IS) -> None:
        self.files = files = FlowFiles(config.label_folder) if config.label_folder else None
        self.video, self.frame, self.reading = video, config.data.frame, threading.Lock()
        self.size, self.local = size, threading.local()
        if not config.data.workers:  # no other thread reads, and a second decoder would keep its own frames
            self.local.video = video
        self.device = torch.empty(0, device=pick_device(config.device)).device  # with its number, for other threads
        most = len(video.places) if config.renew or files else config.pairs
        own = [video.places[index] for index in own_places(len(video.places), most)]
        share = None if config.renew else -(-config.pairs // ranks.count())
        self.unseen = islice(self.with_files(files, own), share) if files else iter(own)
        self.places: list[int] = []

    def with_files(self, files: FlowFiles, own: Sequence[int]) -> Iterator[int]:
        """The places of the pairs that have a file; if none of this rank's has, those of the others."""
        files.check(self.video.video)
        for places in (own, self.video.places):
            found = (one for one in places if (pair := self.video.own(one)) and files.file_of(pair.name, False))
            if (first := next(found, None)) is not None:
                return chain([first], found)
        raise InputError(
            f"No flow file in '{files.folder}' fits a pair that is not held out; give more, each named as its pair's "
            "first frame, or validate on other video by --set 'data.held_out=[PATH]'."
        )

    def place_of(self, number: int) -> int:
        """Where in the video the pair of this number is."""
        with self.reading if self.files else nullcontext():
            self.places += islice(self.unseen, max(number + 1 - len(self.places), 0))
        return self.places[number % len(self.places)]

    def __call__(self, flow_of: RefinedFlow, confidence: ConfidenceConfig, place: int) -> Sample:
        """The pair at a place with its flow and mask; several threads may ask at once."""
        return masked(self.unmasked(flow_of, place), confidence, self.device)

    def unmasked(
        self, flow_of: RefinedFlow, place: int, shrink: int = 1, crop: tuple[int, int] = (0, 0), whole: bool = False
    ) -> Sample:
        """The pair at a place with its flow. Of large frames it is a window, for crops at 1/shrink of their size.

        Frames of up to 720p can stay `whole`.
        """
        size, video = self.size_for(flow_of), self.own_video()
        if self.files:
            self.place_of(0)  # which checks how the files are numbered
            pair = next(self.files.labelled(_Pairs([video.unbinned(place)]), [0], size))
            return bounded(binned(pair, video.binning), size)
        pair = video[place]
        if size != AS_IT_IS:
            return labelled(pair, flow_of, size)
        least = (LEAST_OF_CROP * shrink * np.array(crop)).astype(int)
        wide, narrow = (tuple(np.maximum(window, least)) for window in (WIDE_WINDOW, WIDE_WINDOW if whole else WINDOW))
        # At quarter scale the labelling network needs more of the surroundings than the samples do.
        pair = labelled(windowed(pair, wide if labelling_shrink(pair.image1) > 2 else narrow), flow_of, size)
        return windowed(pair, narrow)

    def completed(self, flow_of: RefinedFlow, place: int, pair: Sample, completion: Completion) -> list[Completed]:
        """Both directions of the labelled pair of a place, completed from the frames around it."""
        around, size = self.own_video().around(place), self.size_for(flow_of)
        image0, image3 = (one if one is None else _covering(Sample("", one, one), size).image1 for one in around)
        return list(completion(replace(pair, image0=image0), image3))

    def size_for(self, flow_of: RefinedFlow) -> tuple[int, int]:
        """What frames are shrunk to cover."""
        return self.size if flow_of.refiner or flow_of.own_size or self.files else self.frame

    def is_whole(self, flow_of: RefinedFlow) -> bool:
        """Whether labelled pairs have the size at which the network will see the video."""
        return self.size_for(flow_of) != self.frame

    def own_video(self) -> ForTraining:
        """The video with this thread's decoders: reaching a pair can take longer than a GPU needs to label it."""
        if not hasattr(self.local, "video"):
            self.local.video = copy(self.video)
            self.local.video.video = for_thread(self.video.video, self.reading)
        video: ForTraining = self.local.video
        return video

    def different(self, taken: int) -> int:
        """How many different pairs all ranks have had, when each has taken so many."""
        own = len(set(map(self.place_of, range(taken))))
        return min(round(float(ranks.mean(torch.tensor(float(own)))) * ranks.count()), len(self.video.places))


def labelled(pair: Sample, flow_of: RefinedFlow, size: tuple[int, int]) -> Sample:
    """The pair, shrunk to cover `size`, with this flow both ways in place of any ground truth."""
    pair = bounded(Sample(pair.name, pair.image1, pair.image2), size)
    flow12, flow21 = flow_of.both_ways(pair.image1, pair.image2)
    return replace(pair, flow12=flow12, flow21=flow21)


def masked(pair: Sample, confidence: ConfidenceConfig, device: torch.device) -> Sample:
    """A labelled pair whose flow is valid only where the confidence mask keeps it, or the video has completed it."""
    assert pair.flow12 is not None
    image1, image2 = image_tensor(pair.image1).to(device), image_tensor(pair.image2).to(device)
    forth = image_planes(pair.flow12).to(device).contiguous()

    def valid(mask: Tensor, known: np.ndarray | None) -> np.ndarray:
        return (mask[0, 0].cpu().numpy() > 0) & (True if known is None else known)

    if pair.flow21 is None:  # from files: the census distance alone has to find occlusions
        fits = reliable_mask(image1, image2, forth, forth, confidence.model_copy(update={"occlusion": False}))
        return replace(pair, valid1=valid(fits * inside_frame(forth) if confidence.occlusion else fits, pair.valid1))
    back = image_planes(pair.flow21).to(device).contiguous()
    valid1 = valid(reliable_mask(image1, image2, forth, back, confidence), pair.valid1)
    valid2 = valid(reliable_mask(image2, image1, back, forth, confidence), pair.valid2)
    if pair.visible1 is None or pair.visible2 is None:
        return replace(pair, valid1=valid1, valid2=valid2)
    own1, own2 = valid1 & pair.visible1, valid2 & pair.visible2
    valid1, valid2 = own1 | (pair.valid1 & ~pair.visible1), own2 | (pair.valid2 & ~pair.visible2)
    return replace(pair, valid1=valid1, valid2=valid2, visible1=own1, visible2=own2)


def label_terms(
    turn: Turn, config: DistillConfig, network: FlowNetwork, batch: Batch, _: float = 0
) -> dict[str, Tensor]:
    """The loss of a step: the distance from masked pseudo-labels, the teacher's terms on plain crops, the head's."""
    if turn.frozen_norm:
        freeze_batch_norm(network)
    image1, image2, valid, plain = batch["image1"], batch["image2"], batch["valid1"].float(), batch["plain"]
    weight = batch.get("weight", valid)
    features = network.encode_pair(image1, image2) if turn.matching and network._matches_all_pairs else None
    with fewer_iterations(network, turn.most_iterations()):
        distance, flow = _judged(network, image1, image2, batch["flow12"], weight, config.supervised, features)
    terms = {"supervised": config.labels * distance if turn.photometric else distance}
    if features:
        terms["matching"] = turn.matching * matching_loss(features[0][0], features[1][0], batch["flow12"], valid)
    if turn.photometric and config.unsupervised and plain.any():
        visible = batch.get("visible1", valid)[plain].float()  # where labels were completed, the frames mislead
        own = _forward_terms(image1[plain], image2[plain], flow[plain], visible, config.loss)
        add_terms(terms, own, config.unsupervised * float(plain.float().mean()))
    if crops := {key.removeprefix(FOR_HEAD): one for key, one in batch.items() if key.startswith(FOR_HEAD)}:
        terms["head"] = head_loss(network.get_submodule(HEAD), crops)
    return terms
