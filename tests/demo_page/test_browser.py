"""The page as a person meets it: in a browser without a window. Skipped where Gradio or a browser is missing."""

import importlib.util
import os
import shutil
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

import numpy as np
import pytest
from films import counted, encode
from pages import MARKUP, drag, moved_by, write_before_and_after, write_with_sound

from mdflow.commands import main
from mdflow.data.decoding.video import Video
from mdflow.data.io import read_flow, write_image
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.sizes import in_preset
from mdflow.stored.trained_for import TrainedFor
from teachers import load
from tests.pictures import shifted_pair

BROWSER = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
MISSING = [name for name in ("gradio", "playwright") if importlib.util.find_spec(name) is None]
MISSING += [] if BROWSER else ["Chromium"]
pytestmark = pytest.mark.skipif(bool(MISSING), reason=f"not installed: {', '.join(MISSING)} (extras demo, browser)")
SHIFT = (4, -3)
PATIENCE = 120_000
"""Milliseconds: a machine may be busy."""


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    """The page's address; its server is a process of its own, asked to end afterwards."""
    temporary = tmp_path_factory.mktemp("temporary")
    command = [sys.executable, "-m", "mdflow", "demo", "--network", "dis", "--network", "fastflownet"]
    server = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env={**os.environ, "TMPDIR": str(temporary)})
    line = server.stdout.readline()
    yield line.removeprefix("The page is at ").partition(" ")[0]
    server.terminate()
    assert server.wait(timeout=60) == 0
    assert not list(temporary.iterdir()), "the page left files behind"


@pytest.fixture(scope="module")
def browser():
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        # The sandbox of the browser does not work for root.
        browser = playwright.chromium.launch(executable_path=BROWSER, args=["--no-sandbox"])
        yield browser
        browser.close()


@pytest.fixture
def page(browser, address):
    """The page, freshly opened; afterwards nothing may have been asked of another server."""
    page = browser.new_page(viewport={"width": 1400, "height": 1100})
    page.set_default_timeout(PATIENCE)
    asked, errors = [], []
    page.on("request", lambda request: asked.append(request.url))
    page.on("pageerror", lambda error: errors.append(error))  # Playwright cannot mark a built-in
    page.goto(address)
    page.wait_for_selector("#viewer .nothing")
    yield page
    page.close()
    assert [url for url in asked if not url.startswith((address, "data:", "blob:"))] == []
    assert errors == []


@pytest.fixture(scope="module")
def images(tmp_path_factory) -> list[str]:
    """Four frames of a texture that moves by SHIFT."""
    folder = tmp_path_factory.mktemp("frames")
    wide = shifted_pair(0, 0, 160, 220)[0][0].permute(1, 2, 0).mul(255).round().byte().numpy()
    for number in range(4):
        left, top = 30 - number * SHIFT[0], 30 - number * SHIFT[1]
        write_image(folder / f"frame{number}.png", np.ascontiguousarray(wide[top : top + 96, left : left + 144]))
    return [str(path) for path in sorted(folder.iterdir())]


def drop(page, paths: list[str], where: str = "files") -> None:
    page.set_input_files(f"#{where} input[type=file]", paths)


def wait_for_message(page, text: str) -> str:
    """The message line once it contains the text."""
    page.wait_for_selector(f"#message :text({text!r})")
    return page.inner_text("#message")


def choose(page, where: str, name: str) -> None:
    page.click(f"#{where} input")
    page.locator(f'[role="option"]:has-text("{name}")').first.click()


def unfold(page, title: str, where: str) -> None:
    """Open a folded group. Gradio makes its controls only then, and resets what is typed in their first moment."""
    page.click(f"text={title}")
    page.wait_for_selector(f"#{where}")
    page.wait_for_timeout(1000)


def show_flow(page, paths: list[str]) -> None:
    drop(page, paths)
    wait_for_message(page, "frames of")
    page.click("#start")
    wait_for_message(page, "pair(s) in")


def save(page, text: str, folder: Path) -> Path:
    """Press a download link; the file's path."""
    with page.expect_download() as download:
        page.locator("#viewer a.button", has_text=text).click()
    path = folder / download.value.suggested_filename
    download.value.save_as(path)
    return path


def test_frames_are_dropped_flow_is_seen_and_downloaded(page, images, tmp_path):
    show_flow(page, images)
    pictures = page.locator("#viewer .picture")
    assert pictures.count() == 4
    before = pictures.nth(0).screenshot(), pictures.nth(1).screenshot()
    assert before[0] != before[1]
    page.locator("#viewer input[type=range]").fill("2")
    page.wait_for_selector("#viewer output:text('pair 3 of 3')")
    page.wait_for_function("document.querySelector('#viewer .picture img').src.endsWith('/2.jpg')")
    page.wait_for_timeout(300)
    assert pictures.nth(0).screenshot() != before[0]
    flow, _ = read_flow(save(page, "Flow (.flo)", tmp_path))
    assert flow.shape == (96, 144, 2)
    assert np.abs(np.median(flow[16:-16, 16:-16], axis=(0, 1)) - SHIFT).max() < 0.2
    film = save(page, "Video (.mp4)", tmp_path)
    assert film.name == "frame0_dis.mp4"
    assert len(Video(film)) == 3


def test_the_vector_is_read_under_the_pointer_and_held_by_a_click(page, images):
    show_flow(page, images)
    picture = page.locator("#viewer .picture").nth(0)
    box = picture.bounding_box()
    page.mouse.move(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
    page.wait_for_selector("#viewer .label")
    dx, dy = (float(cell.replace("−", "-")) for cell in page.locator("#viewer tbody td").all_inner_texts()[1:3])
    assert (dx, dy) == pytest.approx(SHIFT, abs=0.5)
    assert "x 72, y 48" in page.inner_text("#viewer .hint")
    page.mouse.down()
    page.mouse.up()
    page.mouse.move(5, 5)
    assert page.locator("#viewer .label").count() == 1


def test_two_networks_stand_side_by_side(page, images, tmp_path):
    choose(page, "other", "fastflownet")
    show_flow(page, images)
    assert page.locator("#viewer .picture").count() == 9
    assert [text.split("\t")[0] for text in page.locator("#viewer tbody tr").all_inner_texts()] == [
        "dis",
        "fastflownet",
    ]
    box = page.locator("#viewer .picture").nth(0).bounding_box()
    page.mouse.move(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
    page.wait_for_selector("#viewer .label")
    label = page.locator("#viewer .label").bounding_box()
    assert box["x"] <= label["x"] and label["x"] + label["width"] <= box["x"] + box["width"], "the vector is cut off"
    assert [line.split()[-1] for line in page.inner_text("#viewer .label").splitlines()] == ["dis", "fastflownet"]
    names = [save(page, f".flo, {name}", tmp_path).name for name in ("dis", "fastflownet")]
    assert names == ["frame0_dis_frame0.flo", "frame0_fastflownet_frame0.flo"]


def test_weights_can_be_brought(page, images, tmp_path):
    save_network(tmp_path / "mine.safetensors", create("fastflownet"))
    (tmp_path / "mine.pth").write_bytes(b"no matter what")
    unfold(page, "Your own weights", "weights")
    drop(page, str(tmp_path / "mine.pth"), "weights")
    wait_for_message(page, "mine.pth is not a .safetensors file")
    drop(page, str(tmp_path / "mine.safetensors"), "weights")
    wait_for_message(page, "fastflownet, mine: chosen")
    show_flow(page, images[:2])
    assert page.locator("#viewer tbody td").first.inner_text() == "fastflownet, mine"


@pytest.mark.parametrize(
    ("name", "sentence"),
    [
        ("notes.txt", "notes.txt is neither a video nor an image; drop a video"),
        ("text.mp4", "text.mp4 cannot be opened as a video"),
        ("one.png", "one.png is a single frame"),
        ("huge.mp4", "huge.mp4 has 2000 MB, and this page takes up to 500 MB"),
    ],
)
def test_errors_are_sentences_on_the_page(page, tmp_path, name, sentence):
    path = tmp_path / name
    if name == "huge.mp4":
        with path.open("wb") as file:
            file.truncate(2 * 10**9)
    elif name == "one.png":
        write_image(path, np.zeros((20, 30, 3), np.uint8))
    else:
        path.write_text("some notes")
    drop(page, str(path))
    assert wait_for_message(page, sentence).startswith(sentence)


def saved_motion(page, folder: Path) -> np.ndarray:
    return moved_by(read_flow(save(page, "Flow (.flo)", folder))[0])


def test_a_refused_file_leaves_the_input_and_the_result(page, images, tmp_path):
    show_flow(page, images[:2])
    write_image(tmp_path / "odd.png", np.zeros((20, 3000, 3), np.uint8))
    (tmp_path / "odd.txt").write_text("some notes")
    (tmp_path / "torn.png").write_bytes(Path(images[1]).read_bytes()[:500])
    for files, sentence in (
        ([tmp_path / "odd.txt"], "is neither a video nor an image"),
        ([images[0], tmp_path / "odd.png"], "differ in size (144x96 and 3000x20)"),
        ([images[0], tmp_path / "torn.png"], "torn.png cannot be read"),
        ([write_with_sound(tmp_path / "sound.mp4", None)], "sound.mp4"),
    ):
        drop(page, files)
        wait_for_message(page, sentence)
        assert page.locator("#names p").all_inner_texts() == ["Frame 1: frame0.png", "Frame 2: frame1.png"]
        assert saved_motion(page, tmp_path) == pytest.approx(SHIFT, abs=0.2)
    page.click("#start")
    wait_for_message(page, "1 pair(s) in")


def test_a_refused_run_leaves_the_result_and_a_new_input_starts_afresh(page, images, tmp_path):
    show_flow(page, images)
    unfold(page, "Frames and size", "first")
    page.fill("#first input", "3")
    page.click("#start")
    wait_for_message(page, "First frame")
    assert saved_motion(page, tmp_path) == pytest.approx(SHIFT, abs=0.2)
    drop(page, images[:2])
    page.wait_for_selector("#viewer .nothing")
    assert page.locator("#viewer .picture").count() == 0
    page.click("#start")
    wait_for_message(page, "1 pair(s) in")
    assert saved_motion(page, tmp_path) == pytest.approx(SHIFT, abs=0.2)


def test_a_new_input_ends_the_run_of_the_one_before(page, images, tmp_path):
    drop(page, str(encode(tmp_path / "clip.mp4", [counted(number, 256, 512) for number in range(60)])))
    wait_for_message(page, "60 frames of")
    page.click("#start")
    page.wait_for_selector("#viewer .picture")
    drop(page, images[:2])
    page.wait_for_selector("#names :text('frame1.png')")
    page.wait_for_timeout(3000)
    assert page.locator("#viewer .picture").count() == 0 and "2 frames of" in page.inner_text("#message")


def start_long_run(page, folder: Path) -> None:
    choose(page, "network", "fastflownet")
    drop(page, str(encode(folder / "clip.mp4", [counted(number, 256, 512) for number in range(60)])))
    wait_for_message(page, "60 frames of")
    page.click("#start")
    page.wait_for_selector("#viewer .picture")


def test_a_refusal_stays_while_a_run_goes_on(page, tmp_path):
    start_long_run(page, tmp_path)
    (tmp_path / "notes.txt").write_text("some notes")
    drop(page, str(tmp_path / "notes.txt"))
    then = wait_for_message(page, "is neither a video")
    page.wait_for_function("then => document.querySelector('#message').innerText !== then", arg=then)
    assert page.inner_text("#message").startswith("notes.txt is neither")
    page.click("#stop")


@pytest.mark.parametrize("is_early", [False, True], ids=["once they are there", "while they are sent"])
def test_a_press_just_after_new_files_shows_their_flow(page, images, tmp_path, is_early):
    start_long_run(page, tmp_path)
    held = []
    if is_early:
        page.route("**/gradio_api/upload?*", lambda route: held.append(route))
    drop(page, images[:2])
    if not is_early:
        page.wait_for_selector("#names :text('frame1.png')")
    page.click("#start")
    while is_early and not held:
        page.wait_for_timeout(50)
    for route in held:
        route.continue_()
    wait_for_message(page, "1 pair(s) in")
    page.wait_for_timeout(3000)  # an early press may count twice, and the second result replaces the first
    assert saved_motion(page, tmp_path) == pytest.approx(SHIFT, abs=0.3)


def test_an_image_of_another_size_becomes_frame_1(page, images, tmp_path):
    write_image(tmp_path / "odd.png", np.zeros((20, 30, 3), np.uint8))
    steps = (tmp_path / "odd.png", "single frame"), (images[0], "frame0.png is frame 1"), (images[1], "2 frames of")
    for file, words in steps:
        drop(page, str(file))
        wait_for_message(page, words)
    assert page.locator("#names p").all_inner_texts() == ["Frame 1: frame0.png", "Frame 2: frame1.png"]


def test_a_phone_shows_every_figure_of_the_table(page, images):
    page.set_viewport_size({"width": 390, "height": 750})
    choose(page, "other", "fastflownet")
    show_flow(page, images[:2])
    page.locator("#viewer .picture").first.click()
    page.wait_for_selector("#viewer .label")
    boxes = [cell.bounding_box() for cell in page.locator("#viewer tbody td").all()]
    assert len(boxes) == 18 and all(0 <= box["x"] < box["x"] + box["width"] <= 390 for box in boxes)


def test_a_brought_result_gives_the_flow_of_its_preset(page, images, tmp_path):
    save_network(file := tmp_path / "mine.safetensors", in_preset(load("fastflownet", "older"), TrainedFor("fast")))
    unfold(page, "Your own weights", "weights")
    drop(page, str(file), "weights")
    wait_for_message(page, "It runs in its preset fast")
    show_flow(page, images[:2])
    assert main(["predict", *images[:2], "--checkpoint", str(file), "-o", str(tmp_path / "out")]) == 0
    expected = read_flow(next(tmp_path.glob("out/flow/*.flo")))[0]
    np.testing.assert_allclose(read_flow(save(page, "Flow (.flo)", tmp_path))[0], expected, atol=1e-4)


def test_a_result_that_is_gone_is_not_saved_as_an_error_text(page, images):
    show_flow(page, images[:2])
    link, downloads = page.locator("#viewer a.button", has_text="Flow (.flo)"), []
    page.on("download", lambda download: downloads.append(download))
    Path(link.get_attribute("href").partition("file=")[2]).unlink()
    link.click()
    page.wait_for_selector("#viewer .lost:text('no longer has this result')")
    assert downloads == []


def test_any_name_stays_text_and_its_flow_is_saved(page, images, tmp_path):
    names = ["1 take #1 50%25 [a](b) &amp; 流.png", "2.png"]
    show_flow(page, [shutil.copy(image, tmp_path / name) for image, name in zip(images, names, strict=False)])
    assert f"Frame 1: {names[0]}" in page.inner_text("#names")
    assert names[0].removesuffix(".png") in page.inner_text("#viewer figcaption")
    assert saved_motion(page, tmp_path) == pytest.approx(SHIFT, abs=0.2)
    with (large := tmp_path / f"{MARKUP}.mp4").open("wb") as file:  # Gradio takes signs out of an uploaded name
        file.truncate(2 * 10**9)
    drop(page, str(large))
    assert wait_for_message(page, "has 2000 MB").startswith(large.name)


def test_a_second_drop_is_taken(page, images):
    drag(page, "#files button:has(input[type=file])", images)
    wait_for_message(page, "4 frames of")
    drag(page, "#files button:has(input[type=file])", images[3:])
    wait_for_message(page, "frame3.png is a single frame")
    drag(page, "#files button:has(input[type=file])", images[:1])
    wait_for_message(page, "2 frames of")
    assert page.locator("#names p").all_inner_texts() == ["Frame 1: frame3.png", "Frame 2: frame0.png"]


def test_two_images_are_named_and_can_be_swapped(page, tmp_path):
    show_flow(page, write_before_and_after(tmp_path, SHIFT))
    assert page.locator("#names p").all_inner_texts() == ["Frame 1: after.png", "Frame 2: before.png"]
    assert -saved_motion(page, tmp_path) == pytest.approx(SHIFT, abs=0.2)
    page.click("#swap")
    page.wait_for_selector("#viewer figcaption :text('before → after')")
    assert page.locator("#names p").all_inner_texts() == ["Frame 1: before.png", "Frame 2: after.png"]
    assert saved_motion(page, tmp_path) == pytest.approx(SHIFT, abs=0.2)


def test_a_result_says_that_its_video_was_cut_short_and_shrunk(page, tmp_path):
    video = encode(tmp_path / "clip.mp4", [counted(number, 64, 1024) for number in range(62)])
    drop(page, str(video))
    wait_for_message(page, "62 frames of")
    page.click("#start")
    notes = page.inner_text("#viewer .notes")
    assert "Only frames 0 to 59 of 62 are taken" in notes and "shrunk from 1024×64 to 512×32" in notes
    wait_for_message(page, "59 pair(s) in")


def test_the_synthetic_scene_is_shown_at_once(page):
    page.click("#sample")
    wait_for_message(page, "7 pair(s) in")
    assert page.locator("#names p").all_inner_texts() == ["First: scene_00.png", "Last: scene_07.png"]


def test_showing_nothing_says_what_to_do(page):
    page.click("#start")
    wait_for_message(page, "drop a video, or two or more images")


def status(url: str, **headers: str) -> int:
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=60) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code


def test_the_server_gives_nothing_outside_its_folder(address):
    assert status(address) == 200
    assert status(f"{address}gradio_api/file={Path(__file__).resolve()}") == 403
    assert status(f"{address}gradio_api/file=/etc/hostname") == 403
    assert status(f"{address}gradio_api/file=https://example.org") == 403
    assert status(address, Host="elsewhere.example") == 403
