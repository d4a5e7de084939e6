"""How the refiner is trained."""
