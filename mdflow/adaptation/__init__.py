"""Fine-tuning the shipped networks on a user's video, without ground truth."""
