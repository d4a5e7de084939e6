# As distillation.yaml, for as long as student.yaml and student_labels.yaml take together.
recipe: offline
turns:
- stage: round1_teacher
  role: teacher
  network: fastflownet
  start: stage1/network.safetensors
  labels: teacher
  steps: 8500
  share: 1.0
  shift: 3000
  rate_share: 1.0
  warm_up_steps: 4
  size: {shrink: 1, fine_iterations: 0, head: false}
  head_rate: 0.0
  one_decoder: true
  plain: 0.5
  enlarged: 0.0
  halved: false
  photometric: true
  frozen_norm: true
  frozen_update: false
  iterations: null
  first_pairs: 12
  pair_every: 16
  settings:
    batch_size: 2
    augment: {crop: [192, 256], flip_horizontal: 0.5, flip_vertical: 0.1, colour: 0.5, asymmetric: 0.0}
    optimiser: {learning_rate: 0.002, weight_decay: 0.01, warm_up: 0.02, constant: 0.3, final: 0.05, halve_at: [],
      decoupled: true, orthogonal: false, soap: true, decay_biases: true, clip: 1.0, ema: 0.99}
    loss: {l1: 0.0, charbonnier: 0.0, ssim: 0.0, census: 1.0, census_radius: 2, ternary: 0.0, smooth1: 4.0,
      smooth2: 0.0, smooth_at: 4, smooth_in_pixels: true, edge: 150.0}
    unsupervised: 0.5
    labels: 1.0
    supervised: {gamma: 0.7, level_weights: [], distance: euclidean, exponent: 0.7, unit: 1.0, full_size: false,
      reduction: mean, largest: null, uncertainty: 0.0}
    confidence: {occlusion: true, threshold: null, quantile: 0.9}
settings:
  precision: float32
  reference_flow: false
  score_pairs: 2
  score_every: 8500
  panel_every: 8500
  data: {frame: [218, 320], resize: true, workers: 0}
  student: {name: raft_small, init: untrained}
  pairs: 128
  renew: true
  refiner: false
