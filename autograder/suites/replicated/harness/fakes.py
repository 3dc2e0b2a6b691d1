"""Fake servers for testing a clerk alone. The test chooses the leader and each attempt's outcome."""

from __future__ import annotations

import enum

from autograder.suites.support.operations.endpoints import error_body, send_reply
from autograder.suites.support.operations.requests import DEPOSED
from autograder.suites.support.stores.fake_store import FakeStore, decode_request
from autograder.testkit import Cluster, Message
from labs.node import Unavailable
from labs.node.messages import decode_envelope


class Attempt(enum.Enum):
    """The outcome of one attempt. The values are used in the labels of test cases."""

    SUCCESS = "reaches the leader"
    NOT_LEADER = "gets Unavailable"
    REQUEST_LOST = "is lost"
    REPLY_LOST = "is executed and gets no reply"
    DEPOSED_DROPPED = "gets Deposed and is not executed"
    DEPOSED_APPLIED = "gets Deposed and is executed"


class FakeGroup(FakeStore):
    """Fake servers that share one store, of which only the leader executes requests.

    Attributes:
        leader: The name of the leader, or None if there is none.
        silent: The servers that never reply.
        outcomes: Outcomes to force on the next attempts, whichever server receives them.
        attempts: The arrival time and the server of each attempt so far.
    """

    def __init__(self, cluster: Cluster, number: int = 3) -> None:
        super().__init__(cluster)
        self.cluster = cluster
        self.servers = [f"n{n + 1}" for n in range(number)]
        self.leader: str | None = self.servers[0]
        self.silent: set[str] = set()
        self.outcomes: list[Attempt] = []
        self.attempts: list[tuple[float, str]] = []
        for server in self.servers:
            cluster.attach(server, self._on_request)
            cluster.trace.names[server] = "scripted server"

    def elect(self, candidates: list[str]) -> None:
        """Make a random candidate the leader."""
        self.leader = self._cluster.random.choice(candidates)

    def _on_request(self, message: Message) -> None:
        self.attempts.append((self._cluster.now, message.dest))
        if self.outcomes:
            self._cluster.injected(f"an attempt {self.outcomes[0].value}")
        elif message.dest in self.silent:
            self._cluster.injected(f"{message.dest} does not reply")
        outcome = self.outcomes.pop(0) if self.outcomes else self._outcome_at(message.dest)
        if outcome is Attempt.SUCCESS:
            self._receive(message)
            return
        if outcome in (Attempt.REPLY_LOST, Attempt.DEPOSED_APPLIED):
            self._execute(decode_request(decode_envelope(message.line).body))
        if outcome is Attempt.NOT_LEADER:
            send_reply(self._cluster, message, error_body(Unavailable.code, "it does not lead"))
        elif outcome in (Attempt.DEPOSED_DROPPED, Attempt.DEPOSED_APPLIED):
            send_reply(self._cluster, message, error_body(DEPOSED, "it led, and does not know"))

    def _outcome_at(self, server: str) -> Attempt:
        if server in self.silent:
            return Attempt.REQUEST_LOST
        return Attempt.SUCCESS if server == self.leader else Attempt.NOT_LEADER
