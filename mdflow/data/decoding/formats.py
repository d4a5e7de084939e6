"""The flow formats, one reader and one writer each; mdflow.data.io is their door and checks what they give.

A reader returns (flow, valid) or raises Damage; a writer gets a checked flow and mask.
"""

import io
from collections.abc import Callable
from pathlib import Path
from tokenize import TokenError

import numpy as np

from mdflow.data.decoding.damage import DEFLATE_RATIO, Damage
from mdflow.data.decoding.pixels import read_bytes, read_pixels, write_bytes, write_pixels
from mdflow.data.sample import UNKNOWN_FLOW
from mdflow.data.sample import known_pixels as known
from mdflow.errors import InputError

FLO_MAGIC = b"PIEH"
KITTI_STEPS, KITTI_ZERO = 64, 2**15
NPY_HEADERS = {(1, 0): np.lib.format.read_array_header_1_0, (2, 0): np.lib.format.read_array_header_2_0}


def _floats(data: bytes, offset: int, shape: tuple[int, ...], kind: str) -> np.ndarray:
    """The float32 array of this shape that fills data from offset on; Damage when it would not."""
    needed = 4 * int(np.prod(shape, dtype=object))
    if min(shape) < 1 or needed != len(data) - offset:
        size = f"{shape[1]}x{shape[0]}"
        raise Damage(f"its header claims {size} pixels, which is {needed} bytes, and {len(data) - offset} follow")
    return np.frombuffer(data, kind, offset=offset).reshape(shape).astype(np.float32)


def _read_flo(path: Path) -> tuple[np.ndarray, np.ndarray]:
    data = read_bytes(path)
    if len(data) < 12 or data[:4] != FLO_MAGIC:
        raise Damage("it does not begin as a .flo file")
    width, height = (int.from_bytes(data[at : at + 4], "little", signed=True) for at in (4, 8))
    flow = _floats(data, 12, (height, width, 2), "<f4")
    return flow, known(flow)


def _write_flo(path: Path, flow: np.ndarray, valid: np.ndarray) -> None:
    size = np.array([flow.shape[1], flow.shape[0]], "<i4").tobytes()
    write_bytes(path, FLO_MAGIC + size + np.ascontiguousarray(_marked(flow, valid, 10 * UNKNOWN_FLOW), "<f4").data)


def _marked(flow: np.ndarray, valid: np.ndarray, unknown: float) -> np.ndarray:
    return flow if flow.dtype == np.float32 and valid.all() else np.where(valid[..., None], flow, np.float32(unknown))


def _read_pfm(path: Path) -> tuple[np.ndarray, np.ndarray]:
    """Rows run from the bottom up; a negative scale means little endian; the third channel is unused."""
    data = read_bytes(path)
    lines = data[:256].split(b"\n", 3)
    try:
        width, height = (int(word) for word in lines[1].split())
        scale = float(lines[2])
    except (IndexError, ValueError) as error:
        raise Damage("it does not begin as a .pfm file") from error
    if lines[0].strip() != b"PF" or len(lines) < 4:
        raise Damage("it is not a .pfm file of three channels")
    offset = len(data[:256]) - len(lines[3])
    flow = _floats(data, offset, (height, width, 3), "<f4" if scale < 0 else ">f4")[::-1, :, :2].copy()
    return flow, known(flow)


def _write_pfm(path: Path, flow: np.ndarray, valid: np.ndarray) -> None:
    height, width = flow.shape[:2]
    rows = np.zeros((height, width, 3), "<f4")
    rows[..., :2] = _marked(flow, valid, 10 * UNKNOWN_FLOW)[::-1]
    write_bytes(path, f"PF\n{width} {height}\n-1.0\n".encode() + rows.tobytes())


def _read_flo5(path: Path) -> tuple[np.ndarray, np.ndarray]:
    import h5py  # here, because only Spring's files need it

    try:
        with h5py.File(path, "r") as file:
            flow = _hdf5_flow(file)
    except (OSError, RuntimeError, ValueError, KeyError, TypeError) as error:
        raise Damage("it is damaged or not an HDF5 file with a data set named flow") from error
    return flow, known(flow)


def _hdf5_flow(file) -> np.ndarray:
    import h5py

    if not isinstance(file.get("flow", getlink=True), h5py.HardLink) or not isinstance(file["flow"], h5py.Dataset):
        raise Damage("it has no data set named flow of its own")
    stored = file["flow"]
    if stored.ndim != 3 or stored.shape[2] != 2 or stored.dtype.kind != "f" or stored.is_virtual or stored.external:
        raise Damage(f"its flow is {stored.dtype} of shape {stored.shape}, expected floats (H,W,2)")
    if stored.nbytes > DEFLATE_RATIO * stored.id.get_storage_size():
        raise Damage(f"its header claims {stored.shape[1]}x{stored.shape[0]} pixels, more than the file can hold")
    return stored[()].astype(np.float32)


def _write_flo5(path: Path, flow: np.ndarray, valid: np.ndarray) -> None:
    import h5py

    with h5py.File(content := io.BytesIO(), "w") as file:
        file.create_dataset("flow", data=_marked(flow, valid, np.nan), compression="gzip", compression_opts=5)
    write_bytes(path, content.getvalue())


def read_npy(data: bytes) -> np.ndarray:
    """The array of plain numbers that the bytes of an .npy file hold, read-only; Damage when they do not.

    NumPy's own reader allocates what a header claims.
    """
    stream = io.BytesIO(data)
    try:
        shape, by_columns, kind = NPY_HEADERS[np.lib.format.read_magic(stream)](stream)
        needed = kind.itemsize * int(np.prod(shape, dtype=object))
    except (ValueError, TypeError, KeyError, SyntaxError, TokenError, MemoryError, RecursionError) as error:
        # numpy evaluates the header as Python and lets that fail in its own ways.
        raise Damage("it is damaged or not an .npy file of plain numbers") from error
    if kind.kind not in "fiub" or not kind.itemsize or min(shape, default=1) < 0:
        raise Damage(f"it holds {kind} of shape {shape}, expected plain numbers")
    if needed != len(data) - stream.tell():
        raise Damage(f"its header claims {needed} bytes, and {len(data) - stream.tell()} follow")
    return np.frombuffer(data, kind, offset=stream.tell()).reshape(shape, order="F" if by_columns else "C")


def _read_npy(path: Path) -> tuple[np.ndarray, np.ndarray]:
    """An array (H,W,2), or (2,H,W) as networks give it, in a batch of one or by itself."""
    stored = whole = read_npy(read_bytes(path))
    if stored.ndim == 4 and len(stored) == 1:
        stored = stored[0]
    if stored.ndim == 3 and stored.shape[2] != 2 and len(stored) == 2:
        stored = stored.transpose(1, 2, 0)
    if stored.ndim != 3 or stored.shape[2] != 2 or stored.dtype.kind != "f":
        raise Damage(f"it holds {whole.dtype} of shape {whole.shape}, expected floats (H,W,2)")
    flow = np.array(stored, np.float32, order="C")
    return flow, known(flow)


def _write_npy(path: Path, flow: np.ndarray, valid: np.ndarray) -> None:
    np.save(content := io.BytesIO(), _marked(flow, valid, np.nan))
    write_bytes(path, content.getvalue())


def _read_kitti(path: Path) -> tuple[np.ndarray, np.ndarray]:
    """Red and green are 64·flow + 2^15, blue says whether the flow is known (KITTI's development kit)."""
    pixels = read_pixels(path)
    if pixels.ndim != 3 or pixels.shape[2] != 3 or pixels.dtype != np.uint16:
        raise Damage(f"expected 16 bits and three channels, it has {pixels.dtype} of shape {pixels.shape}")
    flow = (pixels[..., :0:-1].astype(np.float32) - KITTI_ZERO) / KITTI_STEPS
    return flow, pixels[..., 0] > 0


def _write_kitti(path: Path, flow: np.ndarray, valid: np.ndarray) -> None:
    steps = np.rint(np.where(valid[..., None], flow, 0).astype(np.float64) * KITTI_STEPS) + KITTI_ZERO
    if steps.min() < 0 or steps.max() > np.iinfo(np.uint16).max:
        raise InputError(f"{path} cannot hold flow beyond 512 px, as KITTI's 16 bits end there; write .flo instead.")
    pixels = np.concatenate([valid[..., None], steps[..., ::-1]], axis=2).astype(np.uint16)
    write_pixels(path, pixels)


READERS: dict[str, Callable[[Path], tuple[np.ndarray, np.ndarray]]] = {
    ".flo": _read_flo,
    ".pfm": _read_pfm,
    ".flo5": _read_flo5,
    ".npy": _read_npy,
    ".png": _read_kitti,
}
WRITERS: dict[str, Callable[[Path, np.ndarray, np.ndarray], None]] = {
    ".flo": _write_flo,
    ".pfm": _write_pfm,
    ".flo5": _write_flo5,
    ".npy": _write_npy,
    ".png": _write_kitti,
}
