"""A fixed camera: a small thing that moves is motion, one that changes in place is none."""

import cv2
import numpy as np
import pytest

from mdflow.data.curation.curate import curate
from mdflow.errors import InputError


def filmed(folder, draw, texture=60, noise=2):
    rng = np.random.default_rng(0)
    floor = 140 + texture * cv2.resize(rng.random((40, 80)), (640, 320), interpolation=cv2.INTER_CUBIC)
    for number in range(18):
        frame = floor.astype(np.uint8)
        draw(frame, number)
        noisy = frame + noise * rng.standard_normal(frame.shape, np.float32)
        cv2.imwrite(str(folder / f"{number}.bmp"), noisy.clip(0, 255).astype(np.uint8))
    return folder


@pytest.mark.parametrize(
    ("speed", "radius", "texture", "noise"),
    [(3, 4, 60, 2), (0.5, 4, 60, 2), (20, 2, 60, 2), (2, 11, 60, 2), (3, 3, 0, 0), (3, 3, 0, 6)],
)
def test_a_small_animal_is_kept(tmp_path, speed, radius, texture, noise):
    def animal(frame, number):
        cv2.circle(frame, (round(4 * (100 + speed * number)), 600), 4 * radius, 40, -1, cv2.LINE_AA, shift=2)

    curation = curate(filmed(tmp_path, animal, texture, noise))
    (shot,) = curation.shots
    assert not curation.left_out and shot.step * speed <= 24


@pytest.mark.parametrize(
    "draw",
    [
        lambda frame, number: cv2.circle(frame, (90, 90), 5, 120 * (number % 3), -1),
        lambda frame, number: cv2.putText(frame, f"12:03:{number + 7:02d}", (20, 30), 0, 0.6, 255),
    ],
    ids=["lamp", "clock"],
)
def test_what_changes_in_place_is_no_motion(tmp_path, draw):
    with pytest.raises(InputError, match="show no motion"):
        curate(filmed(tmp_path, draw))
