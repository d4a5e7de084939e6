"""The plans of the refiners that `mdflow adapt` stored while files did not yet carry their plan."""

import json
from functools import cache
from pathlib import Path


@cache
def unstored_plan(speed: str) -> bytes:
    """The plan of such a refiner, as later files store it. "fastest" took that of "fast" on cells of twice the size."""
    plans = json.loads(Path(__file__).with_suffix(".json").read_bytes())
    plans["fastest"] = [[kind, 2 * cell, *settings] for kind, cell, *settings in plans["fast"]]
    return json.dumps(plans[speed]).encode()
