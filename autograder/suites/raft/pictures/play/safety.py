"""The check that no applied command is lost or replaced.

`Figure3` notices such a loss only when another entry takes the command's index, which a test brings
about with more commands. A player may submit none, so a game also checks the inferred logs.

A correct server may delete an entry that is applied elsewhere: a held request from the leader of an
earlier term can still overwrite its copy. So each check needs more than a deletion.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from autograder.base.wording import short
from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness import wire
from autograder.suites.raft.pictures import facts
from autograder.suites.raft.pictures.logs import LogEntry, Place
from autograder.suites.raft.pictures.observer import Observer
from autograder.testkit import Event


class _Commit(NamedTuple):
    """An applied entry.

    Attributes:
        entry: The entry.
        server: The first server that applied it.
        term: The latest term that had a leader then. The entry was committed in it, or earlier.
        is_early: Whether that server was a later term's leader, with no own entry on a majority.
        event: That server's report that it has applied the entry.
    """

    entry: LogEntry
    server: str
    term: int
    is_early: bool
    event: Event

    def __str__(self) -> str:
        entry = wire.describe_entry(self.entry.place)
        return f"{short(self.entry.command)} ({entry}), which {self.server} had applied"


class AppliedCommands:
    """A listener that calls `fail` when the group loses an applied command.

    `events` is the growing trace, whose last event is the source of each fact.
    """

    def __init__(
        self, observer: Observer, events: Sequence[Event], fail: Callable[[Exception], None]
    ) -> None:
        self._observer, self._events, self._fail = observer, events, fail
        self._votes: dict[tuple[str, int], dict[str, Event]] = {}  # by candidate and term
        self._commits: dict[Place, _Commit] = {}
        self._applied_by: set[tuple[str, Place]] = set()

    def note(self, fact: facts.Fact) -> None:
        """Check the next fact."""
        match fact:
            case facts.Applied(server, entry) if entry.command is not None:
                self._note_applied(server, entry)
            case facts.Voted(server, candidate, term):
                self._votes.setdefault((candidate, term), {})[server] = self._events[-1]
            case facts.Lost():
                self._check_loss(fact)
            case facts.Overwritten():
                self._check_overwriting(fact)
            case facts.Won():
                self._check_leader(fact)

    def _note_applied(self, server: str, entry: LogEntry) -> None:
        self._applied_by.add((server, entry.place))
        if entry.place not in self._commits and (won := self._observer.latest_win):
            is_inherited = server == won.server and entry.term < won.term
            is_early = is_inherited and not self._observer.has_spread(server, won.term)
            event = self._events[-1]
            self._commits[entry.place] = _Commit(entry, server, won.term, is_early, event)

    def _check_loss(self, loss: facts.Lost) -> None:
        for copy in loss.copies:
            if copy.is_durable and (commit := self._commits.get(copy.entry.place)):
                self._fail(
                    req.SAVES_ENTRIES.broken(
                        f"{loss.server} has lost the command {commit}: after a restart, it "
                        f"{loss.evidence}; expected it to recover every entry that it had sent or "
                        "acknowledged",
                        at_fault=loss.server,
                        details={"index": copy.entry.number},
                    )
                )

    def _check_overwriting(self, fact: facts.Overwritten) -> None:
        for entry in fact.entries:
            commit = self._commits.get(entry.place)
            if commit is None:
                continue
            if fact.term >= commit.term:
                unmet = req.LEADER_HAS_COMMITTED
            elif (fact.server, entry.place) in self._applied_by:
                unmet = req.REJECTS_OLD_LEADER
            else:
                continue
            self._fail(
                unmet.broken(
                    f"Leader Completeness (§5.4): at the request of the leader of term {fact.term}, "
                    f"{fact.server} deleted the command {commit}; expected an applied command to stay",
                    involved=[fact.server, commit.server],
                    details={"index": entry.number},
                )
            )

    def _check_leader(self, won: facts.Won) -> None:
        for commit in self._commits.values():
            if won.term < commit.term or not self._lacks(won.server, commit.entry.place):
                continue
            # The winner has done nothing wrong. A voter that had the entry has, or the earlier leader.
            votes = self._votes.get((won.server, won.term), {})
            rejected = [votes[e] for e in self._observer.holders(commit.entry.place) if e in votes]
            unmet, cause = req.LEADER_HAS_COMMITTED, ""
            if commit.is_early:
                unmet, rejected = req.COMMITS_OWN_TERM, [commit.event]
                cause = (
                    f"\n{commit.server} applied it as the leader of term {commit.term}, when no "
                    "majority had an entry of that term."
                )
            self._fail(
                unmet.broken(
                    f"Leader Completeness (§5.4): {won.server} won term {won.term} without the command "
                    f"{commit}; expected every later leader to have it{cause}",
                    involved=[won.server, commit.server],
                    details={"index": commit.entry.number, "led": won.term},
                    rejected=rejected,
                )
            )

    def _lacks(self, leader: str, place: Place) -> bool:
        server = self._observer.servers[leader]
        if copy := server.log.copies.get(place[0]):
            return copy.is_confirmed and copy.entry.place != place
        return server.candidacy is not None and server.candidacy.last_log_index < place[0]
