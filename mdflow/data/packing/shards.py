"""Pairs in tar files: for collections larger than a disk, read where they lie, on disks or behind URLs.

The layout is webdataset's: KEY.image1.jpg and KEY.image2.jpg follow one another in a tar file. Beside SHARD.tar lies
SHARD.tar.npy, its index, with which any pair is one read. So a collection of any size is an ordinary dataset, its
batches a function of (seed, step): shared out among ranks and workers, and resumed, as every other.
"""

import io
import tarfile
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import cv2
import numpy as np

from mdflow.data.datasets.folders import entries, natural
from mdflow.data.decoding.damage import Damage
from mdflow.data.decoding.formats import read_npy
from mdflow.data.decoding.pixels import decode_picture
from mdflow.data.io import alike
from mdflow.data.order import runs_of
from mdflow.data.packing.ranges import beside, is_url, read_range, whole, without_query
from mdflow.data.parts import locate, stretches
from mdflow.data.sample import Dataset, Sample, spread
from mdflow.errors import InputError
from mdflow.system.paths import at_home
from mdflow.system.storage import make_folder, require_room, whole_file, write_whole, writing
from mdflow.system.text import decoded

INDICES_AT_ONCE = 64
MEASURED = 3  # pairs, from which the size of all is estimated
PARTS = ("image1", "image2")


class Shards:
    """The pairs of a .tar file, of all in a folder, or of those that a text file lists, a path or URL a line.

    Memory holds the shards' names and lengths, and the indices of the last INDICES_AT_ONCE that were used.
    """

    name = "shards"

    def __init__(self, root: Path | str):
        self.root = at_home(root)
        self.sources = list_shards(self.root)
        self.ends = np.cumsum([count_pairs(source) for source in self.sources])
        self.indices: OrderedDict[int, np.ndarray] = OrderedDict()

    @staticmethod
    def recognises(root: Path) -> bool:
        """Whether the path is a tar file or a folder with one in it."""
        return root.suffix == ".tar" or any(path.suffix == ".tar" for path in entries(root))

    def __len__(self) -> int:
        return int(self.ends[-1])

    def __getitem__(self, index: int) -> Sample:
        shard, place = locate(self.ends, index)
        source, (start1, size1, start2, size2) = self.sources[shard], self.index(shard)[place].tolist()
        first, last = min(start1, start2), max(start1 + size1, start2 + size2)
        content = read_range(source, first, last - first)  # the two are neighbours: one read
        shown = without_query(source)
        pictures = [
            decode_picture(content[start - first : start - first + size], f"pair {place} of {shown}")
            for start, size in ((start1, size1), (start2, size2))
        ]
        images = alike(pictures)
        if images[0].shape != images[1].shape:
            raise InputError(f"The images of pair {place} of {shown} differ in size.")
        return Sample(f"{Path(shown).stem}/{place:06d}", *images)

    def runs(self) -> list[range]:
        """One run a shard: few are open at a time."""
        return stretches(self.ends)

    def index(self, shard: int) -> np.ndarray:
        """Where the pairs of a shard lie, (n,4): start and size of either image."""
        if shard not in self.indices:
            self.indices[shard] = read_index(self.sources[shard])
            if len(self.indices) > INDICES_AT_ONCE:
                self.indices.popitem(last=False)
        self.indices.move_to_end(shard)
        return self.indices[shard]


def list_shards(root: Path) -> list[str]:
    """The sources of all shards, in natural order or as listed."""
    if root.suffix == ".tar":
        return [str(root)]
    if root.is_file():
        lines = [line.strip().strip('"') for line in decoded(whole(str(root)), root).splitlines()]
        found = [line if is_url(line) else _listed_file(root.parent, line) for line in lines if line]
    else:
        found = [str(path) for path in sorted(entries(root), key=natural) if path.suffix == ".tar"]
    if not found:
        raise InputError(f"{root} lists no shards; expected .tar files, or a text file with a path or URL a line.")
    return found


def _listed_file(folder: Path, line: str) -> str:
    """The file that a line of a list names, also with the backslashes of Windows."""
    return str(folder / (line if (folder / line).exists() else line.replace("\\", "/")))


def index_of(source: str) -> str:
    """Where the index of a shard lies."""
    return beside(source, ".npy")


def count_pairs(source: str) -> int:
    """How many pairs a shard has; a local one without an index gets one."""
    if not is_url(source) and not Path(index_of(source)).exists():
        np.save(content := io.BytesIO(), make_index(source))
        write_whole(Path(index_of(source)), content.getvalue())  # several processes may do so at once
    return len(read_index(source))


def read_index(source: str) -> np.ndarray:
    """The index of a shard (n,4) int64; InputError when it is no such."""
    index = index_of(source)
    content, shown = whole(index), without_query(index)
    try:
        found = read_npy(content)
    except Damage as damage:
        raise InputError(f"{shown} cannot be read: {damage}; delete it, and it will be created again.") from damage
    if found.dtype != np.int64 or found.ndim != 2 or found.shape[1] != 4:
        raise InputError(f"{shown} is not a shard index; delete it, and it will be created again.")
    if not len(found) or (found < 0).any() or (found > 2**48).any():
        raise InputError(f"{shown} does not match its shard; delete it, and it will be created again.")
    return found


def make_index(source: str) -> np.ndarray:
    """Find the pairs of a shard in one pass over its headers; names are compared, never used as paths."""
    rows: list[list[int]] = []
    waiting: dict[str, dict[str, tuple[int, int]]] = {}
    try:
        with tarfile.open(source, "r:") as archive:
            while (member := archive.next()) is not None:
                archive.members = []  # type: ignore[attr-defined]  # tarfile would remember them all
                key, part = split_name(member.name)
                if member.isfile() and part in PARTS:
                    waiting.setdefault(key, {})[part] = (member.offset_data, member.size)
                    if len(waiting[key]) == len(PARTS):
                        found = waiting.pop(key)
                        rows.append([*found["image1"], *found["image2"]])
    except (tarfile.TarError, OSError, ValueError) as error:
        raise InputError(f"{source} cannot be read as a tar file: {error}.") from error
    if not rows:
        raise InputError(f"{source} holds no pair; expected members KEY.image1.jpg and KEY.image2.jpg.")
    return np.array(rows, np.int64)


def split_name(name: str) -> tuple[str, str]:
    """ "folder/KEY.image1.jpg" as "folder/KEY" and "image1"."""
    folder, slash, base = name.rpartition("/")
    key, _, rest = base.partition(".")
    return folder + slash + key, rest.partition(".")[0]


def write_shards(dataset: Dataset, folder: Path, pairs: int = 1000, suffix: str = ".jpg") -> list[Path]:
    """Pack a dataset's pairs into shards of `pairs` each, with their indices; the shards that were written.

    suffix: how images are encoded, ".jpg" (quality 95), ".webp" or ".png" (as they are). Shards of these names stay
    until all new ones are whole. Raises InputError before it writes if they will not fit the disk.
    """
    make_folder(folder)
    sizes = [sum(len(content) for _, content in encoded(pair, 0, suffix)) for pair in spread(dataset, MEASURED)]
    advice = "Give --images jpg, or less data." if suffix != ".jpg" else "Give less data, or -o on another disk."
    require_room(folder, float(np.mean(sizes)) * len(dataset), advice)
    order = np.concatenate([np.asarray(run) for run in runs_of(dataset)])  # as they lie: no far jumps
    parts = np.split(order, range(pairs, len(order), pairs))
    paths = [folder / f"{number:06d}.tar" for number in range(len(parts))]
    with ExitStack() as stack:
        for path, places in zip(paths, parts, strict=True):
            index = stack.enter_context(whole_file(Path(index_of(str(path)))))  # takes its place after the shard
            partial = stack.enter_context(whole_file(path))
            write_shard(dataset, places.tolist(), partial, suffix)
            with index.open("wb") as file:
                np.save(file, make_index(str(partial)))
        for path in paths:  # an old index would point anywhere in the new shard
            with writing(path):
                Path(index_of(str(path))).unlink(missing_ok=True)
    return paths


def write_shard(dataset: Dataset, places: list[int], path: Path, suffix: str) -> None:
    """Pack the pairs at these places into one file."""
    with tarfile.open(path, "w") as archive:
        for place in places:
            for name, content in encoded(dataset[place], place, suffix):
                member = tarfile.TarInfo(name)
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))


def encoded(pair: Sample, place: int, suffix: str) -> Iterator[tuple[str, bytes]]:
    """The members of a pair: name and content."""
    for part in PARTS:
        pixels = np.ascontiguousarray(getattr(pair, part)[..., ::-1])
        yield f"{place:09d}.{part}{suffix}", cv2.imencode(suffix, pixels)[1].tobytes()
