"""What a prediction leaves on disk: flow files, occlusion maps, and pictures as PNG files or a video."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from fractions import Fraction
from pathlib import Path
from types import TracebackType
from typing import Protocol, Self

import av
import cv2
import numpy as np
from av.video.reformatter import ColorRange, Colorspace

from mdflow.data.decoding.pixels import whole_or_gone
from mdflow.data.io import write_flow, write_image
from mdflow.errors import InputError
from mdflow.inference.outputs.motion_files import MotionFiles
from mdflow.inference.outputs.visualize import flow_to_colour, gray_image, occlusion_image, panel, typical_speed
from mdflow.ops.directions import BothDirections, JudgedDirections

_BT709 = 1  # as a matrix, as primaries and as a curve (ITU-T H.273)
SCALE_MEMORY = 0.95
"""How much of its colour scale a sequence keeps a frame: colours change slowly instead of flickering."""


def make_folder(path: Path) -> None:
    """Make a folder and those above it; InputError when that fails."""
    try:
        path.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise InputError(f"The folder '{path}' cannot be made: {error.strerror}.") from error


def following_scale(flow: np.ndarray, before: float) -> float:
    """The speed in pixels that has full colour in the next picture of a sequence; `before` is the last one's."""
    return max(typical_speed(flow), SCALE_MEMORY * before)


class Pictures(Protocol):
    """Where pictures of one kind go."""

    def write(self, name: str, picture: np.ndarray) -> None:
        """Add one picture."""

    def close(self) -> None:
        """Finish the file."""


class FlowOutput(Protocol):
    """Where forward flows go in another form."""

    def write(self, name: str, flow12: np.ndarray) -> None:
        """Add the flow (H,W,2) of one pair."""

    def close(self) -> None:
        """Finish the file."""


class PngFolder:
    """Pictures as folder/NAME.png."""

    def __init__(self, folder: Path) -> None:
        make_folder(folder)
        self.folder = folder

    def write(self, name: str, picture: np.ndarray) -> None:
        """Write folder/name.png; a name may have folders in it."""
        path = self.folder / f"{name}.png"
        make_folder(path.parent)
        write_image(path, picture)

    def close(self) -> None:
        """Nothing stays open."""


class VideoFile:
    """Pictures as the frames of an .mp4 (H.264; the last row or column is doubled where a size is odd).

    `clock` gives the number of the frame that is being written; the picture before is held through skipped numbers.
    """

    _options: Mapping[str, str] = {"crf": "18"}

    def __init__(self, path: Path, rate: float, clock: Callable[[], int] = int) -> None:
        self.path, self.clock, self.tick = path, clock, -1
        with self._says_why_not():
            path.open("wb").close()  # FFmpeg itself would notice at the first frame only
            self.container = av.open(
                str(path.absolute()), "w"
            )  # FFmpeg takes what stands before a colon for a protocol
        self.stream = self.container.add_stream("libx264", Fraction(rate).limit_denominator(1001))
        codec = self.stream.codec_context
        codec.options, codec.pix_fmt = dict(self._options), "yuv420p"
        # Where a film does not name its matrix players guess one, and a wrong one turns the hues: the directions.
        codec.colorspace = codec.color_primaries = codec.color_trc = _BT709
        codec.color_range = ColorRange.MPEG

    def write(self, name: str, picture: np.ndarray) -> None:
        """Add one frame; it is scaled if the first one had another size."""
        height, width = picture.shape[:2]
        even = cv2.copyMakeBorder(np.asarray(picture), 0, height % 2, 0, width % 2, cv2.BORDER_REPLICATE)
        codec = self.stream.codec_context
        if not codec.is_open:
            codec.height, codec.width = even.shape[:2]
        frame = av.VideoFrame.from_ndarray(even, format="rgb24")
        frame = frame.reformat(
            codec.width,
            codec.height,
            "yuv420p",
            dst_colorspace=Colorspace.ITU709,
            dst_color_range=ColorRange.MPEG,
            threads=1,
        )
        frame.pts = self.tick = max(self.clock(), self.tick + 1) if self.tick >= 0 else 0
        with self._says_why_not(), whole_or_gone(self.path):
            self.container.mux(self.stream.encode(frame))

    def close(self) -> None:
        """Write what the encoder still holds."""
        with self._says_why_not(), whole_or_gone(self.path):
            self.container.mux(self.stream.encode())
            self.container.close()

    @contextmanager
    def _says_why_not(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            raise InputError(f"{self.path} cannot be written: {error.strerror}.") from error


class _FlowVideo(VideoFile):
    """Pictures of flow gain little from the encoder's search for motion, which would take longer than the flow."""

    _options: Mapping[str, str] = {"crf": "16", "preset": "superfast", "bf": "0"}


class Results:
    """A folder of results, to be used in a `with` statement.

    FOLDER/flow/NAME.flo and colour/NAME.png, or colour.mp4 with a `rate` in frames a second; with the
    backward flow also flow_backward/, colour_backward, occlusion1/ and occlusion2/ (white where frame 1 or
    2 is occluded in the other), and figure: frames, flows and occlusions of both directions. `form` is the
    flow files' suffix without the dot, or None for pictures only; `scale` the speed in pixels that has full
    colour, by default that of 99 % of the pixels, following the sequence slowly. `also` are further outputs of the
    forward flow, `motion` that of both. `clock` is that of the videos, as VideoFile takes it.
    """

    def __init__(
        self,
        folder: Path,
        form: str | None,
        rate: float | None,
        scale: float | None,
        also: Sequence[FlowOutput] = (),
        motion: MotionFiles | None = None,
        clock: Callable[[], int] = int,
    ) -> None:
        self.folder = folder
        self.form = form
        self.rate, self.clock = rate, clock
        self.fixed_scale = scale
        self.scale = 0.0
        self.pictures: dict[str, Pictures] = {}
        self.also = also
        self.motion = motion
        self.open = ExitStack()
        for output in (*also, *([motion] if motion else [])):
            self.open.callback(output.close)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.open.close()

    def write_forward(self, name: str, flow12: np.ndarray) -> np.ndarray:
        """Write the forward flow (H,W,2) of a pair; return its picture."""
        self.scale = self.fixed_scale or following_scale(flow12, self.scale)
        for output in self.also:
            output.write(name, flow12)
        return self._write_flow("", name, flow12)

    def write_both(self, name: str, image1: np.ndarray, image2: np.ndarray, both: BothDirections) -> None:
        """Write the flows and occlusions of a pair, and the figure of all."""
        if self.motion:
            self.motion.write(name, both)
        colour12 = self.write_forward(name, both.flow12)
        colour21 = self._write_flow("_backward", name, both.flow21)
        occlusion1, occlusion2 = occlusion_image(both.visible1), occlusion_image(both.visible2)
        if self.form:
            self._add("occlusion1", name, occlusion1[..., 0], as_files=True)
            self._add("occlusion2", name, occlusion2[..., 0], as_files=True)
        rows = [[image1, colour12, occlusion1], [image2, colour21, occlusion2]]
        labels = [
            ["frame 1", f"flow 1 to 2, full colour {self.scale:.1f} px", "occluded in frame 2"],
            ["frame 2", "flow 2 to 1", "occluded in frame 1"],
        ]
        self._add("figure", name, panel(rows, labels))

    def write_confidence(self, name: str, both: JudgedDirections, backward: bool) -> None:
        """Write how likely each vector is right as gray pictures, white where it is certain."""
        self._add("confidence", name, gray_image(both.confidence1)[..., 0], as_files=True)
        if backward:
            self._add("confidence_backward", name, gray_image(both.confidence2)[..., 0], as_files=True)

    def _write_flow(self, direction: str, name: str, flow: np.ndarray) -> np.ndarray:
        if self.form:
            path = self.folder / f"flow{direction}" / f"{name}.{self.form}"
            make_folder(path.parent)
            write_flow(path, flow)
        colour = flow_to_colour(flow, self.scale)
        self._add(f"colour{direction}", name, colour)
        return colour

    def _add(self, kind: str, name: str, picture: np.ndarray, as_files: bool = False) -> None:
        if kind not in self.pictures:
            path = self.folder / kind
            files = as_files or not self.rate
            self.pictures[kind] = (
                PngFolder(path) if files else _FlowVideo(path.with_suffix(".mp4"), self.rate, self.clock)
            )
            self.open.callback(self.pictures[kind].close)
        self.pictures[kind].write(name, picture)
