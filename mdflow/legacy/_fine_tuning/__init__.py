"""`adapt` on the pseudo-labels of a teacher ensemble: for the flags, settings and stored runs that ask for it."""
