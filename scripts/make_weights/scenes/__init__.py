"""Rendered pairs with exact flow and many motion boundaries, from which the shipped weights learn."""
