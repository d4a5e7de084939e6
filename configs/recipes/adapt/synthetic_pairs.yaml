# The presets learn from synthetic pairs of the user's video. A turn is validated once, at its end.
augment: {crop: [256, 320]}
score_every: 1000000
score_pairs: 12
optimiser: {learning_rate: 5.0e-3, orthogonal: true, weight_decay: 0, clip: 0.1, warm_up: 0.05, constant: 0.05, final: 0, ema: 0.9}

# The turns in their order. Each has a share of the minutes that are left, by what the first turn finds: the refiner
# gains clearly (`noisy`), by 5 % (`promising`), or less (`clean`). A refiner learns from synthetic pairs, and a network
# by a turn of ../distill/offline.yaml, with the changes below.
turns:
  all:
    - {stage: turn1_balanced, shares: {clean: 0.12}}
    - {stage: round1_teacher, shares: {noisy: 0.3, promising: 0.35, clean: 0.7}}
    - {stage: turn2_balanced, shares: {noisy: 0.38, promising: 0.38}}
    - {stage: turn3_fast, shares: {noisy: 0.3, promising: 0.3}}
    - {stage: turn4_fastest, shares: {noisy: 0.2, promising: 0.2}}
    - {stage: turn5_best, shares: {noisy: 0.3, promising: 0.3}}
    - {stage: round2_teacher, shares: {noisy: 1, promising: 1, clean: 1}}
  one:  # with --speed
    - {stage: turn1_balanced, shares: {clean: 0.2}}
    - {stage: round1_teacher, shares: {noisy: 0.3, promising: 0.55, clean: 0.55}}
    - {stage: turn2_SPEED, shares: {noisy: 0.7, promising: 0.4, clean: 0.4}}
    - {stage: round2_teacher, shares: {noisy: 1, promising: 1, clean: 1}}
  labels: raft_small
  # The presets' network never sees frames as they are.
  round1_teacher: {network: ladderflow, rate_share: 0.06, plain: 0, photometric: false}
  round2_teacher: {network: fastflownet, rate_share: 0.03, first_pairs: 12, pair_every: 16,
    encoder_factor: 1, noisy: false, least_gain: 0}
