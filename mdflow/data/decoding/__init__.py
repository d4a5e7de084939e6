"""Bytes to pixels: images, TIFF, EXR, video, flow files, orientation, bit depth."""
