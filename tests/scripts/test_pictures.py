"""The README's animation."""

import runpy
from pathlib import Path

import numpy as np
from PIL import Image

from mdflow.data.sample import Sample


def test_the_flows_of_the_animation_have_titles_and_one_colour_scale(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(folder := Path(__file__).parents[2] / "scripts" / "sample_camera")
    animate = runpy.run_path(str(folder / "pictures.py"))["animate"]  # the tests have a module of that name too
    truth = np.full((120, 200, 2), (30, 0), np.float32)
    pairs = [Sample("pair", *np.full((2, 120, 200, 3), gray, np.uint8), truth) for gray in (50, 100)]
    flows = {"slow": np.full((120, 200, 2), (3, 0), np.float32), "fast": np.full((120, 200, 2), (30, 0), np.float32)}
    animate(pairs, {name: lambda *_, flow=flow: flow for name, flow in flows.items()}, tmp_path / "flow.gif")
    with Image.open(tmp_path / "flow.gif") as animation:
        assert animation.n_frames == 2
        panels = np.array_split(np.asarray(animation.convert("RGB")), 4, axis=1)
    assert all(one[:24].min() < 80 for one in panels)
    true, slow, fast = (np.median(one[24:, :, 1]) for one in panels[1:])
    assert slow > 220 and max(true, fast) < 20  # pale and full red
