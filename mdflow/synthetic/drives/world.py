"""A random road with its traffic: a motorway, a country road, a town or a tunnel, by day or night."""

import numpy as np

from mdflow.synthetic.drives import surfaces
from mdflow.synthetic.drives.chance import Chance, with_alpha
from mdflow.synthetic.drives.rendering import Card, Part, Strip, World
from mdflow.synthetic.drives.vehicles import glow, vehicle

# With their shares. Beside an open motorway nothing is near, so its dashes alone show the speed.
KINDS = {"motorway": 0.24, "open motorway": 0.24, "country": 0.28, "town": 0.19, "tunnel": 0.05}
FASTEST = 0.42  # share of the distance to the nearest ground in view that the camera advances in a frame's time


def random_world(chance: Chance, nearest: float, is_sharp: bool, is_overhead: bool = False) -> World:
    """A world for a camera that sees the ground from so many times its own height on.

    A camera that `is_sharp` has a short exposure and few frames a second, as on a research vehicle. One that
    `is_overhead` stands on a bridge or a mast.
    """
    kind = "town" if is_sharp and chance.odds(0.6) else str(chance.rng.choice(list(KINDS), p=list(KINDS.values())))
    height = chance.uniform(1.1, 1.8) if chance.odds(0.85) else chance.uniform(0.7, 2.6)
    speed = chance.scale(0.03, 0.5) if chance.odds(0.25) else chance.uniform(0.3, 1.9 if chance.odds(0.35) else 1.2)
    speed = min(speed, chance.uniform(0.7, 1) * FASTEST * nearest * height) * chance.odds(0.88)
    if is_overhead:
        kind, height, speed = "motorway", chance.uniform(3, 9), 0
    is_dark = chance.odds(0.03 if is_sharp else 0.22)
    world = World(
        height,
        -speed if chance.odds(0.05) else speed,
        chance.sign() * chance.scale(0.0003, 0.012) * chance.odds(0.6),
        chance.uniform(0.3, 1) if is_dark else chance.uniform(0.02, 0.1 if is_sharp else 0.8),
        chance.scale(0.002, 0.5) if is_dark else 1,
    )
    lane, own = chance.uniform(2.9, 3.8), chance.uniform(-0.6, 0.6) if chance.odds(0.85) else chance.uniform(-1.4, 1.4)
    most = {"motorway": 3, "open motorway": 5, "country": 1}.get(kind, 2)
    lanes = own + lane * np.arange(-chance.count(0, most), chance.count(0, most - 1) + 1)
    lines = [*(lanes - lane / 2).tolist(), float(lanes[-1]) + lane / 2]
    left, right = lines[0] - chance.scale(0.3, 3), lines[-1] + chance.scale(0.3, 3)
    for edge in left, right:
        add_roadside(chance, world, kind, edge)
    period = chance.uniform(24, 48)
    road = surfaces.asphalt(
        chance, right - left, [line - left for line in lines], period, chance.odds(0.15 if is_sharp else 0.75)
    )
    world.strips.insert(0, Strip((left - 0.1, height), (right + 0.1, height), road, period, Part.GROUND))
    if kind == "tunnel":
        world.strips.append(Strip((left - 2, -3), (right + 2, -3), surfaces.tunnel_wall(chance), 50, Part.SCENERY))
    elif chance.odds(0.15):  # a bridge or a gantry
        deck, thick = with_alpha(surfaces.facade(chance, (32, 256))), chance.uniform(1, 3)
        corner = -40, -chance.uniform(3, 6) - thick, chance.scale(8, 80)
        world.cards.append(Card(corner, (80, 0, 0), (0, thick, 0), deck))
    if is_overhead:
        add_passing_traffic(chance, world, lanes.tolist())
    else:
        add_traffic(chance, world, lanes.tolist(), {"country": 2, "town": 6, "open motorway": 12}.get(kind, 7))
    return world


def add_roadside(chance: Chance, world: World, kind: str, edge: float) -> None:
    """Add what lies beyond the road's edge at this x."""
    side, height, strips = float(np.sign(edge)), world.height, world.strips
    wide = chance.scale(*{"tunnel": (0.3, 1.2), "town": (2, 9), "open motorway": (20, 150)}.get(kind, (3, 45)))
    rise = 0 if kind in ("town", "tunnel") or chance.odds(0.5) else min(wide, 20) * chance.uniform(0, 0.4)
    outer, foot = edge + side * wide, height - rise
    strips.append(
        Strip(
            (outer, foot + 0.01),
            (side * 300, max(foot, 0.3)),
            surfaces.verge(chance, False),
            150,
            Part.SCENERY if rise else Part.GROUND,
        )
    )
    if kind == "tunnel":
        strips.append(Strip((outer, -3), (outer, foot), surfaces.tunnel_wall(chance), 50, Part.SCENERY))
    elif kind == "town" and chance.odds(0.8):
        strips.append(
            Strip(
                (outer, foot - chance.uniform(8, 20)),
                (outer, foot),
                surfaces.houses(chance),
                chance.uniform(35, 70),
                Part.SCENERY,
            )
        )
    elif chance.odds(0.8):
        strips.append(
            Strip(
                (outer, foot - chance.scale(2, 24)),
                (outer, foot),
                surfaces.forest(chance),
                chance.uniform(40, 110),
                Part.SCENERY,
            )
        )
    paved = surfaces.verge(chance, chance.odds(0.8 if kind in ("town", "tunnel") else 0.15))
    strips.append(
        Strip(
            (edge, height),
            (outer, foot),
            paved,
            chance.uniform(30, 70),
            Part.SCENERY if rise > 0.1 * wide else Part.GROUND,
        )
    )
    if chance.odds(0.4 if "motorway" in kind else 0.2):
        strips.append(
            Strip((edge, height - chance.uniform(0.6, 1.3)), (edge, height), surfaces.barrier(chance), 50, Part.SCENERY)
        )
    for _ in range(0 if kind == "tunnel" else chance.count(0, 7) * chance.odds(0.7)):
        share, depth = chance.uniform(0.1, 1), chance.scale(5, 90)
        add_upright(chance, world, (edge + side * share * wide, height - share * rise, depth))
    if kind == "town" and chance.odds(0.6):  # parked vehicles
        for depth in chance.uniform(1, 8) + np.cumsum([0, *chance.rng.uniform(5, 12, chance.count(0, 4))]):
            world.cards += vehicle(chance, (side * max(abs(edge), 2.6), height, float(depth)), (0, 0), False)


def add_upright(chance: Chance, world: World, foot: tuple[float, float, float]) -> None:
    """Add a tree, a signpost or a house's end that stands at a point, and in the dark perhaps a lamp."""
    (x, y, z), kind = foot, chance.uniform(0, 1)
    if kind < 0.45:
        texture, high, wide = surfaces.tree(chance), (high := chance.scale(2, 14)), 0.7 * high
    elif kind < 0.85:
        texture, high, wide = surfaces.signpost(chance), (high := chance.scale(1, 9)), 0.3 * high
    else:
        texture, high, wide = with_alpha(surfaces.facade(chance, (96, 96))), chance.scale(1.5, 14), chance.scale(1, 10)
        x += float(np.sign(x)) * wide / 2
    world.cards.append(Card((x - wide / 2, y - high, z), (wide, 0, 0), (0, high, 0), texture))
    if world.daylight < 1 and chance.odds(0.4):
        world.cards.append(
            glow((x, y - high, z - 0.2), chance.scale(0.5, 4), tuple(chance.colour(170, 255, 0.25).tolist()))
        )


def add_traffic(chance: Chance, world: World, lanes: list[float], most: int) -> None:
    """Add up to so many vehicles: those that keep pace, overtake, come the other way or cross."""
    has_oncoming = chance.odds(0.5)
    for _ in range(chance.count(0, most) * chance.odds(0.85)):
        x = float(chance.rng.choice(lanes)) + chance.uniform(-0.4, 0.4)
        depth = chance.scale(14 if chance.odds(0.6) else 1.5 if abs(x) > 2.2 else 6, 90)
        velocity = 0.01 * chance.uniform(-1, 1), world.speed + chance.sign() * chance.scale(0.003, 0.4)
        if has_oncoming and x < -2.2:
            velocity = 0, -chance.uniform(0.2, 1.2)
        elif abs(world.speed) < 0.3 and chance.odds(0.3):
            x, depth, velocity = (
                chance.uniform(-8, 8),
                chance.scale(7, 30),
                (chance.sign() * chance.scale(0.05, 0.9), 0),
            )
        world.cards += vehicle(chance, (x, world.height, depth), velocity, world.daylight < 1)


def add_passing_traffic(chance: Chance, world: World, lanes: list[float]) -> None:
    """Add vehicles that all come nearer, or all drive away, below a camera that stands."""
    speed = chance.sign() * chance.uniform(0.3, 2.5)
    for _ in range(chance.count(1, 9)):
        foot = float(chance.rng.choice(lanes)), world.height, world.height * chance.scale(1.3, 10)
        world.cards += vehicle(chance, foot, (0, speed * chance.uniform(0.85, 1.15)), world.daylight < 1)
