"""The layout of a test's stage: clients on the left, and nodes in a ring, an arc or groups."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Sequence
from itertools import accumulate
from string import digits

from autograder.report.viewer.picture import Place, ring

_MAX_RING, _MAX_ARC = 7, 4  # nodes of the usual size, without and with clients
_MAX_GROUPS, _MAX_GROUP = 5, 7  # rows of a grid, and nodes in a row
_SAMPLES = 1_000  # points of an oval
_CROWD_MARGIN = 22  # percent, between the clients and a crowd


def is_crowded(clients: Sequence[str], nodes: Sequence[str]) -> bool:
    """Return whether the nodes must be drawn small."""
    return len(nodes) > (_MAX_ARC if clients else _MAX_RING)


def places_of(clients: Sequence[str], nodes: Sequence[str], hub: str) -> dict[str, Place]:
    """Return the place of each client and node. `hub` is the node to which all links lead, or ""."""
    nodes = sorted(nodes, key=lambda each: each != hub)
    left = [Place(0 if nodes else 50, y, "left") for y in _spread(len(clients))]
    places = dict(zip(clients, left, strict=True))
    groups: dict[str, list[str]] = {}
    for node in nodes:
        groups.setdefault(node.rstrip(digits), []).append(node)
    margin = _CROWD_MARGIN if clients else 0
    if not is_crowded(clients, nodes):
        right = _beside_clients(len(nodes), bool(hub)) if clients else _alone(len(nodes))
    elif not hub and _fits_grid([len(each) for each in groups.values()]):
        return places | _grid([*groups.values()], margin)
    else:
        around = _oval(len(nodes) - bool(hub), aspect=1.2 if clients else 2.0)
        right = [Place(50, 50, "below"), *around] if hub else around
        right = [Place(round(margin + e.x * (100 - margin) / 100), e.y, "below") for e in right]
    return places | dict(zip(nodes, right, strict=True))


def _fits_grid(sizes: Sequence[int]) -> bool:
    has_groups = sum(each > 1 for each in sizes) > 1
    return has_groups and len(sizes) <= _MAX_GROUPS and max(sizes) <= _MAX_GROUP


def _spread(number: int) -> list[int]:
    """Return evenly spaced positions around the middle."""
    gap = min(80, 100 / max(number - 1, 1))
    return [round(50 + gap * (n - (number - 1) / 2)) for n in range(number)]


def _alone(number: int) -> list[Place]:
    if number == 2:
        return [Place(0, 50, "left"), Place(100, 50, "right")]
    return ring(number) if number > 2 else [Place(50, 50, "right")] * number


def _oval(number: int, aspect: float) -> list[Place]:
    """Return places at equal distances around a wide stage. Equal angles would overlap at its sides."""
    angles = [2 * math.pi * n / _SAMPLES for n in range(_SAMPLES)]
    lengths = [0, *accumulate(math.hypot(aspect * math.cos(e), math.sin(e)) for e in angles)]
    chosen = (angles[bisect_left(lengths, lengths[-1] * n / number)] for n in range(number))
    return [
        Place(round(50 + 50 * math.sin(e)), round(50 - 50 * math.cos(e)), "below") for e in chosen
    ]


def _beside_clients(number: int, has_hub: bool) -> list[Place]:
    """Return a column of nodes. It is bent, so that the link between two of them passes no other."""
    if number < 3:
        return [Place(100, y, "right") for y in _spread(number)]
    if has_hub:
        return [Place(45, 50, "above"), *(Place(100, y, "right") for y in _spread(number - 1))]
    return [
        Place(round(60 + 40 * math.sin(math.pi * y / 100)), y, "right") for y in _spread(number)
    ]


def _grid(groups: Sequence[Sequence[str]], left: int) -> dict[str, Place]:
    """Give each replica group a row. Those of several rows are staggered, so that links do not coincide."""
    places = {}
    for row, (group, y) in enumerate(zip(groups, _spread(len(groups)), strict=True)):
        first = left + (12 if 0 < row < len(groups) - 1 else 0)
        for node, x in zip(group, _spread(len(group)), strict=True):
            places[node] = Place(round(first + x * (88 - left) / 100), y, "below")
    return places
