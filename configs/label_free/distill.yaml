# FastFlowNet learns its own pseudo-labels and gets a head, for `mdflow distill`. No shipped weights are opened.
# Do not set teacher.options.head=true, which would load the shipped head.
minutes: 10
reference_flow: classical  # DIS validates, and the head starts from random weights
never_worse: false  # DIS's flow hides much of a gain, so validation only reports
refiner: false  # the pseudo-labels go through a classical variational step
teacher: {name: fastflownet, init: runs/first/network.safetensors}  # the result of pretrain.yaml, or give --init
# From random weights, a student does not get good enough to teach in minutes.
student: {init: untrained}
student_steps: 0
teacher_turn: {labels: teacher, head_rate: 4.0e-3, pair_every: 16}
