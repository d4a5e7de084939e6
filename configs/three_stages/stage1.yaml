# MDFlow's stage 1 for one core, with no supervised weights: FastFlowNet learns from random weights, by the
# unsupervised loss alone. `make three-stages` runs it by scripts/pretrain_unsup.py, and then stages2_3.yaml.
recipe: scratch
steps: 7000
batch_size: 1  # a pair gives two flows, one each way
precision: float32
reference_flow: false  # the presets have learned from ground truth, so they may not even validate
network: {name: fastflownet, init: untrained, options: {binning: 2}}
data: {frame: [218, 320], workers: 0}  # Sintel has 218 lines at half its size
augment: {crop: [192, 256]}
