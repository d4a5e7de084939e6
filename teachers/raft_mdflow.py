"""RAFT as MDFlow released it: the original's layout, but another pre-processing."""

from functools import partial

from teachers.raft_layout import convert_raft
from teachers.release import Release

RELEASE = Release(
    network="raft",
    # At their release these weights asked for PyTorch 1.2, whose grid_sample aligned corners by default.
    options={"preprocessing": "centred", "align_corners": True},
    source="https://github.com/ltkong218/MDFlow",
    licence="MIT",
    published="none: it is the strong partner of MDFlow-Fast in training",
    convert=partial(convert_raft, context=128),
)
