"""What is wrong with the bytes of a file, said by whoever reads them and made a sentence by whoever knows its name.

A file of a kind that cannot be read here is told by its first bytes, so that the sentence names the way out.
"""

import re
from pathlib import Path

from mdflow.data.limits import MOST_PIXELS, SHRINK, TOO_MANY_PIXELS
from mdflow.errors import InputError

DEFLATE_RATIO = 1032
"""Most bytes that one byte of a deflate stream can stand for (zlib's technical details)."""


class Damage(Exception):
    """What is wrong with the bytes of a file, as the middle of a sentence, and what to do about it, as its end."""

    def __init__(self, why: str, remedy: str = "leave it out or save it again") -> None:
        super().__init__(why)
        self.remedy = remedy


def check_claim(width: int, height: int, needed: float, held: float) -> tuple[int, int]:
    """The width and height; Damage if a header claims no size, more bytes than it can hold, or too many pixels."""
    claim = f"its header claims an image of {width}x{height} pixels"
    if width < 1 or height < 1:
        raise Damage(claim)
    if needed > held:
        raise Damage(f"it is truncated, or {claim}, more than the file can hold")
    if width * height > MOST_PIXELS:
        raise Damage(f"it is {width}x{height}, {TOO_MANY_PIXELS}", SHRINK)
    return width, height


def convert(ending: str) -> str:
    """The way out for pictures that other programs know."""
    return f"convert it, for example with `magick IN.{ending} OUT.png`"


DEVELOP = "develop it first, and save it as TIFF or PNG"

BOXES = {
    b"hei": ("a HEIC photo, as iPhones take them", convert("heic")),
    b"hev": ("a HEIC sequence, as iPhones take them", convert("heic")),
    b"mif": ("a HEIF photo", convert("heif")),
    b"msf": ("a HEIF sequence", convert("heif")),
    b"avi": ("an AVIF image", convert("avif")),
    b"crx": ("a camera's raw file", DEVELOP),
    b"jp2": ("a JPEG 2000 image", convert("jp2")),
}
"""By the first letters of the brand that an ISO media file has behind its "ftyp"; others are films."""

FILM = ("a video", "give it by itself, not as an image")
OTHERS = [
    (rb"\0\0\0\x0cjP  ", "a JPEG 2000 image", convert("jp2")),
    (rb"\xff\x0a|\0\0\0\x0cJXL ", "a JPEG XL image", convert("jxl")),
    (rb"8BPS", "a Photoshop file", "export its picture as PNG or TIFF"),
    (rb"%PDF", "a PDF", "save its pictures as PNG"),
    (rb"FUJIFILM|IIRO|IIU\0", "a camera's raw file", DEVELOP),
    (rb"\x1a\x45\xdf\xa3|RIFF....AVI |\0\0\x01\xba|\0\0\x01\xb3|FLV", *FILM),
    (rb"PK\x03\x04|\x1f\x8b|7z\xbc\xaf|Rar!|\xfd7zXZ", "an archive", "unpack it first"),
    (rb"PIEH|PF\s|\x89HDF|\x93NUMPY", "a file of numbers, such as a flow, not a picture", "give the frames themselves"),
    (rb"version https://git-lfs", "a pointer of Git LFS, not the image", "fetch the image with `git lfs pull`"),
    (rb"(?i)\s*<(!doctype )?html", "a web page, not an image", "download the image itself"),
    (rb"(?i)\s*<(.*<)?svg", "a drawing in SVG", convert("svg")),
]
"""How files begin, as a pattern; what they are; what to do."""


def name_of(data: bytes) -> Damage | None:
    """What a file is that begins so, and the way out; None for what is not known."""
    if not data.strip(b"\0"):
        return Damage("it holds nothing but zeros" if data else "it is empty", "copy it again")
    if data[4:8] == b"ftyp":
        what, remedy = BOXES.get(data[8:11], FILM)
        return Damage(f"it is {what}", remedy)
    for beginning, what, remedy in OTHERS:
        if re.match(beginning, data[:1000], re.DOTALL):
            return Damage(f"it is {what}", remedy)
    return None


def refuse_stranger(path: Path) -> None:
    """Raise InputError for a file that begins as something which is neither an image nor a video that can be read."""
    try:
        with path.open("rb") as file:
            beginning = file.read(1000)
    except OSError as error:
        raise InputError(f"{path} cannot be read: {error.strerror or error}.") from error
    damage = name_of(beginning) if beginning.strip(b"\0") else None
    if damage and damage.remedy != FILM[1]:
        raise InputError(f"{path} cannot be read: {damage}; {damage.remedy}.")
