"""Give a LadderFlow the encoder of a FastFlowNet: they see alike, and one that has seen more is worth hours.

python -m scripts.make_weights.borrow_encoder LADDER.safetensors [--of FASTFLOWNET.safetensors] -o OUT.safetensors
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

from mdflow.config import OLDER
from mdflow.networks.checkpoint import load_network, save_network
from teachers import load

# The layers of LadderFlow, and those of FastFlowNet that see and give the same.
ALIKE = {
    "half1": "pconv1_1",
    "half2": "pconv1_2",
    "quarter1": "pconv2_1",
    "quarter2": "pconv2_2",
    "quarter3": "pconv2_3",
    "eighth1": "pconv3_1",
    "eighth2": "pconv3_2",
    "eighth3": "pconv3_3",
    "context_finest": "rconv2",
    "context": "rconv3",
}


def main(words: Sequence[str] | None = None) -> None:
    """Write the LadderFlow with the other's encoder."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("ladder", type=Path, metavar="LADDER")
    parser.add_argument("--of", type=Path, default=OLDER, metavar="FASTFLOWNET", help=f"default: {OLDER}")
    parser.add_argument("-o", "--out", type=Path, required=True)
    arguments = parser.parse_args(words)
    ladder, other = load_network(arguments.ladder), load("fastflownet", arguments.of)
    for name, source in ALIKE.items():
        ladder.get_submodule(name).load_state_dict(other.get_submodule(source).state_dict())
    save_network(arguments.out, ladder)
    print(f"Wrote {arguments.out}.")


if __name__ == "__main__":
    main()
