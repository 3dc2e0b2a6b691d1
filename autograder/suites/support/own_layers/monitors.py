"""Monitors that fail a run as soon as the student's Raft or `Rsm` breaks the rules of its own lab.

They read the reports of `apps/watched_raft.py` and `apps/watched_rsm.py`. Those come from a student's
process, but a false one can only shift the blame: the test still checks the clients' history.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, NamedTuple

from autograder.base.wording import short
from autograder.cluster.runner.violation import add_rejected
from autograder.suites.raft import requirements as raft
from autograder.suites.raft.checks.invariants import Figure3, Place
from autograder.suites.support.groups import rsm_requirements as rsm
from autograder.suites.support.own_layers.repeats import BrokenContract
from autograder.testkit import Cluster, Event, Violation

_LATE = 0.2  # seconds; far more than a commit may take without faults
# The requirements that `own_group.py` cites.
ELECTS_LEADER, COMMITS = raft.ELECTS_LEADER, raft.COMMITS
LOG_SIZE, SENDS_SNAPSHOT = raft.LOG_SIZE, raft.SENDS_SNAPSHOT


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
        super().__init__(cluster, servers, lenient=True)
        self.waiting: Accepted | None = None
        self.late: tuple[Accepted, float] | None = None
        self._submitted: dict[Place, Any] = {}
        self._snapshots: set[tuple[int, str]] = set()  # indexes and checksums

    @property
    def last_snapshot(self) -> int:
        """The highest index with which any server has called `compact`, or 0."""
        return max((index for index, _ in self._snapshots), default=0)

    def _fail(self, violation: Exception) -> None:
        is_blamed = isinstance(violation, BrokenContract)
        super()._fail(violation if is_blamed else BrokenContract("raft", violation))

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
                if submitted != command:
                    raise raft.TRUE_PLACE.broken(
                        f"{server} applied {short(command)} as entry {index} of term {term}; expected "
                        f"{short(submitted)}, for which `submit` returned that place",
                        at_fault=server,
                    )
            case ["submitted", int(index), int(term), command]:
                self._on_submit(server, index, term, command)
            case ["saved", int(index), str(checksum)]:
                self._snapshots.add((index, checksum))
                if index > machine.index:
                    raise BrokenContract(
                        "replicated",
                        rsm.SNAPSHOT_INDEX.broken(
                            f"{server} called compact with the index {index}; expected an index that it "
                            f"has applied, at most {machine.index}",
                            at_fault=server,
                        ),
                    )
            case ["restored", int(index), str(checksum)]:
                machine.restore(server, index, "[]")
                if (index, checksum) not in self._snapshots:
                    raise raft.TRUE_SNAPSHOT.broken(
                        f"§7: {server} restored a snapshot up to entry {index} that no server had passed "
                        "to `compact` with that index",
                        at_fault=server,
                    )

    def _on_submit(self, server: str, index: int, term: int, command: Any) -> None:
        applied = self.applied.get(index, (0, None))
        other = applied[1] if applied[0] == term and applied[1] != command else None
        if (other := self._submitted.get((index, term), other)) is not None:
            raise raft.TRUE_PLACE.broken(
                f"{server}'s `submit` returned entry {index} of term {term} for {short(command)}; "
                f"expected a new place, because that is the place of {short(other)}",
                at_fault=server,
            )
        self._submitted[index, term] = command
        is_first = self.waiting is None or self.waiting.term < term
        if is_first and index > self.machines[server].index:
            self.waiting = Accepted(self._cluster.now, server, index, term)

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
        cluster.trace.watchers.append(self._on_event)

    def _on_event(self, event: Event) -> None:
        is_ours = event.kind == "told" and event.node in self._servers
        if is_ours and (problem := self._problem(event.node, event.notification)):
            self._cluster.engine.fail(BrokenContract("replicated", add_rejected(problem, event)))

    def _problem(self, server: str, report: list[Any]) -> Violation | None:
        match report:
            case ["rsm", "executed", str(id), int(position)]:
                first, witness = self._commands.setdefault(position, (id, server))
                if (earlier := self._positions.setdefault(id, position)) != position or first != id:
                    problem = _disorder(server, position, earlier, witness)
                    return rsm.EXECUTES_ONCE.broken(problem, involved=[server, witness])
            case ["rsm", "misreported", _, bool(has_raised), str(outcome)]:
                requirement = rsm.REPLIES if has_raised else rsm.OWN_RESULT
                return requirement.broken(
                    f"{server}'s `submit` {'raised' if has_raised else 'returned'} {outcome}; expected "
                    "the result or the error of executing that call's own command",
                    at_fault=server,
                )
            case ["rsm", "escaped", _, str(error)]:
                return rsm.APPLY_RETURNS.broken(
                    f"{server}'s `apply` raised {error} into Raft; expected it to pass the state "
                    "machine's error to the waiting `submit`",
                    at_fault=server,
                )
            case ["rsm", "stuck", bool(is_executed), float(seconds)]:
                requirement = rsm.REPLIES if is_executed else rsm.STOPS_WAITING
                why = "had executed its command" if is_executed else "was not the leader"
                return requirement.broken(
                    f"{server}'s `submit` kept waiting for {seconds:g} s although the server {why}; "
                    "expected it to end (rules 1, 3 and 4 of lab `replicated`)",
                    at_fault=server,
                )
        return None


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
