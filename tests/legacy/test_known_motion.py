"""Frames moved by a known motion."""

import cv2
import numpy as np
import pytest
from toy import Pairs, Translation

from mdflow.data.sample import Sample
from mdflow.evaluation.at_speed import FROM_LABELS
from mdflow.evaluation.examine import Examiner
from mdflow.legacy._fine_tuning._selection import Candidate, best, between
from mdflow.legacy._fine_tuning.composed import COMPOSED, Composed
from mdflow.legacy._fine_tuning.known_motion import CAMERA, KNOWN, KnownMotion, moved, with_camera
from mdflow.networks import NETWORKS


def film(motion: tuple[float, float]) -> Sample:
    image = cv2.GaussianBlur(np.random.default_rng(0).integers(0, 256, (64, 96, 3), np.uint8), (0, 0), 1.5)
    return Sample("one", image, image, flow12=np.full((64, 96, 2), motion, np.float32))


def test_the_flow_leads_from_each_pixel_to_the_one_that_it_was_made_of():
    pair, flow = moved(film((3, -2)))
    assert np.allclose(flow, (3, -2))
    assert np.array_equal(pair.image1[2:, :-3], pair.image2[:-2, 3:])
    assert pair.known1[3:, :-4].all() and not pair.known1[:2].any() and not pair.known1[:, -3:].any()


def test_the_figure_is_the_distance_from_that_motion(monkeypatch):
    monkeypatch.setitem(NETWORKS, "translation", Translation)
    examine = KnownMotion(Examiner(Pairs(), 1), [film((3, 0))], 1)
    assert examine(Translation(3, 0)).figures[KNOWN] == pytest.approx(0, abs=1e-4)
    found = examine(Translation(0, 4))
    assert found.figures[KNOWN] == pytest.approx(5, abs=1e-4)
    assert found.score == Examiner(Pairs(), 1)(Translation(0, 4)).score


def test_weights_that_have_lost_the_known_motion_are_not_the_result():
    named = [("start", 2.0, 1.0), ("harmed", 1.0, 1.2), ("adapted", 1.5, 1.1)]
    candidates = [Candidate(name, Translation(), {"score": score, KNOWN: known}) for name, score, known in named]
    assert best(candidates).name == "adapted"
    assert best(candidates[:2]).name == "start"


class Film(list):
    name = "film"

    def before(self, index):
        return index - 1 if index else None


def test_a_flow_that_is_no_longer_over_two_frames_is_off_by_its_length():
    plain = Examiner(Pairs(), 1)
    examine = Composed(plain, Film([film((0, 0))] * 3), 2, Translation(0, 0))
    assert examine(Translation(1, 0)).figures[COMPOSED] == pytest.approx(1, abs=0.02)
    assert COMPOSED not in Composed(plain, Film([film((0, 0))]), 2, Translation())(Translation()).figures


@pytest.mark.parametrize(
    ("known", "composed", "result"),
    [(0.1, 0.502, "adapted"), (0.102, 0.48, "start"), (0.05, 0.51, "start"), (0.11, 0.3, "start")],
)
def test_in_a_film_neither_known_nor_composed_motion_may_get_worse(known, composed, result):
    start = Candidate("start", Translation(), {"score": 2, KNOWN: 0.1, COMPOSED: 0.5})
    adapted = Candidate("adapted", Translation(), {"score": 1, KNOWN: known, COMPOSED: composed})
    assert best([start, adapted]).name == result


def test_a_network_that_says_that_all_stands_still_passes_its_labels_but_not_a_camera():
    still = Film([film((0, 0))] * 4)
    figures = with_camera(KnownMotion(Examiner(Pairs(), 1), still, 4), still, 4)(Translation(0, 0)).figures
    assert figures[KNOWN] == pytest.approx(0, abs=1e-4) and figures[CAMERA] > 1


@pytest.mark.parametrize(
    ("others", "camera", "result"),
    [
        ({COMPOSED: 0.1}, 0.2015, "adapted"),
        ({COMPOSED: 0.5}, 0.21, "start"),
        ({COMPOSED: 2.5}, 0.21, "start"),
        ({}, 0.3, "adapted"),
        ({}, 0.4, "start"),
    ],
)
def test_no_gain_at_the_labels_motion_makes_up_for_a_lost_camera(others, camera, result):
    start = Candidate("start", Translation(), {"score": 2, KNOWN: 1.0, CAMERA: 0.2} | others)
    adapted = Candidate("adapted", Translation(), {"score": 1, KNOWN: 0.1, CAMERA: camera} | others)
    assert best([start, adapted]).name == result


@pytest.mark.parametrize("figure", [KNOWN, CAMERA])
def test_thousandths_of_a_pixel_do_not_refuse_weights_that_gain_a_whole_one(figure):
    start = Candidate("start", Translation(), {"score": 2, figure: 0.073, COMPOSED: 3.17})
    adapted = Candidate("adapted", Translation(), {"score": 1, figure: 0.075, COMPOSED: 1.81})
    assert best([start, adapted]) is adapted


@pytest.mark.parametrize(
    ("score", "from_labels", "result"), [(2.01, 0.5, "adapted"), (2.03, 0.5, "start"), (1.9, 1.1, "start")]
)
def test_labels_that_were_learned_decide_unless_the_frames_fit_worse(score, from_labels, result):
    start = Candidate("start", Translation(), {"score": 2, FROM_LABELS: 1})
    adapted = Candidate("adapted", Translation(), {"score": score, FROM_LABELS: from_labels})
    assert best([start, adapted]).name == result


def test_a_share_of_the_way_to_the_trained_weights():
    trained, examine = Translation(5, 0), KnownMotion(Examiner(Pairs(), 1), [film((4, 0))], 1)
    assert examine(between(Translation(1, 0), trained, 0.75)).figures[KNOWN] == pytest.approx(0, abs=1e-4)
    assert examine(trained).figures[KNOWN] == pytest.approx(1, abs=1e-4)
