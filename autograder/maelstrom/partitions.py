"""Shapes of network partitions.

A `Shape` takes the shuffled node names and returns the links to cut. The first line of its
docstring appears in `autograder gossip test --help`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from random import Random

from autograder.cluster.rules import LOST, PASS, Rule, described
from autograder.cluster.trace import Message

Links = frozenset[tuple[str, str]]  # (source, destination) pairs
Shape = Callable[[list[str], Random], Links]
_MAX_DESCRIBED = 12  # groups of links that a description lists


def drop_links(links: Links) -> Rule:
    """Return a network rule that drops every message on these links."""

    def rule(message: Message, random: Random) -> Sequence[float]:
        return LOST if (message.src, message.dest) in links else PASS

    return described(describe_links(links), rule)


def describe_links(links: Links) -> str:
    """Describe which nodes cannot reach which others."""
    dests: dict[frozenset[str], list[str]] = {}
    for dest in sorted({dest for _, dest in links}):
        sources = frozenset(src for src, other in links if other == dest)
        dests.setdefault(sources, []).append(dest)
    parts = [f"{', '.join(sorted(src))} cannot reach {', '.join(to)}" for src, to in dests.items()]
    more = f"; and {len(parts) - _MAX_DESCRIBED} more" if parts[_MAX_DESCRIBED:] else ""
    return "; ".join(parts[:_MAX_DESCRIBED]) + more


def links_from(sources: Collection[str], dests: Collection[str]) -> Links:
    """Return the one-way links from `sources` to `dests`."""
    return frozenset((src, dest) for src in sources for dest in dests if src != dest)


def links_between(one: Collection[str], other: Collection[str]) -> Links:
    """Return the links between two groups, in both directions."""
    return links_from(one, other) | links_from(other, one)


def two_groups(names: list[str], random: Random) -> Links:
    """Split the nodes into two groups of any size."""
    size = random.randint(1, max(1, len(names) // 2))
    return links_between(names[:size], names[size:])


def isolate_one(names: list[str], random: Random) -> Links:
    """Isolate one node."""
    return links_between(names[:1], names[1:])


def minority_third(names: list[str], random: Random) -> Links:
    """Split off a third of the nodes (at least one).

    The third is rounded down, so it is a minority if there are three or more nodes.
    """
    size = max(1, len(names) // 3)
    return links_between(names[:size], names[size:])


def majority(names: list[str], random: Random) -> Links:
    """Split into a bare majority and a minority.

    Two nodes are separated from each other.
    """
    size = min(len(names) // 2 + 1, max(1, len(names) - 1))
    return links_between(names[:size], names[size:])


def majorities_ring(names: list[str], random: Random) -> Links:
    """Let each node see a different majority.

    A node receives from its nearest neighbors in a ring. If the majority has an even size, as with
    three nodes, it includes one more successor than predecessors, so some links work in only one
    direction. With two nodes, the majority is both and nothing is cut.
    """
    size = len(names) // 2 + 1
    first = -((size - 1) // 2)
    working = {
        (names[(index + step) % len(names)], dest)
        for index, dest in enumerate(names)
        for step in range(first, first + size)
    }
    return links_from(names, names) - working


def one_way(names: list[str], random: Random) -> Links:
    """Cut links between two groups in one direction."""
    size = random.randint(1, max(1, len(names) - 1))
    return links_from(names[:size], names[size:])


SHAPES: tuple[Shape, ...] = (two_groups, isolate_one, minority_third, majority, majorities_ring)


def random_partition(names: list[str], random: Random) -> Links:
    """Choose one of the partition-* shapes at random.

    With two nodes, only the shapes that separate them are used.
    """
    shapes = SHAPES if len(names) > 2 else SHAPES[:3]
    return random.choice(shapes)(names, random)


PARTITIONS: dict[str, Shape] = {
    "partition": random_partition,
    "partition-groups": two_groups,
    "partition-one": isolate_one,
    "partition-minority-third": minority_third,
    "partition-majority": majority,
    "partition-majorities-ring": majorities_ring,
    "one-way": one_way,
}
