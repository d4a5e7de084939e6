# The default's FastFlowNet, behind which scripts/make_weights/train_stages.py trains the other stages:
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/fastflownet_default.yaml --videos CLIPS
# The minutes are those of one core of an AMD EPYC. The videos: see benchmarks/README.md. None of them is a drive,
# since a preset labels them, and is least right on a road.
network: fastflownet
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, fire.mp4,
           indoor_walls.mp4, juggle.mp4, river_sweep.mp4, room_walk.mp4, tears_of_steel_1.mp4, tears_of_steel_2.mp4,
           tears_of_steel_3.mp4, traffic_bridge.mp4]
shared: {pairs: 250, synthetic: 0.5, motion: [1, 64], hard: 0.35, regular: 0.05, filmed: 0.25, featureless: 0.15}
stages:
  roads1: {method: train_roads, network.init: older, seed: 1, minutes: 12, learning_rate: 6.0e-4, decay: 0.15}
  roads2: {method: train_roads, seed: 3, minutes: 14, learning_rate: 9.0e-4, decay: 0.2, synthetic: 0.4}
  roads3: {method: train_roads, seed: 5, minutes: 16, learning_rate: 9.0e-4, decay: 0.15, synthetic: 0.35, known: 650}
  roads4: {method: train_roads, seed: 6, minutes: 18, learning_rate: 8.0e-4, decay: 1, synthetic: 0.35, known: 1400}
  roads5: {method: train_roads, seed: 8, minutes: 6, learning_rate: 4.0e-4, decay: 0.8, synthetic: 0.3, known: 2100}
  roads6: {method: train_roads, seed: 11, minutes: 25, learning_rate: 8.0e-4, decay: 0.1, synthetic: 0.3, known: 2400}
  roads7: {method: train_roads, seed: 13, minutes: 48, learning_rate: 7.0e-4, decay: 0.75, synthetic: 0.25, known: 4500}
  roads8: {method: train_roads, seed: 16, minutes: 6, learning_rate: 1.5e-4, decay: 0.9, synthetic: 0.25, known: 8500}
  video1: {method: train_all_video, seed: 21, minutes: 30, learning_rate: 7.0e-4, decay: 0.05}
  video2: {method: train_all_video, seed: 22, minutes: 40, learning_rate: 6.0e-4, decay: 0.85, known: 527}
  video3: {method: train_all_video, seed: 23, minutes: 6.5, learning_rate: 1.5e-4, decay: 0.85, known: 1150}
  start: {mean: [video3, roads8], options: {preprocessing: each}}
  video4: {method: train_all_video, seed: 42, minutes: 37, learning_rate: 4.0e-4, decay: 0.9, known: 1200}
  mixed: {mean: [video4, start, video3, video3]}
  video5: {method: train_all_video, seed: 52, minutes: 45, learning_rate: 5.0e-4, decay: 0.95, known: 1900}
  video6: {method: train_all_video, seed: 53, minutes: 15, learning_rate: 2.2e-4, decay: 0.95, known: 2900}
  later: {mean: [video6, video5]}
  fastflownet_default: {mean: [later, mixed, mixed, mixed], options: {coarse_passes: 0}}
