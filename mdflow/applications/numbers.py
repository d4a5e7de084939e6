"""Numbers as spreadsheets write them: with a decimal point or comma, and with signs between the thousands."""

import math
import re
from collections.abc import Collection

from mdflow.applications.warp import LONGEST_SIDE

SPACES = re.compile(r"(?<=\d)[ '\u00a0\u202f\u2019](?=\d{3}(?!\d))")  # 1 250 and 1'250
GROUPED = {sign: re.compile(rf"[-+]?[1-9]\d{{0,2}}(\{sign}\d{{3}})+(\{other}\d*)?") for sign, other in (".,", ",.")}
"""Numbers that can be read with this sign between their thousands."""

UNCLEAR = re.compile(r"[-+]?[1-9]\d{0,2}[.,]\d{3}")
LAST_SIGN = re.compile(r"[-+\d.,]*([.,])\d+(?:[eE][-+]?\d+)?")


def decimal_sign(texts: Collection[str], delimiter: str) -> str | None:
    """The decimal sign of a table, by the positions in it; None if they leave it open, as 1,250 alone does."""
    plain = {match[1] for text in texts if not UNCLEAR.fullmatch(text) and (match := LAST_SIGN.fullmatch(text))}
    if plain:
        return plain.pop() if len(plain) == 1 else None
    unclear = {text for text in texts if UNCLEAR.fullmatch(text)}
    signs = {text[-4] for text in unclear}
    if len(signs) == 1 and any(abs(int(text[:-4])) > LONGEST_SIDE // 1000 for text in unclear):
        return signs.pop()  # no frame has 64,500 pixels a side
    # Spreadsheets that write 1.250 for 1250 divide their cells by semicolons.
    return "." if "," not in signs and delimiter != ";" else None


def number_in(text: str, decimal: str | None) -> float:
    """The number in a cell, or NaN for other text. Raises ValueError if it depends on a `decimal` sign that is open."""
    if decimal is None and UNCLEAR.fullmatch(text):
        raise ValueError(f"'{text}' can be {text[:-4]}{text[-3:]} or {text[:-4]}.{text[-3:].rstrip('0') or 0}")
    text = SPACES.sub("", text)
    for sign, grouped in GROUPED.items():
        if sign != decimal and sign in text and grouped.fullmatch(text):
            text = text.replace(sign, "")
            break
    try:
        return float(text.replace(",", "."))
    except ValueError:
        return math.nan
