"""The clips in a folder: videos, stacks and folders of frames."""

from collections import Counter
from collections.abc import Sequence
from os.path import commonpath
from pathlib import Path

from mdflow.data.datasets.folders import is_image, list_images
from mdflow.data.datasets.frames import clip_folders, folders_of_frames, frames_below, refuse_paired
from mdflow.data.datasets.known import LABELLED, known_layout
from mdflow.data.datasets.left_out import frames_beside_videos, say_left_out, say_written
from mdflow.data.datasets.videos import list_videos, videos_below
from mdflow.data.decoding.stacks import is_stack
from mdflow.errors import InputError
from mdflow.system.storage import full_path


def clips_of(source: Path) -> list[Path]:
    """The clips at a path: itself when it is a file or a folder of frames, else the videos and folders of frames in it.

    Images beside videos are no frames of a clip.
    """
    if not source.exists():
        raise InputError(f"{source} does not exist; expected a video, a folder of videos, or a folder of frames.")
    if source.is_file() and is_image(source) and not is_stack(source):
        raise InputError(f"{source} is a single image; expected a video, a folder of videos, or a folder of frames.")
    videos = list_videos(source)
    if list_images(source) and not videos and clip_folders(source)[0] == [source]:
        say_left_out(source, [source])
        return [source]
    folders = [path for path in folders_of_frames(source) if known_layout(path) == "frames"]
    folders += [path for path in frames_beside_videos(source) if known_layout(path) == "video"]
    if not folders + videos:
        folders, videos = frames_below(source), videos_below(source)
    if not folders + videos:
        say_written(source)
        raise InputError(f"{source} holds no video and no image; expected videos or frames.")
    if source.is_dir():
        refuse_paired(folders)
        say_left_out(source, folders + videos)
    return folders + videos


def clips_among(paths: Sequence[Path]) -> dict[str, Path]:
    """The clips that are given, or lie in the one folder given, by name; none where what is given is one footage."""
    if len(paths) > 1:
        films = all(path.is_dir() or (path.is_file() and (not is_image(path) or is_stack(path))) for path in paths)
        clips, folder = list(paths) if films else [], Path(commonpath([full_path(path).parent for path in paths]))
        refuse_paired([clip for clip in clips if clip.is_dir()])
    else:
        clips, folder = clips_in(paths[0]), paths[0]
    return dict(zip(clip_names(clips, folder), clips, strict=True))


def clips_in(folder: Path) -> list[Path]:
    """The clips in a folder that has no frames of its own and is no data set."""
    frames = list_images(folder) and clip_folders(folder)[0] == [folder] and not only_stacks(folder)
    if not folder.is_dir() or frames or known_layout(folder, LABELLED):
        return []
    try:
        return clips_of(folder)
    except InputError:
        return []


def only_stacks(folder: Path) -> bool:
    """Whether all images of a folder are films themselves."""
    return all(is_stack(image) for image in list_images(folder))


def clip_names(clips: Sequence[Path], folder: Path) -> list[str]:
    """What results of clips in a folder are called: their paths there, with endings only where two are alike."""
    whole = [full_path(clip).relative_to(full_path(folder)) for clip in clips]
    short = [name if clip.is_dir() else name.with_suffix("") for clip, name in zip(clips, whole, strict=True)]
    alike = Counter(short)
    return [(one if alike[one] == 1 else name).as_posix() for one, name in zip(short, whole, strict=True)]
