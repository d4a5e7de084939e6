"""Pseudo-labels: where they come from, and the stages that they pass before a network learns them.

To read in this order:
- labels.py: the type, a flow with the origin of each pixel's label.
- sources.py: a refined network or flow files make the labels of a pair. order.py says which pair comes next.
- stages.py: the list of stages. They are drives/ and default_flow.py, and behind them comes mask.py.
- entries.py: what a training's pool holds of a labelled pair.
"""
