# The weights teachers/weights/deqflow_update.safetensors: the shipped RAFT's update block, trained towards a fixed point.
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/deqflow.yaml --videos CLIPS
# The minutes are those of one core of an AMD EPYC. The videos are RAFT's: see benchmarks/README.md.
network: deqflow
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, drive_city.mp4,
           drive_highway.mp4, drive_suburb.mp4, fire.mp4, indoor_walls.mp4, juggle.mp4, river_sweep.mp4,
           room_walk.mp4, solidWhiteRight.mp4, tears_of_steel_1.mp4, tears_of_steel_2.mp4, tears_of_steel_3.mp4,
           traffic_bridge.mp4]
shared: {size: [256, 352], motion: [4, 80], synthetic: 0.6, hard: 0.45, regular: 0.15, filmed: 0.25, vignetted: 0.4, pairs: 256}
stages:
  update: {method: train_update, network.init: shipped, seed: 21, minutes: 95, learning_rate: 1.5e-4, decay: 0.85}
  deqflow_update: {mean: [update]}
