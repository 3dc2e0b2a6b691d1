"""The topologies that suggest each node's neighbors in the broadcast workload."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Sequence

Topology = dict[str, list[str]]


def total(nodes: Sequence[str]) -> Topology:
    """Connect every node to every other."""
    return {node: [other for other in nodes if other != node] for node in nodes}


def line(nodes: Sequence[str]) -> Topology:
    """Connect each node to its predecessor and its successor."""
    return connect(nodes, ((n, n + 1) for n in range(len(nodes) - 1)))


def grid(nodes: Sequence[str]) -> Topology:
    """Arrange the nodes in a nearly square grid, and connect adjacent rows and columns."""
    side = math.isqrt(max(len(nodes) - 1, 0)) + 1
    right = ((n, n + 1) for n in range(len(nodes)) if (n + 1) % side)
    below = ((n, n + side) for n in range(len(nodes)))
    return connect(nodes, [*right, *below])


def tree(children: int) -> Callable[[Sequence[str]], Topology]:
    """Return a function that builds a tree with this many children per node."""
    return lambda nodes: connect(nodes, (((n - 1) // children, n) for n in range(1, len(nodes))))


def connect(nodes: Sequence[str], pairs: Iterable[tuple[int, int]]) -> Topology:
    """Build a topology from pairs of node indexes, ignoring indexes past the end."""
    neighbors: Topology = {node: [] for node in nodes}
    for one, other in pairs:
        if other < len(nodes):
            neighbors[nodes[one]].append(nodes[other])
            neighbors[nodes[other]].append(nodes[one])
    return neighbors


TOPOLOGIES: dict[str, Callable[[Sequence[str]], Topology]] = {
    "total": total,
    "line": line,
    "grid": grid,
    "tree": tree(2),
    "tree2": tree(2),
    "tree3": tree(3),
    "tree4": tree(4),
}
