"""The modules of mdflow_core as this one's submodules, so that neither package needs the other to be installed."""

from mdflow.kernels.building import MODULES

__path__ = [str(MODULES[0].parent)]
