"""Trains RAFT and the default's FastFlowNet further, side by side on one GPU; __main__.py has the command."""
