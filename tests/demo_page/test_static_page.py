"""The page for any web server: what it is made of, and in a browser the flow that the network gives."""

import functools
import http.server
import importlib.util
import json
import shutil
import threading

import numpy as np
import pytest

from mdflow.commands import main
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.io import read_flow, write_image
from mdflow.demo_page import static_page
from mdflow.demo_page.static_page import RUNTIME, write_page
from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor
from mdflow.networks import create

SIZE = (64, 96)
BROWSER = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
MISSING = [] if importlib.util.find_spec("playwright") else ["playwright"]
MISSING += [name for name, found in (("Chromium", BROWSER), ("npm", shutil.which("npm"))) if not found]


@pytest.fixture
def runtime(tmp_path):
    """A folder that looks like ONNX Runtime's package."""
    folder = tmp_path / "package" / "dist"
    folder.mkdir(parents=True)
    for name in RUNTIME:
        (folder / name).write_text(name)
    return tmp_path / "package"


def test_a_page_has_its_networks_and_the_runtime(tmp_path, runtime):
    names = ["<b>light</b>", "other"]
    write_page(tmp_path / "page", {name: create("ladderflow").eval() for name in names}, SIZE, runtime)
    listed = json.loads((tmp_path / "page" / "networks.json").read_text())
    assert [one["name"] for one in listed] == names
    assert all((tmp_path / "page" / one["file"]).stat().st_size > 10**5 for one in listed)
    assert {"index.html", "page.js", "page.css", *RUNTIME} <= {path.name for path in (tmp_path / "page").iterdir()}


def test_a_runtime_that_lacks_a_file_is_refused(tmp_path, runtime):
    (runtime / "dist" / RUNTIME[1]).unlink()
    with pytest.raises(InputError, match=f"has no {RUNTIME[1]}"):
        write_page(tmp_path / "page", {}, SIZE, runtime)


def test_without_npm_there_is_a_way_out(tmp_path, monkeypatch):
    monkeypatch.setattr(static_page.shutil, "which", lambda name: None)
    with pytest.raises(InputError, match=r"install Node\.js, or give an unpacked onnxruntime-web package by --runtime"):
        write_page(tmp_path / "page", {}, SIZE, None)


def test_a_folder_with_something_in_it_is_not_written_into(tmp_path, capsys):
    (tmp_path / "mine.txt").write_text("mine")
    assert main(["demo", "--static", str(tmp_path)]) == 2
    assert "--overwrite" in capsys.readouterr().err


def test_the_page_has_the_networks_of_the_speeds_asked_for(tmp_path, monkeypatch):
    written = {}
    monkeypatch.setattr(static_page, "write_page", lambda folder, networks, *rest: written.update(networks))
    assert main(["demo", "--static", str(tmp_path / "page"), "--speed", "fast", "--speed", "best"]) == 0
    assert {name: network.fine_iterations for name, network in written.items()} == {
        "fastflownet, fast": 0,
        "fastflownet, best": 1,
    }


@pytest.mark.skipif(bool(MISSING), reason=f"not installed: {', '.join(MISSING)}")
def test_the_browser_gives_the_flow_of_the_network(tmp_path):
    from playwright.sync_api import sync_playwright

    network = create("ladderflow").eval()
    write_page(tmp_path / "page", {"light": network}, SIZE, None)
    pair = Synthetic(1, SIZE, (2, 4), texture_count=4)[0]
    for name, image in (("a", pair.image1), ("b", pair.image2)):
        write_image(tmp_path / f"{name}.png", image)
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path / "page")
    asked, errors = [], []
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server, sync_playwright() as playwright:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        address = f"http://127.0.0.1:{server.server_port}/"
        browser = playwright.chromium.launch(executable_path=BROWSER, args=["--no-sandbox"])
        page = browser.new_page()
        page.set_default_timeout(120_000)
        page.on("request", lambda request: asked.append(request.url))
        page.on("pageerror", lambda error: errors.append(error))
        page.goto(address)
        page.wait_for_selector("body[data-ready]")
        page.set_input_files("#files", [tmp_path / "a.png"])
        page.wait_for_selector("#status.wrong")
        assert "Expected two images or one film, got 1 file." in page.inner_text("#status")
        page.set_input_files("#files", [tmp_path / "b.png", tmp_path / "a.png"])
        page.wait_for_selector("body[data-done]")
        assert "light: " in page.inner_text("#status")
        with page.expect_download() as download:
            page.click("#flo")
        download.value.save_as(tmp_path / "web.flo")
        browser.close()
        server.shutdown()
    assert errors == []
    assert [url for url in asked if not url.startswith((address, "data:", "blob:"))] == []
    flow, _ = read_flow(tmp_path / "web.flo")
    expected = Predictor(network)(pair.image1, pair.image2)
    np.testing.assert_allclose(flow, expected, atol=1e-3 * np.abs(expected).max())
