"""What lies beside the frames of a film and is none: masks, previews, covers, copies in another format."""

import re
from collections import Counter, defaultdict
from collections.abc import Sequence
from pathlib import Path

import numpy as np

from mdflow.data.io import read_images
from mdflow.errors import InputError

WORDS = {
    *("mask", "masks", "segmentation", "seg", "label", "labels", "gt", "annotation", "annotations", "alpha", "matte"),
    *("depth", "disparity", "disp", "flow", "occlusion", "occlusions", "occ", "edge", "edges", "overlay"),
    *("thumb", "thumbs", "thumbnail", "thumbnails", "preview", "previews", "cover", "poster", "contact", "copy"),
    *("small", "lowres", "proxy", "icon"),
}
LOSSLESS = (".png", ".tif", ".tiff", ".bmp", ".ppm", ".pgm")
COLOURS, MASK, PICTURE = 8, 0.95, 0.8
"""A mask has so many colours on this share of its pixels at least, a picture on that at most."""


def is_beside(name: str) -> bool:
    """Whether a word of a name says that it is no frame: frame_01_mask, JPEGThumbs."""
    return any(word.casefold() in WORDS for word in re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[^\W\dA-Z_]+", name))


def labels_among(images: Sequence[Path]) -> list[Path]:
    """The images that are named as what lies beside frames; none where hardly anything else is there."""
    labels = [image for image in images if is_beside(image.stem)]
    kinds = Counter(re.sub(r"\d+", "#", image.stem) for image in labels)
    return labels if labels and 2 * (len(images) - len(labels)) >= max(kinds.values()) else []


def copies_among(images: Sequence[Path]) -> list[Path]:
    """Of images that have one name and several endings, those of the endings that are not taken."""
    formats: dict[tuple[Path, str], list[Path]] = defaultdict(list)
    for image in images:
        formats[image.parent, image.stem].append(image)
    several = [same for same in formats.values() if len(same) > 1]
    if not several:
        return []
    often = Counter(image.suffix for image in images)
    plain = {image.suffix: plainness(image) for image in several[0]}
    masks = {suffix for suffix, share in plain.items() if share > MASK and min(plain.values()) < PICTURE}

    def worth(image: Path) -> tuple[bool, int, bool]:
        return image.suffix not in masks, often[image.suffix], image.suffix.lower() in LOSSLESS

    return [image for same in several for image in same if image != max(same, key=worth)]


def looks_beside(image: Path, others: Sequence[Path]) -> bool:
    """Whether an image is plain as a mask, where one of the others is a picture."""
    return plainness(image) > MASK and any(plainness(other) < PICTURE for other in others)


def plainness(image: Path) -> float:
    """The share of the pixels that have one of the COLOURS most frequent colours; 0 if the image cannot be read."""
    try:
        (pixels,) = read_images([image])
    except InputError:
        return 0.0
    step = max(round((pixels.size / 60000) ** 0.5), 1)
    colours = pixels[::step, ::step].reshape(-1, 3).astype(np.int32) @ np.array([65536, 256, 1])
    counts = np.unique(colours, return_counts=True)[1]
    return float(np.sort(counts)[-COLOURS:].sum() / counts.sum())
