"""The binning of a .mdflow file, which the C library does not tell; core/src/model.h has the layout."""

import struct
import zlib

from mdflow.inference.core.plan import MAGIC, WITH_BINNING, Kind


def binning_in(content: bytes) -> int:
    """That of a file's first plan; 1 for a damaged file, which the library refuses when it opens it."""
    if len(content) < len(MAGIC) + 16:
        return 1
    version, _, checksum, arrays = struct.unpack_from("<4I", content, len(MAGIC))
    if version < WITH_BINNING or checksum != zlib.adler32(content[len(MAGIC) + 12 :]):
        return 1
    place = len(MAGIC) + 16
    for _ in range(arrays):
        bits, count = struct.unpack_from("<2i", content, place)
        place += 8 + -(-bits * count // 32) * 4
    # The number of plans, a name and the number of steps; then a step's kind, cell, weights and eight options.
    kind, *settings = struct.unpack_from("<11i", content, place + 24)
    return int(settings[-1]) if kind == Kind.FASTFLOWNET else 1
