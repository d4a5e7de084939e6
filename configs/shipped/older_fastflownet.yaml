# The weights teachers/weights/older_fastflownet.safetensors, from synthetic scenes with exact flow:
# python -m scripts.make_weights configs/shipped/older_fastflownet.yaml --videos CLIPS
# 17 hours on one core of a server processor (AVX-512 or AMX).
network: fastflownet
# The first four are from github.com/facebookresearch/sam2 (Apache-2.0), car-detection from
# github.com/intel-iot-devkit/sample-videos (CC BY 4.0), solidWhiteRight from github.com/udacity/CarND-LaneLines-P1 (MIT).
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, bedroom.mp4, car-detection.mp4, solidWhiteRight.mp4]
shared:
  precision: bfloat16
  batch_size: 4
  score_every: 1000
  score_pairs: 48
  augment.crop: [320, 384]
  augment.relative: 2.0
  data.cache: true
  data.frame: [384, 448]
  data.synthetic.size: [384, 448]
  data.synthetic.hard: 0.4
  data.synthetic.texture_count: 320
  loss.exponent: 0.7
  optimiser.learning_rate: 5.0e-4
  optimiser.constant: 0.4
stages:
  # Small crops of slow scenes first.
  stage1: {seed: 1, steps: 4000, batch_size: 8, loss.exponent: 1, optimiser.constant: 0.6,
           augment.crop: [192, 256], data.frame: [256, 320], data.synthetic.size: [256, 320],
           data.synthetic.length: 3000, data.synthetic.motion: [0.5, 32], data.synthetic.hard: 0}
  stage2: {seed: 2, data.synthetic.seed: 2, steps: 7000, batch_size: 6, loss.exponent: 1, optimiser.constant: 0.6,
           augment.crop: [256, 320], data.frame: [320, 400], data.synthetic.size: [320, 400],
           data.synthetic.length: 5000, data.synthetic.motion: [0.5, 40], data.synthetic.hard: 0}
  stage3: {seed: 4, data.synthetic.seed: 4, steps: 9600, batch_size: 6, loss.exponent: 1, optimiser.constant: 0.5,
           augment.crop: [256, 320], data.frame: [320, 400], data.synthetic.size: [320, 400],
           data.synthetic.length: 4200, data.synthetic.motion: [0.5, 40], data.synthetic.hard: 0}
  stage4: {seed: 5, data.synthetic.seed: 5, steps: 8600, batch_size: 6, loss.exponent: 1,
           augment.crop: [256, 320], data.frame: [320, 400], data.synthetic.size: [320, 400],
           data.synthetic.length: 4200, data.synthetic.motion: [0.5, 48], data.synthetic.hard: 0}
  # Then plain and repeating surfaces too.
  stage5: {seed: 6, data.synthetic.seed: 6, steps: 6400, batch_size: 6, loss.exponent: 1,
           augment.crop: [256, 320], data.frame: [320, 400], data.synthetic.size: [320, 400],
           data.synthetic.length: 4200, data.synthetic.motion: [0.5, 64], data.synthetic.hard: 0.5}
  mean5: {mean: [stage4, stage5]}
  # Larger crops, by the robust distance.
  stage6: {seed: 9, data.synthetic.seed: 9, steps: 6400, loss.exponent: 0.4,
           data.synthetic.length: 3200, data.synthetic.motion: [0.5, 64]}
  stage7: {seed: 11, data.synthetic.seed: 11, steps: 6000,
           data.synthetic.length: 3200, data.synthetic.motion: [0.5, 64]}
  stage8: {seed: 31, data.synthetic.seed: 31, steps: 4800, optimiser.learning_rate: 2.0e-4,
           data.synthetic.length: 2400, data.synthetic.motion: [0.5, 64]}
  # Faster motion, more of it by the camera.
  stage9: {seed: 131, data.synthetic.seed: 131, steps: 4000, optimiser.learning_rate: 3.0e-4,
           data.synthetic.length: 2600, data.synthetic.motion: [0.5, 72], data.synthetic.regular: 0.05}
  stage10: {seed: 137, data.synthetic.seed: 137, steps: 2000, optimiser.learning_rate: 2.0e-4, optimiser.constant: 0.3,
            data.synthetic.length: 1400, data.synthetic.motion: [0.5, 96], data.synthetic.regular: 0.05,
            data.synthetic.camera: 0.6}
  older_fastflownet: {mean: [stage10], options: {fine_iterations: 1}}
