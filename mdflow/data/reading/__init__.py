"""Frames in order for `predict`: from files, folders and pipes."""
