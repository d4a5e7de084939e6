"""What only a released file's name or checksum tells: how it takes its images, and which benchmarks it has learned."""

import re
from pathlib import Path

from teachers import published_weights
from teachers.download import has_checksum
from teachers.release import benchmarks_in

# Both repositories have a fastflownet_chairs.pth; MDFlow's is known by its checksum.
OF_FASTFLOWNET = re.compile(r"fastflownet_(chairs|things3d|ft_(mix|sintel|kitti))")
OF_MDFLOW = re.compile(r"(fastflownet|raft)_(chairs|gtav|sintel|kitti)\b")  # RAFT's authors write raft-kitti


def preprocessing_of(release: str, path: Path) -> tuple[dict[str, object], str]:
    """The options in which a file differs from its release's, and a sentence for the user if they are a guess."""
    name = path.name.lower()
    if release == "raft" and OF_MDFLOW.match(name):
        return {}, f"'{path}' is named like MDFlow's RAFTs. If it is one, choose raft_mdflow, for its preprocessing."
    if release != "fastflownet":
        return {}, ""
    content = path.read_bytes()
    if any(has_checksum(content, one.checksum) for one in published_weights.WEIGHTS[release].values()):
        return {}, ""
    if OF_FASTFLOWNET.search(name):
        return {"preprocessing": "bgr"}, (
            f"By its name '{path}' is from FastFlowNet's own repository, so it gets BGR images minus each channel's "
            "mean. A file of MDFlow needs the option preprocessing=centred."
        )
    if OF_MDFLOW.search(name):
        return {}, ""
    return {}, (
        f"'{path}' is taken for a file of MDFlow, so it gets RGB images minus their mean. One of FastFlowNet's own "
        "repository needs the option preprocessing=bgr."
    )


def benchmarks_of(release: str, path: Path) -> tuple[str, ...]:
    """The benchmarks whose ground truth a released file has likely learned. MDFlow's have seen only the frames."""
    if release == "raft_mdflow" or (release == "fastflownet" and not OF_FASTFLOWNET.search(path.name.lower())):
        return ()
    return ("sintel",) if path.name == "pwc_net.pth.tar" else benchmarks_in(path.stem)
