# The default for random weights: photometric and smoothness losses, with an optimiser that gets far in minutes.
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
  # No gradient passes from an iteration's flow to the one before, so each is judged. For hundreds of steps, the
  # forward-backward check would call most pixels occluded.
  raft: {matching_start: true, loss: {outputs: 12, gamma: 0.8, occlusion: range_map, reduced_until: 1.0}}
  raft_small: {matching_start: true, loss: {outputs: 12, gamma: 0.8, occlusion: range_map, reduced_until: 1.0}}
  gma: {matching_start: true, loss: {outputs: 12, gamma: 0.8, occlusion: range_map, reduced_until: 1.0}}
  deqflow: {matching_start: true, loss: {occlusion: range_map, reduced_until: 1.0}}
  # Its levels do not add to the coarser flow, so each must be judged to learn soon.
  pwcnet: {loss: {outputs: 4, gamma: 0.8, occlusion: range_map, reduced_until: 1.0}}
