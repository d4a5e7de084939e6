# MDFlow on Sintel, stage 1, for `mdflow pretrain` (Kong & Yang, TCSVT 2022). configs/README.md has the commands.
# The authors report: clean pass, EPE 2.53 on the training split and 4.73 on the test split.
# Values marked `release` are from https://github.com/ltkong218/MDFlow; all others are this project's choice.
# It trains on the frames of Sintel's labelled pairs, as the paper does, so measure it by evaluate and not by --judge.
recipe: paper
out: runs/sintel_stage1
steps: 200000
batch_size: 4
reference_flow: false  # so no shipped weights validate or choose a size
data:
  sources:
    - data/Sintel?split=training&render=clean
    - data/Sintel?split=training&render=final
  held_out: ["data/Sintel?split=test&render=final"]
  frame: [448, 1024]
augment: {crop: [384, 832]}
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
loss: {census: 1.0, smooth1: 4.0, smooth_at: 4, smooth_native: true, edge: 150.0}
# The release's figure shows a second pass on augmented frames. Its loss sums six flows; ARFlow has 0.01 for one.
self_weight: 0.005
self_from: 0.4
