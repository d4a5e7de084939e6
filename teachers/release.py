"""A record for each network that its authors have released: source, licence, published errors and options."""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

from teachers import layouts
from teachers.state_dicts import State


@dataclass(frozen=True)
class Release:
    """A network as somebody published it.

    `network` and `options`: what mdflow.networks.create needs; `convert`: the release's keys to ours.
    `evaluated_with`: further options, with which its files give the published errors.
    """

    network: str
    source: str
    licence: str
    published: str
    options: dict[str, object] = field(default_factory=dict)
    convert: Callable[[State], State] = field(default=dict)
    evaluated_with: dict[str, object] = field(default_factory=dict)


def of_deqflow(network: str, hidden: int, published: str) -> Release:
    """DEQ-Flow's release of one size."""
    return Release(
        network=network,
        options={"weight_norm": True},
        source="https://github.com/locuslab/deq-flow",
        licence="none stated",
        published=published,
        convert=partial(layouts.convert_deqflow, context=hidden),
        evaluated_with={"iterations": 60, "slack": 1.0},  # as in its val.sh and its naive_solver
    )


RELEASES = {
    "fastflownet": Release(
        network="fastflownet",
        options={"normalize": False, "activate_costs": False},
        source="https://github.com/ltkong218/MDFlow",
        licence="MIT",
        published="Sintel clean EPE 2.53 train, 4.73 test; KITTI-2015 EPE 3.02 train, Fl-all 11.43 % test",
    ),
    "raft": Release(
        network="raft",
        source="https://github.com/princeton-vl/RAFT",
        licence="BSD-3-Clause",
        published="C+T: Sintel train EPE 1.43 clean, 2.71 final; KITTI-2015 train EPE 5.04",
        convert=partial(layouts.convert_raft, context=128),
    ),
    "raft_small": Release(
        network="raft_small",
        source="https://github.com/princeton-vl/RAFT",
        licence="BSD-3-Clause",
        published="C+T: Sintel train EPE 2.21 clean, 3.35 final; KITTI-2015 train EPE 7.51",
        convert=partial(layouts.convert_raft, context=64),
    ),
    "raft_mdflow": Release(  # the layout of RAFT, but another preprocessing
        network="raft",
        # At their release these weights asked for PyTorch 1.2, whose grid_sample aligned corners by default.
        options={"preprocessing": "centred", "align_corners": True},
        source="https://github.com/ltkong218/MDFlow",
        licence="MIT",
        published="none: it is the strong partner of MDFlow-Fast in training",
        convert=partial(layouts.convert_raft, context=128),
    ),
    "gma": Release(
        network="gma",
        source="https://github.com/zacjiang/GMA",
        licence="WTFPL",
        published="C+T: Sintel train EPE 1.30 clean, 2.74 final; KITTI-2015 train EPE 4.69",
        convert=layouts.convert_gma,
    ),
    "pwcnet": Release(
        network="pwcnet",
        # The weights were trained when grid_sample aligned corners by default.
        options={"normalize": False, "align_corners": True},
        source="https://github.com/NVlabs/PWC-Net",
        licence="CC BY-NC-SA 4.0",
        published="Things: Sintel train EPE 2.55 clean, 3.93 final; KITTI-2015 train EPE 10.35",
        convert=layouts.convert_pwcnet,
    ),
    "lightflow": Release(
        network="lightflow",
        source="https://arxiv.org/abs/1804.05830",
        licence="MIT",
        published="FlyingChairs EPE 3.45 (paper 3.14; at widths 0.75 and 0.5: 3.63 and 4.44)",
        convert=layouts.convert_lightflow,
    ),
    "liteflownet2": Release(
        network="liteflownet2",
        options={"normalize": False},
        source="https://github.com/open-mmlab/mmflow/tree/master/configs/liteflownet2",
        licence="Apache-2.0",
        published="FlyingChairs EPE by variant M6S6 to M3S3R3: 4.20, 3.94, 2.85, 2.07, 1.57",
        convert=partial(layouts.rename, patterns=layouts.LITEFLOWNET2),
    ),
    "deqflow": of_deqflow(
        "deqflow", 128, "C+T, 60 iterations: Sintel train EPE 1.39 clean, 2.77 final; KITTI-2015 4.46"
    ),
    "deqflow_large": of_deqflow("deqflow_large", 192, "none for this size"),
    "deqflow_huge": of_deqflow(
        "deqflow_huge", 256, "C+T, 60 iterations: Sintel train EPE 1.27 clean, 2.59 final; KITTI-2015 3.76"
    ),
    "deqflow_gigantic": of_deqflow("deqflow_gigantic", 384, "none for this size"),
}
