# More of stage1.yaml. A pair in both directions gives two flows a step, as the other rows have.
recipe: paper
steps: 1800
batch_size: 1
precision: float32
reference_flow: false
score_pairs: 2
score_every: 1800
panel_every: 1800
data: {frame: [218, 320], resize: true, workers: 0}
augment: {crop: [192, 256]}
network: {name: fastflownet, init: stage1/network.safetensors}
one_decoder: true
optimiser: {learning_rate: 0.002, weight_decay: 1.0e-05, warm_up: 0.02, constant: 0.6, final: 0.05, halve_at: [],
  decoupled: true, orthogonal: false, soap: true, decay_biases: true, clip: 1.0, ema: 0.999}
loss: {l1: 0.0, charbonnier: 0.0, ssim: 0.0, census: 1.0, census_radius: 2, ternary: 0.0, reduced: [2, 4, 8],
  reduced_until: 0.5, smooth1: 2.0, smooth2: 0.0, smooth_at: 4, smooth_in_pixels: true, smooth_until: 1.0,
  smooth_outputs: null, edge: 20.0, outputs: 1, gamma: 0.4, occlusion: forward_backward, mask_from: 0.2,
  forward_backward_from: 0.5, full_image_warp: true, smooth_native: false}
self_weight: 0.0
anchor: 0.0
labels: 0.0
