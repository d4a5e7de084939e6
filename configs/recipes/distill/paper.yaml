# As in MDFlow: the other network labels each batch, and the teacher also has the photometric loss.
offline: false
never_worse: true
turns:  # as in offline.yaml
  defaults:
    new: {share: 0.4, warm_up_steps: 4}
    trained: {share: 0.4, warm_up_steps: 4, frozen_norm: true}
  roles:
    teacher: {new: {photometric: true}, trained: {photometric: true}}
  networks:
    fastflownet:
      trained:
        options: {shrink: 1, fine_iterations: 1, head: false}  # this recipe trains no head
        cpu: {rate_share: 0.1}  # on a CPU's small batches, the whole rate raises its error
