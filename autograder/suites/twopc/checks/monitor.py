"""The monitor, which checks each message of a coordinator or clerk at the moment when it is sent.

The transaction checker sees only the clients' results. It would report a half-applied commit as an
isolation anomaly, and it would pass a store that aborts everything or never releases a lock.
`participant_monitor.py` checks the participants.
"""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple

from autograder.checkers.history import short
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.ledger import (
    COORDINATOR,
    DECISIONS,
    Body,
    Ledger,
    Sighting,
    Transaction,
    focus,
    group_of_key,
    group_of_server,
    list_accesses,
    list_keys,
)
from autograder.suites.twopc.explanations.exchanges import at_coordinator
from autograder.suites.twopc.harness.nodes import suspect
from autograder.testkit import Cluster, Event, Message, Requirement, Violation

RELEASE_LIMIT = 5.0  # seconds within which a group must receive the decision (rule 8)
SLACK = 0.3  # seconds added to each limit, for the network and the log
# seconds; rule 6 says 1, and a timer may start before the `Prepare` is sent
_MIN_VOTE_TIMEOUT = 0.9
_LEADER_REPORTS = "leading", "following", "resigned"  # from the fake log or a watched Raft


class Decision(NamedTuple):
    """A message that reveals a decision to a group, or to the client if `group` is ""."""

    commit: bool
    server: str
    group: str

    @property
    def outcome(self) -> str:
        """A phrase such as "committed at A"."""
        word = "committed" if self.commit else "aborted"
        return f"{word} at {self.group}" if self.group else f"was reported as {word}"

    def __str__(self) -> str:
        if self.group:
            return f"{self.server} sent {'Commit' if self.commit else 'Abort'} to {self.group}"
        return f"{self.server} replied {'committed' if self.commit else 'aborted'} to the client"


_Problem = tuple[Requirement, str]


class Monitor:
    """A trace watcher that fails the test as soon as a message breaks rule 6, 7 or 9.

    Args:
        cluster: The cluster.
        clerks_only: Whether the coordinator is scripted, so that only `Transact` is checked.
        lenient: Whether a harmless deviation is only recorded, instead of failing the test.

    Attributes:
        ledger: The transactions so far.
        decisions: The first message that revealed each transaction's decision.
        deviations: The coordinator's first harmless deviation in each transaction, for `deviations.py`.
        deviation_cases: The labels of the test cases at the first of those deviations.
        clerk_deviation: The first harmless deviation of a clerk.
        slack: The seconds that `must_release` adds to its limit.
    """

    def __init__(
        self, cluster: Cluster, *, clerks_only: bool = False, lenient: bool = False
    ) -> None:
        self.ledger = Ledger(cluster.trace.glossary)
        self.decisions: dict[Transaction, Decision] = {}
        self.deviations: dict[Transaction, Violation] = {}
        self.deviation_cases: list[str] = []
        self.clerk_deviation: Violation | None = None
        self.slack = SLACK
        self._cluster = cluster
        self._refused: dict[Transaction, int] = {}  # the time at which a no vote arrived
        self._clerks_only = clerks_only
        self._lenient = lenient
        self._requested: set[Transaction] = set()
        self._interrupted: set[Transaction] = set()  # begun before a crash or change of leader
        self._latest: dict[str, int] = {}  # the highest number that each client has sent
        self._leader = ""  # the server of the coordinator that was elected last
        self._resumed: set[tuple[Transaction, str]] = set()  # groups that it has sent a decision
        cluster.trace.watchers.append(self._on_event)

    def note_interruption(self) -> None:
        """Record that the coordinator has lost its leader, so it may abort the transactions so far."""
        self._interrupted |= self._requested

    def steps(self, transaction: Transaction) -> str:
        """Return a line for a failure message, with the coordinator's steps for a transaction."""
        return at_coordinator(self._cluster.trace.events, self.ledger, transaction)

    async def must_release(self, since: str, limit: float = RELEASE_LIMIT, down: str = "") -> None:
        """Wait until every group that may hold locks of a transaction so far has acknowledged a decision.

        Args:
            since: The event from which the time limit counts, such as "the restart".
            limit: The time limit in seconds.
            down: The groups that are unreachable, and therefore exempt.
        """

        def is_over(transaction: Transaction) -> bool:
            # Recovery may yet send the first `Prepare` of an undecided transaction.
            return transaction in self.decisions and {*transaction.waiting} <= {*down}

        begin = self._cluster.engine.now
        pending = [each for each in self.ledger.transactions.values() if not is_over(each)]
        with suppress(AssertionError):
            await self._cluster.until(lambda: all(map(is_over, pending)), limit + self.slack)
        outage = f", with {' and '.join(down)} unreachable" if down else ""
        for transaction in pending:
            for group in transaction.waiting:
                if group not in down:
                    raise self._still_open(
                        transaction,
                        group,
                        begin,
                        f"{transaction} is still open at {group}, where it "
                        f"{list_accesses(transaction, group)}, {limit:g} s after {since}{outage}: "
                        f"{self._progress(transaction, group)}{self.steps(transaction)}",
                    )

    def stalled(self, transaction: Transaction, usual: Requirement) -> Requirement:
        """Return the requirement that a stalled transaction breaks: `usual`, unless it needs recovery."""
        if transaction not in self._interrupted:
            return usual
        return req.FINISHES_AFTER_FAILOVER if self._is_replicated else req.FINISHES_AFTER_RESTART

    def _finality(self, transaction: Transaction) -> Requirement:
        if transaction not in self._interrupted:
            return req.FINAL
        return req.FINAL_AFTER_FAILOVER if self._is_replicated else req.FINAL_AFTER_RESTART

    @property
    def _is_replicated(self) -> bool:
        return f"{COORDINATOR}2" in self._cluster.members

    def _still_open(
        self, transaction: Transaction, group: str, begin: int, sentence: str
    ) -> Violation:
        """Blame the coordinator, unless it has sent the student's group a decision since `begin`."""
        members, details = self._cluster.members, focus(transaction)
        servers = [id for id in members if group_of_server(id) in (COORDINATOR, group)]
        sent = max(
            each.last_sent.get(group, 0)
            for each in self.ledger.transactions.values()
            if group in each.waiting
        )
        if f"{group}1" in members and sent > begin:
            return req.ENDS.broken(sentence, involved=servers, details=details)
        files = ["twopc/coordinator.py"] if suspect(self._cluster, COORDINATOR) else []
        is_resumed = (transaction, group) in self._resumed
        broken = req.DELIVERS if is_resumed else self.stalled(transaction, req.DELIVERS)
        last = max(transaction.last_sent.values(), default=None)
        moment = last if broken is req.DELIVERS else None  # recovery runs after that message
        return broken.broken(
            sentence, involved=servers, files=files, details=details, moment=moment
        )

    def _progress(self, transaction: Transaction, group: str) -> str:
        """Describe how far the decision on a transaction has come on its way to a group."""
        if group not in transaction.last_sent:
            return f"no Commit or Abort was sent to {group}"
        ago = self._cluster.now - transaction.last_sent[group] / 1e6
        fate = (
            "no acknowledgment has returned" if group in transaction.informed else "has not arrived"
        )
        return f"the decision was last sent to {group} {ago:.1f} s ago, and {fate}"

    def _on_event(self, event: Event) -> None:
        sighting = self.ledger.observe(event)
        if sighting is None or event.message is None:
            changes_leader = event.kind == "crash" or event.notifies(*_LEADER_REPORTS)
            if changes_leader and group_of_server(event.node) == COORDINATOR:
                self.note_interruption()
                if event.notifies("leading"):
                    self._leader, self._resumed = event.node, set()
            return
        if (event.kind, event.message.type) == ("deliver", "prepare_ok") and not sighting.body.yes:
            self._refused[sighting.transaction] = event.now
        if event.kind == "send" and (problem := self._problem(event.message, sighting)):
            self._cluster.engine.fail(self._violation(event.message, sighting, *problem))
        self._cluster.notify()

    def _violation(
        self, message: Message, sighting: Sighting, broken: Requirement, sentence: str
    ) -> Violation:
        moment = self._cluster.engine.now
        return broken.broken(
            sentence,
            at_fault=suspect(self._cluster, message.src),
            involved=[message.src, message.dest],
            details=focus(sighting.transaction),
            moment=self._refused.get(sighting.transaction, moment)
            if broken is req.UNANIMOUS
            else moment,
        )

    def _problem(self, message: Message, sighting: Sighting) -> _Problem | None:
        """Return the requirement that a message breaks and the failure message, if it breaks one."""
        transaction, _, body = sighting
        if message.type == "transact":
            if body.number <= 0 and not self.clerk_deviation:
                sentence = f"a clerk sent {transaction} with the number {body.number}"
                broken = req.POSITIVE_NUMBER
                if not self._lenient:
                    return broken, sentence
                self.clerk_deviation = self._violation(message, sighting, broken, sentence)
            return self._transact_problem(transaction, body)
        is_awaited = transaction.number == self._latest.get(transaction.client)
        if message.type == "transact_ok" and is_awaited and not self._clerks_only:
            return self._decision_problem(transaction, Decision(body.committed, message.src, ""))
        is_to_group = message.type in ("prepare", *DECISIONS)
        return self._request_problem(message, sighting) if is_to_group else None

    def _request_problem(self, message: Message, sighting: Sighting) -> _Problem | None:
        transaction, group, body = sighting
        sent = f"{message.src} sent {message.type.title()}"
        if transaction not in self._requested:
            return req.ADDRESSES, (
                f"{sent} with the client {short(body.client)} and the number {body.number}; "
                "expected the ID of a Transact that it has received"
            )
        if problem := _share_problem(sent, sighting, message.type):
            # A needless vote or check can abort the transaction, so neither is harmless.
            only_adds_writes = problem[0] is req.ONLY_SHARE and all(
                group_of_key(key) == group for key in body.checks
            )
            if not self._lenient or (message.type == "prepare" and not only_adds_writes):
                return problem
            if not self.deviations:
                self.deviation_cases = [*self._cluster.trace.labels]
            self.deviations.setdefault(transaction, self._violation(message, sighting, *problem))
        if problem or message.type == "prepare":
            return None
        if message.src == self._leader:
            self._resumed.add((transaction, group))
        decision = Decision(message.type == "commit", message.src, group)
        return self._decision_problem(transaction, decision)

    def _transact_problem(self, transaction: Transaction, body: Body) -> _Problem | None:
        latest = self._latest.get(body.client, body.number - 1)
        if transaction not in self._requested and body.number <= latest:
            return req.UNIQUE_ID, (
                f"a clerk sent {transaction} with the number {body.number}; expected a number above "
                f"{latest}, which has already been used with that name"
            )
        if (body.checks, body.writes) != (transaction.checks, transaction.writes):
            return req.UNIQUE_ID, (
                f"two different transactions have the client {short(body.client)} and the number "
                f"{body.number}: {transaction} with {_contents(transaction)}, and one with "
                f"{_contents(body)}; expected each transaction to have its own ID"
            )
        self._requested.add(transaction)
        self._latest[body.client] = max(latest, body.number)
        return None

    def _decision_problem(self, transaction: Transaction, decision: Decision) -> _Problem | None:
        first = self.decisions.setdefault(transaction, decision)
        if first.commit != decision.commit:
            return self._finality(transaction), (
                f"{transaction} {first.outcome} but {decision.outcome} later"
                + self.steps(transaction)
            )
        if first is not decision:
            return None
        if not decision.commit:
            return self._abort_problem(transaction, decision)
        for group in transaction.groups:
            if group not in transaction.yes_received:
                reason = f"no vote from {group} had arrived"
                if group not in transaction.asked:
                    reason = (
                        f"{group}, where it {list_accesses(transaction, group)}, got no Prepare"
                    )
                elif transaction.votes.get(group) is False:
                    reason = f"{group} voted no"
                return req.UNANIMOUS, (
                    f"{transaction} {decision.outcome} although {reason}{self.steps(transaction)}"
                )
        return None

    def _abort_problem(self, transaction: Transaction, decision: Decision) -> _Problem | None:
        now = self._cluster.engine.now
        waited = (now - min(transaction.asked.values(), default=now)) / 1e6
        has_no_vote = not all(transaction.votes.values())
        if has_no_vote or waited >= _MIN_VOTE_TIMEOUT or transaction in self._interrupted:
            return None
        when = (
            f"{waited:.2f} s after the first Prepare" if transaction.asked else "before any Prepare"
        )
        return req.JUSTIFIED_ABORT, (
            f"{transaction} {decision.outcome} {when}, although no group voted no"
            + self.steps(transaction)
        )


def _share_problem(sent: str, sighting: Sighting, type: str) -> _Problem | None:
    transaction, group, body = sighting
    if group not in transaction.groups:
        return req.ADDRESSES, (
            f"{sent} for {transaction} to {group}; expected messages only to the groups that "
            f"store its keys, {list_keys(transaction.keys)}"
        )
    if type != "prepare":
        return None
    share = Body(
        checks={key: n for key, n in transaction.checks.items() if group_of_key(key) == group},
        writes={key: v for key, v in transaction.writes.items() if group_of_key(key) == group},
    )
    if (body.checks, body.writes) == (share.checks, share.writes):
        return None
    has_all = share.checks.items() <= body.checks.items() and share.writes == {
        key: v for key, v in body.writes.items() if group_of_key(key) == group
    }
    return req.ONLY_SHARE if has_all else req.WHOLE_SHARE, (
        f"{sent} for {transaction} to {group} with {_contents(body)}; expected that group's share, "
        f"{_contents(share)}"
    )


def _contents(transaction: Transaction | Body) -> str:
    return f"the checks {transaction.checks!r:.200} and the writes {transaction.writes!r:.200}"
