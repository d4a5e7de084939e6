# The default for new weights: photometric and smoothness losses, with an optimiser that gets far in minutes.
score_every: 1000
panel_every: 1000
self_weight: 0.0
loss: {census_radius: 2, smooth1: 2.0, edge: 20.0, gamma: 0.4}
optimiser: {learning_rate: 1.0e-3, orthogonal: true}
networks:  # on top, for each of these
  ladderflow:
    network: {options: {coarse_steps: 2}}
    optimiser: {learning_rate: 3.0e-3, orthogonal: false, soap: true}
  fastflownet:
    one_decoder: true
    network: {options: {border: replicate}}
    optimiser: {learning_rate: 2.0e-3, orthogonal: false, soap: true}
