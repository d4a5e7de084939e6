# The weights teachers/weights/raft.safetensors, grown from the shipped raft_small:
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/raft.yaml --videos CLIPS
# The minutes are those of one core: an Intel Xeon at 2 GHz up to `grown`, then an AMD EPYC.
# The videos: see benchmarks/README.md.
network: raft
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, drive_city.mp4,
           drive_highway.mp4, drive_suburb.mp4, fire.mp4, indoor_walls.mp4, juggle.mp4, river_sweep.mp4,
           room_walk.mp4, solidWhiteRight.mp4, tears_of_steel_1.mp4, tears_of_steel_2.mp4, tears_of_steel_3.mp4,
           traffic_bridge.mp4]
stages:
  encoders: {method: solve_encoders, seed: 1, pairs: 64, size: [192, 256], texture_count: 48}
  update: {method: solve_update, seed: 3, pairs: 48, size: [192, 256], texture_count: 48}
  features: {method: train_features, seed: 4, minutes: 4, learning_rate: 1.0e-3, size: [192, 256]}
  grus: {method: train_update, seed: 5, minutes: 5, learning_rate: 1.0e-4, size: [224, 320], motion: [4, 72]}
  grown: {mean: [grus], options: {border: replicate}}
  # The crops grow, since the coarse levels of the lookup see little but padding in small ones.
  whole1: {method: train_whole, seed: 11, minutes: 40, learning_rate: 3.0e-4, decay: 0.15, size: [192, 288],
           motion: [3, 64], filmed: 0.3, featureless: 0.15, processes: 2}
  whole2: {method: train_whole, seed: 12, minutes: 70, learning_rate: 3.0e-4, decay: 0.15, size: [192, 288],
           motion: [3, 64], filmed: 0.3, featureless: 0.15, processes: 2}
  # More of the exact flow of blank walls, which the network has begun to hold still.
  whole3: {method: train_whole, seed: 13, minutes: 60, learning_rate: 2.0e-4, decay: 0.3, size: [256, 352],
           motion: [4, 80], synthetic: 0.6, hard: 0.45, regular: 0.15, filmed: 0.25, vignetted: 0.4, pairs: 256, processes: 2}
  whole4: {method: train_whole, seed: 14, minutes: 70, learning_rate: 1.5e-4, decay: 1, size: [288, 416],
           motion: [4, 96], synthetic: 0.6, hard: 0.45, regular: 0.15, filmed: 0.25, vignetted: 0.4, pairs: 256, processes: 2}
  raft: {mean: [whole4]}
