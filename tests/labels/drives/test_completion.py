"""Pseudo-labels that the whole video completes, held against the exact flow of the sample dashcam."""

from functools import partial
from pathlib import Path

import cv2
import numpy as np
import pytest

import mdflow
from mdflow.config import DistillConfig
from mdflow.data.sample import CompletedSample, Sample, spread
from mdflow.inference.matching import behind_ladderflow
from mdflow.labels.drives.frame_before import hidden_flow
from mdflow.labels.drives.other_speed import with_other_speed
from mdflow.labels.drives.road_network import RoadNetwork
from mdflow.labels.drives.travel import Survey
from mdflow.labels.labels import BACKWARD, FORWARD, LabelledPair, Origin
from mdflow.labels.sources import both_ways
from mdflow.labels.stages import stages_of, through
from mdflow.ops.arrays import length, pixel_grid, sampled, stays_inside

DATA = Path(__file__).parents[3] / "data"


@pytest.fixture(scope="module")
def survey():
    return Survey(mdflow.open_dataset(DATA / "drive.mp4"), RoadNetwork())


@pytest.fixture(scope="module")
def truths():
    return spread(mdflow.open_dataset(DATA / "drive_test"), 3)


def completed_pair(survey, image1, image2, name="drive/000000"):
    """The pair with the preset's flow, after the stages before the mask."""
    way = partial(both_ways, behind_ladderflow("balanced"))  # as a labeller: its road stands
    flow12, flow21 = way(image1, image2)
    stages = stages_of(DistillConfig(complete_labels=True), "travels", survey)
    return through(stages, LabelledPair.of(Sample(name, image1, image2, flow12, flow21=flow21), both_ways=way))


def completed(survey, image1, image2, name="drive/000000"):
    """The preset's flow, and its completed labels of both directions."""
    pair = completed_pair(survey, image1, image2, name)
    return pair.flows[FORWARD], pair.labels[FORWARD], pair.labels[BACKWARD]


def test_the_ground_gets_its_flow_and_nothing_else_is_spoilt(survey, truths):
    for pair in truths:
        own, labels, _ = completed(survey, pair.image1, pair.image2)
        before, after = length(own - pair.flow12), length(labels.flow - pair.flow12)
        ground = labels.origin == Origin.GROUND
        assert ground.mean() > 0.1 and after[ground].mean() < 0.4 * before[ground].mean()
        assert (after > before + 3)[labels.origin != Origin.NONE].mean() < 0.03  # the vehicles have more
        assert np.array_equal(labels.flow[labels.own()], own[labels.own()])
        assert not labels.flow[labels.origin == Origin.CAMERA].any()


def test_the_defaults_rough_road_does_not_replace_the_planes(survey, truths):
    config, errors = DistillConfig(complete_labels=True, refiner=True, reference_flow=True), []
    stages = stages_of(config, "travels", survey)
    for pair in truths:
        flow12, flow21 = both_ways(behind_ladderflow("balanced"), pair.image1, pair.image2)
        estimated = LabelledPair.of(Sample("drive/000000", pair.image1, pair.image2, flow12, flow21=flow21))
        flows = through(stages, estimated).labels[FORWARD].flow, mdflow.Predictor()(pair.image1, pair.image2)
        errors.append([length(flow - pair.flow12)[250:310, 240:400].mean() for flow in flows])
    labels, default = np.mean(errors, 0)
    assert labels < 0.5 * default


def test_a_ground_whose_focus_the_frames_do_not_confirm_keeps_the_defaults_flow(survey, truths):
    pair, config = truths[0], DistillConfig(complete_labels=True, refiner=True, reference_flow=True)
    flow12, flow21 = both_ways(behind_ladderflow("balanced"), pair.image1, pair.image2)
    estimated = LabelledPair.of(Sample("drive/000000", pair.image1, pair.image2, flow12, flow21=flow21))
    guessed = Survey(survey.video.video, survey.network)
    guessed.mountings["drive"] = survey(estimated)._replace(has_plane=False)
    stages = stages_of(config, "travels", guessed)
    labels, lane = through(stages, estimated).labels[FORWARD], np.s_[250:290, 280:360]
    assert Origin.GROUND not in labels.origin and labels.added()[lane].all()
    assert np.array_equal(labels.flow[lane], mdflow.Predictor()(pair.image1, pair.image2)[lane])


def test_the_backward_labels_lead_back(survey, truths):
    _, forth, back = completed(survey, truths[1].image1, truths[1].image2)
    both = (forth.origin == Origin.GROUND) & stays_inside(forth.flow)
    both &= sampled(back.origin, forth.flow, cv2.INTER_NEAREST) == Origin.GROUND
    assert both.mean() > 0.05
    assert np.median(length(forth.flow + sampled(back.flow, forth.flow))[both]) < 0.5


def test_a_car_that_stands_keeps_its_labels(survey, truths):
    noise = np.random.default_rng(0).integers(-2, 3, (2, 360, 640, 3))
    _, forth, back = completed(survey, *(truths[0].image1 + noise).clip(0, 255).astype(np.uint8))
    assert forth.own().all() and back.own().all()


def test_frames_of_another_camera_keep_their_labels(survey, truths):
    assert completed(survey, truths[0].image1[:, :400].copy(), truths[0].image2[:, :400].copy())[1].own().all()


def test_the_bonnet_stands_and_gets_none_of_the_roads_flow(survey, truths):
    labels = completed(survey, truths[0].image1, truths[0].image2)[1]
    bonnet = (length(truths[0].flow12) == 0) & (pixel_grid((360, 640))[..., 1] > 200)
    assert (labels.origin[bonnet] == Origin.CAMERA).mean() > 0.6
    assert (labels.origin[bonnet] == Origin.GROUND).mean() < 0.02
    assert (labels.origin[~bonnet] == Origin.CAMERA).sum() < 0.05 * bonnet.sum()


def test_printed_text_does_not_stop_the_lane_above_it(survey, truths):
    images = [image.copy() for image in (truths[0].image1, truths[0].image2)]
    for image in images:
        cv2.putText(image, "2027/01/04 12:00:00  88 km/h  N52.5200 E13.4050", (10, 305), 0, 0.6, (255, 255, 255))
    labels, lane = completed(survey, *images)[1], np.s_[250:285, 270:370]
    assert labels.valid()[lane].mean() > 0.9
    assert length(labels.flow - truths[0].flow12)[lane].mean() < 0.3 * length(truths[0].flow12)[lane].mean()


def test_bars_beside_a_drive_are_no_road(survey, truths):
    images = [np.pad(one[:, 80:-80], ((0, 0), (80, 80), (0, 0))) for one in (truths[0].image1, truths[0].image2)]
    origin = completed(survey, *images, name="another/000000")[1].origin
    assert (origin == Origin.GROUND).mean() > 0.05
    assert (origin[:, np.r_[:70, -70:0]] == Origin.GROUND).mean() < 0.01


def test_added_labels_are_valid_and_marked_and_say_nothing_of_occlusion(survey, truths):
    labelled = completed_pair(survey, truths[0].image1, truths[0].image2)
    pair, origins = labelled.sample(), [labels.origin for labels in labelled.labels.values()]
    assert np.array_equal(pair.added1, np.isin(origins[0], [Origin.FRAME_BEFORE, Origin.GROUND, Origin.CAMERA]))
    assert pair.added1.any() and pair.valid1[pair.added1].all() and pair.visible1 is pair.visible2 is None
    assert np.array_equal(~pair.valid2, origins[1] == Origin.NONE)


def rigid(advance):
    """The flow of a camera that advances by so many metres into a valley."""
    rays = pixel_grid((120, 200)) - np.array([100, 50], np.float32)
    depth = 1 / (0.02 + np.abs(rays[..., :1]) / 900 + rays[..., 1:].clip(0) / 400 + np.sin(rays[..., :1] / 9) / 90)
    return (rays * advance / (depth - advance)).astype(np.float32)


def test_the_frame_before_labels_what_leaves_the_frame_although_the_speed_changes():
    before, true = rigid(-0.5), rigid(0.7)
    inside = stays_inside(true)
    guess, taken = hidden_flow(before, stays_inside(before), true * inside[..., None], inside)
    assert taken[~inside].all() and taken[inside].mean() < 0.02
    assert length(guess - true)[~inside].mean() < 0.03 * length(true)[~inside].mean()


def test_the_frame_before_labels_nothing_if_it_does_not_foretell_the_rest():
    before, true = rigid(-0.5), rigid(0.7) + 4 * np.sin(pixel_grid((120, 200))[..., ::-1] / 7)
    assert not hidden_flow(before, stays_inside(before), true, stays_inside(true))[1].any()


@pytest.mark.parametrize("sign", [1, -1], ids=["ahead", "looking back"])
def test_faster_ground_warps_back_and_spares_sky_and_bonnet(sign, monkeypatch):
    monkeypatch.setattr("mdflow.labels.drives.other_speed.SLOWER", 0)
    texture = cv2.resize(np.random.default_rng(0).integers(0, 255, (15, 25, 3), np.uint8), (200, 120))
    rows = pixel_grid((120, 200))[..., 1]
    bonnet = rows >= 108
    flow = sign * rigid(0.1) * ~bonnet[..., None]
    pair = CompletedSample("", sampled(texture, flow), texture, flow, flow21=-flow, added1=rows > 60)
    faster = with_other_speed(pair, np.random.default_rng(0))
    road = stays_inside(faster.flow12) & (pixel_grid((120, 200))[..., 1] + faster.flow12[..., 1].clip(0) < 104)
    road[:60] = False
    assert cv2.absdiff(sampled(faster.image2, faster.flow12), faster.image1)[road].mean() < 3
    assert (sign * faster.flow12)[road, 1].mean() > 3 * (sign * flow)[road, 1].mean() and faster.flow21 is None
    for part in bonnet, np.s_[:48]:
        assert np.allclose(faster.flow12[part], flow[part], atol=1e-3)
        assert np.array_equal(faster.image2[part], texture[part]) and np.array_equal(
            faster.image1[part], pair.image1[part]
        )


@pytest.mark.parametrize("sign", [1, -1])
def test_half_of_the_pairs_get_a_slower_ground_that_keeps_its_direction(sign):
    texture = cv2.GaussianBlur(np.random.default_rng(0).integers(0, 256, (120, 200, 3), np.uint8), (0, 0), 2)
    flow, road, shares = sign * rigid(0.1), np.s_[70:100, 60:140], []
    pair = CompletedSample("", sampled(texture, flow), texture, flow, added1=pixel_grid((120, 200))[..., 1] > 60)
    for seed in range(40):
        other = with_other_speed(pair, np.random.default_rng(seed))
        shares.append(other.flow12[road][..., 1].mean() / flow[road][..., 1].mean())
        assert cv2.absdiff(sampled(other.image2, other.flow12), other.image1)[road].mean() < 2
    assert 0.3 < min(shares) < 0.6 and 0.3 < np.less(shares, 1).mean() < 0.7


def test_faster_ground_moves_the_masks_with_the_frame(monkeypatch):
    monkeypatch.setattr("mdflow.labels.drives.other_speed.SLOWER", 0)
    image, known = np.zeros((120, 200, 3), np.uint8), np.ones((120, 200), bool)
    image[80:90], known[80:90] = 255, False
    pair = CompletedSample("", image, image, rigid(-0.1), known, added1=known)
    faster = with_other_speed(pair, np.random.default_rng(0))
    assert faster.image1[~faster.valid1].min() > 100 and not np.array_equal(faster.valid1, known)
    assert np.array_equal(faster.added1, faster.valid1)


def test_a_pair_without_added_labels_keeps_its_speed():
    image = np.zeros((120, 200, 3), np.uint8)
    pair = Sample("", image, image, rigid(0.1))
    assert with_other_speed(pair, np.random.default_rng(0)) is pair


def test_a_drive_has_its_heading_and_its_bonnet(survey, truths):
    heading = -500 * np.tan(np.radians(1.2)) / 640, 500 * np.tan(np.radians(1)) / 640  # by the pose in drive.py
    assert survey.travel().heading == pytest.approx(heading, abs=0.015)
    bonnet, found = length(truths[0].flow12) == 0, cv2.resize(survey.mountings["drive"].fixed, (640, 360)) > 0.5
    assert (bonnet & found).sum() > 0.85 * (bonnet | found)[200:].sum()
