"""Rendered pairs with exact flow, from which the shipped weights learn. dataset.py gathers them."""
