# The default: each network learns the other's pseudo-labels, which are made once for a pair, through the refiner.
offline: true
never_worse: true
refiner: true
complete_labels: true
from_default: true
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

# A turn takes the defaults, then its role's row, then its network's, and last what you type. `trained` weights are
# only fine-tuned: they are shipped or published, come from such, or are well ahead of DIS. All others are `new`.
# `Turn` in mdflow/distillation/turn.py explains the keys, but for these:
#   cpu, cuda                  values for a run on that device
#   options, student_options   the network's, unless it starts from a file
#   default_steps              of a run without a length
#   batch_factor               times the device's batch size
#   gpu_batch_factor           the same on a GPU, if it has 2 GB for each
#   samples_per_pair           of a process between newly labelled pairs, which gives `pair_every`
# Under `videos` stand the values for a kind of video, named as for `--set teacher_turn.`. They apply once the run has
# looked at its video: first those of its camera (fixed, turns or travels), then those of `noisy`. What you type stays.
turns:
  defaults:
    new: {share: 0.4, warm_up_steps: 4}
    trained: {share: 0.4, warm_up_steps: 4, rate_share: 0.1, plain: 0.5}

  roles:
    teacher:
      new: {photometric: true, size: auto, speed: balanced, corrected: auto, plain: 0.125}
      trained: {photometric: true, size: auto, speed: balanced, corrected: auto}
    student:
      trained: {frozen_norm: true, halved: true, first_pairs: 4, pair_every: 4, share: 0.12, cpu: {default_steps: 50}}
    student_alone:  # the teacher has no turn, or no weights of its own
      trained: {frozen_norm: true}

  networks:
    # It errs mostly along motion boundaries, which a low exponent neglects. Two samples take 1.4 times as long as one.
    fastflownet:
      new:
        one_decoder: true
        head_rate: 1.0e-3
        options: {border: replicate}
        plain: 0.5
        enlarged: 0.33
        gpu_batch_factor: 8
        cpu: {batch_factor: 2, first_pairs: 12, pair_every: 32}
        cuda: {samples_per_pair: 64}
        settings:
          supervised: {exponent: 0.7, gamma: 0.7}
          optimiser: {learning_rate: 2.0e-3, orthogonal: false, soap: true}
      # It unlearns blank surfaces on small crops. Those, and large motion, are up to its coarse levels.
      trained:
        rate_share: 0.15
        encoder_factor: 4  # the encoder is what adapts to a camera; the decoders would forget at its rate
        noisy: auto
        videos:
          fixed: {head_rate: 1.0e-3}
          noisy: {noise_factor: 4, head_rate: 1.0e-3}  # on clear video such rates and a learning head raise the error
          travels:  # wide crops that hold the lower edge and the horizon; the decoders have to learn the road
            plain: 0.55
            rendered: 0.8  # or it forgets other roads and speeds than those of its few seconds
            lower_edge: 0.5
            faster: 0.5
            encoder_factor: 2
            augment: {crop: [320, 576], flip_vertical: 0.0}
            rate_share: 0.3
        least_gain: 0.01  # with less, it has only learned the errors that the pseudo-labels share with the reference
        plain: 0.25
        rendered: 0.35  # or it forgets very fast motion
        enlarged: 0.5
        gpu_batch_factor: 8
        cpu: {batch_factor: 2, first_pairs: 12, pair_every: 32, videos: {travels: {batch_size: 1, pair_every: 64}}}
        cuda: {samples_per_pair: 64}
        settings: {augment: {crop: [256, 320]}, supervised: {exponent: 0.7, gamma: 0.9}}
    ladderflow:
      new:
        options: {coarse_steps: 2}
        settings: {optimiser: {learning_rate: 3.0e-3, orthogonal: false, soap: true}}
      trained:
        plain: 0.125  # with one decoder for all scales, it needs them only for the photometric loss
        settings: {optimiser: {learning_rate: 3.0e-3, orthogonal: false, soap: true}}
    raft:
      new:  # there is time for a few thousand steps, on one pair each
        matching: 1.0
        cpu:
          plain: 0.5
          student_options: {iterations: 3, normalize: true, context_norm: instance, border: replicate}
          settings:
            supervised: {exponent: 0.7, gamma: 0.7}
            optimiser: {learning_rate: 2.0e-3, orthogonal: false, soap: true}
      # An update block that learns a weaker network's labels gets worse. Four iterations give twice the steps.
      trained:
        frozen_update: true
        cpu: {iterations: 4}
        videos:
          travels:  # but only that block can learn a road, which the frames do not show
            frozen_update: false
            plain: 0.75
            lower_edge: 0.5
            pair_every: 8
            augment: {flip_vertical: 0.0}
            rate_share: 0.3
    raft_small:
      new:  # the matching loss gains little alone; with the other values it nearly halves the error after 150 steps
        matching: 1.0
        plain: 0.5
        cpu: {iterations: 4, student_options: {normalize: true, context_norm: instance}}
        settings:
          supervised: {exponent: 0.7, gamma: 0.7}
          optimiser: {learning_rate: 2.0e-3, orthogonal: false, soap: true}
      # Fine iterations take twenty times as long, and the refiner does their job.
      trained: {student_options: {fine_iterations: 0, finest_iterations: 0, fine_training: false}}
    pwcnet:
      trained: {rate_share: 0.03, noisy: auto, videos: {noisy: {noise_factor: 10}}}

  # A student from nothing that cannot reach a trained teacher in the run's time. It does not teach.
  outmatched: {share: 0.04, default_steps: 50}
