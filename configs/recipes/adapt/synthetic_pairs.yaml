# The presets learn from synthetic pairs of the user's video. A turn is validated once, at its end.
augment: {crop: [256, 320]}
score_every: 1000000
score_pairs: 12
optimiser: {learning_rate: 5.0e-3, orthogonal: true, weight_decay: 0, clip: 0.1, warm_up: 0.05, constant: 0.05, final: 0, ema: 0.9}
