"""The interface through which a cluster's network, scheduler and clients reach each other.

A message passes from the scheduler to the network and back, so they call each other at run time.
These protocols list all such calls, and spare the parts from importing each other or their owner.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Protocol

from msgspec import Raw

from autograder.cluster.crash_points import FileAccess
from autograder.cluster.engine import Engine
from autograder.cluster.history import OrderedHistory
from autograder.cluster.member import Member
from autograder.cluster.state_log import StateLog
from autograder.cluster.trace import Message, Reason, Trace
from autograder.cluster.transcript import Transcript
from labs.node.hosts.control import Response

Endpoint = Callable[[Message], None]


class _Network(Protocol):
    def send(self, now: int, src: str, line: Raw, operation: int | None = None, /) -> Message: ...


class _Scheduler(Protocol):
    def deliver_at(self, when: int, message: Message) -> None: ...
    def deliver_together(self, messages: Sequence[Message]) -> None: ...
    def wake_soon(self, member: Member) -> None: ...


class _Invocations(Protocol):
    def take(self, member: Member, response: Response) -> None: ...


class Context(Protocol):
    """A cluster as its parts see it. `Simulation` implements it."""

    seed: int
    engine: Engine
    trace: Trace
    history: OrderedHistory
    members: dict[str, Member]
    loaded_files: set[str]
    endpoints: dict[str, Endpoint]
    must_stay_up: bool
    states: StateLog | None
    transcript: Transcript | None

    @property
    def network(self) -> _Network: ...
    @property
    def scheduler(self) -> _Scheduler: ...
    @property
    def invocations(self) -> _Invocations: ...
    @property
    def routes_messages(self) -> bool: ...
    def terminate(
        self, member: Member, kind: str, detail: str | Reason | FileAccess, code: int | None = ...
    ) -> None: ...
    def notify(self) -> None: ...
    async def until(self, condition: Callable[[], bool], within: float, what: str) -> None: ...
