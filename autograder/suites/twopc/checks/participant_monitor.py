"""The participants' monitor, which checks each of their replies at the moment when it is sent."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from autograder.base.wording import short
from autograder.cluster.runner.violation import add_rejected
from autograder.report.diagram_input import decode_body
from autograder.suites.support.groups.group import Group
from autograder.suites.support.groups.simulated_group import SimulatedGroup
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.ledger import (
    DECISIONS,
    Ledger,
    Transaction,
    TransactionBody,
    body_of,
    list_accesses,
)
from autograder.suites.twopc.checks.participant_blame import ParticipantBlame
from autograder.testkit import Cluster, Event, Message, Violation
from labs.node import TransactionConflict

_REQUESTS = "get", "prepare", *DECISIONS
_MAX_REFUSALS = 20  # of an unlocked key in a row, because a few gets may race with the decision


class _Arrival(NamedTuple):
    """The state in which a request first reached a server."""

    request: Message
    led: bool
    elections: int  # that the server had won
    prepared: tuple[Transaction, ...]


def find_conflict(
    share: TransactionBody | Transaction, held: Mapping[Transaction, TransactionBody | Transaction]
) -> str:
    """Return a clause that names a lock in `held` that excludes `share`, or "" if there is none."""
    for holder, locks in held.items():
        for key in (*share.checks, *share.writes):
            if key in locks.writes:
                return f"{holder} holds a write lock on {short(key)}"
            if key in locks.checks and key in share.writes:
                return f"{holder} holds a read lock on {short(key)}"
    return ""


class ParticipantMonitor:
    """A trace watcher that fails the test as soon as a reply of one group breaks rules 1 to 5.

    It assumes that a request takes effect as soon as it reaches any server, so it reports only replies
    that no order of the concurrent requests allows. The ledger must observe each event first.

    Attributes:
        blame: The builder of its failures, which a script also uses for those that it finds itself.
    """

    def __init__(self, cluster: Cluster, ledger: Ledger, group: Group) -> None:
        self._cluster, self._ledger, self._group = cluster, ledger, group
        self._servers = {*group.names}
        self._arrivals: dict[tuple[str, str, int | None], _Arrival] = {}
        self._elections: Counter[str] = Counter()
        self._latest: dict[str, int] = {}  # the highest number of each client that has arrived
        self._decided: dict[Transaction, bool] = {}  # whether each has committed
        self._votes: dict[Transaction, bool] = {}
        self._prepared: dict[Transaction, TransactionBody] = {}  # the group's share of each
        self._refusals: Counter[str] = Counter()  # by key
        self.blame = ParticipantBlame(
            cluster, ledger, self._decided, self._prepared, self._elections
        )
        cluster.trace.watchers.append(self._on_event)

    def _on_event(self, event: Event) -> None:
        if event.node not in self._servers:
            return
        if (message := event.message) is None:
            self._elections[event.node] += event.notifies("leading")
            if event.notifies("installed"):
                self.blame.note_restore(event.node)
        elif event.kind == "deliver" and message.type in _REQUESTS:
            self._on_request(message)
        elif event.kind == "send" and (problem := self._problem(message)):
            self._cluster.engine.fail(add_rejected(problem, event))

    def _leads(self, server: str) -> bool:
        if not isinstance(self._group, SimulatedGroup):
            return True  # only a real Raft itself knows, so the history must show a stale reply
        return self._group.leader is not None and self._group.leader.id == server

    def _on_request(self, request: Message) -> None:
        server = request.dest
        arrival = _Arrival(
            request, self._leads(server), self._elections[server], (*self._prepared,)
        )
        self._arrivals.setdefault((server, request.src, request.msg_id), arrival)
        if sighting := self._ledger.about(request):
            client, number = sighting.transaction.client, sighting.transaction.number
            self._latest[client] = max(number, self._latest.get(client, 0))
            if request.type in DECISIONS:
                self._decided[sighting.transaction] = request.type == "commit"
                self._prepared.pop(sighting.transaction, None)

    def _problem(self, reply: Message) -> Violation | None:
        """Return the failure for a reply, if it breaks a rule."""
        server = reply.src
        arrival = self._arrivals.get((server, reply.dest, reply.in_reply_to))
        if arrival is None:
            return None
        if reply.type == "error":
            if decode_body(reply).get("code") == TransactionConflict.code:
                self.blame.note_conflict(body_of(arrival.request).key, arrival.prepared)
                if arrival.led and arrival.request.type == "get":
                    return self._leaked_lock(server, body_of(arrival.request).key)
            return None
        request, sighting = arrival.request, self._ledger.about(arrival.request)
        if not (arrival.led or self._leads(server) or self._elections[server] > arrival.elections):
            # A follower replies to Get from its own copy. It may repeat a vote, because that is final.
            earlier = sighting and self._votes.get(sighting.transaction)
            if request.type == "prepare" and earlier == body_of(reply).yes:
                return None
            subject = sighting.transaction if sighting else short(body_of(request).key)
            return self.blame.violation(
                req.ONLY_LEADER,
                server,
                sighting.transaction if sighting else body_of(request).key,
                f"{server} replied to {request.type.title()} for {subject} with "
                f"{reply.type.title().replace('_', '')} although "
                "it is not a leader with a majority; expected the error that `Log.submit` raises",
            )
        if request.type == "get":
            return self._get_problem(server, body_of(request).key, arrival.prepared)
        if sighting and request.type == "prepare" and (vote := self._ledger.about(reply)):
            return self._vote_problem(server, sighting.transaction, sighting.body, vote.body.yes)
        return None

    def _get_problem(
        self, server: str, key: str, prepared: Iterable[Transaction]
    ) -> Violation | None:
        del self._refusals[key]
        for holder in prepared:
            if holder in self._prepared and key in holder.writes:
                # A yes vote on T1, which writes 'bob', and then a value for Get('bob')
                return self.blame.violation(
                    self.blame.requirement_for_missing_lock(holder, key),
                    server,
                    key,
                    f"{server} replied to Get for {short(key)} with a value; expected "
                    f"TransactionConflict, because {holder} is prepared to write that key and has "
                    "had no decision",
                )
        return None

    def _leaked_lock(self, server: str, key: str) -> Violation | None:
        """Count a rejected `Get`, so that clerks don't retry a leaked lock until their time limit."""
        writers = (each for each in self._ledger.transactions.values() if key in each.writes)
        is_locked = any(each.waiting for each in writers)
        self._refusals[key] = 0 if is_locked else self._refusals[key] + 1
        if self._refusals[key] < _MAX_REFUSALS:
            return None
        return self.blame.violation(
            req.READABLE,
            server,
            key,
            f"{server} replied to Get for {short(key)} with TransactionConflict {_MAX_REFUSALS} times "
            "in a row; expected a value, because no writer of that key awaits its decision",
        )

    def _vote_problem(
        self, server: str, transaction: Transaction, share: TransactionBody, yes: bool
    ) -> Violation | None:
        if yes:
            self.blame.note_yes_vote(transaction)
        if transaction in self._decided or transaction.number < self._latest[transaction.client]:
            return None  # rule 4 allows either vote
        given, other = ("yes", "no") if yes else ("no", "yes")
        broken, why = req.SAME_VOTE, ""
        if self._votes.setdefault(transaction, yes) != yes:
            # A no vote on T2, Abort T1, and then a yes vote on a duplicate of T2's Prepare
            why = f"it has already voted {other} on this transaction"
        elif yes and transaction not in self._prepared:
            if conflict := find_conflict(share, self._prepared):
                # A yes vote on T1, which reads 'bob', and then one on T2, which writes it
                broken, why = req.VOTES_NO, conflict
            self._prepared[transaction] = share
        if not why:
            return None
        return self.blame.violation(
            broken,
            server,
            transaction,
            f"{server} voted {given} on {transaction}, which {list_accesses(share)}; expected "
            f"{other}, because {why}",
        )
