# MDFlow on KITTI, stages 2 and 3, for `mdflow distill` (Kong & Yang, TCSVT 2022), after kitti_stage1.yaml.
# The authors report: KITTI-2015, EPE 3.02 on the training split and Fl-all 11.43 % on the test split.
# Values marked `release` are from https://github.com/ltkong218/MDFlow; all others are this project's choice.
# To follow the true error, which decides nothing, add: --judge kitti2015=KITTI
out: runs/kitti_stages2_3
recipe: paper  # its losses and masks follow the release's figure
steps: 100000
batch_size: 4
reference_flow: false  # so no shipped weights validate or choose a size
data:
  sources:
    - kitti2015_multiview=data/KITTI2015?split=training&camera=image_2
    - kitti2012_multiview=data/KITTI2012?split=training&camera=image_2
  held_out: ["kitti2015=data/KITTI2015?split=testing"]
  frame: [384, 1280]
augment: {crop: [320, 896], flip_vertical: 0.0, rotation: 0.6}  # upright, as in ARFlow
teacher:
  name: fastflownet  # release
  init: runs/kitti_stage1/network.safetensors
  options: {fine_iterations: 0, shrink: 1, head: false}  # release
student:
  name: raft  # release
  init: untrained
  options: {iterations: 12, context_norm: batch, preprocessing: centred}  # release
optimiser: {learning_rate: 1.0e-4}
# RAFT takes half of the batch, so that it fits a card of 16 GB.
student_turn: {batch_size: 2, optimiser: {learning_rate: 2.0e-4}}
supervised: {gamma: 0.8, exponent: 0.4}
confidence: {occlusion: true, quantile: 0.9}
loss: {census: 1.0, smooth1: 0.0, smooth2: 2.0, smooth_at: 4, smooth_native: true, edge: 150.0}
