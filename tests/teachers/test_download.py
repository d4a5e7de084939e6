"""`published`, with a server on the loopback in place of every real address."""

import hashlib
import io
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import cv2
import numpy as np
import pytest
import torch

from mdflow import Predictor
from mdflow.commands import main
from mdflow.errors import InputError
from mdflow.networks import create
from teachers import download as _download
from teachers import load, published_weights

PEER = Path(__file__).parents[3] / "shared" / "data" / "peers" / "raft-small.pth"
SCENE = cv2.resize(np.random.default_rng(0).integers(0, 256, (24, 24, 3), np.uint8), (132, 128))
PAIR = SCENE[:, 4:], SCENE[:, :-4]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        server = self.server
        server.asked.append(self.path)
        if server.faults:
            server.fault = server.faults.pop(0)
        server.ended.wait(server.delay)
        if server.fault == "dropped":
            return
        if server.fault == "silent":
            server.ended.wait()
            return
        content = b"<html>Log in</html>" if server.fault == "portal" else server.content
        self.send_response({"gone": 404, "busy": 503}.get(server.fault, 200))
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content[:1000] if server.fault else content)
        if server.fault == "stalled":
            server.ended.wait()


def publish(monkeypatch, port, content):
    """Point all published weights at this port and this content."""
    checksum = f"sha256:{hashlib.sha256(content).hexdigest()[:8]}"
    for known in published_weights.WEIGHTS.values():
        for name, weights in known.items():
            url = f"http://127.0.0.1:{port}/{Path(weights.url).name}"
            monkeypatch.setitem(known, name, weights._replace(url=url, checksum=checksum))


@pytest.fixture(autouse=True)
def server(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("TORCH_HOME", str(tmp_path))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    monkeypatch.setattr(_download, "PAUSES", (0, 0))
    torch.manual_seed(0)
    torch.save(dict(create("fastflownet").state_dict()), file := io.BytesIO())
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.content, server.asked, server.fault, server.ended = file.getvalue(), [], None, threading.Event()
        server.faults, server.delay = [], 0
        server.cache = tmp_path / "hub" / "checkpoints"
        publish(monkeypatch, server.server_port, server.content)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.ended.set()
        server.shutdown()


def test_weights_are_fetched_once_with_progress_and_licence(server, capsys, caplog):
    for checkpoint in ("published:kitti", Path("published:KITTI")):
        network = load("fastflownet", checkpoint)
    assert server.asked == ["/fastflownet_kitti.pth"]
    assert [file.name for file in server.cache.iterdir()] == ["fastflownet_kitti.pth"]
    assert (network.normalize, network.activate_costs, network._trained_on) == (False, False, ())
    assert "100%" in capsys.readouterr().err
    assert "Licence: MIT" in caplog.text


def test_mdflows_chairs_is_told_from_its_namesake_by_the_checksum():
    assert load("fastflownet", "published:chairs").preprocessing == "centred"


@pytest.mark.parametrize(
    "flags", ["--network fastflownet=published", "--checkpoint published", "--speed fast --checkpoint published"]
)
def test_predict_takes_them(server, flags):
    for name, image in zip(("1.png", "2.png"), PAIR, strict=True):
        cv2.imwrite(name, image)
    assert main(f"predict 1.png 2.png -o own {flags.replace('published', 'shipped')}".split()) == 0
    assert not server.asked
    assert main(f"predict 1.png 2.png -o theirs {flags}".split()) == 0
    assert server.asked == ["/fastflownet_gtav.pth"]


@pytest.mark.skipif(not PEER.exists(), reason="needs the published RAFT (small)")
@pytest.mark.parametrize("name", ["raft_small", "torchvision:raft_small"])
def test_a_published_raft_finds_a_pan(server, monkeypatch, name):
    server.content = PEER.read_bytes()
    publish(monkeypatch, server.server_port, server.content)
    assert np.linalg.norm(Predictor(load(name, "published"))(*PAIR) - (4, 0), axis=2).mean() < 0.5


@pytest.mark.parametrize(
    ("fault", "said"),
    [
        ("gone", "Not Found"),
        ("cut", "after 1000 of"),
        ("portal", "checksum"),
        ("silent", "no answer"),
        ("stalled", "timed out"),
    ],
)
def test_a_failed_download_names_address_and_place_and_leaves_nothing(server, monkeypatch, fault, said):
    server.fault = fault
    if limit := {"silent": "ANSWER_SECONDS", "stalled": "STALL_SECONDS"}.get(fault):
        monkeypatch.setattr(_download, limit, 0.3)
    with pytest.raises(InputError, match=rf"http://\S+gtav\.pth .*{said}.*save it as .*checkpoints.fastflownet_gtav"):
        load("fastflownet", "published")
    assert not list(server.cache.iterdir())
    assert len(server.asked) == (1 if fault in ("gone", "portal") else 3)


@pytest.mark.parametrize("fault", ["busy", "cut", "dropped"])
def test_a_fault_that_passes_costs_another_try(server, fault):
    server.faults = [fault, fault, None]
    assert published_weights.weights_of("fastflownet", "published").fetch().read_bytes() == server.content


def test_a_slow_host_is_waited_for_and_an_unreachable_one_is_not(server, monkeypatch):
    monkeypatch.setattr(_download, "CONNECT_SECONDS", 1)
    server.delay, weights, tries = 1.5, published_weights.weights_of("fastflownet", "published"), []
    weights.fetch().unlink()
    assert len(server.asked) == 1

    def never(*address):
        tries.append(address)
        server.ended.wait()
        raise TimeoutError

    monkeypatch.setattr(socket, "create_connection", never)
    with pytest.raises(InputError, match="no connection in 1 seconds"):
        weights.fetch()
    assert len(tries) == 1


def test_offline_it_ends_at_once_and_takes_a_file_that_was_put_there(server, monkeypatch):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        publish(monkeypatch, closed.getsockname()[1], server.content)
        start = time.monotonic()
        with pytest.raises(InputError, match="Cannot download") as error:
            load("fastflownet", "published")
        assert time.monotonic() - start < 10
        Path(str(error.value).split("'")[-2]).write_bytes(server.content)
        assert not load("fastflownet", "published").normalize


def test_a_damaged_copy_is_replaced_also_by_several_at_once(server):
    weights = published_weights.weights_of("fastflownet", "published")
    weights.fetch().write_bytes(server.content[:99])
    with ThreadPoolExecutor(4) as pool:
        assert all(pool.map(lambda _: weights.fetch().read_bytes() == server.content, range(4)))
    assert len(list(server.cache.iterdir())) == 1


def test_a_folder_that_cannot_be_made_is_explained(server):
    server.cache.parent.touch()
    with pytest.raises(InputError, match="set TORCH_HOME"):
        load("fastflownet", "published")


def test_nothing_is_fetched_for_a_wrong_name_or_a_file_of_that_name(server):
    with pytest.raises(InputError, match="did you mean 'kitti'"):
        load("fastflownet", "published:kiti")
    with pytest.raises(InputError, match="pwcnet, not for 'gma'"):
        load("gma", "published")
    Path("published").write_bytes(server.content)
    load("fastflownet", "published")
    assert not server.asked


def test_a_blob_has_the_id_that_git_gives_it():
    checksum = "git:ce013625030ba8dba906f756967f9e9ca394464a"  # echo hello | git hash-object --stdin
    assert _download.has_checksum(b"hello\n", checksum)
    assert not _download.has_checksum(b"hello", checksum)
