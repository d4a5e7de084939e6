"""The preset that a result of `distill` was trained for. Its file says so, and it then runs in that preset."""

from collections.abc import Mapping
from typing import NamedTuple


class TrainedFor(NamedTuple):
    """A preset, and whether its candidate fusion runs. Validation leaves out a fusion that harms the network's flow."""

    speed: str
    fusion: bool = True

    def metadata(self) -> dict[str, str]:
        """Its entries in the metadata of a file of weights."""
        return {"preset": self.speed, "fusion": str(self.fusion).lower()}

    @classmethod
    def of(cls, metadata: Mapping[str, str]) -> TrainedFor | None:
        """What a file's metadata says; None for weights that run without a preset."""
        return cls(metadata["preset"], metadata.get("fusion") != "false") if "preset" in metadata else None
