"""Which images of a folder are a sequence, and in which order."""
