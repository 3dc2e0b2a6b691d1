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
from autograder.suites.twopc.harness import suspect
from autograder.suites.twopc.ledger import (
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
from autograder.testing import Cluster, Event, Message, Requirement, Violation

RELEASE_LIMIT = 5.0  # seconds within which a group must receive the decision (rule 8)
SLACK = 0.3  # seconds added to each limit, for the network and the log
# seconds; rule 6 says 1, and a timer may start before the `Prepare` is sent
_MIN_VOTE_TIMEOUT = 0.9
_LEADER_REPORTS = '["leading"', '["following"', '["resigned"'  # from the fake log or a watched Raft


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

    Attributes:
        ledger: The transactions so far.
        decisions: The first message that revealed each transaction's decision.
        slack: The seconds that `must_release` adds to its limit.
    """

    def __init__(self, cluster: Cluster, *, clerks_only: bool = False) -> None:
        self.ledger = Ledger(cluster.trace.glossary)
        self.decisions: dict[Transaction, Decision] = {}
        self.slack = SLACK
        self._cluster = cluster
        self._clerks_only = clerks_only
        self._requested: set[Transaction] = set()
        self._interrupted: set[Transaction] = set()  # begun before a crash or change of leader
        self._latest: dict[str, int] = {}  # the highest number that each client has sent
        self._leader = ""  # the server of the coordinator that was elected last
        self._resumed: set[tuple[Transaction, str]] = set()  # groups that it has sent a decision
        cluster.trace.watchers.append(self._on_event)

    def note_interruption(self) -> None:
        """Record that the coordinator has lost its leader, so it may abort the transactions so far."""
        self._interrupted |= self._requested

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
                        f"{self._progress(transaction, group)}; expected {group} to receive and "
                        "acknowledge the decision, which releases the locks (rule 8)",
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
        return broken.broken(sentence, involved=servers, files=files, details=details)

    def _progress(self, transaction: Transaction, group: str) -> str:
        """Describe how far the decision on a transaction has come on its way to a group."""
        if group in transaction.informed:
            return (
                f"the decision has reached a server of {group}, but no acknowledgment has returned"
            )
        decision = self.decisions.get(transaction)
        known = f", although {decision}" if decision else ""
        if group in transaction.last_sent:
            ago = self._cluster.now - transaction.last_sent[group] / 1e6
            sent = f"the decision was last sent to it {ago:.1f} s ago"
        elif others := " and ".join(transaction.last_sent):
            sent = f"the decision was sent only to {others}, never to {group}"
        else:
            sent = "no decision was sent to any group"
        return f"{group} was sent Prepare but has received no Commit or Abort{known}; {sent}"

    def _on_event(self, event: Event) -> None:
        sighting = self.ledger.observe(event)
        if sighting is None or event.message is None:
            changes_leader = event.kind == "crash" or event.detail.startswith(_LEADER_REPORTS)
            if changes_leader and group_of_server(event.node) == COORDINATOR:
                self.note_interruption()
                if event.detail.startswith('["leading"'):
                    self._leader, self._resumed = event.node, set()
            return
        if event.kind == "send" and (problem := self._problem(event.message, sighting)):
            broken, sentence = problem
            sender, receiver = event.message.src, event.message.dest
            violation = broken.broken(
                sentence,
                at_fault=suspect(self._cluster, sender),
                involved=[sender, receiver],
                details=focus(sighting.transaction),
            )
            self._cluster.engine.fail(violation)
        self._cluster.notify()

    def _problem(self, message: Message, sighting: Sighting) -> _Problem | None:
        """Return the requirement that a message breaks and the failure message, if it breaks one."""
        transaction, group, body = sighting
        if message.type == "transact":
            return self._transact_problem(transaction, body)
        is_awaited = transaction.number == self._latest.get(transaction.client)
        if message.type == "transact_ok" and is_awaited and not self._clerks_only:
            return self._decision_problem(transaction, Decision(body.committed, message.src, ""))
        if message.type not in ("prepare", *DECISIONS):
            return None
        sent = f"{message.src} sent {message.type.title()}"
        if transaction not in self._requested:
            return req.ADDRESSES, (
                f"{sent} with the client {short(body.client)} and the number {body.number}; "
                "expected the ID of a Transact that it has received (rule 6)"
            )
        if group not in transaction.groups:
            return req.ADDRESSES, (
                f"{sent} for {transaction} to {group}; expected messages only to the groups that "
                f"store its keys, {list_keys(transaction.keys)} (rule 6)"
            )
        if message.type == "prepare":
            return _share_problem(sent, sighting)
        if message.src == self._leader:
            self._resumed.add((transaction, group))
        decision = Decision(message.type == "commit", message.src, group)
        return self._decision_problem(transaction, decision)

    def _transact_problem(self, transaction: Transaction, body: Body) -> _Problem | None:
        latest = self._latest.get(body.client, 0)
        if transaction not in self._requested and body.number <= latest:
            return req.UNIQUE_ID if latest else req.POSITIVE_NUMBER, (
                f"a clerk sent {transaction} with the number {body.number}; expected a number above "
                f"{latest}, because numbers are positive and increase (rule 9)"
            )
        if (body.checks, body.writes) != (transaction.checks, transaction.writes):
            return req.UNIQUE_ID, (
                f"two different transactions have the client {short(body.client)} and the number "
                f"{body.number}: {transaction} with {_contents(transaction)}, and one with "
                f"{_contents(body)}; expected each transaction to have its own ID (rule 9)"
            )
        self._requested.add(transaction)
        self._latest[body.client] = max(latest, body.number)
        return None

    def _decision_problem(self, transaction: Transaction, decision: Decision) -> _Problem | None:
        first = self.decisions.setdefault(transaction, decision)
        if first.commit != decision.commit:
            return self._finality(transaction), (
                f"{transaction} {_contradiction(first, decision)}: {decision} after {first}; "
                "expected one decision, which never changes (rule 7)"
            )
        if first is not decision:
            return None
        if not decision.commit:
            return self._abort_problem(transaction, decision)
        for group in transaction.groups:
            if group not in transaction.yes_received:
                voted_no = transaction.votes.get(group) is False
                reason = f"{group} voted no" if voted_no else f"no vote from {group} had arrived"
                return req.UNANIMOUS, (
                    f"{transaction} {decision.outcome} although {reason}: {decision}; expected a "
                    "commit only after a yes vote from every group (rule 6)"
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
            f"{transaction} {decision.outcome} although no group voted no: {decision} {when}; "
            "expected an abort only after a no vote, after 1 s without a vote, or after a crash "
            "or change of leader (rule 6)"
        )


def _contradiction(first: Decision, second: Decision) -> str:
    if first.group != second.group:
        return f"{first.outcome} but {second.outcome}"
    if first.group:
        return f"both committed and aborted at {first.group}"
    return "was reported as both committed and aborted"


def _share_problem(sent: str, sighting: Sighting) -> _Problem | None:
    transaction, group, body = sighting
    share = Body(
        checks={key: n for key, n in transaction.checks.items() if group_of_key(key) == group},
        writes={key: v for key, v in transaction.writes.items() if group_of_key(key) == group},
    )
    if (body.checks, body.writes) == (share.checks, share.writes):
        return None
    has_all = (
        share.checks.items() <= body.checks.items() and share.writes.items() <= body.writes.items()
    )
    return req.ONLY_SHARE if has_all else req.WHOLE_SHARE, (
        f"{sent} for {transaction} to {group} with {_contents(body)}; expected that group's share, "
        f"{_contents(share)} (rule 6)"
    )


def _contents(transaction: Transaction | Body) -> str:
    return f"the checks {transaction.checks!r:.200} and the writes {transaction.writes!r:.200}"
