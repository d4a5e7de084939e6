# The presets' LadderFlow, mdflow/inference/weights/0.1/ladderflow.safetensors, from synthetic scenes with exact flow:
# python -m scripts.make_weights configs/shipped/ladderflow.yaml --videos CLIPS
# 4 hours on one core of a server processor (AMX for the first two stages). The videos: see benchmarks/README.md.
network: ladderflow
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, bedroom.mp4, car-detection.mp4, solidWhiteRight.mp4]
shared:
  precision: bfloat16
  score_every: 500
  score_pairs: 48
  network.options.coarse_steps: 2
  augment.relative: 2.0
  data.cache: true
  data.synthetic.still: 0.03
  optimiser.learning_rate: 6.0e-4
stages:
  # Small crops: what the decoder learns of them it knows of large ones.
  stage1: {seed: 1, data.synthetic.seed: 1, steps: 4200, batch_size: 8, augment.crop: [160, 224],
           augment.eraser_size: [15, 50], data.frame: [208, 288], data.synthetic.size: [208, 288],
           data.synthetic.length: 2600, data.synthetic.motion: [0.3, 32], data.synthetic.hard: 0.2,
           data.synthetic.texture_count: 192, optimiser.constant: 0.7, optimiser.final: 0.3}
  borrowed: {encoder: fastflownet}
  stage2: {seed: 2, data.synthetic.seed: 2, steps: 6000, batch_size: 6, loss.exponent: 0.7, augment.crop: [256, 320],
           augment.eraser_size: [20, 80], data.frame: [320, 400], data.synthetic.size: [320, 400],
           data.synthetic.length: 2800, data.synthetic.motion: [0.3, 56], data.synthetic.hard: 0.3,
           data.synthetic.regular: 0.04, data.synthetic.texture_count: 320, optimiser.constant: 0.5,
           optimiser.final: 0.15}
  # Whole scenes at a quarter of a frame's size, as the speed "fast" shows them.
  stage3: {seed: 3, data.synthetic.seed: 301, steps: 19000, batch_size: 8, collages: true, augment.crop: [96, 128],
           precision: float32, score_every: 1000, panel_every: 19000, score_pairs: 8,
           data.synthetic.size: [224, 304], data.synthetic.length: 3000, data.synthetic.motion: [1, 44],
           data.synthetic.camera: 0.55, data.synthetic.hard: 0.45, data.synthetic.regular: 0.06,
           data.synthetic.filmed: 0.06, data.synthetic.still: 0.04, data.synthetic.texture_count: 320,
           optimiser.orthogonal: true, optimiser.learning_rate: 1.0e-3, optimiser.weight_decay: 0.03,
           optimiser.constant: 0.25, optimiser.final: 0.02, optimiser.ema: 0.998}
  ladderflow: {mean: [stage3]}
