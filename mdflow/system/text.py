"""Text files as people's editors and shells save them, and people's text in tables and commands."""

import locale
import re
import shlex
import subprocess
import sys
from pathlib import Path

from mdflow.errors import InputError

ENCODINGS = ["utf_8", "utf_16", "utf_16_le", "utf_16_be", "utf_32", "cp1252", locale.getencoding()]
"""Unicode, and the code pages in which Excel saves CSV: the Western one and this machine's.

Among all encodings that there are, a short table with one "°" would be taken for Japanese.
"""


def decoded(content: bytes, path: Path | str) -> str:
    """The text of a file in one of the ENCODINGS; InputError, with the `path`, for another."""
    from charset_normalizer import from_bytes

    text = from_bytes(content, cp_isolation=ENCODINGS, threshold=1, preemptive_behaviour=False).best()
    if text is None:
        raise InputError(f"'{path}' is not UTF-8 text; save it as UTF-8.")
    return str(text).replace("\ufeff", "")  # files that were joined have a mark each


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
