"""What a released file tells beside its tensors: how it takes its images, and which benchmarks it has learned."""

import re
from pathlib import Path

from mdflow.errors import InputError
from mdflow.system.pickled import read_pickled
from teachers import published_weights
from teachers.download import has_checksum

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


def benchmarks_in(weights: str) -> tuple[str, ...]:
    """The benchmarks that published weights were likely trained on, by their name.

    RAFT's schedule, which most follow, mixes three of them in its stage "sintel", and later stages start from that.
    """
    words = set(re.findall("[a-z]+", weights.lower()))
    if words.isdisjoint({"skht", "tskh", "sintel", "kitti", "spring", "mix", "mixed"}):
        return ()
    return "sintel", "kitti", "hd1k", *(words & {"spring"})


def lightflow_options(path: Path) -> dict[str, object]:
    """The div_flow that FlowNetL's training saves beside the weights; its command line leaves that a string."""
    content = read_pickled(path.read_bytes(), path)
    if not isinstance(content, dict) or "div_flow" not in content:
        return {}
    try:
        return {"div_flow": float(content["div_flow"])}
    except (TypeError, ValueError) as error:
        raise InputError(
            f"'{path}' has the div_flow {content['div_flow']!r}, expected a number; give the option div_flow."
        ) from error
