"""What a network's attribute `_trained_for` holds."""

from mdflow.stored.trained_for import TrainedFor

__all__ = ["TrainedFor"]
