"""How far a training is: a bar in a terminal, plain lines in a log file."""

import sys
from typing import Any

from tqdm import tqdm

LINE_EVERY = 30.0  # seconds


def progress_bar(stage: str, start: int, steps: int | None, shown: bool) -> Bar:
    """The bar of a stage from step `start` on; its `total` may be set later."""
    if not shown or sys.stderr is None or sys.stderr.isatty():
        return Bar(total=steps, initial=start, desc=stage, disable=not shown or sys.stderr is None)
    return Lines(total=steps, initial=start, desc=stage, mininterval=LINE_EVERY, miniters=1, leave=False)


class Bar(tqdm):
    """Steps that the clock plans are turned back into time at the clock's own pace, so that they fit the minutes."""

    pace = 0.0  # the seconds of a planned step; 0 where there is no plan

    def steps_a_second(self) -> float:
        """In the mean since the bar began."""
        return float((self.n - self.initial) / max(self.format_dict["elapsed"], 1e-3)) if not self.disable else 0

    @property
    def format_dict(self) -> Any:
        """What tqdm shows."""
        return {**super().format_dict, "rate": 1 / self.pace} if self.pace else super().format_dict


class Lines(Bar):
    """A line at the start, at each interval and at the end."""

    written = -1  # the step of the last line

    def display(self, *_: Any, **__: Any) -> bool:
        """Write a line, unless this step has one. False: there is nothing for tqdm to erase."""
        if self.n != self.written:
            self.written, seconds, done = self.n, self.format_dict["elapsed"], self.n - self.initial
            parts = [f"{self.format_interval(seconds)} so far"]
            if self.total and done and self.n < self.total:
                pace = self.pace or seconds / done
                parts.append(f"{self.format_interval(pace * (self.total - self.n))} left")
            if self.postfix:
                parts.append(self.postfix)
            of = f"/{self.total}" if self.total else ""
            print(f"{self.desc}: step {self.n}{of} [{', '.join(parts)}]", file=self.fp, flush=True)
        return False

    def clear(self, nolock: bool = False) -> None:
        """A line stays when a warning follows it."""
