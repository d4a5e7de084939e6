"""Validation without ground truth: networks are compared by their distance from a reference flow on held-out pairs.

- reference.py makes a reference flow as the median of several estimates.
- by_reference.py measures networks against it, and classical.py does so without any shipped weights.
- figures.py measures the rows of the table that ends a training.
"""
