"""Frames in between where the true ones are known, and what a video keeps: length, cuts, sound and colours."""

from fractions import Fraction
from pathlib import Path

import av
import cv2
import numpy as np
import pytest
from films import blocks

from benchmarks.interpolation import measure
from mdflow import InputError, interpolate, track
from mdflow.applications.inputs import open_predictor
from mdflow.applications.interpolate import Interpolator
from mdflow.applications.videos import at_rate, frame_rate
from mdflow.commands import main
from mdflow.data.decoding.video import Video
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network

WIDE = cv2.resize(blocks(400), None, fx=2, fy=2, interpolation=cv2.INTER_CUBIC)


def seen(shift: int) -> np.ndarray:
    return WIDE[:, shift : shift + 192].copy()


@pytest.mark.parametrize("shift", [0, 2, 4, 7, 8])
def test_a_pan_is_met_at_any_time_up_to_the_border(shift):
    assert cv2.PSNR(interpolate(seen(0), seen(8), shift / 8), seen(shift)) > 30


@pytest.mark.parametrize(("kind", "white"), [("uint8", 255), ("uint16", 65535), ("float64", 1)])
@pytest.mark.parametrize("channels", [0, [0], [0, 1, 2]])
def test_type_and_channels_are_kept(kind, white, channels):
    first, truth, last = ((seen(shift)[:157, :189, channels] / 255 * white).astype(kind) for shift in (0, 2, 4))
    made = interpolate(first, last)
    assert (made.dtype, made.shape) == (truth.dtype, truth.shape)
    assert cv2.PSNR(made, truth, white) > 30


def flying(t: float, step: tuple[int, int]) -> tuple[np.ndarray, np.ndarray]:
    """A bright, patterned ball before a dark ground at a time, and where it is."""
    y, x = np.indices(WIDE.shape[:2])[..., :192] - np.array([60 + t * step[1], 70 + t * step[0]])[:, None, None]
    ball = np.hypot(x, y) <= 12
    return np.where(ball[..., None], 220 + 30 * np.sin([x / 2, y / 2, x / 3]).transpose(1, 2, 0), seen(0) / 2), ball


@pytest.mark.parametrize(
    ("step", "t", "is_exact"),
    [((16, 0), 0.5, True), ((40, 0), 0.5, True), ((-12, 20), 0.25, True), ((16, 0), 0.5, False)],
)
def test_a_flying_ball_is_shown_once(step, t, is_exact):
    (image1, before), (truth, now), (image2, after) = (flying(time, step) for time in (0, t, 1))
    images = image1.astype(np.uint8), image2.astype(np.uint8)
    flows = iter([np.float32(step) * before[..., None], -np.float32(step) * after[..., None]])
    made = Interpolator(*images, lambda *_: next(flows))(t) if is_exact else interpolate(*images, t)
    brighter = made - truth  # the ball is brighter than the ground by about 155
    assert brighter[(before | after) & ~now].mean() < 15 and np.abs(brighter[now]).mean() < 15


def test_16_bits_are_mixed_without_loss():
    assert (interpolate(*np.full((2, 32, 32), 60000, np.uint16), 0.3) == 60000).all()


def test_the_weights_of_a_run_folder_are_used(tmp_path):
    save_network(tmp_path / "network.safetensors", create("zero"))
    shipped, blind = (interpolate(seen(0), seen(32), checkpoint=path) for path in (None, tmp_path))
    assert cv2.PSNR(blind, seen(16)) < 20 < cv2.PSNR(shipped, seen(16))
    shipped, blind = (track([seen(0), seen(32)], [[99, 80]], checkpoint=path)[0] for path in (None, tmp_path))
    assert shipped[1, 0, 0] < 68 < blind[1, 0, 0]


def test_the_sample_clip_is_made_again_better_than_by_a_blend_or_by_ffmpeg():
    blend, ffmpeg, ours, *_, cuts = measure(Path(__file__).parents[2] / "data/room.mp4", 3, "fastest")
    assert ours > max(blend, ffmpeg)
    assert cuts == 0


@pytest.mark.parametrize(
    ("image2", "t", "sentence"), [(seen(1), 2, "out of range"), (seen(1), np.nan, "t = nan"), (WIDE, 0, "same size")]
)
def test_unusable_input_is_refused(image2, t, sentence):
    with pytest.raises(InputError, match=sentence):
        interpolate(seen(0), image2, t)


def test_unrelated_images_are_blended_without_a_flow():
    assert np.array_equal(interpolate(seen(0), seen(500), 0.25), cv2.addWeighted(seen(0), 0.75, seen(500), 0.25, 0))


def test_uneven_times_are_followed_and_a_cut_is_held():
    frames = [(0, seen(0)), (0.2, seen(4)), (0.5, seen(10)), (0.7, seen(500))]
    made = list(at_rate(frames, Fraction(10), open_predictor("fastest", None), 0.9))
    psnr = [cv2.PSNR(frame, seen(shift)) for frame, shift in zip(made, [0, 2, 4, 6, 8, 10, 10, 500, 500], strict=True)]
    assert min(psnr) > 30
    assert np.array_equal(made[6], seen(10))


@pytest.mark.parametrize(
    "shots",
    [
        [np.pad(seen(shift)[:100], ((30, 30), (0, 0), (0, 0))) for shift in (0, 500)],
        [seen(0), seen(0) * 0],
        [seen(0) * 0, seen(0)],
        [seen(0) * 0, seen(0) * 0 + 200],
    ],
    ids=["black bars", "to black", "from black", "blank"],
)
def test_other_cuts_are_held_too(shots):
    assert np.array_equal(list(at_rate(enumerate(shots), Fraction(2), open_predictor("fastest", None), 2))[1], shots[0])


@pytest.mark.parametrize("rate", [30, 30000 / 1001, 12.5])
def test_a_rate_is_found_in_rounded_times(rate):
    assert frame_rate((np.arange(50) / rate).round(3)) == pytest.approx(rate)


def write_with_sound(path: Path, codec: str, colorspace: int, start: int) -> None:
    """Ten green frames of wide pixels in 0.4 s, and a tone that begins halfway."""
    with av.open(str(path), "w") as container:
        video = container.add_stream("libx264", 25, width=64, height=48)
        video.cctx.colorspace, video.cctx.sample_aspect_ratio = colorspace, Fraction(4, 3)
        video.cctx.thread_count = 1
        sound = container.add_stream(codec, 48000, layout="mono")
        planes = np.repeat(np.uint8([140, 90, 80]), [64 * 48, 32 * 24, 32 * 24]).reshape(-1, 64)
        for number in range(10):
            frame = av.VideoFrame.from_ndarray(planes, format="yuv420p")
            tone = av.AudioFrame.from_ndarray(
                np.float32([np.sin(np.arange(1920) / 9) * (number > 4) / 2]), "flt", "mono"
            )
            frame.pts, tone.pts, tone.sample_rate = 25 * start + number, 48000 * start + 1920 * number, 48000
            container.mux([*video.encode(frame), *sound.encode(tone)])
        container.mux([*video.encode(), *sound.encode()])


@pytest.mark.parametrize(
    ("name", "codec", "colorspace", "start", "suffix"),
    [
        ("a.mp4", "aac", 1, 0, ".mp4"),
        ("a.ts", "aac", 2, 7, ".mkv"),
        ("a.mkv", "pcm_s16le", 9, 0, ".mp4"),
        ("a.mkv", "libopus", 6, 3, ".mov"),
    ],
)
def test_the_command_keeps_length_sound_and_colours(tmp_path, name, codec, colorspace, start, suffix):
    source, out = tmp_path / name, tmp_path / f"new{suffix}"
    write_with_sound(source, codec, colorspace, start)
    assert main(["interpolate", str(source), "-o", str(out), "--fps", "60"]) == 0
    video = Video(out)
    assert np.diff(video.seconds) == pytest.approx([1 / 60] * 23, abs=1e-3)
    assert video.frame(1).colorspace == colorspace
    assert cv2.absdiff(video[1], Video(source)[0]).max() <= 3
    with av.open(str(out)) as container:
        assert container.streams.video[0].sample_aspect_ratio == Fraction(4, 3)
        loud = [part.time + np.flatnonzero(part.to_ndarray()[0] > 0.3) / 48000 for part in container.decode(audio=0)]
    assert np.concatenate(loud)[[0, -1]] - video.seconds[0] == pytest.approx([0.2, 0.4], abs=0.01)
    assert main(["interpolate", str(out), "-o", str(out), "--overwrite"]) == 2
