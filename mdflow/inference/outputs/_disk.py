"""How much of the disk the results of `predict` will take, judged by those of the first pair."""

import shutil
from contextlib import suppress
from pathlib import Path

KINDS = "flow", "colour", "occlusion", "confidence", "figure", "stmap", "vectors"  # how the results' names begin


class DiskUse:
    """Made before the first of so many `pairs` is written into a folder; None: nobody knows how many come."""

    def __init__(self, folder: Path | None, pairs: int | None) -> None:
        self.folder, self.pairs, self.before, self.each = folder, pairs, files_in(folder), 0

    def after_first_pair(self, form: str | None, later: float = 0) -> str | None:
        """Measure what was written; a warning if the other pairs will not fit.

        `form`: the flow files' format. `later`: as how many pairs of this size the clips after this one count.
        """
        self.each = sum(now[0] for file, now in files_in(self.folder).items() if now != self.before.get(file))
        if not (self.folder and self.pairs and self.each):
            return None
        needed, free = self.each * (self.pairs - 1 + later), shutil.disk_usage(self.folder).free
        if needed <= free:
            return None
        smaller = "--format png (steps of 1/64 px), " * (form != "png")
        return (
            f"Warning: the results need {amount(needed)} more, and the disk of '{self.folder}' has {amount(free)} "
            f"free. Give {smaller}--format jpg (8 bits) or --format none (pictures only), or fewer pairs by --every."
        )

    def in_words(self) -> str:
        """The size, as a sentence that follows another one; nothing if only a video is written, which is small."""
        if self.each < 100:  # bytes, the header of a video
            return ""
        return f" The files take about {amount(self.each * (self.pairs or 1))}{' a pair' * (not self.pairs)}."


def files_in(folder: Path | None) -> dict[Path, tuple[int, int]]:
    """The size and the time of each file of results in a folder, which may also hold much else."""
    found = {}
    for top in (one for kind in KINDS for one in folder.glob(f"{kind}*")) if folder else ():
        for file in (top, *top.rglob("*")):
            with suppress(OSError):
                if file.is_file():
                    found[file] = (about := file.stat()).st_size, about.st_mtime_ns
    return found


def amount(count: float) -> str:
    """A number of bytes for people."""
    power = min((len(str(int(count))) - 1) // 3, 4)
    return f"{round(count / 1000**power, 1):g} {('bytes', 'kB', 'MB', 'GB', 'TB')[power]}"
