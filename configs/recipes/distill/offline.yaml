# The default: each network learns the other's pseudo-labels, which are made once for a pair, through the refiner.
offline: true
never_worse: true
refiner: true
renew: true
pairs: 128
score_every: 1000
panel_every: 1000
augment: {colour: 0.5, asymmetric: 0.0}
confidence: {occlusion: true, quantile: 0.9}
supervised: {exponent: 0.4, gamma: 0.55}
unsupervised: 0.5
loss: {census: 1.0, census_radius: 2, smooth1: 4.0}
optimiser: {learning_rate: 1.0e-3, orthogonal: true, constant: 0.3, weight_decay: 0.01, ema: 0.99}

# A section applies to a turn if all words of its name do, and later sections win. The words are the learner's role and
# network, `beside-NAME` of the other network, and:
#   new, trained   it starts from nothing, or from weights
#   shipped        these came with mdflow
#   accurate       these are shipped, published, or well ahead of DIS
#   mutual         both networks learn, and each has weights of its own
#   outmatched     it is new, and the run is too short for it to reach the other
#   files, cpu     the run has --labels, or no GPU
# `settings` are those of docs/settings.md, and `options` the network's; what you type wins over both. `Turn` in
# mdflow/training/_plan.py explains the other keys, but for `default_steps` (of a run without a length), `batch_factor`
# (times the device's batch size) and `teaches`.
turns:
  student: {share: 0.4}
  teacher: {photometric: true, plain: 0.125}
  accurate: {rate_share: 0.1, plain: 0.5}
  accurate student: {frozen_norm: true}
  accurate mutual student: {halved: true, first_pairs: 4, pair_every: 4}
  accurate mutual student cpu: {share: 0.12, default_steps: 50}
  outmatched student: {share: 0.04, default_steps: 50, teaches: false}
  files: {settings: {unsupervised: 0.0}}

  # It errs mostly along motion boundaries, which a low exponent neglects, and unlearns blank surfaces on small crops.
  # Those surfaces, and large motion, are up to its coarse levels, which therefore count almost as much as the finest.
  trained fastflownet:
    settings: {augment: {crop: [256, 320]}, supervised: {exponent: 0.7, gamma: 0.9}}
  # Half of the plain crops are enlarged as its fine iteration will see them. Two samples take 1.4 times as long as one.
  accurate fastflownet: {rate_share: 0.3, plain: 0.25, enlarged: 0.5}
  trained fastflownet cpu: {batch_factor: 2, pair_every: 8}

  ladderflow:
    settings: {optimiser: {learning_rate: 3.0e-3, orthogonal: false, soap: true}}
  accurate ladderflow: {plain: 0.125}  # with one decoder for all scales, it needs them only for the photometric loss
  new ladderflow: {options: {coarse_steps: 2}}

  beside-raft teacher cpu: {first_pairs: 12, pair_every: 32}  # its labels take four times as long as FastFlowNet's
  trained raft: {frozen_norm: true}
  # Four iterations give it twice the steps. So few steps are best spent on frames as they are.
  shipped mutual raft student cpu: {share: 0.15, iterations: 4, rate_share: 0.07, plain: 0.75, first_pairs: 8}
  new raft student cpu:  # there is time for a few thousand steps, on one pair each
    options: {iterations: 3, normalize: true, context_norm: instance, border: replicate}
  shipped raft_small student:  # fine iterations take twenty times as long, and the refiner does their job
    options: {fine_iterations: 0, finest_iterations: 0, fine_training: false}
  accurate pwcnet: {rate_share: 0.03}  # at a tenth of the rate a short turn made it worse
  trained lightflow: {frozen_norm: true}
