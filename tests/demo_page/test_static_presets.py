"""The presets on the page for any web server: the committed WebAssembly against the native core, and a camera."""

import hashlib
import json
import re
from pathlib import Path

import av
import cv2
import numpy as np
import pytest
import torch
from films import encode
from pages import MARKUP, drag, moved_by, write_before_and_after, write_with_sound
from PIL import Image
from test_static_page import BROWSER, MISSING, by_python

from mdflow.commands import main
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.io import read_flow, write_image
from mdflow.demo_page.static_page import write_page
from mdflow.inference.core.choice import exported_plan
from mdflow.inference.core.plan import packed
from mdflow.inference.matching import shipped_network
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import PRESETS
from mdflow.migrations.adapted import RESULT, speed_file
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.sizes import in_preset
from mdflow.stored.shipped import PRESET_NETWORK
from mdflow.stored.trained_for import TrainedFor
from teachers import load

RECORDED = Path(__file__).parents[2] / "core" / "tests" / "recorded"  # frames on which roundings decide little
PAIR = [cv2.imread(str(RECORDED / name), cv2.IMREAD_COLOR_RGB) for name in ("1.ppm", "2.ppm")]
STALE = "mdflow.wasm is not the core of today; run scripts/build_page_module.sh"
HEIGHT, WIDTH, STEP = 96, 128, 2  # the camera's frames, which move right by so many pixels and repeat after 64
SEEN = "number => Number(document.body.dataset.done) >= number"
KEEP_STREAM = """const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
navigator.mediaDevices.getUserMedia = async (wish) => (window.stream = await open(wish));"""


@pytest.fixture(scope="module")
def browser(tmp_path_factory):
    """Chromium, with a film as its camera."""
    if MISSING:
        pytest.skip(f"not installed: {', '.join(MISSING)}")
    from playwright.sync_api import sync_playwright

    film = tmp_path_factory.mktemp("camera") / "film.y4m"
    gray, no_colour = Synthetic(1, (HEIGHT, WIDTH), (2, 4), texture_count=4)[0].image1[..., 1], b"\x80"
    frames = (np.roll(gray, shift, axis=1).tobytes() + no_colour * (gray.size // 2) for shift in range(0, WIDTH, STEP))
    film.write_bytes(b"FRAME\n".join([f"YUV4MPEG2 W{WIDTH} H{HEIGHT} F5:1 Ip A1:1 C420jpeg\n".encode(), *frames]))
    flags = ["--use-fake-device-for-media-stream", f"--use-file-for-fake-video-capture={film}"]
    with sync_playwright() as playwright, playwright.chromium.launch(executable_path=BROWSER, args=flags) as browser:
        yield browser


@pytest.fixture
def page(browser):
    with browser.new_page(has_touch=True) as page:
        errors = []
        page.set_default_timeout(120_000)
        page.on("pageerror", lambda error: errors.append(error))
        yield page
    assert errors == []


@pytest.fixture
def run(tmp_path):
    """A folder as of `mdflow adapt`, with other weights for each speed."""
    (tmp_path / "run" / "speeds").mkdir(parents=True)
    save_network(tmp_path / "run" / RESULT, create("fastflownet"))
    for speed, factor in (("fast", 0.9), ("balanced", 0.8)):
        network = shipped_network(speed, "ladderflow")
        with torch.no_grad():
            for weights in network.parameters():
                weights *= factor
        save_network(speed_file(tmp_path / "run", speed), network)
    return tmp_path / "run"


def written(folder, *flags):
    """The names that a new page offers; it needs no other program, and has 3 MB besides a FastFlowNet's."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("mdflow.demo_page.static_page.fetched", None)
        assert main(["demo", "--static", str(folder), *map(str, flags)]) == 0
    network = 0 if "--checkpoint" in flags else PRESET_NETWORK.stat().st_size
    assert sum(path.stat().st_size for path in folder.iterdir()) <= 3e6 + network
    return [one["name"] for one in json.loads((folder / "networks.json").read_text())]


def downloaded(page, folder):
    with page.expect_download() as download:
        page.click("#flo")
    download.value.save_as(folder / "web.flo")
    return read_flow(folder / "web.flo")[0]


def flows(page, folder, speeds, pair=PAIR):
    """Of the page in folder/page, by speed."""
    for name, image in zip("ab", pair, strict=True):
        write_image(folder / f"{name}.png", image)
    with by_python(folder / "page") as address:
        page.goto(address)
        page.wait_for_selector("body[data-ready]")
        assert [worker.url for worker in page.workers] == [f"{address}worker.js"]
        page.set_input_files("#files", [folder / "a.png", folder / "b.png"])
        for speed in speeds:
            if speed != speeds[0]:
                page.select_option("#network", speed)
            page.wait_for_selector(f"#status:text-matches('^{speed}: ')")
            yield speed, downloaded(page, folder)


def distance(one, other):
    return np.linalg.norm(one - other, axis=-1).mean()


def test_the_module_is_built_from_the_present_sources():
    core = RECORDED.parents[1]
    files = [
        file for folder in ("include", "src") for file in (core / folder).rglob("*") if file.suffix in (".h", ".cpp")
    ]
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in sorted(files, key=Path.as_posix))).hexdigest()
    assert (core.parent / "mdflow/demo_page/presets/mdflow.js").read_text().split()[-1] == digest, STALE


def test_every_speed_gives_the_native_flow(page, tmp_path):
    speeds = written(tmp_path / "page")
    assert speeds[0] == "fast" and set(speeds) == set(PRESETS)
    for speed, flow in flows(page, tmp_path, speeds):
        assert distance(flow, Predictor(speed=speed)(*PAIR)) < 0.01, STALE


def test_adapted_weights_give_their_own_flow(page, tmp_path, run):
    speeds = written(tmp_path / "page", "--checkpoint", run)
    assert speeds == ["balanced", "fast"]
    for speed, flow in flows(page, tmp_path, speeds):
        own, shipped = (Predictor(speed=speed, checkpoint=one)(*PAIR) for one in (run, None))
        assert distance(flow, own) < distance(flow, shipped) / 3


def test_an_exported_network_gives_its_flow_beside_a_preset(page, tmp_path):
    exported = RECORDED / "fastflownet.mdflow"
    assert main(["demo", "--static", str(tmp_path / "page"), "--network", str(exported), "--speed", "fast"]) == 0
    found = dict(flows(page, tmp_path, [exported.name, "fast"]))
    assert (
        distance(
            found[exported.name][::3, ::3].reshape(-1, 2), np.fromfile(RECORDED / "half.f32", "<f4").reshape(-1, 2)
        )
        < 0.01
    )
    assert distance(found["fast"], Predictor(speed="fast")(*PAIR)) < 0.01


@pytest.mark.parametrize("head", [False, True])
@pytest.mark.parametrize("binning", [1, 4])
def test_a_page_knows_which_file_bins_whatever_its_version(tmp_path, binning, head):
    network = load("fastflownet", "older", binning=binning, shrink=2, fine_iterations=0, head=head)
    content = packed({"own": exported_plan(network)})
    write_page(tmp_path, {}, (64, 64), None, {}, {"whole": content, "cut": content[:1000], "empty": b""})
    assert [one["bins"] for one in json.loads((tmp_path / "networks.json").read_text())] == [binning > 1, False, False]


def test_a_network_that_bins_gives_the_flow_of_whole_large_frames(page, tmp_path):
    network = load("fastflownet", "older", binning=4, shrink=2, fine_iterations=0, head=True)
    (file := tmp_path / "large.mdflow").write_bytes(packed({"own": exported_plan(network)}))
    assert main(["demo", "--static", str(tmp_path / "page"), "--network", str(file)]) == 0
    pair = [cv2.resize(one, (1920, 1080)) for one in PAIR]
    assert distance(dict(flows(page, tmp_path, [file.name], pair))[file.name], Predictor(network)(*pair)) < 0.04


def test_the_camera_shows_its_motion_until_it_is_stopped(page, tmp_path):
    written(tmp_path / "page", "--speed", "fast", "--size", f"{HEIGHT}x{WIDTH}")
    page.add_init_script(KEEP_STREAM)
    with by_python(tmp_path / "page") as address:
        page.goto(address)
        page.click("#camera")
        assert "allow it in the browser's settings" in page.inner_text("#status.wrong")
        page.context.grant_permissions(["camera"])
        page.click("#camera")
        page.wait_for_function(SEEN, arg=6)
        assert re.match(rf"fast: .* of {WIDTH}×{HEIGHT},", page.inner_text("#status"))
        page.set_input_files("#files", tmp_path / "page" / "index.html")
        page.wait_for_selector("#status.wrong")
        page.wait_for_function(SEEN, arg=int(page.get_attribute("body", "data-done")) + 2)
        assert "neither an image nor a video" in page.inner_text("#status")
        page.click("text=Stop the camera")
        assert page.evaluate("stream.getTracks().map((track) => track.readyState)") == ["ended"]
        right, down = np.median(downloaded(page, tmp_path), axis=(0, 1))
    steps = round(right / STEP)  # a busy machine leaves frames out
    assert steps >= 1 and (right, down) == pytest.approx((steps * STEP, 0), abs=0.3)


@pytest.fixture
def opened(page, tmp_path):
    """The page of one preset, ready for a drop."""
    written(tmp_path / "page", "--speed", "fast")
    with by_python(tmp_path / "page") as address:
        page.goto(address)
        page.wait_for_selector("body[data-ready]")
        yield page


def test_two_images_are_named_as_text_and_can_be_swapped(opened, tmp_path):
    before, after = write_before_and_after(tmp_path, (4, -3))
    after = after.rename(tmp_path / f"after {MARKUP}.png")
    opened.set_input_files("#files", [before, after])
    opened.wait_for_selector("#name2:text('before.png')")
    assert opened.inner_text("#name1") == after.name
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((-4, 3), abs=0.2)
    opened.click("#swap")
    opened.wait_for_selector("#name1:text('before.png')")
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((4, -3), abs=0.2)
    opened.set_input_files("#files", [before, after])
    opened.wait_for_selector("#name2:text('before.png')")


def test_images_may_be_dropped_one_by_one_and_a_refusal_keeps_the_result(opened, tmp_path):
    for image in write_before_and_after(tmp_path, (4, -3)):
        drag(opened, "#drop", [image])
    opened.wait_for_selector("#name1:text('before.png')")
    for name, size in (("a.png", (20, 2560)), ("b.png", (10, 1280))):  # both would be shrunk to the same size
        write_image(tmp_path / name, np.zeros((*size, 3), np.uint8))
    drag(opened, "#drop", [tmp_path / "a.png", tmp_path / "b.png"])
    assert "a.png has 2560×20, and b.png has 1280×10" in opened.inner_text("#status.wrong")
    assert (opened.inner_text("#name1"), opened.inner_text("#shrunk")) == ("before.png", "")
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((4, -3), abs=0.2)


def test_a_refused_file_is_named_and_leaves_the_result_and_a_waiting_image(opened, tmp_path):
    before, after = write_before_and_after(tmp_path, (4, -3))
    opened.set_input_files("#files", [before, after])
    opened.wait_for_selector("#name1:text('after.png')")
    opened.set_input_files("#files", before)
    opened.wait_for_selector("#status:has-text('drop the second one')")
    for name in ("notes.txt", "broken.png"):
        (tmp_path / name).write_text("some notes")
    films = {"hevc.mov": "libx265", "mpeg4.mp4": "mpeg4", "sound.mp4": None, "sound.m4a": None}
    refused = {write_with_sound(tmp_path / name, codec): "has no picture" for name, codec in films.items()}
    refused[encode(tmp_path / "silent.mp4", PAIR[0][None, :64, :64], codec="mpeg4")] = "has no picture"
    refused[encode(tmp_path / "one.mp4", PAIR[0][None, :64, :64])] = "has a single frame"
    refused |= {tmp_path / "notes.txt": "is neither an image", tmp_path / "broken.png": "as an image"}
    for file, words in refused.items():
        opened.set_input_files("#files", file)
        opened.wait_for_selector(f"#status:text-matches('{file.name}|for this pair')")
        assert f"{file.name} {words}" in opened.inner_text("#status")
        assert opened.inner_text("#name1") == "after.png"
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((-4, 3), abs=0.2)
    opened.set_input_files("#files", after)
    opened.wait_for_selector("#name1:text('before.png')")


def test_an_image_of_another_size_becomes_frame_1(opened, tmp_path):
    write_image(odd := tmp_path / "odd.png", np.zeros((20, 30, 3), np.uint8))
    before, after = write_before_and_after(tmp_path, (4, -3))
    for file, words in (odd, "drop the second one"), (before, "before.png is frame 1"), (after, "for this pair"):
        opened.set_input_files("#files", file)
        opened.wait_for_selector(f"#status:has-text('{words}')")
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((4, -3), abs=0.2)


def slide_to(page, seconds):
    """The status line once the slider's new moment is shown or refused."""
    page.evaluate("document.getElementById('status').textContent = ''")
    page.locator("#time").fill(str(seconds))
    return page.inner_text("#status:text-matches('for this pair|another moment')")


@pytest.mark.parametrize("ending", ["gif", "png", "webp"])
def test_an_animated_image_is_a_video(opened, tmp_path, ending):
    first, *rest = (Image.fromarray(np.roll(PAIR[0], shift, axis=1)) for shift in (0, 2, 7))
    first.save(file := tmp_path / f"clip.{ending}", save_all=True, append_images=rest, duration=500, lossless=True)
    opened.set_input_files("#files", file)
    opened.wait_for_selector("#name2:text('its next frame')")
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((2, 0), abs=0.3)
    slide_to(opened, 1.2)
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((5, 0), abs=0.3)


def write_pan(file, **of_container):
    """Four seconds that move by 2 px a frame, with many key frames."""
    with av.open(str(file), "w", options=of_container) as container:
        stream = container.add_stream("libx264", 25, {"g": "5"}, width=WIDTH, height=HEIGHT)
        for number in range(100):
            image = np.roll(cv2.resize(PAIR[0], (WIDTH, HEIGHT)), 2 * number, axis=1)
            container.mux(stream.encode(av.VideoFrame.from_ndarray(image, format="rgb24")))
        container.mux(stream.encode())
    return file.read_bytes()


def test_a_cut_off_mp4_is_called_so(opened, tmp_path):
    for layout in ("faststart", "-faststart", "frag_keyframe+empty_moov"):
        whole = write_pan(file := tmp_path / f"{layout}.mp4", movflags=layout)
        file.write_bytes(whole[: len(whole) // 2])
        opened.set_input_files("#files", file)
        assert "is cut off" in opened.inner_text(f"#status.wrong:has-text('{file.name}')")


def test_the_slider_goes_on_after_a_moment_that_cannot_be_decoded(opened, tmp_path):
    whole = write_pan(file := tmp_path / "zeros.mp4", movflags="faststart")
    file.write_bytes(whole[: len(whole) // 2].ljust(len(whole), b"\0"))  # as a stopped download may leave it
    opened.set_input_files("#files", file)
    opened.wait_for_selector("#name1:text('zeros.mp4')")
    assert "zeros.mp4 is damaged or cut off at 3.50 s" in slide_to(opened, 3.5)
    assert opened.input_value("#time") == "0"
    assert "for this pair" in slide_to(opened, 0.5)
    assert opened.inner_text("#seconds") == "0.50 s"
    assert moved_by(downloaded(opened, tmp_path)) == pytest.approx((2, 0), abs=0.3)


@pytest.mark.parametrize("flag", ["--checkpoint", "--network"])
@pytest.mark.parametrize("preset", [TrainedFor("balanced", fusion=False), None], ids=["result", "network"])
def test_a_page_begins_with_a_checkpoint_as_predict_runs_it(page, tmp_path, flag, preset):
    network = load("fastflownet", "older", shrink=2, fine_iterations=0, head=True)
    save_network(file := tmp_path / "mine.safetensors", in_preset(network, preset))
    given = f"fastflownet={file}" if flag == "--network" else str(file)
    assert main(["demo", "--static", str(tmp_path / "page"), flag, given]) == 0
    first = json.loads((tmp_path / "page" / "networks.json").read_text())[0]["name"]
    assert distance(dict(flows(page, tmp_path, [first]))[first], Predictor(checkpoint=file)(*PAIR)) < 0.01


def test_a_video_of_equal_frames_stands_still(opened, tmp_path):
    opened.set_input_files("#files", encode(tmp_path / "still.mp4", [np.full((64, 64, 3), 90, np.uint8)] * 5))
    opened.wait_for_selector("#status:text-matches('still.mp4|for this pair')")
    assert "of 64×64" in opened.inner_text("#status") and np.abs(downloaded(opened, tmp_path)).max() < 0.1


def test_a_tap_shows_the_vector(opened, tmp_path):
    opened.set_input_files("#files", write_before_and_after(tmp_path, (4, -3)))
    opened.tap("#flow")
    vector = re.fullmatch(r"\(7[12], 4[78]\) moves by (.+), (.+) px", opened.inner_text("#vector"))
    assert list(map(float, vector.groups())) == pytest.approx((-4, 3), abs=0.5)


@pytest.mark.parametrize(("size", "shrunk"), [((1920, 1080), "1280×720"), ((600, 1600), "480×1280")])
def test_the_flow_and_its_legend_are_on_the_first_screen_and_shrinking_is_said(opened, tmp_path, size, shrunk):
    for name, image in zip("ab", PAIR, strict=True):
        write_image(tmp_path / f"{name}.jpg", cv2.resize(image, size))
    opened.set_input_files("#files", [tmp_path / "a.jpg", tmp_path / "b.jpg"])
    opened.wait_for_selector("body[data-done]")
    assert f"shrunk from {size[0]}×{size[1]} to {shrunk}" in opened.inner_text("#shrunk")
    speeds = np.linalg.norm(downloaded(opened, tmp_path), axis=-1)
    assert float(opened.inner_text("#largest")) == pytest.approx(np.percentile(speeds, 99), rel=0.1)
    right = opened.evaluate("[...document.getElementById('wheel').getContext('2d').getImageData(159, 80, 1, 1).data]")
    assert right == pytest.approx([255, 0, 0, 255], abs=5)
    for width, height, parts in ((1366, 650, ("#flow", "#wheel")), (390, 750, ("#flow",))):
        opened.set_viewport_size({"width": width, "height": height})
        boxes = [opened.locator(part).bounding_box() for part in parts]
        assert all(0 < box["y"] < box["y"] + box["height"] <= height for box in boxes)


def test_a_file_that_is_lost_or_cut_is_named(page, tmp_path):
    written(tmp_path / "page", "--speed", "fastest")
    weights = tmp_path / "page" / "presets.mdflow"
    weights.write_bytes(weights.read_bytes()[:1000])
    write_image(tmp_path / "a.png", np.zeros((8, 8, 3), np.uint8))
    with by_python(tmp_path / "page") as address:
        page.goto(address)
        page.set_input_files("#files", [tmp_path / "a.png"] * 2)
        assert "The weights have 1000 bytes of" in page.inner_text("#status.wrong")
        for name in ("mdflow.wasm", "worker.js"):
            page.route(f"**/{name}", lambda route: route.fulfill(status=404))
            page.goto(address)
            assert name in page.inner_text("#status.wrong")


def test_weights_that_no_speed_takes_are_refused(tmp_path, run, capsys):
    speed_file(run, "fast").unlink()
    save_network(run / RESULT, create("lightflow"))
    for flags, words in (
        ([run], "has a lightflow that the C library cannot compute"),
        ([tmp_path], "is no .safetensors file"),
        ([run, "--network", "ladderflow"], "--checkpoint is for the presets"),
    ):
        assert main(["demo", "--static", str(tmp_path / "page"), "--checkpoint", *map(str, flags)]) == 2
        assert words in capsys.readouterr().err
    assert not (tmp_path / "page").exists()


def test_the_served_page_takes_adapted_weights_too(run, monkeypatch):
    desks = []
    monkeypatch.setattr("mdflow.commands.demo.serve", lambda desk, *_: desks.append(desk))
    assert main(["demo", "--speed", "fast", "--checkpoint", str(run)]) == 0
    own, shipped = (
        next(one.parameters()) for one in (desks[0].networks["fast"].network, shipped_network("fast", "ladderflow"))
    )
    torch.testing.assert_close(own.cpu(), 0.9 * shipped)
