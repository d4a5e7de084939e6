"""All that only makes the shipped weights. Run its programs from the repository's root, by `python -m`."""
