"""Pseudo-labels for what one pair does not show: from the frame before, and from the ground before a vehicle."""
