"""A training that ends at a time of day, whatever else the machine has to do."""

import time
from collections import deque

TIMED = 40  # the last steps, which say how long the next ones take
TRUSTED = 8  # so many are timed before the first guess is given up


class Deadline:
    """How many `steps` there is time for in so many seconds from now, within bounds; at first a guess."""

    def __init__(self, seconds: float, steps: int, fewest: int, most: int) -> None:
        self.end, self.steps, self.fewest, self.most = time.monotonic() + seconds, steps, fewest, most
        self.times: deque[float] = deque(maxlen=TIMED)

    def __call__(self, finished: int) -> int:
        """The number of all steps, to be asked after each."""
        now = time.monotonic()
        self.times.append(now)
        if len(self.times) > TRUSTED and now > self.times[0]:
            self.steps = min(max(finished + _steps_until(self.end, self.times), self.fewest), self.most)
        return self.steps


def _steps_until(end: float, times: deque[float]) -> int:
    """How many more steps there is time for, at the pace of those that ended at these times."""
    return int(max(end - times[-1], 0) * (len(times) - 1) / max(times[-1] - times[0], 1e-9))
