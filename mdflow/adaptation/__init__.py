"""Fine-tuning the shipped networks on a user's video, without ground truth."""

from mdflow.adaptation._result import Adaptation
from mdflow.adaptation._run import adapt

__all__ = ["Adaptation", "adapt"]
