# The plain defaults, on which the published trainings build: AdamW, and ARFlow's self-supervision.
