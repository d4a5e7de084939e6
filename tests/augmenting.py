"""Single samples of the augmenter, in arrays, and the batches that a step takes."""

import numpy as np
import torch

from mdflow.config import AugmentConfig
from mdflow.data.augment import samples
from mdflow.data.augment.geometry import with_geometry, with_window
from mdflow.data.sample import Sample
from mdflow.labels.entries import directions_of

CPU = torch.device("cpu")


def as_sample(batch, place=0):
    """One of a batch, with images from 0 to 255."""
    one, two, flow, valid = (
        batch[name][place].permute(1, 2, 0).contiguous().numpy() for name in ("image1", "image2", "flow12", "valid1")
    )
    return Sample("", 255 * one, 255 * two, flow, valid[..., 0] > 0)


def view_of(pair, size, rng, **augment):
    config = AugmentConfig(**({"crop": size, "colour": 0} | augment))
    return as_sample(samples.hard_views(directions_of(pair, CPU)[:1], config, rng))


def crop_of(pair, size, rng, shrink=1, low=False, **augment):
    config = AugmentConfig(crop=size, **augment)
    return as_sample(
        samples.plain_crops(directions_of(pair, CPU)[:1], np.array([shrink]), np.array([low]), config, rng)
    )


def only_geometry(monkeypatch):
    """Nothing is put in front of the hard views."""
    for name in ("WALLED", "SHADOWED", "VIGNETTED", "THINGS"):
        monkeypatch.setattr(samples, name, 0)


def with_draws(batch, augment, window=True):
    """Frames with the random numbers that the stream adds for a step of `pretrain` or of the recipe paper."""
    return with_geometry(with_window(batch, augment) if window else batch, augment)


def drawing(step, window=True):
    """A step that takes plain frames, and draws for them as the stream does."""

    def call(*given, **named):
        place = next(place for place, one in enumerate(given) if isinstance(one, dict))
        return step(
            *given[:place], with_draws(given[place], given[place - 1].augment, window), *given[place + 1 :], **named
        )

    return call
