"""Train the output behind the frozen RAFT that tells the parts of a drive apart. Run it after each change of that RAFT.

python -m scripts.make_weights.drive_parts OUT.safetensors --raft FILE --textures FOLDER [--pairs 4000] [--steps 3000]

FOLDER has frames of video, as `video_textures` writes them. All cores render drives, and a GPU is used if there is one.
"""

import argparse
from collections import defaultdict
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from itertools import chain
from pathlib import Path

import numpy as np
import torch
import torch.nn.functional as F
from safetensors.torch import save_file
from torch import Tensor

from mdflow.labels.drives.road_network import input_size, run_raft
from mdflow.networks.checkpoint import load_network
from mdflow.networks.parts import PartsHead
from mdflow.networks.raft import RAFT
from scripts.make_weights.scenes.dataset import Scenes
from scripts.make_weights.scenes.drives import drive
from scripts.make_weights.scenes.pair import Pair

PAIRS_PER_TASK, BATCH, RATE = 250, 16, 3e-3
FIRST_SEED = 2_000_000  # of scenes that RAFT has not learned from
Examples = list[tuple[Tensor, ...]]  # for each size of frame, RAFT's hidden states, its contexts, and the true parts


def render(textures: Path, count: int, task: int) -> list[Pair]:
    """So many drives at the size at which the road network sees them."""
    pairs = map(drive, map(Scenes(textures, FIRST_SEED + task).chance_of, range(count)))
    return [pair.resized(*input_size(pair.image1)[::-1]) for pair in pairs]


def render_all(textures: Path, count: int) -> list[Pair]:
    """About so many drives, rendered by all cores."""
    tasks = range(max(count // PAIRS_PER_TASK, 1))
    with ProcessPoolExecutor() as processes:
        return [*chain(*processes.map(partial(render, textures, min(count, PAIRS_PER_TASK)), tasks))]


@torch.no_grad()
def make_examples(raft: RAFT, pairs: Sequence[Pair], device: str) -> Examples:
    """What the output reads of each pair, and what it should say."""
    by_size, found = defaultdict(list), []
    for pair in pairs:
        by_size[pair.parts.shape].append((pair.image1, pair.image2, pair.parts))
    for alike in by_size.values():
        first, second, parts = (torch.from_numpy(np.stack(one)).to(device) for one in zip(*alike, strict=True))
        batches = zip(first.movedim(3, 1).split(BATCH), second.movedim(3, 1).split(BATCH), strict=True)
        maps = [run_raft(raft, *raft.encode_pair(one / 255, two / 255))[1:] for one, two in batches]
        found.append((*map(torch.cat, zip(*maps, strict=True)), parts))
    return found


def train(examples: Examples, steps: int) -> PartsHead:
    """An output from random weights, by the cross-entropy of each pixel."""
    head, counts = PartsHead().to(examples[0][0].device), torch.tensor([float(len(one[0])) for one in examples])
    optimiser = torch.optim.AdamW(head.parameters(), weight_decay=0.05)
    schedule = torch.optim.lr_scheduler.OneCycleLR(optimiser, RATE, steps)
    for step in range(steps):
        alike = examples[int(counts.multinomial(1))]
        chosen = torch.randint(len(alike[0]), [BATCH])
        hidden, context, parts = (one[chosen] for one in alike)
        scores = F.interpolate(head(hidden, context), parts.shape[1:], mode="bilinear")
        optimiser.zero_grad()
        F.cross_entropy(scores, parts.long()).backward()
        optimiser.step()
        schedule.step()
        if step % 500 == 0 or step == steps - 1:
            print(f"step {step}: {(scores.argmax(1) == parts).float().mean():.1%} of the pixels are right", flush=True)
    return head.cpu()


def main(words: Sequence[str] | None = None) -> None:
    """Write the weights."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path)
    parser.add_argument("--raft", type=Path, required=True, metavar="FILE")
    parser.add_argument("--textures", type=Path, required=True, metavar="FOLDER")
    parser.add_argument("--pairs", type=int, default=4000)
    parser.add_argument("--steps", type=int, default=3000)
    arguments = parser.parse_args(words)
    pairs, device = render_all(arguments.textures, arguments.pairs), "cuda" if torch.cuda.is_available() else "cpu"
    torch.manual_seed(0)
    raft = load_network(arguments.raft, seen_side=0).to(device).eval()
    assert isinstance(raft, RAFT)
    save_file(train(make_examples(raft, pairs, device), arguments.steps).state_dict(), arguments.out)


if __name__ == "__main__":
    main()
