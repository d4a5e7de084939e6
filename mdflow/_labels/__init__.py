"""Pseudo-labels: where they come from, and the stages that they pass before a network learns them.

To read in this order:
- labels.py: the type, a flow with the origin of each pixel's label.
- sources.py: a refined network or flow files make the labels of a pair. order.py says which pair comes next.
- stages.py: the list of stages. They stand in travel.py, frame_before.py, ground.py and mask.py.
- On a drive, road_network.py sees the ground, ego_motion.py fits its plane, and speed.py measures how fast it passes.
- cache.py keeps the labelled pairs on the disk, and samples.py makes training samples of them.
"""
