# FastFlowNet from random weights, for `mdflow pretrain`. No shipped weights are opened. distill.yaml goes on from it.
minutes: 5
reference_flow: classical  # DIS validates the result and chooses its input scale, in place of the presets
network: {name: fastflownet, init: untrained}
