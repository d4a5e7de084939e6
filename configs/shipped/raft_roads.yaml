# The weights teachers/weights/raft_roads.safetensors. The run's drives/parts.safetensors is raft_roads_parts.safetensors:
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/raft_roads.yaml --videos CLIPS
# The minutes are those of one core of an AMD EPYC. The videos: see benchmarks/README.md.
network: raft
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, drive_city.mp4,
           drive_suburb.mp4, fire.mp4, indoor_walls.mp4, juggle.mp4, river_sweep.mp4, room_walk.mp4,
           tears_of_steel_1.mp4, tears_of_steel_2.mp4, tears_of_steel_3.mp4, traffic_bridge.mp4]
shared: {learning_rate: 4.0e-4, size: [192, 288], motion: [2, 40]}
stages:
  roads1: {method: train_roads, network.init: shipped, seed: 2, minutes: 12, decay: 0.15, synthetic: 0.1}
  roads2: {method: train_roads, seed: 4, minutes: 16, decay: 0.7, synthetic: 0.08, known: 500}
  roads3: {method: train_roads, seed: 12, minutes: 36, learning_rate: 3.0e-4, decay: 0.7, synthetic: 0.06, known: 1200}
  roads4: {method: train_roads, seed: 15, minutes: 9, learning_rate: 1.5e-4, decay: 0.8, synthetic: 0.1, known: 2000}
  raft_roads: {mean: [roads4], options: {iterations: 6, seen_side: 256}}
