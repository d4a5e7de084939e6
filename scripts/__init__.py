"""The programs beside the package: the three of the README, the checks, and `make_weights`."""
