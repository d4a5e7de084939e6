# Stage 2 as in student.yaml, with the full RAFT. It has half the steps, since each takes over twice as long.
recipe: offline
turns:
- stage: round1_student
  role: student
  network: raft
  start: untrained
  labels: teacher
  steps: 1200
  share: 1.0
  shift: 2000
  rate_share: 1.0
  warm_up_steps: 4
  plain: 0.5
  halved: false
  photometric: false
  frozen_update: false
  iterations: 4
  matching: 1.0
  first_pairs: 24
  pair_every: 16
  settings:
    batch_size: 2
    augment: {crop: [160, 224], flip_horizontal: 0.5, flip_vertical: 0.1, colour: 0.5, asymmetric: 0.0}
    optimiser: {learning_rate: 0.002, weight_decay: 0.01, warm_up: 0.02, constant: 0.3, final: 0.05, halve_at: [],
      decoupled: true, orthogonal: false, soap: true, decay_biases: true, clip: 1.0, ema: 0.99}
    supervised: {gamma: 0.7, level_weights: [], distance: euclidean, exponent: 0.7, unit: 1.0, full_size: false,
      reduction: mean, largest: null, uncertainty: 0.0}
    confidence: {occlusion: true, threshold: null, quantile: 0.9}
settings:
  precision: float32
  reference_flow: false
  score_pairs: 2
  score_every: 100000
  panel_every: 100000
  data: {frame: [218, 320], resize: true, workers: 0}
  teacher: {name: fastflownet, init: stage1/network.safetensors}
  student: {options: {iterations: 8, normalize: true, context_norm: instance, upsampling: convex, border: replicate}}
  pairs: 128
  renew: true
  refiner: false
