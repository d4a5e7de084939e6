# MDFlow on KITTI, stage 1, for `mdflow pretrain` (Kong & Yang, TCSVT 2022). configs/README.md has the commands.
# The authors report: KITTI-2015, EPE 3.02 on the training split and Fl-all 11.43 % on the test split.
# Values marked `release` are from https://github.com/ltkong218/MDFlow; all others are this project's choice.
# To follow the true error, which decides nothing, add: --judge kitti2015=KITTI
recipe: paper
out: runs/kitti_stage1
steps: 200000
batch_size: 4
reference_flow: false  # so no shipped weights validate or choose a size
data:
  sources:
    - kitti2015_multiview=data/KITTI2015?split=training&camera=image_2
    - kitti2012_multiview=data/KITTI2012?split=training&camera=image_2
  held_out: ["kitti2015=data/KITTI2015?split=testing"]
  frame: [384, 1280]
augment: {crop: [320, 896], flip_vertical: 0.0, rotation: 0.6}  # upright, as in ARFlow
network:
  name: fastflownet  # release
  init: untrained
  options:
    normalize: true  # false in the release; without it an untrained network stays at zero flow for thousands of steps
    activate_costs: false  # release
    coarse_passes: 0  # release, as are the next three
    fine_iterations: 0
    shrink: 1
    head: false
optimiser: {learning_rate: 1.0e-4}
loss: {census: 1.0, smooth1: 0.0, smooth2: 2.0, smooth_at: 4, smooth_native: true, edge: 150.0}
# The release's figure shows a second pass on augmented frames. Its loss sums six flows; ARFlow has 0.01 for one.
self_weight: 0.005
self_from: 0.4
