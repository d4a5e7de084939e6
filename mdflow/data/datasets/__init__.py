"""One data set a file, and their registry (`known.py`)."""
