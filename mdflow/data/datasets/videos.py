"""Video files, with no labels."""

import logging
from collections import Counter, OrderedDict
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from mdflow.data.curation.curate import curate as curate_clip
from mdflow.data.datasets.folders import entries, folders_below, is_film, list_folders, list_images, natural
from mdflow.data.datasets.frames import FrameFolder, open_clip, refuse_paired
from mdflow.data.datasets.left_out import frames_beside_videos, say_left_out
from mdflow.data.decoding.levels import say_once
from mdflow.data.decoding.stacks import Stack, stacks_among
from mdflow.data.decoding.video import Video
from mdflow.data.parts import locate, stretches
from mdflow.data.sample import Dataset, Sample, inner_datasets
from mdflow.data.sequences.beside import is_beside
from mdflow.errors import InputError
from mdflow.system.paths import at_home

OPEN_AT_ONCE = 8
NEIGHBOURS = 32
DEEPEST = 6  # folders below the one given

log = logging.getLogger(__name__)


@dataclass
class Clip:
    """A video, its pairs (n,2) of frame numbers, and the rows and columns of the picture that count."""

    video: Video | Stack | FrameFolder
    pairs: np.ndarray
    crop: tuple[slice, slice] = (slice(None), slice(None))


class Videos:
    """Frames `step` apart of one video file, or of every video in a folder or its folders.

    A file of a folder that is no video, or has too few frames, is left out with a warning and listed in
    `left_out` (path to reason); a single file raises InputError. With `curate` each is surveyed first, and gives
    only the pairs that mdflow.data.curation.curate chooses, cropped. At most `most_open` files are open.
    Random access within one video is slow (a key frame is often 250 frames away); `runs` names the
    stretches whose pairs should be read near one another (mdflow.data.order). With `frames` the folders of frames
    beside the videos are clips too, as they are where nobody says that a folder is one of videos.
    """

    name = "video"

    def __init__(self, root: Path | str, step: int = 1, curate: bool = False, frames: bool = False):
        self.root = at_home(root)
        self.base = self.root.parent if self.root.is_file() else self.root
        if step < 1:
            raise InputError(f"The step between the frames of {root} is {step}; expected 1 or more.")
        if curate and step > 1:
            raise InputError(f"Curation already chooses the frame step for {root}; leave out curate or the step.")
        self.left_out: dict[Path, str] = {}
        self.clips: list[Clip] = []
        videos = list_videos(self.root) or videos_below(self.root)
        if images := set(list_images(self.root)) - set(videos):
            log.warning("%s: %d images beside the videos are left out; frames=%s takes them.", root, len(images), root)
        folders = frames_beside_videos(self.root) if frames else []
        if frames:
            say_left_out(self.root, [self.root, *videos, *folders])
            refuse_paired(folders)
        for path in videos + folders:
            try:
                self.clips.append(curated_clip(path) if curate else whole_clip(path, step))
            except InputError as error:
                if path == self.root:
                    raise
                log.warning("left out: %s", error)
                self.left_out[path] = str(error)
        if not self.clips:
            first, *others = self.left_out.values() or ["it holds no video file."]
            more = f" {len(others)} more clip(s) cannot be used either." if others else ""
            raise InputError(f"{root} gives no pair of frames: {first}{more}")
        self.stems = Counter(clip.video.path.with_suffix("") for clip in self.clips)
        self.ends = np.cumsum([len(clip.pairs) for clip in self.clips])
        self.opened: OrderedDict[int, None] = OrderedDict()
        self.most_open = OPEN_AT_ONCE

    @staticmethod
    def recognises(root: Path) -> bool:
        """Whether the path is a file, or a folder with a video in it."""
        return root.is_file() or bool(list_videos(root))

    @staticmethod
    def lies_below(root: Path) -> bool:
        """Whether there are videos further down."""
        return bool(videos_below(root))

    def __len__(self) -> int:
        return int(self.ends[-1])

    def __getitem__(self, index: int) -> Sample:
        place, pair = locate(self.ends, index)
        clip = self._use(place)
        number1, number2 = clip.pairs[pair].tolist()
        image1, image2 = clip.video[number1], clip.video[number2]
        if image1.shape != image2.shape:
            raise InputError(f"Frames {number1} and {number2} of {clip.video.path} differ in size.")
        return Sample(f"{self.name_of(clip.video.path)}/{number1:06d}", image1[clip.crop], image2[clip.crop])

    def name_of(self, path: Path) -> str:
        """What the pairs of a video are named after: its path without the suffix, or with it where two are alike."""
        stem = path.with_suffix("")
        return (stem if self.stems[stem] == 1 else path).relative_to(self.base).as_posix()

    def before(self, index: int) -> int | None:
        """The pair whose second frame is the first of this pair."""
        place, pair = locate(self.ends, index)
        pairs = self.clips[place].pairs
        found = np.flatnonzero(pairs[:pair, 1] == pairs[pair, 0])
        return None if not len(found) else index - pair + int(found[-1])

    def runs(self) -> list[range]:
        """The stretches of indices that lie near one another in a file."""
        return stretches(self.ends, NEIGHBOURS)

    def _use(self, place: int) -> Clip:
        """The clip of that place, open; the one used longest ago is closed when there are too many."""
        self.opened[place] = None
        self.opened.move_to_end(place)
        if len(self.opened) > self.most_open:
            self.clips[self.opened.popitem(last=False)[0]].video.close()
        return self.clips[place]


def whole_clip(path: Path, step: int) -> Clip:
    """All pairs of a video, `step` apart."""
    video = open_clip(path)
    if isinstance(video, FrameFolder):
        return _frames_clip(video, step)
    if len(video) <= step:
        raise InputError(f"{path} has {len(video)} frame(s); a pair {step} apart needs more.")
    if isinstance(video, Stack):
        video.look_ahead()
        if video.chosen:
            say_once(f"{path}: {video.chosen}")
    firsts = np.arange(len(video) - step)
    return Clip(video, np.stack([firsts, firsts + step], axis=1))


def _frames_clip(folder: FrameFolder, step: int) -> Clip:
    """The pairs of a folder's frames, none across a gap or from one film to the next."""
    numbers = {image: number for number, image in enumerate(folder.paths)}
    pairs = [(numbers[one], numbers[other]) for film in folder.films.films for one, other in film.pairs(step)]
    if not pairs:
        raise InputError(f"{folder.path} has no pair of frames {step} apart.")
    folder.look_ahead()
    return Clip(folder, np.array(pairs))


def curated_clip(path: Path) -> Clip:
    """The pairs and the picture that curation chooses."""
    log.info("%s", (curation := curate_clip(path)).summary())
    top, bottom, left, right = curation.crop
    return Clip(open_clip(path), np.array(curation.pairs), (slice(top, bottom), slice(left, right)))


def list_videos(root: Path) -> list[Path]:
    """The path itself when it is a file, else the videos in the folder and its folders, in natural order."""
    return [root] if root.is_file() else [path for folder in [root, *list_folders(root)] for path in videos_in(folder)]


def videos_below(root: Path) -> list[Path]:
    """The videos in all folders below, such as PRIVATE/AVCHD/BDMV/STREAM on a camcorder's card."""
    return [path for folder in folders_below(root, DEEPEST) for path in videos_in(folder)]


def videos_in(folder: Path) -> list[Path]:
    """The videos and TIFF stacks in a folder itself, in natural order; not the preview of the frames there."""
    files = entries(folder)
    found = [path for path in files if is_film(path)] + stacks_among(files)
    previews = bool(found) and all(is_beside(path.stem) for path in found) and len(list_images(folder)) > 1
    return [] if previews else sorted(found, key=natural)


def keep_one_file_open(dataset: Dataset) -> None:
    """Let the videos of a dataset close a file when they open the next: a decoder of 4K keeps a third of a gigabyte."""
    if isinstance(dataset, Videos):
        dataset.most_open = 1
    for inner in inner_datasets(dataset):
        keep_one_file_open(inner)
