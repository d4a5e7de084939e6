# The default for new weights: photometric and smoothness losses, with an optimiser that gets far in minutes.
score_every: 1000
panel_every: 1000
self_weight: 0.0
loss: {census_radius: 2, smooth1: 2.0, edge: 20.0, gamma: 0.4}
optimiser: {learning_rate: 1.0e-3, orthogonal: true}
ladderflow:  # on top, for this network
  network: {options: {coarse_steps: 2}}
  optimiser: {learning_rate: 3.0e-3, orthogonal: false, soap: true}
