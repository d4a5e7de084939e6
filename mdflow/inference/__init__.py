"""Flow of images by a trained network, and what is made of it."""
