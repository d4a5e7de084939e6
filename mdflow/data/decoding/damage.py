"""What is wrong with the bytes of a file, said by whoever reads them and made a sentence by whoever knows its name."""

from mdflow.data.limits import MOST_PIXELS, SHRINK, TOO_MANY_PIXELS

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
