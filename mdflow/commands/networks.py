"""List the networks with their cost, available checkpoints and published errors."""

import argparse

from mdflow.commands.flags import parse_size
from mdflow.deployment.profile import measure_cost
from mdflow.networks import options_of
from mdflow.reports.tables import text_table
from mdflow.system.values import named
from teachers import KNOWN, RELEASES, blueprint, has_shipped, published_weights, read_shipped, require_known, untrained
from teachers.release import Release

SIZE = (448, 1024)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow networks`."""
    parser.add_argument("names", nargs="*", metavar="NAME", help="the networks to list (default: all)")
    parser.add_argument(
        "--check",
        action="store_true",
        help="check whether the networks can be exported and quantised; about half a minute each",
    )
    parser.add_argument(
        "--size",
        type=parse_size,
        default=SIZE,
        metavar="HxW",
        help="image size to count operations for (default 448x1024)",
    )


def run(arguments: argparse.Namespace) -> None:
    """Print one table of costs and one of checkpoints."""
    for name in arguments.names:
        require_known(name)
    names = [named(name, KNOWN) for name in arguments.names] or KNOWN
    if arguments.check:
        from mdflow.deployment.deployable import check_deployable

        for name in names:
            print(f"{name}: {check_deployable(untrained(name))}")
        return
    size = tuple(arguments.size)
    giga = f"multiply-adds at {size[0]}x{size[1]}"
    print(text_table(["network", "parameters", giga, "stride"], [cost_line(name, size) for name in names]))
    released = {name: RELEASES[name] for name in names if name in RELEASES}
    if released:
        lines = [checkpoint_line(name, release) for name, release in released.items()]
        heading = ["checkpoint", "published error (EPE in px)", "licence", "from"]
        print("\n" + text_table(heading, lines, left=len(heading)))
    shipped = [shipped_line(name) for name in names if has_shipped(name)]
    print(f"\nWeights that come with mdflow: {'; '.join(shipped) or 'none'}.")
    for name in names:
        for variant, weights in published_weights.WEIGHTS.get(name, {}).items():
            print(f"{name}=published:{variant} downloads {weights.origin}; {weights.licence}.")


def cost_line(name: str, size: tuple[int, int]) -> list[str]:
    """Name, millions of parameters, billions of multiply-adds, and stride of a network or release."""
    cost = measure_cost(*blueprint(name), size)
    if not cost.parameters:
        return [name, "-", "-", str(cost.stride)]
    return [name, f"{cost.parameters / 1e6:.2f} M", f"{cost.multiply_adds / 1e9:.1f} G", str(cost.stride)]


def shipped_line(name: str) -> str:
    """A network whose weights come with mdflow, and which of their options are not the network's own."""
    network, recorded, _ = read_shipped(name)
    usual = options_of(network)
    chosen = ", ".join(f"{option}={value}" for option, value in recorded.items() if value != usual[option].default)
    return f"{name} ({chosen}: not counted above)" if chosen else name


def checkpoint_line(name: str, release: Release) -> list[str]:
    """What is known of a released checkpoint."""
    return [name, release.published, release.licence, release.source]
