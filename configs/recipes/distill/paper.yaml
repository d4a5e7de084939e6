# As in MDFlow: the other network labels each batch, and the teacher also has the photometric loss.
offline: false
never_worse: true
