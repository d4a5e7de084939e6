"""Whole runs of `pretrain` and `distill`, for the scripts and for Python alike: recipe, training, report."""

from mdflow.workflows._functions import distill, pretrain
from mdflow.workflows._run import Trained

__all__ = ["Trained", "distill", "pretrain"]
