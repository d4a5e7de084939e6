batch_size=2 optimiser.learning_rate=5e-3:
  round1_student: {.batch_size: 2, .optimiser.learning_rate: 0.0005}
  round1_teacher: {.optimiser.learning_rate: 0.00075}
label_folder=flow:
  round1_teacher: {.unsupervised: 0.0, labels: files}
rounds=1:
  round1_student:
    .augment.asymmetric: 0.0
    .augment.colour: 0.5
    .augment.crop: [192, 256]
    .augment.flip_horizontal: 0.5
    .augment.flip_vertical: 0.1
    .batch_size: 1
    .confidence.occlusion: true
    .confidence.quantile: 0.9
    .confidence.threshold: null
    .optimiser.clip: 1.0
    .optimiser.constant: 0.3
    .optimiser.decay_biases: true
    .optimiser.decoupled: true
    .optimiser.ema: 0.99
    .optimiser.final: 0.05
    .optimiser.halve_at: []
    .optimiser.learning_rate: 0.0001
    .optimiser.orthogonal: true
    .optimiser.soap: false
    .optimiser.warm_up: 0.02
    .optimiser.weight_decay: 0.01
    .supervised.distance: euclidean
    .supervised.exponent: 0.4
    .supervised.full_size: false
    .supervised.gamma: 0.55
    .supervised.largest: null
    .supervised.level_weights: []
    .supervised.reduction: mean
    .supervised.uncertainty: 0.0
    .supervised.unit: 1.0
    camera: auto
    corrected: true
    encoder_factor: 1.0
    enlarged: 0.0
    faster: 0.0
    first_pairs: 4
    frozen_norm: true
    frozen_update: false
    halved: true
    head_rate: 0.0
    held_still: 1.0
    iterations: null
    labels: teacher
    least_gain: 0.0
    lower_edge: 0.0
    matching: 0.0
    network: raft_small
    noise_factor: 1.0
    noisy: false
    one_decoder: false
    pair_every: 4
    photometric: false
    plain: 0.5
    rate_share: 0.1
    rendered: 0.0
    role: student
    share: 0.12
    shift: 2000
    size.fine_iterations: null
    size.head: null
    size.shrink: null
    speed: null
    start: shipped
    steps: 50
    warm_up_steps: 4
  round1_teacher:
    .augment.asymmetric: 0.0
    .augment.colour: 0.5
    .augment.crop: [256, 320]
    .augment.flip_horizontal: 0.5
    .augment.flip_vertical: 0.1
    .batch_size: 2
    .confidence.occlusion: true
    .confidence.quantile: 0.9
    .confidence.threshold: null
    .labels: 1.0
    .loss.census: 1.0
    .loss.census_radius: 2
    .loss.charbonnier: 0.0
    .loss.edge: 150.0
    .loss.l1: 0.0
    .loss.smooth1: 4.0
    .loss.smooth2: 0.0
    .loss.smooth_at: 4
    .loss.smooth_in_pixels: true
    .loss.ssim: 0.0
    .loss.ternary: 0.0
    .optimiser.clip: 1.0
    .optimiser.constant: 0.3
    .optimiser.decay_biases: true
    .optimiser.decoupled: true
    .optimiser.ema: 0.99
    .optimiser.final: 0.05
    .optimiser.halve_at: []
    .optimiser.learning_rate: 0.00015
    .optimiser.orthogonal: true
    .optimiser.soap: false
    .optimiser.warm_up: 0.02
    .optimiser.weight_decay: 0.01
    .supervised.distance: euclidean
    .supervised.exponent: 0.7
    .supervised.full_size: false
    .supervised.gamma: 0.9
    .supervised.largest: null
    .supervised.level_weights: []
    .supervised.reduction: mean
    .supervised.uncertainty: 0.0
    .supervised.unit: 1.0
    .unsupervised: 0.5
    camera: auto
    corrected: auto
    encoder_factor: 4.0
    enlarged: 0.5
    faster: 0.0
    first_pairs: 12
    frozen_norm: true
    frozen_update: false
    halved: false
    head_rate: 0.0
    held_still: 1.0
    iterations: null
    labels: student
    least_gain: 0.01
    lower_edge: 0.0
    matching: 0.0
    network: fastflownet
    noise_factor: 1.0
    noisy: auto
    one_decoder: false
    pair_every: 32
    photometric: true
    plain: 0.25
    rate_share: 0.15
    rendered: 0.35
    role: teacher
    share: 1.0
    shift: 3000
    size: auto
    speed: balanced
    start: default
    steps: 1000
    videos.fixed.head_rate: 0.001
    videos.noisy.head_rate: 0.001
    videos.noisy.noise_factor: 4
    videos.travels.augment.crop: [320, 576]
    videos.travels.augment.flip_vertical: 0.0
    videos.travels.batch_size: 1
    videos.travels.encoder_factor: 2
    videos.travels.faster: 0.5
    videos.travels.lower_edge: 0.5
    videos.travels.pair_every: 64
    videos.travels.plain: 0.55
    videos.travels.rate_share: 0.3
    videos.travels.rendered: 0.8
    warm_up_steps: 4
student.name=lightflow:
  round1_student: {network: lightflow}
  round1_teacher: {}
student.name=pwcnet:
  round1_student: {.optimiser.learning_rate: 3.0e-05, network: pwcnet, noisy: auto, rate_share: 0.03, videos.noisy.noise_factor: 10}
  round1_teacher: {}
student.name=raft minutes=10:
  round1_student: {frozen_update: true, iterations: 4, network: raft, steps: null, videos.travels.augment.flip_vertical: 0.0,
    videos.travels.frozen_update: false, videos.travels.lower_edge: 0.5, videos.travels.pair_every: 8, videos.travels.plain: 0.75,
    videos.travels.rate_share: 0.3}
  round1_teacher: {steps: null}
student.name=raft minutes=10 rounds=2:
  round1_student: {frozen_update: true, iterations: 4, network: raft, share: 0.06, steps: null, videos.travels.augment.flip_vertical: 0.0,
    videos.travels.frozen_update: false, videos.travels.lower_edge: 0.5, videos.travels.pair_every: 8, videos.travels.plain: 0.75,
    videos.travels.rate_share: 0.3}
  round1_teacher: {share: 0.46808510638297873, steps: null}
  round2_student: {frozen_update: true, iterations: 4, network: raft, shift: 4000, steps: null, videos.travels.augment.flip_vertical: 0.0,
    videos.travels.frozen_update: false, videos.travels.lower_edge: 0.5, videos.travels.pair_every: 8, videos.travels.plain: 0.75,
    videos.travels.rate_share: 0.3}
  round2_teacher: {shift: 5000, steps: null}
student.name=raft offline=false:
  round1_student:
    .augment.asymmetric: 0.2
    .augment.colour: 1.0
    .augment.eraser: 0.5
    .augment.eraser_size: [50.0, 100.0]
    .augment.relative: 0.0
    .augment.rotation: 10.0
    .augment.stretch: 0.2
    .augment.zoom: [-0.2, 0.6]
    .batch_size: 4
    .confidence.deviation: null
    .confidence.soft: null
    .multi_frame: 0.0
    .optimiser.constant: 0.6
    .optimiser.ema: 0.999
    .optimiser.learning_rate: 0.0004
    .optimiser.orthogonal: false
    .optimiser.weight_decay: 1.0e-05
    .supervised.exponent: 1.0
    .supervised.gamma: 0.8
    first_pairs: 24
    frozen_norm: false
    halved: false
    network: raft
    pair_every: 16
    plain: 0.0
    rate_share: 1.0
    share: 0.4
    start: untrained
    steps: 1000
  round1_teacher:
    .augment.asymmetric: 0.2
    .augment.colour: 1.0
    .augment.crop: [192, 256]
    .augment.eraser: 0.5
    .augment.eraser_size: [50.0, 100.0]
    .augment.relative: 0.0
    .augment.rotation: 10.0
    .augment.stretch: 0.2
    .augment.zoom: [-0.2, 0.6]
    .batch_size: 4
    .confidence.deviation: null
    .confidence.soft: null
    .loss.census_radius: 3
    .loss.forward_backward_from: 0.0
    .loss.full_image_warp: true
    .loss.gamma: 0.8
    .loss.mask_from: 0.0
    .loss.occlusion: forward_backward
    .loss.outputs: 1
    .loss.reduced: []
    .loss.reduced_until: 0.5
    .loss.smooth_native: false
    .loss.smooth_outputs: null
    .loss.smooth_until: 1.0
    .multi_frame: 0.0
    .optimiser.constant: 0.6
    .optimiser.ema: 0.999
    .optimiser.learning_rate: 4.0e-05
    .optimiser.orthogonal: false
    .optimiser.weight_decay: 1.0e-05
    .supervised.exponent: 1.0
    .supervised.gamma: 0.8
    .unsupervised: 1.0
    corrected: true
    encoder_factor: 1.0
    enlarged: 0.0
    first_pairs: 24
    least_gain: 0.0
    noisy: false
    pair_every: 16
    plain: 0.0
    rate_share: 0.1
    rendered: 0.0
    size.fine_iterations: null
    size.head: null
    size.shrink: null
    speed: null
student.name=raft student.init=published:
  round1_student: {frozen_update: true, iterations: 4, network: raft, start: published, videos.travels.augment.flip_vertical: 0.0,
    videos.travels.frozen_update: false, videos.travels.lower_edge: 0.5, videos.travels.pair_every: 8, videos.travels.plain: 0.75,
    videos.travels.rate_share: 0.3}
  round1_teacher: {}
student.name=raft student.init=untrained:
  round1_student: {.optimiser.learning_rate: 0.002, .optimiser.orthogonal: false, .optimiser.soap: true, .supervised.exponent: 0.7,
    .supervised.gamma: 0.7, first_pairs: 24, frozen_norm: false, halved: false, matching: 1.0, network: raft, pair_every: 16,
    rate_share: 1.0, share: 0.04, start: untrained}
  round1_teacher: {labels: teacher}
teacher.init=untrained:
  round1_student: {labels: student}
  round1_teacher:
    .augment.crop: [192, 256]
    .optimiser.learning_rate: 0.002
    .optimiser.orthogonal: false
    .optimiser.soap: true
    .supervised.gamma: 0.7
    encoder_factor: 1.0
    enlarged: 0.33
    frozen_norm: false
    least_gain: 0.0
    noisy: false
    one_decoder: true
    plain: 0.5
    rate_share: 1.0
    rendered: 0.0
    start: untrained
teacher.name=ladderflow:
  round1_student: {}
  round1_teacher:
    .augment.crop: [192, 256]
    .batch_size: 1
    .optimiser.learning_rate: 0.0003
    .optimiser.orthogonal: false
    .optimiser.soap: true
    .supervised.exponent: 0.4
    .supervised.gamma: 0.55
    encoder_factor: 1.0
    enlarged: 0.0
    first_pairs: 24
    least_gain: 0.0
    network: ladderflow
    noisy: false
    pair_every: 16
    plain: 0.125
    rate_share: 0.1
    rendered: 0.0
    start: shipped
teacher.name=ladderflow teacher.init=untrained student.init=teacher:
  round1_student: {.optimiser.learning_rate: 0.003, .optimiser.orthogonal: false, .optimiser.soap: true, first_pairs: 24,
    frozen_norm: false, halved: false, network: ladderflow, pair_every: 16, plain: 0.0, rate_share: 1.0, share: 0.4, start: teacher,
    steps: 1000}
  round1_teacher:
    .augment.crop: [192, 256]
    .batch_size: 1
    .optimiser.learning_rate: 0.003
    .optimiser.orthogonal: false
    .optimiser.soap: true
    .supervised.exponent: 0.4
    .supervised.gamma: 0.55
    encoder_factor: 1.0
    enlarged: 0.0
    first_pairs: 24
    frozen_norm: false
    least_gain: 0.0
    network: ladderflow
    noisy: false
    pair_every: 16
    plain: 0.125
    rate_share: 1.0
    rendered: 0.0
    start: untrained
teacher_steps=0:
  round1_student: {first_pairs: 24, halved: false, pair_every: 16, share: 1.0, steps: 1000}
