"""Pieces of large files, on a disk or behind a URL: only what is asked for is read."""

import http.client
import os
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit, urlunsplit

from mdflow.data.decoding.pixels import read_bytes
from mdflow.errors import InputError

TRIES, PAUSE, PATIENCE = 4, 0.5, 60.0  # of a server: seconds, the pause doubles each time


def is_url(source: str) -> bool:
    """Whether a source is read over HTTP."""
    return source.startswith(("http://", "https://"))


def beside(source: str, suffix: str) -> str:
    """The source with `suffix` behind its path; the query of a signed URL stays behind that."""
    if not is_url(source):
        return source + suffix
    parts = urlsplit(source)
    return urlunsplit(parts._replace(path=parts.path + suffix))


def without_query(source: str) -> str:
    """The source as messages and names may show it: the query of a signed URL is a key."""
    return urlunsplit(urlsplit(source)._replace(query="", fragment="")) if is_url(source) else source


def read_range(source: str, start: int, size: int) -> bytes:
    """`size` bytes from `start` on of a path or an http(s) URL; InputError when they are not there."""
    if is_url(source):
        return fetch(source, start, size)
    try:
        with Path(source).open("rb") as file:
            if start + size > file.seek(0, os.SEEK_END):
                raise InputError(f"{source} is shorter than its index says; copy it again or delete its index.")
            file.seek(start)
            return file.read(size)
    except OSError as error:
        raise InputError(f"{source} cannot be read: {error.strerror or error}.") from error


def fetch(url: str, start: int, size: int) -> bytes:
    """A piece of what a server has, asked for again when the line breaks; InputError when it does not come."""
    request = urllib.request.Request(url, headers={"Range": f"bytes={start}-{start + size - 1}"})

    def read() -> bytes:
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            if answer.status != 206:
                raise InputError(
                    f"{without_query(url)} cannot be read in parts; the server must support range requests."
                )
            content = answer.read(size)
        if len(content) < size:
            raise http.client.IncompleteRead(content, size - len(content))
        return content

    return patiently(read, url)


def whole(source: str) -> bytes:
    """A small file or document at once."""

    def read() -> bytes:
        with urllib.request.urlopen(source, timeout=PATIENCE) as answer:
            return answer.read()

    return patiently(read, source) if is_url(source) else read_bytes(Path(source))


def patiently(read: Callable[[], bytes], url: str) -> bytes:
    """What `read` gives, tried again when the line breaks; InputError when it always does."""
    for attempt in range(TRIES):
        try:
            return read()
        except (OSError, http.client.HTTPException) as error:
            trouble = str(error)
        time.sleep(PAUSE * 2**attempt)
    raise InputError(f"{without_query(url)} cannot be read: {trouble}; tried {TRIES} times.")
