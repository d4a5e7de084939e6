"""What a prediction leaves on disk: flow files, occlusion maps, and pictures as PNG files or a video."""

from collections import deque
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from fractions import Fraction
from pathlib import Path
from statistics import median_high
from types import TracebackType
from typing import Self

import av
import cv2
import numpy as np
from av.video.reformatter import ColorRange, Colorspace

from mdflow.data.io import write_flow, write_image
from mdflow.inference.outputs.motion_files import MotionFiles
from mdflow.inference.outputs.visualize import flow_to_colour, gray_image, occlusion_image, panel, typical_speed
from mdflow.ops.directions import BothDirections
from mdflow.system.storage import new_file, whole_file, writing

FRAMES_PER_SECOND = 24.0  # of a video that is made of images
_BT709 = 1  # as a matrix, as primaries and as a curve (ITU-T H.273)
SCALE_MEMORY = 0.95
"""How much of its colour scale a sequence keeps a frame: colours change slowly instead of flickering."""
RECENT_PAIRS, LARGEST_LAG = 5, 1.5  # the scale lags behind the median speed of so many pairs by at most this factor


class ColourScale:
    """The speed in pixels that has full colour in the pictures of a sequence.

    It falls slowly, so that colours do not flicker. But it stays near the speed of most of the last pairs, since
    neither the flow across a cut nor the shot before it says anything about the next shot.
    """

    def __init__(self) -> None:
        self.recent: deque[float] = deque(maxlen=RECENT_PAIRS)
        self.scale = 0.0

    def __call__(self, *flows: np.ndarray) -> float:
        """The scale for the flows (H,W,2) of the next pair."""
        self.recent.append(speed := max(map(typical_speed, flows)))
        self.scale = max(speed, min(SCALE_MEMORY * self.scale, LARGEST_LAG * median_high(self.recent)))
        return self.scale


class VideoFile:
    """Pictures as the frames of an .mp4 (H.264; the last row or column is doubled where a size is odd).

    `clock` gives the number of the frame that is being written; the picture before is held through skipped numbers.
    The file gets its name when it is closed. A `with` block that ends in an error leaves an earlier file as it was.
    """

    _options: Mapping[str, str] = {"crf": "18"}

    def __init__(self, path: Path, rate: float, clock: Callable[[], int] = int) -> None:
        self.path, self.clock, self.tick = path, clock, -1
        with ExitStack() as stack:
            partial = stack.enter_context(whole_file(path, path.suffix, sync=False))
            partial.touch()  # FFmpeg itself would notice at the first frame only that it cannot write
            # FFmpeg takes what stands before a colon for a protocol.
            self.container = stack.enter_context(av.open(str(partial.absolute()), "w"))
            self.file = stack.pop_all()
        self.stream = self.container.add_stream("libx264", Fraction(rate).limit_denominator(1001))
        codec = self.stream.cctx
        codec.options, codec.pix_fmt = dict(self._options), "yuv420p"
        # Where a film does not name its matrix players guess one, and a wrong one turns the hues: the directions.
        codec.colorspace = codec.color_primaries = codec.color_trc = _BT709
        codec.color_range = ColorRange.MPEG

    def write(self, name: str, picture: np.ndarray) -> None:
        """Add one frame; it is scaled if the first one had another size."""
        height, width = picture.shape[:2]
        even = cv2.copyMakeBorder(np.asarray(picture), 0, height % 2, 0, width % 2, cv2.BORDER_REPLICATE)
        codec = self.stream.cctx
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
        with writing(self.path):
            self.container.mux(self.stream.encode(frame))

    def close(self) -> None:
        """Write what the encoder still holds."""
        with self.file:
            self.container.mux(self.stream.encode())

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if error is None:
            self.close()
        else:
            self.file.__exit__(kind, error, trace)


class _FlowVideo(VideoFile):
    """Pictures of flow gain little from the encoder's search for motion, which would take longer than the flow."""

    _options: Mapping[str, str] = {"crf": "16", "preset": "superfast", "bf": "0"}


class Results(ExitStack):
    """A folder of results, to be used in a `with` statement.

    FOLDER/flow/NAME.flo and colour/NAME.png, or colour.mp4 with a `rate` in frames a second; with the
    backward flow also flow_backward/, colour_backward, occlusion1/ and occlusion2/ (white where frame 1 or
    2 is occluded in the other), and figure: frames, flows and occlusions of both directions. `form` is the
    flow files' suffix without the dot, or None for pictures only; `scale` the speed in pixels that has full
    colour, by default that of 99 % of the pixels, following the sequence slowly. `clock` is that of the videos, as
    VideoFile takes it. Further outputs may be added: `also` are called with each pair's name and forward flow, and
    `motion` gets both directions.
    """

    def __init__(
        self, folder: Path, form: str | None, rate: float | None, scale: float | None, clock: Callable[[], int] = int
    ) -> None:
        super().__init__()
        self.folder, self.form, self.rate, self.clock = folder, form, rate, clock
        self.fixed_scale, self.scale, self.following = scale, 0.0, ColourScale()
        self.videos: dict[str, VideoFile] = {}
        self.also: list[Callable[[str, np.ndarray], None]] = []
        self.motion: MotionFiles | None = None

    def write_forward(self, name: str, flow12: np.ndarray) -> np.ndarray:
        """Write the forward flow (H,W,2) of a pair; return its picture."""
        self.scale = self.fixed_scale or self.following(flow12)
        for output in self.also:
            output(name, flow12)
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

    def write_confidence(self, name: str, forward: np.ndarray, backward: np.ndarray | None = None) -> None:
        """Write how likely each vector is right, (H,W) in [0,1], as gray pictures: white where it is certain."""
        self._add("confidence", name, gray_image(forward)[..., 0], as_files=True)
        if backward is not None:
            self._add("confidence_backward", name, gray_image(backward)[..., 0], as_files=True)

    def _write_flow(self, direction: str, name: str, flow: np.ndarray) -> np.ndarray:
        if self.form:
            write_flow(new_file(self.folder / f"flow{direction}" / name, f".{self.form}"), flow)
        colour = flow_to_colour(flow, self.scale)
        self._add(f"colour{direction}", name, colour)
        return colour

    def _add(self, kind: str, name: str, picture: np.ndarray, as_files: bool = False) -> None:
        if as_files or not self.rate:
            write_image(new_file(self.folder / kind / name, ".png"), picture)
            return
        if kind not in self.videos:
            self.videos[kind] = _FlowVideo(self.folder / f"{kind}.mp4", self.rate, self.clock)
            self.callback(self.videos[kind].close)  # after an error too, so that it plays up to the last pair
        self.videos[kind].write(name, picture)
