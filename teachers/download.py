"""Fetch a file once into torch.hub's folder. torch.hub's own download has no timeout, and hangs without a network."""

import hashlib
import logging
import time
from concurrent.futures import Future
from http.client import HTTPConnection, HTTPException, HTTPResponse
from pathlib import Path
from ssl import SSLEOFError
from threading import Thread
from typing import Any
from urllib.error import HTTPError, URLError
from urllib.request import HTTPHandler, HTTPSHandler, Request, build_opener

import torch
from tqdm import tqdm

from mdflow.errors import InputError
from mdflow.system.storage import write_whole

CONNECT_SECONDS, ANSWER_SECONDS, STALL_SECONDS = 6.0, 60.0, 60.0
PAUSES = 1.0, 3.0  # seconds before the second and the third try
MOST_BYTES = 2**28

log = logging.getLogger(__name__)


def fetch(url: str, checksum: str) -> Path:
    """The cached file, which is downloaded unless it is there and has the checksum; InputError if that fails."""
    path = Path(torch.hub.get_dir(), "checkpoints", url.rpartition("/")[2])
    try:
        if path.is_file():
            if has_checksum(path.read_bytes(), checksum):
                return path
            log.warning("'%s' does not have the published checksum, so it is downloaded again.", path)
        path.parent.mkdir(parents=True, exist_ok=True)
        write_whole(path, verified(url, checksum, path))
    except OSError as error:
        raise InputError(
            f"Cannot keep the weights in '{path}': {error.strerror or error}; set TORCH_HOME to another folder."
        ) from error
    return path


def has_checksum(content: bytes, checksum: str) -> bool:
    """`checksum` is "sha256:" with the hash's first digits, or "git:" with the id of the blob."""
    kind, _, digits = checksum.partition(":")
    found = hashlib.sha1(b"blob %d\0" % len(content) + content) if kind == "git" else hashlib.sha256(content)
    return found.hexdigest().startswith(digits)


def verified(url: str, checksum: str, path: Path) -> bytes:
    """The content at an address; InputError that tells how to get it by hand."""
    remedy = f"Try again, or download it elsewhere and save it as '{path}'."
    try:
        content = with_retries(url)
    except (OSError, HTTPException) as error:
        raise InputError(f"Cannot download {url} ({getattr(error, 'reason', error)}). {remedy}") from error
    if not has_checksum(content, checksum):
        raise InputError(f"The {len(content)} bytes from {url} do not have the published checksum. {remedy}")
    return content


def with_retries(url: str) -> bytes:
    """The content at an address, asked for again after a fault that may pass."""
    for pause in PAUSES:
        try:
            return download(url)
        except (OSError, HTTPException) as error:
            if not may_pass(error):
                raise
            log.warning("The download of %s failed (%s), and is tried again.", url, getattr(error, "reason", error))
            time.sleep(pause)
    return download(url)


def may_pass(error: Exception) -> bool:
    """Whether the host was reached, and did not refuse for good."""
    if isinstance(error, HTTPError):
        return error.code >= 500 or error.code in (408, 429)
    broken = ConnectionResetError, BrokenPipeError, SSLEOFError, TimeoutError
    return not isinstance(error, URLError) or isinstance(error.reason, broken)


def download(url: str) -> bytes:
    """The content at an address, with a progress bar."""
    content = bytearray()
    with connect(url) as response:
        total = response.length
        with tqdm(desc=url.rpartition("/")[2], total=total, unit="B", unit_scale=True) as progress:
            while chunk := response.read(2**16):
                content += chunk
                progress.update(len(chunk))
                if len(content) > MOST_BYTES:
                    raise URLError("the answer is too long")
    if total and len(content) < total:
        raise HTTPException(f"the connection ended after {len(content)} of {total} bytes")
    return bytes(content)


class Watched(HTTPSHandler, HTTPHandler):
    """Opens addresses as urlopen does, and tells a slow host from an unreachable one."""

    def __init__(self) -> None:
        super().__init__()
        self.connections: list[HTTPConnection] = []
        self.answered = False

    def do_open(self, http_class: Any, req: Request, **options: Any) -> HTTPResponse:
        """One request, of several if it is redirected."""

        def kept(*arguments: Any, **named: Any) -> HTTPConnection:
            self.connections.append(http_class(*arguments, **named))
            return self.connections[-1]

        response = super().do_open(kept, req, **options)
        self.answered = True
        return response

    def is_reached(self) -> bool:
        """Whether the host, or its proxy, has accepted a connection."""
        return any(one.sock for one in self.connections) or self.answered


def connect(url: str) -> HTTPResponse:
    """urlopen in a thread, since its timeout does not cover the name's lookup, and starts anew for each IP address."""
    answer: Future[HTTPResponse] = Future()
    host = Watched()

    def ask() -> None:
        try:
            answer.set_result(build_opener(host).open(url, timeout=STALL_SECONDS))
        except Exception as error:  # raised again in the caller's thread
            answer.set_exception(error)

    thread = Thread(target=ask, daemon=True)
    thread.start()
    thread.join(min(CONNECT_SECONDS, ANSWER_SECONDS))
    if not host.is_reached() and not answer.done():
        raise URLError(f"no connection in {CONNECT_SECONDS:g} seconds")
    thread.join(max(ANSWER_SECONDS - CONNECT_SECONDS, 0))
    if not answer.done():
        raise TimeoutError(f"no answer in {ANSWER_SECONDS:g} seconds")
    return answer.result()
