"""Several processes that train one network together, as torchrun starts them: each on its share of every batch.

All of them take the same steps in the same order. Whatever is averaged here is the same on all of them afterwards, bit
for bit, so that weights, their averages and scores never need to be compared. Without torchrun there is one rank, and
nothing here does anything.
"""

import atexit
import os
import sys
import time
import uuid
from collections.abc import Callable, Iterable, Sequence
from datetime import timedelta
from functools import cache
from typing import cast

import torch
import torch.distributed as dist
from torch import Tensor, nn

from mdflow.errors import InputError

PATIENCE = timedelta(minutes=10)  # until a rank that does not answer is taken for dead


groups_before = 0  # how many groups this launch had before the one that this process joined
alike = False  # whether all ranks are known to round alike, as those of mdflow.system.local_ranks do
is_launched = False  # whether `join` has made the group, and so it is for mdflow to give each rank a GPU


def join() -> None:
    """Meet the other processes that torchrun started, if it did, under a name that no earlier group had.

    No GPU is touched yet, since the training may be asked for on the CPU, or fall back to it.
    """
    if "TORCHELASTIC_RUN_ID" not in os.environ or dist.is_initialized():
        return
    rank, count = int(os.environ["RANK"]), int(os.environ["WORLD_SIZE"])
    host, port = os.environ["MASTER_ADDR"], int(os.environ["MASTER_PORT"])
    agent_keeps_it = os.environ.get("TORCHELASTIC_USE_AGENT_STORE") == "True"
    store = dist.TCPStore(host, port, count, is_master=rank == 0 and not agent_keeps_it, timeout=PATIENCE)
    global groups_before, is_launched
    groups_before = meet(store, rank, count)
    named = dist.PrefixStore(f"group{groups_before}", store)
    dist.init_process_group("gloo", store=named, rank=rank, world_size=count, timeout=PATIENCE)
    is_launched = True
    atexit.register(_leave)


def _leave() -> None:
    """Destroy the groups; not after a crash, where NCCL would wait for ranks that are waiting for this one."""
    if dist.is_initialized() and not hasattr(sys, "last_exc"):
        dist.destroy_process_group()


def on_this_machine() -> int:
    """How many ranks torchrun has started on this machine; 1 without it."""
    return int(os.environ.get("LOCAL_WORLD_SIZE", 1)) if is_launched else 1


def take_gpu(device: torch.device) -> None:
    """Make this rank's GPU the current one; InputError if the ranks of this machine cannot have one each."""
    if not is_launched:
        return
    usable = torch.cuda.device_count() if device.index is None else 1
    if on_this_machine() > usable:
        found = f"it has {usable} GPU(s)" if device.index is None else f"--device {device} is one GPU"
        raise InputError(
            f"torchrun has started {on_this_machine()} processes on this machine, and {found}; each process needs its "
            f"own. Give --nproc-per-node {usable}, or --device {'cpu' if device.index is None else 'cuda'}."
        )
    torch.cuda.set_device(int(os.environ["LOCAL_RANK"]) if device.index is None else device.index)


def _group_for(values: Tensor) -> dist.ProcessGroup | None:
    """The group through which such a tensor travels; None for the one that all ranks have joined."""
    return _nccl_group() if values.is_cuda and is_launched and dist.is_nccl_available() else None


@cache
def _nccl_group() -> dist.ProcessGroup:
    """A group of all ranks for tensors on GPUs. They make it together, as they send the first such tensor."""
    return cast(dist.ProcessGroup, dist.new_group(backend="nccl", timeout=PATIENCE))


def meet(store: dist.Store, rank: int, count: int) -> int:
    """How many groups met in the store before this one; the same on all of its ranks.

    The launcher keeps its store while groups come and go, and keys of earlier ones stay in it. Its count of restarts
    names no group: it is each machine's own, and a machine that joins changes none. So every rank asks under a word of
    its own, and the first answers whatever is asked, until all of this group have thanked for its answer.
    """
    if rank > 0:
        word = uuid.uuid4().hex
        store.set(f"ask/{rank}", word)
        group = int(store.get(f"answer/{word}"))
        store.set(f"thanks/{group}/{rank}", "")
        return group
    group = store.add("groups", 1) - 1
    waiting, end = set(range(1, count)), time.monotonic() + PATIENCE.total_seconds()
    while waiting:
        if time.monotonic() > end:
            raise TimeoutError(f"{len(waiting)} of {count} processes did not join the group.")
        for one in waiting:
            if store.check([f"ask/{one}"]):
                store.set(f"answer/{store.get(f'ask/{one}').decode()}", str(group))
        waiting = {one for one in waiting if not store.check([f"thanks/{group}/{one}"])}
        time.sleep(0.01)
    return group


def restarted() -> bool:
    """Whether torchrun has started this group again, after a rank died or a machine came or went."""
    return groups_before > 0 or int(os.environ.get("TORCHELASTIC_RESTART_COUNT", "0")) > 0


def count() -> int:
    """How many ranks there are."""
    return dist.get_world_size() if dist.is_initialized() else 1


def number() -> int:
    """Which rank this is, from 0; that one writes."""
    return dist.get_rank() if dist.is_initialized() else 0


def share(whole: int) -> range:
    """The places in a global batch of `whole` that are this rank's; InputError if it does not divide."""
    if whole % count():
        raise InputError(
            f"A batch of {whole} cannot be divided among {count()} processes; give a --batch-size that is a multiple."
        )
    each = whole // count()
    return range(number() * each, (number() + 1) * each)


def own(drawn: Tensor) -> Tensor:
    """This rank's rows of what was drawn for the global batch."""
    rows = share(len(drawn))
    return drawn[rows.start : rows.stop]


def mean(value: Tensor) -> Tensor:
    """The mean over ranks of a tensor, without gradient."""
    if count() == 1:
        return value
    total = value.detach().clone()
    dist.all_reduce(total, group=_group_for(total))
    return total / count()


def average_gradients(network: nn.Module) -> None:
    """Give every rank the mean of the gradients, and of the buffers that a forward pass changes (BatchNorm's).

    All of them travel as one flat tensor: once a step, whatever the network.
    """
    if count() == 1:
        return
    gradients = [parameter.grad for parameter in network.parameters() if parameter.grad is not None]
    buffers = [buffer for buffer in network.buffers() if buffer.is_floating_point()]
    # Divided first: the sum of masks that hold the lowest float would be infinite.
    flat = torch.cat([each.flatten().float() for each in gradients + buffers]).detach().div_(count())
    dist.all_reduce(flat, group=_group_for(flat))
    scatter(flat, gradients + buffers)


@torch.no_grad()
def take_first_weights(network: nn.Module) -> None:
    """Give every rank the weights of the first."""
    if count() > 1 and not alike:
        weights = [weight for weight in network.parameters() if weight.requires_grad]
        flat = torch.cat([weight.flatten() for weight in weights])
        dist.broadcast(flat, 0, group=_group_for(flat))
        scatter(flat, weights)


def scatter(flat: Tensor, parts: Iterable[Tensor]) -> None:
    """Put the values of a flat tensor where they came from."""
    position = 0
    for part in parts:
        part.copy_(flat[position : position + part.numel()].view_as(part))
        position += part.numel()


def any_of(flag: bool) -> bool:
    """Whether it holds on some rank."""
    return bool(mean(torch.tensor(float(flag))) > 0)


def divided_among[Item, Value](work: Callable[[Item], Value], items: Sequence[Item]) -> list[Value]:
    """`map` of items that all ranks have: each works on its share, and gets all results."""
    shares = [list(map(work, items[number() :: count()]))] * count()
    if count() > 1:
        dist.all_gather_object(shares, shares[0])
    return [shares[place % count()][place // count()] for place in range(len(items))]


def from_first[Value](value: Value) -> Value:
    """What rank 0 has, on every rank: only that one needs to see the run folder."""
    if count() == 1:
        return value
    found = [value]
    dist.broadcast_object_list(found)
    return found[0]
