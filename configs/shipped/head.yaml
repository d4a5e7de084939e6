# The weights mdflow/networks/weights/head.safetensors, with which FastFlowNet's refinement head starts:
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/head.yaml --videos CLIPS
# The minutes are those of one core of an AMD EPYC. The videos: see benchmarks/README.md.
network: head
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, drive_city.mp4,
           drive_highway.mp4, drive_suburb.mp4, fire.mp4, indoor_walls.mp4, juggle.mp4, river_sweep.mp4,
           room_walk.mp4, solidWhiteRight.mp4, tears_of_steel_1.mp4, tears_of_steel_2.mp4, tears_of_steel_3.mp4,
           traffic_bridge.mp4]
stages:
  head: {method: train, seed: 1, minutes: 45, learning_rate: 3.0e-3, decay: 0.8, batch_size: 3, pairs: 400}
