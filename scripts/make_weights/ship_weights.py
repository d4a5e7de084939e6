"""Put trained weights where `teachers.load(NAME)` finds them, in half precision.

python -m scripts.make_weights.ship_weights RUN/network.safetensors [RUN2/network.safetensors ...] NAME
    [--option iterations=12]

Several checkpoints of one line, each trained on from the one before, are averaged: their mean is often better than
each (Wortsman et al., ICML 2022).
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

from safetensors.torch import save_file

from mdflow.commands.predictor import parse_option
from mdflow.networks.checkpoint import load_network, save_network
from mdflow.networks.mixing import mixed_weights
from mdflow.networks.network import FlowNetwork
from teachers import shipped_file
from teachers.from_raft import UPDATE


def main(words: Sequence[str] | None = None) -> None:
    """Write the shipped file of the network NAME, or the file of --out."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("checkpoints", type=Path, nargs="+")
    parser.add_argument("name")
    parser.add_argument("--option", action="append", default=[], metavar="KEY=VALUE", help="in place of the run's own")
    parser.add_argument("-o", "--out", type=Path, metavar="FILE", help="write there instead")
    arguments = parser.parse_args(words)
    path = arguments.out or shipped_file(arguments.name)
    path.parent.mkdir(parents=True, exist_ok=True)
    options = dict(parse_option(option) for option in arguments.option)
    networks = [load_network(checkpoint, **options) for checkpoint in arguments.checkpoints]
    if path.name == UPDATE:  # the rest of DEQ-Flow is RAFT's
        update = mean_of(networks).get_submodule("update").half()
        save_file(update.state_dict(prefix="update."), path)
    else:
        save_network(path, mean_of(networks), half=True)
    print(f"Wrote {path} ({path.stat().st_size / 2**20:.1f} MB).")


def mean_of(networks: Sequence[FlowNetwork]) -> FlowNetwork:
    """The first network with the mean of all their weights; whole numbers, such as counts, stay the first one's."""
    mean = networks[0].state_dict()
    for count, network in enumerate(networks[1:], 1):
        mean = mixed_weights(network.state_dict(), mean, count / (count + 1))
    networks[0].load_state_dict(mean)
    return networks[0]


if __name__ == "__main__":
    main()
