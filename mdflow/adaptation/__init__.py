"""Adapting the presets to a user's video, without ground truth; the method is in _turns.py."""

from mdflow.adaptation._result import Adaptation
from mdflow.adaptation._run import adapt

__all__ = ["Adaptation", "adapt"]
