"""Monitors that fail a run as soon as the student's Raft or `Rsm` breaks the rules of its own lab.

They read the reports of `apps/watched_raft.py` and `apps/watched_rsm.py`. Those come from a student's
process, but a false one can only shift the blame: the test still checks the clients' history.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, NamedTuple

import msgspec

from autograder.checkers.history import short
from autograder.suites.raft.invariants import Figure3, Place
from autograder.suites.raft.wire import Reply, Request
from autograder.suites.support.own_layers import BrokenContract
from autograder.testing import Cluster, Event

_LATE = 0.2  # seconds; far more than a commit may take without faults
_decode_report = msgspec.json.Decoder(list[Any]).decode


class Accepted(NamedTuple):
    """A command's entry, and the leader that accepted it."""

    time: float
    server: str
    position: int
    term: int

    def __str__(self) -> str:
        return (
            f"{self.server} accepted entry {self.position} of term {self.term} at {self.time:.1f} s"
        )


class RaftContract(Figure3):
    """The invariants of lab `raft`, for a group whose state machine is the student's own.

    Attributes:
        waiting: One of the latest leader's entries that no server has applied yet, if any.
        late: The last such entry that had to wait for long, with the time at which it was applied.
    """

    def __init__(self, cluster: Cluster, servers: Collection[str]) -> None:
        super().__init__(cluster, servers)
        self.waiting: Accepted | None = None
        self.late: tuple[Accepted, float] | None = None
        self._submitted: dict[Place, Any] = {}
        self._snapshots: set[tuple[int, str]] = set()  # indexes and checksums

    def _fail(self, violation: Exception) -> None:
        is_blamed = isinstance(violation, BrokenContract)
        super()._fail(violation if is_blamed else BrokenContract("raft", str(violation)))

    def _on_reply(self, server: str, request: Request, reply: Reply) -> None:
        super()._on_reply(server, request, reply)
        self._cluster.trace.first_mistake = ""  # a safe mistake cannot explain a failure up here

    def _on_report(self, server: str, report: list[Any]) -> None:
        machine = self.machines[server]
        match report:
            case ["applied", int(index), int(term), command]:
                super()._on_report(server, report)
                if (entry := self.waiting) and index >= entry.position:
                    self.waiting = None
                    if self._cluster.now - entry.time > _LATE:
                        self.late = entry, self._cluster.now
                submitted = self._submitted.get((index, term), command)
                assert submitted == command, (
                    f"{server} applied {short(command)} as entry {index} of term {term}; expected "
                    f"{short(submitted)}, for which `submit` returned that place (rule 5)"
                )
            case ["submitted", int(index), int(term), command]:
                applied = self.applied.get(index, (0, None))
                other = applied[1] if applied[0] == term and applied[1] != command else None
                assert (other := self._submitted.get((index, term), other)) is None, (
                    f"{server}'s `submit` returned entry {index} of term {term} for {short(command)}; "
                    f"expected a new place, because that is the place of {short(other)} (rule 5)"
                )
                self._submitted[index, term] = command
                is_first = self.waiting is None or self.waiting.term < term
                if is_first and index > machine.index:
                    self.waiting = Accepted(self._cluster.now, server, index, term)
            case ["saved", int(index), str(checksum)]:
                self._snapshots.add((index, checksum))
                if index > machine.index:
                    raise BrokenContract(
                        "replicated",
                        f"{server} called compact with the index {index}; expected an index that it "
                        f"has applied, at most {machine.index}",
                    )
            case ["restored", int(index), str(checksum)]:
                machine.restore(server, index, "[]")
                assert (index, checksum) in self._snapshots, (
                    f"§7: {server} restored a snapshot up to entry {index} that no server had passed "
                    "to `compact` with that index"
                )

    def _check_committed(self, server: str, index: int, term: int) -> None:
        if len(self.machines) > 1:  # a lone server sends no messages
            super()._check_committed(server, index, term)


class RsmContract:
    """The rules of lab `replicated` for `Rsm`: one order of commands, and a true outcome for each."""

    def __init__(self, cluster: Cluster, servers: Collection[str]) -> None:
        self._cluster = cluster
        self._servers = servers
        self._commands: dict[int, tuple[str, str]] = {}  # by position: the ID, and its first server
        self._positions: dict[str, int] = {}  # by ID
        self._refused: dict[str, str] = {}  # by ID: the server that raised `Unavailable`
        cluster.trace.watchers.append(self._on_event)

    def _on_event(self, event: Event) -> None:
        is_ours = event.kind == "told" and event.node in self._servers
        if is_ours and (problem := self._problem(event.node, _decode_report(event.detail))):
            self._cluster.engine.fail(BrokenContract("replicated", problem))

    def _problem(self, server: str, report: list[Any]) -> str:
        match report:
            case ["rsm", "executed", str(id), int(position)]:
                first, witness = self._commands.setdefault(position, (id, server))
                if (earlier := self._positions.setdefault(id, position)) != position or first != id:
                    return _disorder(server, position, earlier, witness)
            case ["rsm", "refused", str(id), _]:
                self._refused[id] = server
            case ["rsm", "misreported", _, str(outcome)]:
                return (
                    f"{server}'s `submit` {outcome}; expected the result or the error of executing "
                    "that call's own command (rules 1 and 2 of lab `replicated`)"
                )
            case ["rsm", "escaped", _, str(error)]:
                return (
                    f"{server}'s `apply` raised {error} into Raft; expected it to pass the state "
                    "machine's error to the waiting `submit` (rule 5 of lab `replicated`)"
                )
            case ["rsm", "stuck", str(why), float(seconds)]:
                return (
                    f"{server}'s `submit` kept waiting for {seconds:g} s although the server {why}; "
                    "expected it to end within 1 s (rules 1, 3 and 4 of lab `replicated`)"
                )
            case _:
                return ""
        if id in self._refused and id in self._positions:
            return (
                f"{self._refused[id]}'s `submit` raised Unavailable, but its command was executed; "
                "expected Deposed, because the outcome was unknown (rules 3 and 4 of lab `replicated`)"
            )
        return ""


def _disorder(server: str, position: int, earlier: int, witness: str) -> str:
    observed = (
        f"{server} executed a command as number {position} that had been executed as number {earlier}"
        if earlier != position
        else f"{server} executed a different command as number {position} than {witness} had"
    )
    return (
        f"{observed}; expected every server to execute each command that Raft applies exactly once, "
        "and to continue from a restored snapshot (rules 1 and 6 of lab `replicated`)"
    )
