"""What an image file claims in its header, held against the bytes it has, before anything is decoded.

Decoders allocate what a header asks for and some return half a picture for half a file: both are refused.
"""

import struct
import zlib
from collections.abc import Callable, Iterator

from mdflow.data.decoding.damage import DEFLATE_RATIO, Damage, check_claim
from mdflow.data.decoding.gif import pictures_in
from mdflow.data.decoding.netpbm import read_header
from mdflow.data.decoding.strangers import name_of
from mdflow.data.decoding.tiff import MAGICS, check_tiff

JPEG_BLOCKS_PER_BYTE = 8
"""A Huffman-coded JPEG spends at least one bit on each 8×8 block (ITU-T T.81, section F)."""


def check_image_bytes(data: bytes) -> None:
    """Raise Damage unless data is a whole image, of a kind that is read and of a size that it can hold."""
    for magic, check in CHECKS.items():
        if data.startswith(magic):
            width, height = check(data)
            check_claim(width, height, 0, len(data))
            return
    raise name_of(data) or Damage("it is not a PNG, JPEG, TIFF, BMP, WebP, GIF, PPM or PGM", "save it as one of these")


def check_png(data: bytes) -> tuple[int, int]:
    """Width and height of a PNG whose chunks are all there with the right checksums."""
    if data[12:16] != b"IHDR" or len(data) < 33:
        raise Damage("it is truncated")
    width, height = int.from_bytes(data[16:20]), int.from_bytes(data[20:24])
    channels = {0: 1, 2: 3, 3: 1, 4: 2, 6: 4}.get(data[25], 4)
    if height * (width * channels * data[24] // 8) > DEFLATE_RATIO * len(data):
        raise Damage(f"its header claims an image of {width}x{height} pixels, more than the file can hold")
    position = 8
    while position + 12 <= len(data):
        end = position + 12 + int.from_bytes(data[position : position + 4])
        if end > len(data):
            break
        if zlib.crc32(memoryview(data)[position + 4 : end - 4]) != int.from_bytes(data[end - 4 : end]):
            raise Damage("a checksum in it is wrong")
        if data[position + 4 : position + 8] == b"IEND":
            return width, height
        position = end
    raise Damage("it is truncated")


def check_jpeg(data: bytes) -> tuple[int, int]:
    """Width and height of a JPEG that ends after its first scan.

    Phones put a thumbnail before it, and a film, a depth map or a second picture behind it.
    """
    width, height = jpeg_size(data)
    if width * height > 64 * JPEG_BLOCKS_PER_BYTE * len(data):
        raise Damage(f"its header claims an image of {width}x{height} pixels, more than the file can hold")
    scan = next((place for marker, place in jpeg_segments(data) if marker == 0xDA), len(data))
    if data.find(b"\xff\xd9", scan) < 0:  # in a scan's own data FF stands before 00 and restart markers alone
        raise Damage("it is truncated")
    return width, height


def jpeg_size(data: bytes) -> tuple[int, int]:
    """Width and height in the frame header, the first marker C0 to CF that is not a table."""
    for marker, place in jpeg_segments(data):
        if 0xC0 <= marker <= 0xCF and marker not in (0xC4, 0xC8, 0xCC) and place + 9 <= len(data):
            return int.from_bytes(data[place + 7 : place + 9]), int.from_bytes(data[place + 5 : place + 7])
    raise Damage("it is truncated or has no frame header")


def jpeg_segments(data: bytes) -> Iterator[tuple[int, int]]:
    """The markers of a JPEG's headers with their places, up to what is none."""
    position = 2
    while position + 4 <= len(data) and data[position] == 0xFF:
        marker = data[position + 1]
        yield marker, position
        position += 1 if marker == 0xFF else 2 + int.from_bytes(data[position + 2 : position + 4])


def check_netpbm(data: bytes) -> tuple[int, int]:
    """Width and height of a PPM, PGM or PBM image whose pixels are all there."""
    header = read_header(data)
    if header.bytes_needed > len(data) - header.offset:
        claim = f"{header.width}x{header.height} pixels need {header.bytes_needed} bytes"
        raise Damage(f"it is truncated, or its header is wrong: {claim}")
    return header.width, header.height


def check_bmp(data: bytes) -> tuple[int, int]:
    """Width and height of a Windows bitmap; the height is negative where rows run from the top down."""
    if len(data) < 34:
        raise Damage("it is truncated")
    if data[14] == 12:  # the short header of OS/2
        width, height, _, bits = struct.unpack_from("<4H", data, 18)
        packing = 0
    else:
        width, height, _, bits, packing = struct.unpack_from("<iiHHI", data, 18)
    needed = abs(height) * ((width * bits + 31) // 32 * 4)
    if packing not in (1, 2) and needed > len(data) - struct.unpack_from("<I", data, 10)[0]:
        raise Damage(f"it is truncated, or its header is wrong: {width}x{abs(height)} pixels need {needed} bytes")
    return width, abs(height)


def check_gif(data: bytes) -> tuple[int, int]:
    """Width and height of a GIF whose first picture is whole."""
    if len(data) < 13 or next(pictures_in(data), None) is None:
        raise Damage("it is truncated")
    return struct.unpack_from("<HH", data, 6)


def check_webp(data: bytes) -> tuple[int, int]:
    """Width and height of a WebP file as long as it says (RFC 9649)."""
    if data[8:12] not in (b"WEBP", b""):
        raise name_of(data) or Damage("it is not a WebP image")
    if len(data) < 30:
        raise Damage("it is truncated")
    if int.from_bytes(data[4:8], "little") + 8 > len(data):
        raise Damage("it is truncated")
    if data[12:16] == b"VP8X":
        return 1 + int.from_bytes(data[24:27], "little"), 1 + int.from_bytes(data[27:30], "little")
    if data[12:16] == b"VP8L":
        bits = int.from_bytes(data[21:25], "little")
        return 1 + (bits & 0x3FFF), 1 + (bits >> 14 & 0x3FFF)
    return int.from_bytes(data[26:28], "little") & 0x3FFF, int.from_bytes(data[28:30], "little") & 0x3FFF


CHECKS: dict[bytes, Callable[[bytes], tuple[int, int]]] = {
    b"\x89PNG\r\n\x1a\n": check_png,
    b"\xff\xd8\xff": check_jpeg,
    b"RIFF": check_webp,
    b"BM": check_bmp,
    b"GIF8": check_gif,
    **{b"P%d" % kind: check_netpbm for kind in range(1, 7)},
    **dict.fromkeys(MAGICS, check_tiff),
}
