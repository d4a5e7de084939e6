# The default for trained weights: small steps, occlusion masks at once, and the start's flow as an anchor.
loss: {reduced: [], mask_from: 0.0, forward_backward_from: 0.0}
optimiser: {learning_rate: 1.0e-4}
anchor: 1.0
labels: 0.2
