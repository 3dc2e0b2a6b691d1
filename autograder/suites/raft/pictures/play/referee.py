"""The recognition of the goals from the facts, whichever moves have caused them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field

from autograder.play.in_flight import InFlight
from autograder.suites.raft.pictures import facts
from autograder.suites.raft.pictures.labels import name_of
from autograder.suites.raft.pictures.logs import Place
from autograder.suites.raft.pictures.observer import Observer


@dataclass
class _Election:
    """The votes of one term.

    Attributes:
        votes: The votes that each candidate has been granted, including its own.
        refused: For each candidate, the servers whose refusals it has received.
        is_won: Whether the term has a leader.
        is_announced: Whether the narration has called it a split vote.
    """

    votes: dict[str, set[str]] = field(default_factory=dict)
    refused: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    is_won: bool = False
    is_announced: bool = False

    def is_split(self, majority: int) -> bool:
        """Return whether a majority has voted, but for rivals that have stood in each other's way.

        Two isolated servers that time out in the same term do not split a vote. Nor does a candidate
        that is refused only because of its log.
        """
        voters = {voter for votes in self.votes.values() for voter in votes}
        rivals = [each for each, refusers in self.refused.items() if refusers & voters]
        reached = {v for each in rivals for v in {*self.votes.get(each, ()), *self.refused[each]}}
        has_winner = self.is_won or any(len(each) >= majority for each in self.votes.values())
        return len(rivals) > 1 and len(reached & voters) >= majority and not has_winner


class Referee:
    """A listener that calls `reach` with the ID of each goal, and `say` at the stages of a challenge."""

    def __init__(
        self,
        observer: Observer,
        in_flight: InFlight,
        reach: Callable[[str], None],
        say: Callable[[str], None],
    ) -> None:
        self._observer, self._in_flight, self._reach, self._say = observer, in_flight, reach, say
        self._crashed_leader: str | None = None  # both since the last election
        self._isolated_leader: str | None = None
        self._elections: dict[int, _Election] = defaultdict(_Election)
        self._accepted: set[tuple[str, Place]] = set()
        self._stale: set[tuple[str, int]] = set()  # the leaders that outlasted their terms
        self._on_majority: set[Place] = set()  # the entries that reached one in a later term

    def note_crash(self, server: str) -> None:
        """Note a move that is about to crash a server."""
        if server == self._observer.leader:
            self._crashed_leader = server

    def note_isolation(self, server: str) -> None:
        """Note a move that isolates a server."""
        if server == self._observer.leader:
            self._isolated_leader = server

    def note_healing(self, server: str) -> None:
        """Note a move that reconnects a server."""
        if server == self._isolated_leader:
            self._isolated_leader = None

    def note(self, fact: facts.Fact) -> None:
        """Judge the next fact."""
        match fact:
            case facts.Campaigned(server, term):
                self._elections[term].votes[server] = {server}
            case facts.Voted(server, candidate, term):
                self._elections[term].votes.setdefault(candidate, {candidate}).add(server)
            case facts.Counted():
                self._note_count(fact)
            case facts.Won():
                self._note_stale_leaders(fact)
                self._judge_failover(fact)
                self._judge_split_vote(fact)
            case _:
                self._note_log_change(fact)

    def _note_log_change(self, fact: facts.Fact) -> None:
        match fact:
            case facts.Accepted(server, entry):
                self._accepted.add((server, entry.place))
            case facts.Stored():
                self._note_old_entries(fact)
            case facts.Overwritten():
                self._judge_overwriting(fact)
            case facts.Lost(_, copies):
                self._on_majority -= {each.entry.place for each in copies}
            case facts.Applied(_, entry) if entry.command is not None:
                if len(self._observer.holders(entry.place)) >= self._observer.majority:
                    self._reach("commit")
            case facts.Restored(is_from_leader=True):
                self._reach("snapshot")

    def _judge_failover(self, won: facts.Won) -> None:
        if won == self._observer.latest_win:
            if {self._crashed_leader, self._isolated_leader} - {None, won.server}:
                self._reach("failover")
            self._crashed_leader = self._isolated_leader = None

    def _note_count(self, count: facts.Counted) -> None:
        election = self._elections[count.term]
        if not count.is_granted:
            election.refused[count.server].add(count.voter)
        if election.is_announced or not election.is_split(self._observer.majority):
            return
        if all(each.type not in ("request_vote", "vote") for each in self._in_flight.messages()):
            election.is_announced = True
            self._say(f"The vote is split: no candidate has a majority in term {count.term}")

    def _judge_split_vote(self, won: facts.Won) -> None:
        self._elections[won.term].is_won = True
        earlier = (each for term, each in self._elections.items() if term < won.term)
        if any(each.is_split(self._observer.majority) for each in earlier):
            self._reach("split-vote")

    def _note_stale_leaders(self, won: facts.Won) -> None:
        for id, server in self._observer.servers.items():
            if server.role == "leader" and server.term is not None and server.term < won.term:
                self._stale.add((id, server.term))
                self._say(f"{won.server} leads term {won.term}, but {id} still believes it leads")

    def _note_old_entries(self, stored: facts.Stored) -> None:
        """Note the entries of earlier terms that this copy brings to a majority, as in Figure 8 (c)."""
        observer = self._observer
        old = [
            each
            for each in stored.entries
            if each.term < stored.term and len(observer.holders(each.place)) == observer.majority
        ]
        if old and not observer.has_spread(stored.server, stored.term):
            self._on_majority.update(each.place for each in old)
            entry = f"entry {old[-1].number} ({name_of(old[-1].command)})"
            self._say(f"A majority has {entry}, but its term is old, so it is not committed")

    def _judge_overwriting(self, fact: facts.Overwritten) -> None:
        for entry in fact.entries:
            if entry.place in self._on_majority:
                self._on_majority.remove(entry.place)
                self._say(f"Entry {entry.number} was on a majority, and yet it is overwritten")
                self._reach("figure-8")
            is_own_command = (fact.server, entry.place) in self._accepted
            if is_own_command and (fact.server, entry.term) in self._stale:
                name = name_of(entry.command)
                self._say(
                    f"{fact.server} had accepted {name}, but could not commit it, so it is gone"
                )
                self._reach("stale-leader")
