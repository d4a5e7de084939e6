# As in MDFlow: the other network labels each batch, and the teacher also has the photometric loss.
offline: false
never_worse: true
turns:  # as in offline.yaml
  student: {share: 0.4}
  teacher: {photometric: true}
