"""The refiner and the last step in Python, which is the reference of the core, and their training."""
