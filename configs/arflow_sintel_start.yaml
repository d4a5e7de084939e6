# ARFlow on Sintel's films, first stage (Liu et al., CVPR 2020): from nothing by L1 + SSIM, occlusion by range map.
# arflow_sintel.yaml goes on from its network.
# ARFlow halves the first-order smoothness once more than mdflow does: its weight of 50 is 25 here.
# Of the 4 outputs the last is that of 1/4 enlarged to full size, so that one counts twice; ARFlow's are 1/4 to 1/32.
# To follow the true error, which decides nothing, add: --judge 'sintel=Sintel?render=final'
recipe: paper
steps: 50000
batch_size: 4
augment: {crop: [384, 832], eraser: 0.0}
data: {frame: [384, 832], resize: true}
optimiser: {learning_rate: 1.0e-4}
network: {name: pwcnet, options: {normalize: true}}
loss: {reduced: [], census: 0.0, l1: 0.15, ssim: 0.85, smooth1: 25.0, smooth_in_pixels: false, smooth_at: 1, edge: 10.0,
       smooth_outputs: 1, outputs: 4, gamma: 1.0, occlusion: range_map, mask_from: 0.0}
self_weight: 0.0
