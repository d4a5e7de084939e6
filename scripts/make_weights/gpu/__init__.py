"""Trains the shipped RAFT and the default's FastFlowNet side by side on one GPU; __main__.py has the command."""
