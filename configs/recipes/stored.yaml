# What a stored config.yaml or plan.yaml means by a value that it lacks, unless it has recipes of its own.
# These are the recipes of release 0.3.0. Never change this file.
distill:
- name: offline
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
  optimiser: {learning_rate: 0.001, orthogonal: true, constant: 0.3, weight_decay: 0.01, ema: 0.99}
  turns:
    defaults:
      new: {share: 0.4, warm_up_steps: 4}
      trained: {share: 0.4, warm_up_steps: 4, rate_share: 0.1, plain: 0.5}
    roles:
      teacher:
        new: {photometric: true, size: auto, plain: 0.125}
        trained: {photometric: true, size: auto}
      student:
        trained: {frozen_norm: true, halved: true, first_pairs: 4, pair_every: 4, share: 0.12, cpu: {default_steps: 50}}
      student_alone:
        trained: {frozen_norm: true}
    networks:
      fastflownet:
        new: {one_decoder: true, head_rate: 0.001, options: {border: replicate}, plain: 0.5, enlarged: 0.33, cpu: {
            batch_factor: 2, first_pairs: 12, pair_every: 32}, settings: {supervised: {exponent: 0.7, gamma: 0.7},
            optimiser: {learning_rate: 0.002, orthogonal: false, soap: true}}}
        trained: {rate_share: 0.15, head_rate: 0.001, plain: 0.25, enlarged: 0.5, cpu: {batch_factor: 2, first_pairs: 12,
            pair_every: 32}, settings: {augment: {crop: [256, 320]}, supervised: {exponent: 0.7, gamma: 0.9}}}
      ladderflow:
        new: {options: {coarse_steps: 2}, settings: {optimiser: {learning_rate: 0.003, orthogonal: false, soap: true}}}
        trained: {plain: 0.125, settings: {optimiser: {learning_rate: 0.003, orthogonal: false, soap: true}}}
      raft:
        new: {matching: 1.0, cpu: {plain: 0.5, student_options: {iterations: 3, normalize: true, context_norm: instance,
              border: replicate}, settings: {supervised: {exponent: 0.7, gamma: 0.7}, optimiser: {learning_rate: 0.002,
                orthogonal: false, soap: true}}}}
        trained: {frozen_update: true, cpu: {iterations: 4}}
      raft_small:
        new: {matching: 1.0, plain: 0.5, cpu: {iterations: 4, student_options: {normalize: true, context_norm: instance}},
          settings: {supervised: {exponent: 0.7, gamma: 0.7}, optimiser: {learning_rate: 0.002, orthogonal: false,
              soap: true}}}
        trained: {student_options: {fine_iterations: 0, finest_iterations: 0, fine_training: false}}
      pwcnet:
        trained: {rate_share: 0.03}
    outmatched: {share: 0.04, default_steps: 50}
- name: paper
  offline: false
  never_worse: true
  turns:
    defaults:
      new: {share: 0.4, warm_up_steps: 4}
      trained: {share: 0.4, warm_up_steps: 4, frozen_norm: true}
    roles:
      teacher:
        new: {photometric: true}
        trained: {photometric: true}
    networks: {}
