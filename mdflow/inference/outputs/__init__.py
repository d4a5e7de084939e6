"""What `predict` writes: flow files, pictures, videos and tables."""
