"""MDFlow's method: a light network and a larger one learn from each other's flow of unlabelled video.

    video -> pairs -> label -> mask -> augment -> step -> validate -> keep or roll back -> swap

- method.py has these steps from top to bottom, and run.py what the turns of a run share.
- mdflow.labels makes and masks the pseudo-labels, and validation/ compares networks without ground truth.
- labelling.py fills a turn's pool with them, and samples.py cuts the batches from it.
- loss.py is the loss, and rollback.py keeps a turn or rolls it back. The recipe `paper` has its step in paper.py.
- plan.py plans the turns, facts.py looks at the video, and decide.py fits the turns to what it found.
- distill.py is a whole run from request to report, and pretraining.py the same for the stage before.
"""
