"""How a network learns: one loop, one file for each way, and the folder of a run."""
