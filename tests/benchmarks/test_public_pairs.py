"""The listed pairs are found in their sets' layouts, and every kind of truth becomes flow."""

import cv2
import numpy as np
import pytest

from benchmarks.errors import pairs_at
from benchmarks.public_pairs import main, read_truth


@pytest.fixture
def oxford(tmp_path):
    """Two scenes that move by (4, 3)."""
    scene = cv2.resize(np.random.default_rng(0).integers(0, 256, (17, 17, 3), np.uint8), (68, 67))
    for name, second in (("bikes", 4), ("graf", 2)):
        (tmp_path / name).mkdir()
        cv2.imwrite(str(tmp_path / name / "img1.ppm"), scene[3:, 4:])
        cv2.imwrite(str(tmp_path / name / f"img{second}.ppm"), scene[:-3, :-4])
        (tmp_path / name / f"H1to{second}p").write_text("2 0 8\n0 2 6\n0 0 2\n")
    return tmp_path


def test_a_shift_is_measured_in_pixels(oxford, capsys):
    main(["--oxford", str(oxford)])
    name, pairs, zero, *others = capsys.readouterr().out.strip().splitlines()[-1].split()
    assert (name, pairs, zero) == ("oxford", "2", "5.00")
    assert max(map(float, others)) < 0.5


def test_copies_have_no_truth_for_what_leaves_the_frame(oxford):
    main(["--oxford", str(oxford), "--copy-to", str(oxford / "out")])
    _, pair = pairs_at(str(oxford / "out" / "oxford"))
    assert pair.flow12[pair.known1].tolist() == [[4, 3]] * 60 * 61


def test_a_missing_pair_is_named(oxford, capsys):
    (oxford / "graf" / "H1to2p").unlink()
    with pytest.raises(SystemExit, match="2"):
        main(["--oxford", str(oxford)])
    assert "no graf/H1to2p" in capsys.readouterr().err


def test_disparity_is_flow_to_the_left(tmp_path):
    cv2.imwrite(str(tmp_path / "kitti.png"), np.uint16([[640], [0]]))
    (tmp_path / "bottom_up.pfm").write_bytes(b"Pf\n1 2\n-0.25\n" + np.array([np.inf, 2.5], "<f4").tobytes())
    for name in ("kitti.png", "bottom_up.pfm"):
        flow, known = read_truth("disparity", tmp_path / name, (2, 1))
        assert (flow[0, 0].tolist(), known[:, 0].tolist()) == ([-2.5, 0], [True, False])
