"""The weights that `published` and `published:NAME` stand for."""

import logging
from pathlib import Path
from typing import NamedTuple

from mdflow.errors import InputError, hint
from teachers import download

PUBLISHED = "published"
PYTORCH = "https://download.pytorch.org/models"
MDFLOW = "https://raw.githubusercontent.com/ltkong218/MDFlow/a2191e35bc6f73e6fa25af54450682592cb3dee0/checkpoints"
PWCNET = "https://raw.githubusercontent.com/NVlabs/PWC-Net/07df6eb8b22b83f4a62d18231ae4ecf9cbecce05/PyTorch"

log = logging.getLogger(__name__)


class Weights(NamedTuple):
    """A published file; `origin` says who trained it on what."""

    url: str
    checksum: str
    licence: str
    origin: str

    def fetch(self) -> Path:
        """The file on this machine, after a line with its licence."""
        log.warning(
            "Published weights of %s. Licence: %s; the training data may allow research only.",
            self.origin,
            self.licence,
        )
        return download.fetch(self.url, self.checksum)


def of_torchvision(size: str, digits: str) -> Weights:
    """A RAFT that has learned no benchmark."""
    origin = f"torchvision's raft_{size}, trained on FlyingChairs and FlyingThings3D"
    return Weights(f"{PYTORCH}/raft_{size}_C_T_V2-{digits}.pth", f"sha256:{digits}", "BSD-3-Clause", origin)


def of_mdflow(name: str, data: str, blob: str) -> Weights:
    """A FastFlowNet of the paper."""
    origin = f"MDFlow's FastFlowNet, trained on frames of {data} without labels"
    return Weights(f"{MDFLOW}/fastflownet_{name}.pth", f"git:{blob}", "MIT", origin)


# A network's first weights are its default, and have seen neither Sintel nor KITTI.
WEIGHTS = {
    "fastflownet": {
        "gtav": of_mdflow("gtav", "GTA V", "e5a0a5f7101c958ea958d90b76cdaa39041530f9"),
        "chairs": of_mdflow("chairs", "FlyingChairs", "a555fb5d49db8aac613e2250e532bf0c9cae7e79"),
        "sintel": of_mdflow("sintel", "Sintel", "96cf3d0d6f56b8579a1578bee2c3f4134cf19d57"),
        "kitti": of_mdflow("kitti", "KITTI", "429fdfbd841ce6d0ddcdab07d03657768c89caf1"),
    },
    "raft": {"things": of_torchvision("large", "1bb1363a")},
    "raft_small": {"things": of_torchvision("small", "01064c6d")},
    "pwcnet": {
        "things": Weights(  # despite the file's name, as the README beside it says
            f"{PWCNET}/pwc_net_chairs.pth.tar",
            "git:da1bf4000b52a24d5919729be2aceb7c55c58f66",
            "CC BY-NC-SA 4.0 (not for commercial use)",
            "NVIDIA's PWC-Net, trained on FlyingThings3D",
        )
    },
}


def is_asked_for(checkpoint: str | Path | None) -> bool:
    """Whether a checkpoint is `published` or `published:NAME`, and no file has that name."""
    return str(checkpoint).lower().partition(":")[0] == PUBLISHED and not Path(str(checkpoint)).is_file()


def weights_of(network: str, checkpoint: str | Path) -> Weights:
    """What such a checkpoint means for a network, without fetching it; InputError if there are no such weights."""
    if network not in WEIGHTS:
        raise InputError(
            f"'{checkpoint}' downloads weights for {', '.join(WEIGHTS)}, not for '{network}'; give a file of weights."
        )
    known = WEIGHTS[network]
    name = str(checkpoint).lower().partition(":")[2] or next(iter(known))
    if name not in known:
        raise InputError(f"'{network}' has no published weights '{name}': {hint(name, known)}")
    return known[name]
