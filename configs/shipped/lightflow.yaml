# The weights teachers/weights/lightflow.safetensors, level by level from warped frames with exact flow:
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/lightflow.yaml --videos CLIPS
# The minutes are those of one core of an Intel Xeon at 2 GHz. The videos: see benchmarks/README.md.
network: lightflow
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, drive_city.mp4,
           drive_highway.mp4, drive_suburb.mp4, fire.mp4, indoor_walls.mp4, juggle.mp4, river_sweep.mp4,
           room_walk.mp4, solidWhiteRight.mp4, tears_of_steel_1.mp4, tears_of_steel_2.mp4, tears_of_steel_3.mp4,
           traffic_bridge.mp4]
stages:
  start: {method: initialize}
  level3: {method: train_levels, seed: 1, level: 3, minutes: 0.7, learning_rate: 1.0e-2, batch_size: 8, size: [48, 48],
           motion: [0.7, 2.5], noise: 1}
  level4: {method: train_levels, seed: 2, level: 4, minutes: 2.5, learning_rate: 1.0e-2, batch_size: 8, size: [64, 64],
           motion: [1, 6], noise: 0.5}
  level5: {method: train_levels, seed: 3, level: 5, minutes: 4, learning_rate: 6.0e-3, batch_size: 8, size: [96, 96],
           motion: [1.5, 10], noise: 0.15}
  level6: {method: train_levels, seed: 4, level: 6, minutes: 3, learning_rate: 2.5e-3, batch_size: 6, size: [128, 192],
           motion: [1.5, 12], noise: 0.05}
  # As it is used and fine-tuned: with fixed statistics, and on larger frames.
  large: {method: train_levels, seed: 5, level: 6, minutes: 1.5, learning_rate: 4.0e-4, batch_size: 3, size: [256, 256],
          motion: [1, 12], fixed_statistics: true}
  fast: {method: train_levels, seed: 6, level: 6, minutes: 3.5, learning_rate: 1.2e-3, batch_size: 4, size: [192, 192],
         motion: [1.5, 18], fixed_statistics: true}
  lightflow: {mean: [fast]}
