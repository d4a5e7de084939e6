"""What a video file says beside its frames: its clock, how long it lasts, and what rides on its first frame."""

from contextlib import suppress
from functools import cached_property

import av
import numpy as np
from av.sidedata.sidedata import SideDataContainer, Type

from mdflow.data.decoding.listing import UNKNOWN
from mdflow.data.decoding.streams import film, open_video
from mdflow.data.decoding.times import usual_gap
from mdflow.data.decoding.video import Video
from mdflow.errors import InputError


class Source:
    """A video that is written anew. Times are seconds from its first frame."""

    def __init__(self, video: Video) -> None:
        self.video, self.path, self.streamed = video, video.path, video.listing.streamed
        self.container = open_video(video.path)
        self.stream = film(self.container)
        self.unit = float(self.stream.time_base or 0)
        self.seconds = video.seconds - video.seconds[0]
        self.end = float(self.seconds[-1]) + self._last_duration()

    def close(self) -> None:
        """Give back the file."""
        self.container.close()

    @cached_property
    def clocks(self) -> np.ndarray:
        """By how much the file's time stamps are ahead: at first, and after each place where recordings were joined."""
        times = self.video.listing.times
        known = times != UNKNOWN
        if not self.streamed or not known.any():
            return self.video.seconds[:1]
        ahead = times[known] * self.unit - self.seconds[known]
        return ahead[np.abs(np.diff(ahead, prepend=np.inf)) > 1e-3]

    def _last_duration(self) -> float:
        """How long the last frame is shown: a screen recording or a GIF may end with a pause, or just after one."""
        stream, kind, stated = self.stream, self.container.format.name, 0.0
        if "mp4" in kind and stream.frames == self.video.listing.packets.max() + 1:
            # Its packets last until the next is decoded, not shown.
            stated = ((stream.start_time or 0) + (stream.duration or 0)) * self.unit - float(self.video.seconds[-1])
        elif not self.streamed and kind != "avi":
            with suppress(InputError):
                stated = self.video.frame(len(self.video) - 1).duration * self.unit
        usual = usual_gap(np.diff(self.seconds))
        return stated if stated > 2e-3 and abs(stated - usual) > 1e-3 else usual


def side_data(frame: av.VideoFrame) -> dict[str, bytes]:
    """What comes with a frame, by FFmpeg's names."""
    try:
        data = SideDataContainer(frame)  # type: ignore[call-arg]
    except ValueError:  # a kind that this version of PyAV does not know
        return {}
    return {kind.name: bytes(data[kind]) for kind in Type if kind in data}
