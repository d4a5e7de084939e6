"""One stage of the recipes of the students and the head in configs/shipped/, which recipes.py runs.

python -m scripts.make_weights.train_student NETWORK METHOD [--init FILE] -o FILE --set textures=FOLDER
    [--set KEY=VALUE ...]
"""

import argparse
import importlib
import time
from collections.abc import Sequence
from pathlib import Path

import cv2
import torch
from safetensors.torch import load_file, save_file

from mdflow.config import SHIPPED, UNTRAINED
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.head import SHIPPED as SHIPPED_HEAD
from mdflow.networks.head import Head
from mdflow.system.memory import keep_pages
from mdflow.system.settings import build
from scripts.make_weights.students import METHODS, Stage, check_method
from teachers import load


def _head_from(init: str) -> Head:
    """The head with which a stage begins."""
    head = Head()
    if init != UNTRAINED:
        head.load_state_dict(load_file(SHIPPED_HEAD if init == SHIPPED else init))
    return head


def main(words: Sequence[str] | None = None) -> None:
    """Apply the method, and write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("network", choices=METHODS)
    parser.add_argument("method")
    parser.add_argument("--init", default=UNTRAINED, metavar="FILE", help=f"or {SHIPPED}, or {UNTRAINED}")
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="FILE")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE")
    arguments = parser.parse_args(words)
    name, init = arguments.network, arguments.init
    check_method(name, arguments.method)
    stage, start = build(Stage, None, arguments.set), time.monotonic()
    keep_pages()
    torch.manual_seed(stage.seed)
    cv2.setNumThreads(torch.get_num_threads())
    network = _head_from(init) if name == "head" else create(name).eval() if init == UNTRAINED else load(name, init)
    torch.set_flush_denormal(True)  # the gradients of closed gates would slow every step
    try:
        getattr(importlib.import_module(f"scripts.make_weights.students.{name}"), arguments.method)(network, stage)
    finally:
        torch.set_flush_denormal(False)
    arguments.out.parent.mkdir(parents=True, exist_ok=True)
    if isinstance(network, Head):
        save_file(network.state_dict(), arguments.out)
    else:
        save_network(arguments.out, network)
    print(f"Wrote {arguments.out} after {(time.monotonic() - start) / 60:.1f} minutes.", flush=True)


if __name__ == "__main__":
    main()
