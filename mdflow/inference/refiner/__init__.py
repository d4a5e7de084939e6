"""The refiner behind a network: candidate fusion and variational steps."""
