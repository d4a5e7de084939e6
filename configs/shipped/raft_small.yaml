# The weights teachers/weights/raft_small.safetensors, from synthetic scenes with exact flow:
# python -m scripts.make_weights configs/shipped/raft_small.yaml --videos CLIPS
# 25 hours on one core of a server processor (AVX-512 or AMX). The videos: see benchmarks/README.md.
network: raft_small
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, bedroom.mp4, car-detection.mp4, solidWhiteRight.mp4]
shared:
  precision: bfloat16
  batch_size: 4
  score_every: 1000
  score_pairs: 24
  network.options.iterations: 6
  augment.crop: [256, 352]
  augment.relative: 2.0
  augment.eraser_size: [25, 60]
  data.cache: true
  data.frame: [304, 416]
  data.synthetic.size: [304, 416]
  data.synthetic.motion: [0.5, 64]
  data.synthetic.hard: 0.4
  data.synthetic.texture_count: 320
  loss.exponent: 0.7
  optimiser.learning_rate: 4.0e-4
  optimiser.constant: 0.4
stages:
  # Small crops of slow scenes first.
  stage1: {seed: 3, data.synthetic.seed: 3, steps: 6000, loss.exponent: 1, optimiser.learning_rate: 5.0e-4,
           optimiser.constant: 0.6, network.options.iterations: 5, augment.crop: [144, 208], augment.eraser_size: [20, 50],
           data.frame: [192, 256], data.synthetic.size: [192, 256], data.synthetic.length: 1600,
           data.synthetic.motion: [0.5, 24], data.synthetic.hard: 0, data.synthetic.texture_count: 256}
  stage2: {seed: 6, data.synthetic.seed: 6, steps: 2200, loss.exponent: 1, optimiser.constant: 0.3,
           augment.crop: [192, 256], data.frame: [256, 320], data.synthetic.size: [256, 320], data.synthetic.length: 1600,
           data.synthetic.motion: [0.5, 36], data.synthetic.hard: 0, data.synthetic.texture_count: 256}
  stage3: {seed: 7, data.synthetic.seed: 7, steps: 3600, loss.exponent: 1, optimiser.constant: 0.3,
           augment.crop: [192, 256], data.frame: [256, 320], data.synthetic.size: [256, 320], data.synthetic.length: 2400,
           data.synthetic.motion: [0.5, 48], data.synthetic.hard: 0.5, data.synthetic.texture_count: 256}
  # Larger crops, by the robust distance.
  stage4: {seed: 8, data.synthetic.seed: 8, steps: 3400, loss.exponent: 0.4, augment.crop: [208, 288],
           data.frame: [256, 320], data.synthetic.size: [256, 320], data.synthetic.length: 2000,
           data.synthetic.motion: [0.5, 48], data.synthetic.texture_count: 256}
  stage5: {seed: 10, data.synthetic.seed: 10, steps: 3600, loss.exponent: 0.4, augment.crop: [240, 320],
           data.frame: [288, 384], data.synthetic.size: [288, 384], data.synthetic.length: 2000,
           data.synthetic.motion: [0.5, 56]}
  stage6: {seed: 14, data.synthetic.seed: 14, steps: 3600, data.synthetic.length: 1600}
  stage7: {seed: 16, data.synthetic.seed: 16, steps: 3500, data.synthetic.length: 1600,
           optimiser.learning_rate: 2.5e-4}
  # Convex upsampling; the ends of such runs scatter, and their mean is better than each.
  stage8: {seed: 22, data.synthetic.seed: 22, steps: 2600, data.synthetic.length: 1400, loss.exponent: 0.8,
           optimiser.learning_rate: 2.5e-4, network.options.upsampling: convex, network.options.border: replicate}
  mean8: {mean: [stage8, stage8/checkpoints/best_supervise.safetensors]}
  stage9: {seed: 33, data.synthetic.seed: 33, steps: 2700, data.synthetic.length: 1400, loss.exponent: 0.8,
           optimiser.learning_rate: 2.0e-4}
  stage10: {seed: 37, data.synthetic.seed: 37, steps: 2700, data.synthetic.length: 1800,
            optimiser.learning_rate: 2.0e-4}
  mean10: {mean: [stage10, stage9, mean8]}
  # With fine iterations, which cost three times as much: fewer and smaller crops.
  stage11: {seed: 47, data.synthetic.seed: 47, steps: 1600, batch_size: 2, optimiser.learning_rate: 1.5e-4,
            network.options.fine_iterations: 3, network.options.fine_training: true, augment.crop: [192, 256],
            data.frame: [256, 352], data.synthetic.size: [256, 352], data.synthetic.length: 1000,
            data.synthetic.motion: [0.5, 56]}
  mean11: {mean: [stage11, mean10]}
  stage12: {seed: 53, data.synthetic.seed: 53, steps: 2000, batch_size: 1, optimiser.learning_rate: 1.0e-4,
            data.synthetic.length: 1200}
  mean12: {mean: [mean11, mean11, stage12]}
  stage13: {seed: 101, data.synthetic.seed: 101, steps: 1900, batch_size: 1, optimiser.learning_rate: 1.0e-4,
            augment.crop: [288, 384], data.frame: [320, 448], data.synthetic.size: [320, 448],
            data.synthetic.length: 1500, data.synthetic.motion: [0.5, 72], data.synthetic.regular: 0.1}
  mean13: {mean: [mean12, stage13]}
  stage14: {network.init: stage13, seed: 113, data.synthetic.seed: 113, steps: 2400, batch_size: 1,
            optimiser.learning_rate: 1.0e-4, augment.crop: [288, 384], data.frame: [320, 448],
            data.synthetic.size: [320, 448], data.synthetic.length: 1800, data.synthetic.motion: [0.5, 72],
            data.synthetic.regular: 0.1}
  raft_small: {mean: [stage14, mean13], options: {iterations: 12, fine_iterations: 4, finest_iterations: 2}}
