"""The way to the core, which is the C library: whether it runs a network, its plan, and its contexts."""
