# MDFlow on Sintel, stages 2 and 3, for `mdflow distill` (Kong & Yang, TCSVT 2022), after sintel_stage1.yaml.
# The authors report: clean pass, EPE 2.53 on the training split and 4.73 on the test split.
# Values marked `release` are from https://github.com/ltkong218/MDFlow; all others are this project's choice.
# It trains on the frames of Sintel's labelled pairs, as the paper does, so measure it by evaluate and not by --judge.
out: runs/sintel_stages2_3
recipe: paper  # its losses and masks follow the release's figure
steps: 100000
batch_size: 4
reference_flow: false  # so no shipped weights validate or choose a size
data:
  sources:
    - data/Sintel?split=training&render=clean
    - data/Sintel?split=training&render=final
  held_out: ["data/Sintel?split=test&render=final"]
  frame: [448, 1024]
augment: {crop: [384, 832]}
teacher:
  name: fastflownet  # release
  init: runs/sintel_stage1/network.safetensors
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
loss: {census: 1.0, smooth1: 4.0, smooth_at: 4, smooth_native: true, edge: 150.0}
