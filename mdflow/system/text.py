"""Text files as people's editors and shells save them, and people's text in tables and commands."""

import codecs
import re
import shlex
import subprocess
import sys
from pathlib import Path

from mdflow.errors import InputError


def decoded(content: bytes, path: Path | str) -> str:
    """The text of a file in UTF-8, or in UTF-16 as Windows PowerShell writes it; never in the system's own encoding.

    `path` is for the error's sentence. Raises InputError for another encoding.
    """
    encoding = "utf-8-sig"
    if content.startswith((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE)):
        encoding = "utf-32"
    elif content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        encoding = "utf-16"
    elif content[:2].count(0) == 1:  # a Latin letter in UTF-16 without its mark
        encoding = "utf-16-le" if content[0] else "utf-16-be"
    try:
        return content.decode(encoding).replace("\ufeff", "")  # files that were joined have a mark each
    except UnicodeDecodeError as error:
        raise InputError(f"'{path}' is not UTF-8 text; save it as UTF-8.") from error


def printable(text: str) -> str:
    """A text for one line of a terminal, with line breaks, control signs and bytes that are no UTF-8 as escapes."""
    return re.sub(r"[\x00-\x1f\x7f-\x9f\ud800-\udfff]", lambda sign: ascii(sign[0])[1:-1], text)


def as_cell(text: str) -> str:
    """A text for a CSV file. An apostrophe keeps a spreadsheet from running it as a formula; numbers need none."""
    is_formula = text.lstrip().startswith(("=", "+", "-", "@")) and not re.fullmatch(r"[-+]?[\d.]*", text)
    return f"'{text}" if is_formula else text


def quoted(word: Path | str) -> str:
    """A path or another word as it can be pasted into a command, where it is not taken for a flag."""
    text = f"./{word}" if str(word).startswith("-") else str(word)
    return subprocess.list2cmdline([text]) if sys.platform == "win32" else shlex.quote(text)


def read_text(path: Path) -> str:
    """The text of a file that a person may have saved; InputError when it cannot be read."""
    try:
        return decoded(path.read_bytes(), path)
    except OSError as error:
        raise InputError(f"{path} cannot be read: {error.strerror or error}.") from error
