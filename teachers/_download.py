"""Fetch a file once into torch.hub's folder. torch.hub's own download has no timeout, and hangs without a network."""

import hashlib
import logging
from concurrent.futures import Future
from http.client import HTTPException, HTTPResponse
from pathlib import Path
from threading import Thread
from urllib.request import urlopen
from uuid import uuid4

import torch
from tqdm import tqdm

from mdflow.errors import InputError
from mdflow.system.storage import _replace

ANSWER_SECONDS, STALL_SECONDS = 6.0, 15.0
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
        store(path, verified(url, checksum, path))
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
        content = download(url)
    except (OSError, HTTPException) as error:
        raise InputError(f"Cannot download {url} ({getattr(error, 'reason', error)}). {remedy}") from error
    if not has_checksum(content, checksum):
        raise InputError(f"The {len(content)} bytes from {url} do not have the published checksum. {remedy}")
    return content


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
                    raise HTTPException("the answer is too long")
    if total and len(content) < total:
        raise HTTPException(f"the connection ended after {len(content)} of {total} bytes")
    return bytes(content)


def connect(url: str) -> HTTPResponse:
    """urlopen in a thread, since its timeout does not cover the name's lookup, and starts anew for each IP address."""
    answer: Future[HTTPResponse] = Future()

    def ask() -> None:
        try:
            answer.set_result(urlopen(url, timeout=STALL_SECONDS))
        except Exception as error:  # raised again in the caller's thread
            answer.set_exception(error)

    thread = Thread(target=ask, daemon=True)
    thread.start()
    thread.join(ANSWER_SECONDS)
    if not answer.done():
        raise TimeoutError(f"no answer in {ANSWER_SECONDS:g} seconds")
    return answer.result()


def store(path: Path, content: bytes) -> None:
    """Write all of a file or nothing, also if the processes of a training do so at once."""
    partial = path.with_name(f"{path.name}.{uuid4().hex}.partial")
    try:
        partial.write_bytes(content)
        _replace(partial, path)
    finally:
        partial.unlink(missing_ok=True)
