"""Latency of messages between servers. Messages to and from clients are not delayed."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import lru_cache
from random import Random

from autograder.cluster.rules import PASS, Rule, described
from autograder.cluster.trace import Message

# Functions that draw a delay in seconds with a given mean.
DISTRIBUTIONS: dict[str, Callable[[Random, float], float]] = {
    "constant": lambda random, mean: mean,
    "uniform": lambda random, mean: random.uniform(0, 2 * mean),
    "exponential": lambda random, mean: random.expovariate(1 / mean),
}


@lru_cache(maxsize=1024)
def is_client(name: str) -> bool:
    """Return whether a name belongs to a client or to the test itself."""
    return name == "test" or (name.startswith("c") and name[1:].isdigit())


def between_servers(message: Message) -> bool:
    """Return whether both ends of a message are nodes or services."""
    return not (is_client(message.src) or is_client(message.dest))


def latency(mean: float, distribution: str = "constant") -> Rule:
    """Return a network rule that delays messages between servers by `mean` seconds on average."""
    draw = DISTRIBUTIONS[distribution]

    def rule(message: Message, random: Random) -> Sequence[float]:
        return (draw(random, mean),) if between_servers(message) else PASS

    return described(f"messages between servers take {1000 * mean:g} ms ({distribution})", rule)
