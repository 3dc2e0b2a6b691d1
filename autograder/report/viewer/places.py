"""The layout of a test's stage: clients on the left, and nodes in a ring, an arc or groups."""

from __future__ import annotations

import math
from collections.abc import Sequence
from string import digits

from autograder.report.viewer.picture import Place, ring

_MAX_RING, _MAX_ARC = 7, 4  # nodes of the usual size, without and with clients


def is_crowded(clients: Sequence[str], nodes: Sequence[str]) -> bool:
    """Return whether the nodes must be drawn small."""
    return len(nodes) > (_MAX_ARC if clients else _MAX_RING)


def places_of(clients: Sequence[str], nodes: Sequence[str]) -> dict[str, Place]:
    """Return the place of each client and node."""
    left = [Place(0 if nodes else 50, y, "left") for y in _spread(len(clients))]
    places = dict(zip(clients, left, strict=True))
    groups: dict[str, list[str]] = {}
    for node in nodes:
        groups.setdefault(node.rstrip(digits), []).append(node)
    if is_crowded(clients, nodes) and sum(len(each) > 1 for each in groups.values()) > 1:
        return places | _grid([*groups.values()], 35 if clients else 0)
    if not clients:
        right = _alone(len(nodes))
    elif is_crowded(clients, nodes):
        right = [Place(30 + round(e.x * 0.7), e.y, e.side) for e in ring(len(nodes))]
    else:
        right = [_on_arc(y, len(nodes)) for y in _spread(len(nodes))]
    return places | dict(zip(nodes, right, strict=True))


def _spread(number: int) -> list[int]:
    """Return evenly spaced positions around the middle."""
    gap = min(80, 100 / max(number - 1, 1))
    return [round(50 + gap * (n - (number - 1) / 2)) for n in range(number)]


def _alone(number: int) -> list[Place]:
    if number == 2:
        return [Place(0, 50, "left"), Place(100, 50, "right")]
    return ring(number) if number > 2 else [Place(50, 50, "right")] * number


def _on_arc(y: int, number: int) -> Place:
    """Bend a column of nodes, so that the link between two of them passes no other."""
    return Place(100 if number < 3 else round(72 + 28 * math.sin(math.pi * y / 100)), y, "right")


def _grid(groups: Sequence[Sequence[str]], left: int) -> dict[str, Place]:
    """Give each replica group a row. Those of several rows are staggered, so that links do not coincide."""
    places = {}
    for row, (group, y) in enumerate(zip(groups, _spread(len(groups)), strict=True)):
        first = left + (12 if 0 < row < len(groups) - 1 else 0)
        for node, x in zip(group, _spread(len(group)), strict=True):
            places[node] = Place(round(first + x * (88 - left) / 100), y, "below")
    return places
