"""The monitor, which checks each message of a coordinator or clerk at the moment when it is sent.

The transaction checker sees only the clients' results. It would report a half-applied commit as an
isolation anomaly, and it would pass a store that aborts everything or never releases a lock.
`participant_monitor.py` checks the participants.

A message goes through three steps. The `_check` methods yield its problems, and mark those that are
harmless. `blame.py` turns each one into a failure. `_on_send` then ends the run, unless the monitor is
lenient and the problem is harmless. Only hardening tests forbid harmless problems.

The comment at a branch is an example of a run that reaches it. Its transaction has keys at A and B.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

from autograder.base.wording import short
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks import blame
from autograder.suites.twopc.checks.ledger import (
    COORDINATOR,
    DECISIONS,
    Ledger,
    Sighting,
    Transaction,
    TransactionBody,
    group_of_key,
    group_of_server,
    list_accesses,
    list_keys,
)
from autograder.suites.twopc.explanations.exchanges import at_coordinator
from autograder.testkit import Cluster, Event, Message, Requirement

RELEASE_LIMIT = 10.0  # seconds within which a group must receive the decision (rule 8)
SLACK = 0.3  # seconds added to each limit, for the network and the log
# seconds; the clause "Needless aborts" says 1, and a timer may start before the `Prepare` is sent
_MIN_VOTE_TIMEOUT = 0.9
_LEADER_REPORTS = "leading", "following", "resigned"  # from the fake log or a watched Raft


class Decision(NamedTuple):
    """A decision, as a message reveals it to a group, or to the client if `group` is ""."""

    commit: bool
    group: str

    @property
    def outcome(self) -> str:
        """A phrase such as "committed at A"."""
        word = "committed" if self.commit else "aborted"
        return f"{word} at {self.group}" if self.group else f"was reported as {word}"


class _Problem(NamedTuple):
    """A requirement that a message breaks. A harmless problem cannot break atomicity."""

    requirement: Requirement
    sentence: str
    is_harmless: bool = False


class Monitor:
    """A trace watcher that fails the test as soon as a message breaks rule 6, 7 or 9.

    Args:
        cluster: The cluster.
        clerks_only: Whether the coordinator is scripted, so that only `Transact` is checked.
        lenient: Whether to accept harmless problems.

    Attributes:
        ledger: The transactions so far.
        decisions: The first message that revealed each transaction's decision.
        release_limit: The seconds for which `must_release` waits by default.
        slack: The seconds that `must_release` adds to its limit.
    """

    def __init__(
        self, cluster: Cluster, *, clerks_only: bool = False, lenient: bool = False
    ) -> None:
        self.ledger = Ledger(cluster.trace.glossary)
        self.decisions: dict[Transaction, Decision] = {}
        self.release_limit = RELEASE_LIMIT
        self.slack = SLACK
        self._cluster = cluster
        self._clerks_only = clerks_only
        self._lenient = lenient
        self._requested: set[Transaction] = set()  # by a valid `Transact`
        self._latest: dict[str, int] = {}  # the highest number that each client has sent
        cluster.trace.watchers.append(self._on_event)

    def note_interruption(self) -> None:
        """Record that the coordinator has lost its leader, so it may abort the transactions so far."""
        for transaction in self._requested:
            transaction.is_interrupted = True

    def steps(self, transaction: Transaction) -> str:
        """Return a line for a failure message, with the coordinator's steps for a transaction."""
        return at_coordinator(self._cluster.trace.events, self.ledger, transaction)

    async def must_release(self, since: str, limit: float | None = None, down: str = "") -> None:
        """Wait until every group that may hold locks of a transaction so far has acknowledged a decision.

        Args:
            since: The event from which the time limit counts, such as "the restart".
            limit: The time limit in seconds, by default `release_limit`.
            down: The groups that are unreachable, and therefore exempt.
        """

        def is_over(transaction: Transaction) -> bool:
            # Recovery may yet send the first `Prepare` of an undecided transaction.
            return transaction in self.decisions and {*transaction.waiting} <= {*down}

        if limit is None:
            limit = self.release_limit
        begin = self._cluster.engine.now
        pending = [each for each in self.ledger.transactions.values() if not is_over(each)]
        with suppress(AssertionError):
            await self._cluster.until(lambda: all(map(is_over, pending)), limit + self.slack)
        outage = f", with {' and '.join(down)} unreachable" if down else ""
        when = f"{limit:g} s after {since}{outage}"
        for transaction in pending:
            for group in transaction.waiting:
                if group not in down:
                    raise blame.still_open(
                        self._cluster, self.ledger, transaction, group, begin, when
                    )

    # ---- events ----------------------------------------------------------------------------------

    def _on_event(self, event: Event) -> None:
        sighting = self.ledger.observe(event)
        if sighting and event.message:
            if event.kind == "send":
                self._on_send(event.message, sighting)
            self._cluster.notify()
        elif _changes_leader(event):
            self.note_interruption()

    def _on_send(self, message: Message, sighting: Sighting) -> None:
        transaction = sighting.transaction
        for broken, sentence, is_harmless in self._check(message, sighting):
            if not (is_harmless and self._lenient):
                failure = blame.wrong_message(self._cluster, message, transaction, broken, sentence)
                self._cluster.engine.fail(failure)
                return

    # ---- checks ----------------------------------------------------------------------------------

    def _check(self, message: Message, sighting: Sighting) -> Iterator[_Problem]:
        transaction, _, body = sighting
        if message.type == "transact":
            yield from self._check_transact(transaction, body)
        elif message.type in ("prepare", *DECISIONS):
            yield from self._check_request(message, sighting)
        elif message.type == "transact_ok" and not self._clerks_only:
            # Rule 7 allows any reply once the client has sent its next transaction.
            is_awaited = transaction.number == self._latest.get(transaction.client)
            if is_awaited:
                yield from self._check_decision(transaction, Decision(body.committed, ""))

    def _check_transact(
        self, transaction: Transaction, body: TransactionBody
    ) -> Iterator[_Problem]:
        """Check the ID of a clerk's `Transact`, and record it if it is valid."""
        if body.number <= 0:
            # A clerk numbers its transactions 0, 1, 2.
            sentence = f"a clerk sent {transaction} with the number {body.number}"
            yield _Problem(req.POSITIVE_NUMBER, sentence, is_harmless=True)
        latest = self._latest.get(body.client, body.number - 1)
        if transaction not in self._requested and body.number <= latest:
            # Transact number 5, and then a new Transact number 4 with the same client name
            yield _Problem(
                req.UNIQUE_ID,
                f"a clerk sent {transaction} with the number {body.number}; expected a number above "
                f"{latest}, which has already been used with that name",
            )
        elif (body.checks, body.writes) != (transaction.checks, transaction.writes):
            # Two clerks share a name, and each sends its own Transact number 1.
            yield _Problem(
                req.UNIQUE_ID,
                f"two different transactions have the client {short(body.client)} and the number "
                f"{body.number}: {transaction} with {_contents(transaction)}, and one with "
                f"{_contents(body)}; expected each transaction to have its own ID",
            )
        else:
            self._requested.add(transaction)
            self._latest[body.client] = max(latest, body.number)

    def _check_request(self, message: Message, sighting: Sighting) -> Iterator[_Problem]:
        """Check the ID, the recipient and the contents of a `Prepare`, a `Commit` or an `Abort`."""
        transaction, group, body = sighting
        sent = f"{message.src} sent {message.type.title()}"
        if transaction not in self._requested:
            # Transact number 9, and then a Prepare with a number of the coordinator's own
            yield _Problem(
                req.ADDRESSES,
                f"{sent} with the client {short(body.client)} and the number {body.number}; "
                "expected the ID of a Transact that it has received",
            )
        elif group not in transaction.groups:
            # An Abort to Z changes nothing. A Prepare to Z awaits a needless vote, which can abort
            # the transaction.
            yield _Problem(
                req.ONLY_PARTICIPANTS if message.type in DECISIONS else req.ADDRESSES,
                f"{sent} for {transaction} to {group}; expected messages only to the groups that "
                f"store its keys, {list_keys(transaction.keys)}",
                is_harmless=message.type in DECISIONS,
            )
        elif message.type == "prepare":
            yield from _check_share(sent, sighting)
        else:
            yield from self._check_decision(transaction, Decision(message.type == "commit", group))

    def _check_decision(self, transaction: Transaction, decision: Decision) -> Iterator[_Problem]:
        """Record a transaction's first decision and check its grounds. Any later one must agree."""
        first = self.decisions.get(transaction)
        if first is None:
            self.decisions[transaction] = decision
            check = self._check_commit if decision.commit else self._check_abort
            yield from check(transaction, decision)
        elif first.commit != decision.commit:
            # Commit to A, a crash and a restart, and then Abort to B
            yield _Problem(
                blame.requirement_for_reversal(self._cluster, transaction),
                f"{transaction} {first.outcome} but {decision.outcome} later"
                + self.steps(transaction),
            )

    def _check_commit(self, transaction: Transaction, decision: Decision) -> Iterator[_Problem]:
        for group in transaction.groups:
            if group not in transaction.yes_received:
                # A votes yes, and Commit is sent while B's vote is still in flight.
                reason = _describe_missing_vote(transaction, group)
                yield _Problem(
                    req.UNANIMOUS,
                    f"{transaction} {decision.outcome} although {reason}{self.steps(transaction)}",
                )

    def _check_abort(self, transaction: Transaction, decision: Decision) -> Iterator[_Problem]:
        now = self._cluster.engine.now
        waited = (now - min(transaction.asked.values(), default=now)) / 1e6
        is_refused = not all(transaction.votes.values())
        if is_refused or waited >= _MIN_VOTE_TIMEOUT or transaction.is_interrupted:
            return
        # The Prepare to B is lost, and Abort is sent after 0.25 s instead of a retry.
        when = (
            f"{waited:.2f} s after the first Prepare" if transaction.asked else "before any Prepare"
        )
        yield _Problem(
            req.JUSTIFIED_ABORT,
            f"{transaction} {decision.outcome} {when}, although no group voted no"
            + self.steps(transaction),
            is_harmless=True,
        )


def _changes_leader(event: Event) -> bool:
    is_change = event.kind == "crash" or event.notifies(*_LEADER_REPORTS)
    return is_change and group_of_server(event.node) == COORDINATOR


def _check_share(sent: str, prepare: Sighting) -> Iterator[_Problem]:
    """Check that a `Prepare` has exactly the checks and the writes of its group's keys."""
    transaction, group, body = prepare
    share = _share_of(group, transaction)
    if (body.checks, body.writes) == (share.checks, share.writes):
        return
    sentence = (
        f"{sent} for {transaction} to {group} with {_contents(body)}; expected that group's share, "
        f"{_contents(share)}"
    )
    own = _share_of(group, body)
    if share.checks.items() <= own.checks.items() and share.writes == own.writes:
        # A is also sent the write of B's key, which no client reads there. But a check of that key
        # can fail at A, and abort the transaction.
        is_harmless = own.checks == body.checks
        yield _Problem(
            req.ONLY_PARTICIPANTS if is_harmless else req.ONLY_SHARE, sentence, is_harmless
        )
    else:
        # The transaction reads a key at A, and the Prepare to A lacks that check.
        yield _Problem(req.WHOLE_SHARE, sentence)


def _share_of(group: str, whole: Transaction | TransactionBody) -> TransactionBody:
    return TransactionBody(
        checks={key: n for key, n in whole.checks.items() if group_of_key(key) == group},
        writes={key: value for key, value in whole.writes.items() if group_of_key(key) == group},
    )


def _describe_missing_vote(transaction: Transaction, group: str) -> str:
    if group not in transaction.asked:
        return f"{group}, where it {list_accesses(transaction, group)}, got no Prepare"
    if transaction.votes.get(group) is False:
        return f"{group} voted no"
    return f"no vote from {group} had arrived"


def _contents(transaction: Transaction | TransactionBody) -> str:
    return f"the checks {transaction.checks!r:.200} and the writes {transaction.writes!r:.200}"
