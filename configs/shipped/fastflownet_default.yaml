# The default's FastFlowNet, trained further on rendered scenes. Its head stays as it is; train_stages.py trains that:
# OMP_NUM_THREADS=1 python -m scripts.make_weights configs/shipped/fastflownet_default.yaml --videos CLIPS
# The shipped file was made by this config as it was in commit 37635d49. The videos: see benchmarks/README.md.
network: fastflownet
textures: [02_cups.mp4, 03_blocks.mp4, 04_coffee.mp4, aerial_clouds.mp4, bedroom.mp4, bee.mp4, box_orbit.mp4,
           bunny.mp4, butterfly.mp4, camera_roll.mp4, camera_shake.mp4, car-detection.mp4, dog.mp4, drive_city.mp4,
           drive_suburb.mp4, fire.mp4, indoor_walls.mp4, juggle.mp4, river_sweep.mp4, room_walk.mp4,
           tears_of_steel_1.mp4, tears_of_steel_2.mp4, tears_of_steel_3.mp4, traffic_bridge.mp4]
stages:
  fastflownet_default:
    network.init: shipped
    steps: 40000
    batch_size: 6
    score_every: 1000
    panel_every: 1000
    score_pairs: 48
    data.reuse: 6
    data.sources: ["scenes={textures}?seed=2"]
    data.held_out: ["scenes={textures}?seed=1000000&length=48&texture_count=32"]
    # In training the network does not shrink its frames, so the scenes are shrunk to about half to cover this size.
    data.frame: [192, 288]
    # The road stays level and below the sky. Half of the crops are not magnified.
    augment: {crop: [192, 288], zoom: [-0.4, 0.4], stretch: 0.1, rotation: 0, flip_vertical: 0, colour: 0.5,
              asymmetric: 0.1, eraser: 0}
    # The five levels from the coarsest, and the flow at full size. The exponent lets slow scenes count beside fast ones.
    loss: {level_weights: [0.05, 0.15, 0.4, 1.25, 0.8, 0], exponent: 0.7, largest: 190}
    optimiser: {orthogonal: true, learning_rate: 4.5e-4, weight_decay: 0.03, warm_up: 0.005, constant: 0.3, final: 0.01,
                ema: 0.998}
