"""The page for any web server: what it is made of, and in a browser the flow that the network gives."""

import functools
import http.server
import importlib.util
import json
import shlex
import shutil
import socket
import subprocess
import threading
import time
from contextlib import contextmanager
from fractions import Fraction
from pathlib import Path

import av
import numpy as np
import pytest
from programs import program

from mdflow.commands import main
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.io import read_flow, write_image
from mdflow.demo_page import static_page
from mdflow.demo_page.static_page import RUNTIME, write_page
from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor

SIZE = (72, 104)  # as in tests/examples/test_cpp.py, which shares the export
BROWSER = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
MISSING = [] if importlib.util.find_spec("playwright") else ["playwright"]
MISSING += [] if BROWSER else ["Chromium"]
STATIC = Path(static_page.__file__).with_name("static")
NGINX = """daemon off; master_process off; pid nginx.pid; events {{}}
http {{ include /etc/nginx/mime.types; default_type application/octet-stream; access_log off; {temporary}
server {{ listen 127.0.0.1:{port}; root "{root}"; }} }}"""
PAIRS = """async ([name, moments]) => {
  const { open } = await import("./frames.js");
  const film = await open([new File([await (await fetch(name)).blob()], name, { type: "video/mp4" })]);
  const number = (canvas) => Math.round(canvas.getContext("2d").getImageData(9, 9, 1, 1).data[1] / 20);
  return Promise.all(moments.map(async (moment) => (await film.pair(moment ?? film.duration)).map(number)));
}"""


@pytest.fixture(scope="module")
def browser():
    if MISSING:
        pytest.skip(f"not installed: {', '.join(MISSING)}")
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright, playwright.chromium.launch(executable_path=BROWSER) as browser:
        yield browser


@contextmanager
def by_python(folder):
    """The address of a folder that Python's own server hands out."""
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()


@contextmanager
def by_nginx(folder):
    """The same of nginx, with the types of files that it comes with."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    settings = folder.with_name("nginx.conf")
    settings.write_text(NGINX.format(port=port, root=folder, temporary="".join(f"{one}_temp_path .;" for one in kinds)))
    with subprocess.Popen([program("nginx"), "-e", "stderr", "-p", folder.parent, "-c", settings]) as server:
        try:
            while server.poll() is None and not folder.with_name("nginx.pid").exists():  # written once it listens
                time.sleep(0.02)
            yield f"http://127.0.0.1:{port}/"
        finally:
            server.terminate()


@pytest.fixture
def runtime(tmp_path):
    """A folder that looks like ONNX Runtime's package."""
    folder = tmp_path / "package" / "dist"
    folder.mkdir(parents=True)
    for name in RUNTIME:
        (folder / name).write_text(name)
    return tmp_path / "package"


def test_a_page_has_its_networks_and_the_runtime(tmp_path, runtime, ladderflow_to_export):
    names = ["<b>light</b>", "other"]
    write_page(tmp_path / "page", dict.fromkeys(names, ladderflow_to_export), SIZE, runtime, {}, {})
    listed = json.loads((tmp_path / "page" / "networks.json").read_text())
    assert [one["name"] for one in listed] == names
    assert all((tmp_path / "page" / one["file"]).stat().st_size > 10**5 for one in listed)
    written = {path.name for path in (tmp_path / "page").iterdir()}
    assert {"index.html", "page.js", "page.css", *(name.replace(".mjs", ".js") for name in RUNTIME)} <= written


def test_a_runtime_that_lacks_a_file_is_refused(tmp_path, runtime):
    (runtime / "dist" / RUNTIME[1]).unlink()
    with pytest.raises(InputError, match=f"has no {RUNTIME[1]}"):
        static_page.copy_runtime(tmp_path, runtime)


def test_without_npm_there_is_a_way_out(tmp_path, monkeypatch):
    monkeypatch.setattr(static_page.shutil, "which", lambda name: None)
    with pytest.raises(InputError, match=r"install Node\.js, or give an unpacked onnxruntime-web package by --runtime"):
        static_page.copy_runtime(tmp_path, None)


def test_a_folder_with_something_in_it_is_not_written_into(tmp_path, capsys):
    (tmp_path / "mine.txt").write_text("mine")
    assert main(["demo", "--static", str(tmp_path)]) == 2
    assert "--overwrite" in capsys.readouterr().err


def test_the_printed_server_command_can_be_pasted_and_serves_this_machine_alone(tmp_path, capsys):
    folder = tmp_path / "Ann's page; $1"
    assert main(["demo", "--static", str(folder), "--speed", "fast"]) == 0
    command = shlex.split(capsys.readouterr().out.partition("Try it: ")[2])
    assert command == ["python", "-m", "http.server", "--bind", "127.0.0.1", "-d", str(folder)]


def test_a_page_may_have_networks_and_speeds(tmp_path, runtime, monkeypatch):
    monkeypatch.setattr(static_page, "to_onnx", lambda network, size: None)
    monkeypatch.setattr(static_page, "write_model", lambda model, path: None)
    flags = ["--speed", "best", "--network", "ladderflow", "--runtime", str(runtime)]
    assert main(["demo", "--static", str(tmp_path / "page"), *flags]) == 0
    listed = json.loads((tmp_path / "page" / "networks.json").read_text())
    assert [one.get("preset") or one["file"] for one in listed] == ["network1.onnx", "best"]
    assert {"mdflow.wasm", RUNTIME[2]} <= {path.name for path in (tmp_path / "page").iterdir()}


@pytest.mark.parametrize(
    ("rate", "ticks"),
    [
        (24, range(8)),
        (Fraction(30000, 1001), range(8)),
        (120, range(8)),
        (1, range(8)),
        (30, (0, 1, 2, 7, 8, 9, 10, 11)),
    ],
)
def test_a_films_pair_is_of_neighbours_at_any_rate(browser, tmp_path, rate, ticks):
    shutil.copytree(STATIC, tmp_path, dirs_exist_ok=True)
    with av.open(str(tmp_path / "film.mp4"), "w") as container:
        stream = container.add_stream("libx264", rate, {"bf": "0"}, width=32, height=32)
        for number, tick in enumerate(ticks):
            frame = av.VideoFrame.from_ndarray(np.full((32, 32, 3), 20 * number, np.uint8))
            frame.pts, frame.time_base = tick, 1 / Fraction(rate)
            container.mux(stream.encode(frame))
        container.mux(stream.encode())
    with by_python(tmp_path) as address, browser.new_page() as page:
        page.goto(address)
        pairs = page.evaluate(PAIRS, ["film.mp4", [0, float(2.6 / rate), None]])
    assert pairs == [[0, 1], [2, 3], [6, 7]]


def test_a_page_that_cannot_start_says_so(browser):
    with by_python(STATIC) as address, browser.new_page() as page:
        for where, remedy in ((address, "must have all files"), ((STATIC / "index.html").as_uri(), "a web server")):
            page.goto(where)
            assert remedy in page.inner_text("#status.wrong")


def test_the_browser_gives_the_flow_of_the_network(browser, tmp_path, ladderflow_to_export):
    program("npm")
    served = by_nginx if Path("/etc/nginx/mime.types").exists() else by_python
    network = ladderflow_to_export
    write_page(tmp_path / "page", {"light": network}, SIZE, None, {}, {})
    pair = Synthetic(1, SIZE, (2, 4), texture_count=4)[0]
    for name, image in (("a", pair.image1), ("b", pair.image2)):
        write_image(tmp_path / f"{name}.png", image)
    asked, errors = [], []
    with served(tmp_path / "page") as address, browser.new_page() as page:
        page.set_default_timeout(120_000)
        page.on("request", lambda request: asked.append(request.url))
        page.on("pageerror", lambda error: errors.append(error))
        page.goto(address)
        page.wait_for_selector("body[data-ready]")
        page.set_input_files("#files", [tmp_path / "a.png"])
        page.wait_for_selector("#status.wrong")
        assert "Expected two images or one video, got 1 file." in page.inner_text("#status")
        page.set_input_files("#files", [tmp_path / "b.png", tmp_path / "a.png"])
        page.wait_for_selector("body[data-done]")
        assert "light: " in page.inner_text("#status")
        with page.expect_download() as download:
            page.click("#flo")
        download.value.save_as(tmp_path / "web.flo")
    assert errors == []
    assert [url for url in asked if not url.startswith((address, "data:", "blob:"))] == []
    flow, _ = read_flow(tmp_path / "web.flo")
    expected = Predictor(network)(pair.image1, pair.image2)
    np.testing.assert_allclose(flow, expected, atol=1e-3 * np.abs(expected).max())
