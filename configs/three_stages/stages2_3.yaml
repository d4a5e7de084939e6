# MDFlow's stages 2 and 3 for one core, with no supervised weights, refiner or head. `make three-stages` runs them
# by scripts/distill.py, from the result of stage1.yaml.
recipe: offline
student_steps: 16000
teacher_steps: 4000
batch_size: 2
precision: float32
reference_flow: false  # every turn is taken and kept
refiner: false  # the pseudo-labels go through a classical variational step
complete_labels: false
data: {workers: 0}
augment: {crop: [192, 256]}
teacher:
  name: fastflownet
  init: runs/three_stages/stage1/network.safetensors
  options: {binning: 2, shrink: 1, fine_iterations: 0, head: false}
student:
  name: raft_small
  init: untrained
  # Its cells are twice as wide as the teacher's, and blur small motion. So it ends with two iterations on frames of
  # twice the size, which take no part in its training.
  options: {iterations: 8, fine_iterations: 2, normalize: true, context_norm: instance, upsampling: convex, border: replicate}
# On a CPU the recipe would not let a student from random weights teach.
teacher_turn: {labels: student, pair_every: 16}
