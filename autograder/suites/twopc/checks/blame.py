"""The requirement, the program and the moment that a failure of the coordinator's monitor names."""

from __future__ import annotations

from autograder.suites.support.own_layers.repeats import Attribution
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.ledger import (
    COORDINATOR,
    Ledger,
    Transaction,
    focus,
    group_of_server,
    list_accesses,
)
from autograder.suites.twopc.explanations.exchanges import at_coordinator
from autograder.testkit import Cluster, Message, Requirement, Violation


def suspect(cluster: Cluster, sender: str) -> str:
    """Return the sender of a wrong message, or "" if the student's lower layers could have caused it."""
    return "" if any(isinstance(each, Attribution) for each in cluster.trace.diagnoses) else sender


def wrong_message(
    cluster: Cluster, message: Message, transaction: Transaction, broken: Requirement, sentence: str
) -> Violation:
    """Return the failure for a message that is being sent."""
    moment = cluster.engine.now
    if broken is req.UNANIMOUS and transaction.refused_at is not None:
        # B's no vote arrives, and Commit is sent later. The mistake was in handling that vote.
        moment = transaction.refused_at
    return broken.broken(
        sentence,
        at_fault=suspect(cluster, message.src),
        involved=[message.src, message.dest],
        details=focus(transaction),
        moment=moment,
        rejected=message,
    )


def requirement_for_stall(
    cluster: Cluster, transaction: Transaction, usual: Requirement
) -> Requirement:
    """Return the requirement that a stalled transaction breaks: `usual`, unless it needs recovery."""
    return _requirement_for_recovery(cluster) if transaction.is_interrupted else usual


def _requirement_for_recovery(cluster: Cluster) -> Requirement:
    return req.FINISHES_AFTER_FAILOVER if _is_replicated(cluster) else req.FINISHES_AFTER_RESTART


def requirement_for_reversal(cluster: Cluster, transaction: Transaction) -> Requirement:
    """Return the requirement that a second, different decision breaks."""
    if not transaction.is_interrupted:
        return req.FINAL
    return req.FINAL_AFTER_FAILOVER if _is_replicated(cluster) else req.FINAL_AFTER_RESTART


def _is_replicated(cluster: Cluster) -> bool:
    return f"{COORDINATOR}2" in cluster.members


def still_open(
    cluster: Cluster, ledger: Ledger, transaction: Transaction, group: str, begin: int, when: str
) -> Violation:
    """Return the failure for a transaction whose decision a group has not acknowledged in time.

    `begin` is the start of the wait in microseconds, and `when` describes its end.
    """
    sentence = (
        f"{transaction} is still open at {group}, where it {list_accesses(transaction, group)}, "
        f"{when}: {_describe_delivery(cluster, transaction, group)}"
        + at_coordinator(cluster.trace.events, ledger, transaction)
    )
    servers = [id for id in cluster.members if group_of_server(id) in (COORDINATOR, group)]
    is_students_group = f"{group}1" in cluster.members
    if is_students_group and _last_delivery_attempt(ledger, group) > begin:
        # The coordinator keeps sending Abort to B, which never acknowledges it. Either may be wrong.
        return req.ENDS.broken(sentence, involved=servers, details=focus(transaction))
    if transaction.is_interrupted and (transaction, group) not in ledger.sent_by_leader:
        # Prepare, a crash and a restart, and then no decision for B. Recovery has missed it, at no
        # particular moment.
        broken, moment = _requirement_for_recovery(cluster), None
    else:
        # The current leader sends Commit to B, which is lost, and does not send it again.
        broken, moment = req.DELIVERS, max(transaction.last_sent.values(), default=None)
    files = ["twopc/coordinator.py"] if suspect(cluster, COORDINATOR) else []
    return broken.broken(
        sentence, involved=servers, files=files, details=focus(transaction), moment=moment
    )


def _last_delivery_attempt(ledger: Ledger, group: str) -> int:
    """Return the time at which a group was last sent the decision on any of its open transactions."""
    unacknowledged = (each for each in ledger.transactions.values() if group in each.waiting)
    return max(each.last_sent.get(group, 0) for each in unacknowledged)


def _describe_delivery(cluster: Cluster, transaction: Transaction, group: str) -> str:
    """Describe how far the decision on a transaction has come on its way to a group."""
    if group not in transaction.last_sent:
        return f"no Commit or Abort was sent to {group}"
    ago = cluster.now - transaction.last_sent[group] / 1e6
    fate = "no acknowledgment has returned" if group in transaction.informed else "has not arrived"
    return f"the decision was last sent to {group} {ago:.1f} s ago, and {fate}"
