"""Scenarios: tests that inject no faults themselves, and declare which faults to explore."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Collection
from dataclasses import dataclass

from autograder.cluster.runner.variants import Test
from autograder.explorer.schedule import DELAY, DROP, KINDS


@dataclass(frozen=True)
class Scenario:
    """A test and the faults to explore in it. Create one with the decorator `scenario`."""

    test: Test
    kinds: tuple[str, ...]
    faults: int
    max_faults: int
    never_duplicate: tuple[str, ...]
    servers: tuple[str, ...] | None
    downtime: float

    @property
    def name(self) -> str:
        """The name of the test function."""
        return self.test.__name__

    @property
    def description(self) -> str:
        """The test's docstring, on one line."""
        return " ".join((inspect.getdoc(self.test) or "").split())


def scenario(
    *kinds: str,
    faults: int = 2,
    max_faults: int = 8,
    never_duplicate: Collection[str] = (),
    servers: Collection[str] | None = None,
    downtime: float = 0.0,
) -> Callable[[Test], Scenario]:
    """Turn a test into a scenario for `autograder explore`.

    The test starts a few nodes, runs a few operations and checks the result. It injects no faults
    itself. Its docstring describes the scenario in the output. List only the faults that the program
    must tolerate, or a correct program will fail.

    Args:
        *kinds: The kinds of fault. `"drop"` loses a message. `"delay"` delivers it together with a
            later message to the same node, and requires `"drop"`. `"duplicate"` delivers a request
            or a one-way message again. `"crash"` cuts a server's power and restarts it. `"timeout"`
            advances a server's clock until its timers make it send a message. `"partition"` cuts a
            server off from the other servers for a second, or until the next partition.
        faults: The default number of faults up to which every schedule is tried.
        max_faults: The most faults in a random schedule. The test's time limits must allow for them.
        never_duplicate: The types of the messages that the network never duplicates.
        servers: The IDs of the nodes that can crash, time out or be partitioned. The default is every
            node from `Cluster.start`.
        downtime: The seconds until a crashed server restarts, or `math.inf` if it never does.

    Raises:
        ValueError: If the kinds are missing or unknown, or another argument is invalid.
        TypeError: If the test is not an `async def` function that takes a cluster.
    """
    if not kinds or any(kind not in KINDS for kind in kinds):
        raise ValueError(
            f'name the faults, as in @scenario("drop", "delay"). The kinds are {", ".join(KINDS)}'
        )
    if DELAY in kinds and DROP not in kinds:
        raise ValueError('"delay" requires "drop", because a delay may outlast the scenario')
    if type(max_faults) is not int or max_faults < 1:
        raise ValueError(f"max_faults must be a positive whole number, not {max_faults!r}")
    if type(downtime) not in (int, float) or not downtime >= 0:
        raise ValueError(f"downtime must be a number of seconds, 0 or more, not {downtime!r}")
    types = _strings(never_duplicate, 'never_duplicate must list message types, such as "put"')
    ids = None if servers is None else _strings(servers, 'servers must list IDs, such as "n1"')

    def decorate(test: Test) -> Scenario:
        if not inspect.iscoroutinefunction(test):
            raise TypeError(f"a scenario must be an async def function, but {test.__name__} is not")
        try:
            inspect.signature(test).bind("cluster")
        except TypeError:
            raise TypeError(f"{test.__name__} must take one argument, the cluster") from None
        ordered = tuple(kind for kind in KINDS if kind in kinds)
        return Scenario(test, ordered, faults, max_faults, types, ids, downtime)

    return decorate


def _strings(values: Collection[str], problem: str) -> tuple[str, ...]:
    strings = (values,) if isinstance(values, str) else tuple(values)
    if not all(isinstance(value, str) for value in strings):
        raise ValueError(problem)
    return strings
