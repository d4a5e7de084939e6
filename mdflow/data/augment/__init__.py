"""Augmentation of pairs in NumPy: colour, copy-paste, camera motion, warps by a known flow."""
