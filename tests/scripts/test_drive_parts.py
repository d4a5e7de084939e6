"""The training of the output that tells a drive's parts apart, cut down to seconds."""

from functools import partial
from pathlib import Path

import torch

from scripts.make_weights import drive_parts, video_textures
from teachers import load


def test_the_output_learns_the_parts_of_the_drives_that_it_is_shown(tmp_path, monkeypatch):
    monkeypatch.setattr(drive_parts, "Scenes", partial(drive_parts.Scenes, texture_count=4))
    monkeypatch.setattr(drive_parts, "BATCH", 2)
    video_textures.main([str(tmp_path), str(Path(__file__).parents[2] / "data" / "room.mp4"), "--frames", "2"])
    torch.manual_seed(0)
    examples = drive_parts.make_examples(load("raft", "roads"), drive_parts.render(tmp_path, 2, 0), "cpu")
    head = drive_parts.train(examples, 60)
    for hidden, context, parts in examples:
        assert (head(hidden, context).argmax(1) == parts[:, 2::4, 2::4]).float().mean() > 0.85
