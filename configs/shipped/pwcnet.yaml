# The weights teachers/weights/pwcnet.safetensors, grown from the shipped FastFlowNet:
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/pwcnet.yaml --videos CLIPS
# The minutes are those of one core of an Intel Xeon at 2 GHz. The videos: see benchmarks/README.md.
network: pwcnet
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, drive_city.mp4,
           drive_highway.mp4, drive_suburb.mp4, fire.mp4, indoor_walls.mp4, juggle.mp4, river_sweep.mp4,
           room_walk.mp4, solidWhiteRight.mp4, tears_of_steel_1.mp4, tears_of_steel_2.mp4, tears_of_steel_3.mp4,
           traffic_bridge.mp4]
stages:
  solved: {method: solve, seed: 1, pairs: 192, size: [320, 448], motion: [4, 96]}
  # The finest level is nearly an exact copy, and would take most of the time.
  coarse: {method: train_levels, seed: 2, level: 3, minutes: 3.5, learning_rate: 1.5e-4, size: [320, 448],
           motion: [4, 96], pairs: 32, texture_count: 64}
  pwcnet: {mean: [coarse]}
