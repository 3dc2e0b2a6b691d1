"""A service that empties each command after `submit` and after `apply`, which the handout forbids."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from autograder.suites.raft.harness.group import MEMBER
from labs.node.hosts.load import load

Member: Any = load(MEMBER)


class CarelessMember(Member):  # type: ignore[misc]
    """A server whose commands are lists of lists."""

    async def submit(self, command: Any) -> Any:
        place = await super().submit(command)
        command[0].clear()
        return place

    def apply(self, place: Any, command: Any) -> None:
        super().apply(place, deepcopy(command))
        command[0].clear()
