"""Frames with flow files of their own, in whatever folders: labels that people made or converted."""

import re
from collections import defaultdict
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.folders import entries, folders_below, list_folders, list_images, natural, require_folder
from mdflow.data.decoding.pixels import beginning
from mdflow.data.sequences.beside import is_beside
from mdflow.data.sequences.films import arrange
from mdflow.data.sequences.names import in_order, read_name
from mdflow.errors import InputError
from mdflow.system.paths import at_home

DEEPEST = 3  # folders below the root
SAMPLED = 40  # folders that are looked into before a path is taken for frames alone
BACKWARD = re.compile(r"back|bw|past|_b$")
NO_FLOW = re.compile(r"mask|valid|occ")  # what lies in the same folder as flow, in the same format

Pair = tuple[Path, Path, Path | None]


class OwnPairs(FileDataset):
    """Images and flow files that belong together by their names.

    ROOT/0001.png and 0001.flo, which is the flow to the next image. Flow files may have folders of their own, as in
    ROOT/images/CLIP/0001.png and ROOT/flow/CLIP/0001.flo, and may be called flow_0001 where images are frame_0001. Two
    images with the number of one flow file are its pair. What `mdflow predict` wrote is no label.
    """

    name = "pairs"
    expected = "images with a flow file each, such as 0001.png with 0001.flo, as docs/data.md shows"

    def __init__(self, root: Path | str):
        root = require_folder(at_home(root), self.expected)
        folders = [root, *folders_below(root, DEEPEST)]
        flows = {folder: found for folder in folders if (found := flows_in(folder))}
        pictures = [folder for folder in folders if images_in(folder, flows)]
        pictures = [folder for folder in pictures if folder == root or not is_beside(folder.name)]
        flows_for = {folder: flows_of(root, folder, flows, len(pictures)) for folder in pictures}
        seconds = {
            folder: second
            for folder in pictures
            if (second := following_folder(folder, pictures))
            and flows_for[folder]
            and flows_for[folder] == flows_for[second]
        }
        pairs = [
            PairFiles(image1.relative_to(root).with_suffix("").as_posix(), image1, image2, flow)
            for folder in pictures
            if folder not in seconds.values()
            for image1, image2, flow in pairs_of(folder, flows_for[folder], seconds.get(folder))
        ]
        if flows and not any(pair.flow12 for pair in pairs):
            example = next(iter(flows.values()))[0]
            raise InputError(
                f"{example} does not match any image by name; call a .flo file as the first image of its pair "
                f"(docs/data.md), or give frames={root} for the images without labels."
            )
        super().__init__(root, pairs)

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether images and flow files lie there, as far as the first folders show."""
        sampled = list(islice(first_folders(root), SAMPLED))
        flows = {folder: found for folder in sampled if (found := flows_in(folder))}
        return bool(flows) and any(images_in(folder, flows) for folder in sampled)


def first_folders(root: Path) -> Iterator[Path]:
    """The root, and each folder in it with the first ones below: what is in one is in its neighbours too."""
    yield root
    for folder in list_folders(root):
        yield folder
        for _ in range(DEEPEST - 1):
            folder = next(iter(list_folders(folder)), None)
            if folder is None:
                break
            yield folder


def images_in(folder: Path, flows: dict[Path, list[Path]]) -> list[Path]:
    """The images of a folder that are no flow files."""
    return [image for image in list_images(folder) if image not in flows.get(folder, [])]


def following_folder(folder: Path, folders: list[Path]) -> Path | None:
    """The folder of second images beside one of first ones: t1 for t0 (ChairsSDHom), img2 for img1."""
    numbers = re.findall(r"\d+", folder.name)
    name = re.sub(r"\d+(?=\D*$)", str(int(numbers[-1]) + 1), folder.name) if numbers else ""
    return next((other for other in folders if name and other == folder.with_name(name)), None)


def flows_in(folder: Path) -> list[Path]:
    """The files of a folder with forward flow, in natural order; not those that `mdflow predict` wrote."""
    files = [path for path in entries(folder) if path.suffix.lower() in (".flo", ".flo5", ".pfm", ".png", ".npy")]
    first_of_kind = {path.suffix: path for path in reversed(files)}
    flows = {suffix for suffix, path in first_of_kind.items() if holds_flow(path)}
    found = [path for path in files if path.suffix in flows]
    found = [path for path in found if not BACKWARD.search(path.stem.lower()) and not NO_FLOW.search(path.stem.lower())]
    if not found or BACKWARD.search(folder.name.lower()):
        return []
    predicted = folder.name == "flow" and any(path.name.startswith("colour") for path in entries(folder.parent))
    return [] if predicted else sorted(found, key=natural)


def holds_flow(path: Path) -> bool:
    """Whether a file is one of flow by its ending or, where that may mean other things, by its first bytes."""
    suffix, named = path.suffix.lower(), "flow" in path.parent.name.lower() or "flow" in path.stem.lower()
    if suffix in (".flo", ".flo5"):
        return True
    if suffix == ".npy":
        return named
    if suffix == ".pfm":
        return beginning(path).startswith(b"PF")  # Pf has one channel: depth or disparity
    return named and beginning(path)[24:26] == b"\x10\x02"  # a PNG of 16 bits and three channels, as KITTI's flow


def flows_of(root: Path, folder: Path, flows: dict[Path, list[Path]], folders: int) -> list[Path]:
    """The flow files for the images of a folder: in it, in the folder of the same name elsewhere, or the only ones."""
    if folder in flows:
        return flows[folder]
    below = folder.relative_to(root).parts[1:]
    alike = [found for other, found in flows.items() if other.relative_to(root).parts[1:] == below]
    return alike[0] if alike else next(iter(flows.values())) if folders == len(flows) == 1 else []


def pairs_of(folder: Path, flows: list[Path], second: Path | None) -> list[Pair]:
    """The pairs of a folder's images, or of those with the ones in a second folder, each with its flow if known."""
    films = arrange(set(list_images(folder)) - set(flows))
    if second:
        following = {image.stem: image for image in list_images(second)}
        pairs = [(image, following[image.stem]) for image in films.images if image.stem in following]
    else:
        pairs = [pair for film in films.films for pair in film.pairs()]
    by_stem = {flow.stem: flow for flow in flows}
    if any(image.stem in by_stem for image in films.images):
        return [(image1, image2, by_stem.get(image1.stem)) for image1, image2 in pairs]
    return by_number(films.images, flows) or [(*pair, None) for pair in pairs]


def by_number(images: list[Path], flows: list[Path]) -> list[Pair]:
    """The pairs of flow files whose numbers one or two images have, if all are of one kind."""
    names = sorted((read_name(image) for image in images), key=in_order)
    most = max(len(name.values) for name in names)
    numbers = {flow: read_name(flow).values[:most] for flow in flows}
    members: dict[tuple[int, ...], list[Path]] = defaultdict(list)
    for name in names:
        for length in {len(values) for values in numbers.values()}:
            members[name.values[:length]].append(name.path)
    if all(len(members[values]) == 2 for values in numbers.values()):
        return [(*members[values], flow) for flow, values in numbers.items()]
    firsts = {members[values][0]: flow for flow, values in numbers.items() if len(members[values]) == 1}
    pairs = [pair for film in arrange(images).films for pair in film.pairs()]
    return [(image1, image2, firsts.get(image1)) for image1, image2 in pairs] if firsts else []
