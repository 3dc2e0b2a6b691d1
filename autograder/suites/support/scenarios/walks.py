"""Random walks: generated sequences of the calls and faults that a handout allows.

A lab subclasses `Walk` with its model and its actions, and a test passes the class to `run_walks`:

    class CounterWalk(Walk):
        @action(always=True)
        async def add(self, random: Random) -> None:
            amount = random.choice((0, 1, 100))
            self.log(f"c1 adds {amount}")
            self.total += amount
            await self.client.must_add(amount, self.total)

        async def verify(self) -> None:
            await self.client.must_read(self.total)

Each walk uses a random subset of the actions. If every walk used all of them, one action would
usually undo the state that another needs, and three releases in a row would be rare (Groce et al.,
"Swarm Testing", ISSTA 2012).

A minimized run skips steps. An action must therefore be legal in any state, and return without
logging if it does not apply. It must draw only from its own `random`, and must not use `cases` or
`Cluster.rounds`, because a plan identifies loops by their order.
"""

from __future__ import annotations

import inspect
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable
from random import Random
from typing import NamedTuple, TypeVar

from autograder.cluster import seeds
from autograder.suites.support.scenarios.scripts import log_step, script
from autograder.testkit import Cluster

MethodT = TypeVar("MethodT", bound=Callable[..., Awaitable[None]])
Action = Callable[[Random], Awaitable[None]]


class _Frequency(NamedTuple):
    weight: float
    always: bool


def action(weight: float = 1, always: bool = False) -> Callable[[MethodT], MethodT]:
    """Mark a method of a `Walk` as an action.

    Args:
        weight: Its relative frequency among the actions of a walk.
        always: Whether every walk may use it, instead of about half of them.
    """

    def mark(method: MethodT) -> MethodT:
        vars(method)["frequency"] = _Frequency(weight, always)
        return method

    return mark


class Walk(ABC):
    """The model and the actions of one walk. It must not depend on the walks before it."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    async def start(self, random: Random) -> None:  # noqa: B027 - most walks need no preparation
        """Prepare the state from which the walk begins."""

    @abstractmethod
    async def verify(self) -> None:
        """End the walk's faults, wait for its operations and compare the final state with the model."""

    def log(self, step: str) -> None:
        """Add a line such as "c1 calls release" to a failure's script. Call this before acting."""
        log_step(self.cluster, step)


async def run_walks(
    cluster: Cluster, new_walk: Callable[[int], Walk], walks: int, steps: int
) -> None:
    """Run a number of walks, one after another.

    Args:
        cluster: The cluster.
        new_walk: A function of a walk's number, from 1. Starting a node is expensive, so the walks
            should share their nodes, and derive a key or name of their own from the number.
        walks: The number of walks.
        steps: The number of actions in each walk.
    """
    loop = cluster.loop()
    for number in range(1, walks + 1):
        if kept := [step for step in range(steps) if loop.next()]:
            seed = seeds.derive(cluster.seed, "walk", number, *cluster.trace.labels)
            with script(cluster):
                await _run_walk(new_walk(number), seed, kept)


async def _run_walk(walk: Walk, seed: int, steps: list[int]) -> None:
    actions, weights = zip(*_choose_actions(walk, seeds.stream(seed, "actions")), strict=True)
    await walk.start(seeds.stream(seed, "start"))
    for step in steps:
        random = seeds.stream(seed, step)  # so that skipping a step changes no other
        [chosen] = random.choices(actions, weights)
        await chosen(random)
    await walk.verify()


def _choose_actions(walk: Walk, random: Random) -> list[tuple[Action, float]]:
    """Return a nonempty random subset of a walk's actions, with their weights."""
    marked = inspect.getmembers(type(walk), lambda method: hasattr(method, "frequency"))
    chosen = [pair for pair in marked if pair[1].frequency.always or random.random() < 0.5]
    return [(getattr(walk, name), method.frequency.weight) for name, method in chosen or marked]
