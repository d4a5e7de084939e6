"""Augmentation of batches on the run's device. The host draws the random numbers, and nothing is read back."""
