"""The requirement, the related transactions and the evidence for a participant's wrong reply."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Container, Iterable, Mapping
from dataclasses import replace

from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.blame import suspect
from autograder.suites.twopc.checks.ledger import Ledger, Transaction, focus
from autograder.suites.twopc.explanations.exchanges import at_participant
from autograder.testkit import Cluster, Requirement, Violation

_ACROSS_FAULTS = " This holds across restarts, snapshots and changes of leader too (rule 5)."


class ParticipantBlame:
    """The builder of one group's failures. It cites the fault or the earlier vote behind a reply.

    Args:
        cluster: The cluster.
        ledger: The transactions so far.
        decided: The monitor's record of whether each decided transaction has committed.
        prepared: The monitor's record of the transactions that hold locks.
        elections: The monitor's count of the elections that each server has won.

    Attributes:
        passed_without_faults: Whether an earlier variant has run the same requests under one leader.
    """

    def __init__(
        self,
        cluster: Cluster,
        ledger: Ledger,
        decided: Mapping[Transaction, bool],
        prepared: Container[Transaction],
        elections: Counter[str],
    ) -> None:
        self.passed_without_faults = False
        self._cluster, self._ledger = cluster, ledger
        self._decided, self._prepared, self._elections = decided, prepared, elections
        self._restored: set[str] = set()  # the servers that have restored a snapshot
        self._late: dict[str, int] = {}  # by key, the time of a yes vote after its decision
        # For each write lock that has rejected a `Get`, the number of elections until then.
        self._enforced: dict[tuple[Transaction, str], int] = {}

    def note_restore(self, server: str) -> None:
        """Record that a server has restored a snapshot."""
        self._restored.add(server)

    def note_conflict(self, key: str, holders: Iterable[Transaction]) -> None:
        """Record that a request for a key was rejected while these transactions were prepared."""
        for holder in holders:
            self._enforced[holder, key] = self._elections.total()

    def note_yes_vote(self, transaction: Transaction) -> None:
        """Record a yes vote, which may have leaked its locks if it has followed the decision."""
        for key in transaction.keys:
            if transaction in self._decided:
                self._late[key] = self._cluster.engine.now
            else:
                self._late.pop(key, None)

    def requirement_for_missing_lock(self, holder: Transaction, key: str) -> Requirement:
        """Distinguish a lock that was lost from one that may never have worked."""
        if (elections := self._enforced.get((holder, key))) is None:
            return req.HIDES_LOCKED_KEY
        return req.KEEPS_LOCKS if elections == self._elections.total() else req.DURABLE_LOCKS

    def violation(
        self, broken: Requirement, server: str, subject: Transaction | str, sentence: str
    ) -> Violation:
        """Return the failure for a server's wrong reply about a transaction or a key."""
        keys, own = ([subject], []) if isinstance(subject, str) else (subject.keys, [subject])
        late = [self._late[key] for key in keys if key in self._late]
        moment = None
        if broken in (req.VOTES_YES, req.READABLE) and late:
            # Abort T1, a yes vote on T1's late Prepare, and then T1's key is locked.
            broken, moment = req.LATE_PREPARE, max(late)
        users = self._last_users(keys, own)
        if broken.rule != req.LOG or broken is req.DURABLE_LOCKS:
            related = self._related([*users, *own])
            sentence += at_participant(
                self._cluster.trace.events, self._ledger, server, related, keys
            )
        if self._elections.total() > 1 and broken.rule != req.LOG:
            # A yes vote on T1, a restart, and then a yes vote on a transaction that conflicts with T1
            broken = self._across_faults(broken, server)
            if self.passed_without_faults:
                sentence += "\nThe same requests got correct replies without faults."
        return broken.broken(
            sentence,
            at_fault=suspect(self._cluster, server),
            involved=[server],
            details=focus(*users, *own),
            moment=moment,
        )

    def _across_faults(self, broken: Requirement, server: str) -> Requirement:
        """Add rule 5 to a requirement, and cite it if the run shows that a fault was necessary."""
        # Each script that checks a `Get` after a snapshot has first seen a lock being released.
        kept_old_lock = broken is req.READABLE and server in self._restored
        rule = req.LOG if self.passed_without_faults or kept_old_lock else broken.rule
        return replace(broken, rule=rule, expected=broken.expected + _ACROSS_FAULTS)

    def _related(self, shown: Collection[Transaction]) -> set[Transaction]:
        """Add the same clients' latest transaction, and a decision that may have freed a lock."""
        others = [each for each in self._ledger.transactions.values() if each not in shown]
        clients = {each.client for each in shown}
        siblings = [t for t in others if t.client in clients and (t.asked or t.informed)]
        locked = [min(each.asked.values()) for each in shown if each in self._prepared]
        decided = [t for t in others if locked and max([0, *t.last_sent.values()]) > min(locked)]
        return {*shown, *siblings[-1:], *decided[-1:]}

    def _last_users(
        self, keys: Collection[str], excluded: Collection[Transaction]
    ) -> list[Transaction]:
        """Return the last holders of locks on these keys, or else their last writer, holder and user."""
        users = [
            each
            for each in self._ledger.transactions.values()
            if each.asked and each not in excluded and {*each.keys}.intersection(keys)
        ]
        writers = [each for each in users if self._decided.get(each) and each.writes.keys() & keys]
        released = [each for each in users if any(each.votes.values())]
        holders = [each for each in users if each in self._prepared]
        return holders[-2:] or [*dict.fromkeys(writers[-1:] + released[-1:] + users[-1:])]
