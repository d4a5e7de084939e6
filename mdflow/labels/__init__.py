"""Pseudo-labels: where they come from, and the stages that they pass before a network learns them.

To read in this order:
- labels.py: the type, a flow with the origin of each pixel's label.
- sources.py: a refined network or flow files make the labels of a pair. order.py says which pair comes next.
- stages.py: the list of stages. The last one is mask.py, and before it come drives/ and default_flow.py.
- cache.py keeps the labelled pairs on the disk, and samples.py makes training samples of them and of rendered.py's.
"""
