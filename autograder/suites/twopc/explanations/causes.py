"""Earlier mistakes in the trace that explain a failure of the whole store."""

from __future__ import annotations

from autograder.base.error_codes import error_name
from autograder.cluster.runner.violation import (
    explained,
    mistake_then_symptom,
    record_of,
    timed_out,
)
from autograder.report.diagram_input import decode_body
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.blame import suspect
from autograder.suites.twopc.checks.ledger import COORDINATOR, DECISIONS, Ledger, Transaction, focus
from autograder.suites.twopc.harness.nodes import NOT_LEADER
from autograder.testkit import Cluster, Event, Kind, Message, Violation

_Mistake = tuple[Event, Transaction, str]  # the wrong message, its transaction and a description


def find_exit(cluster: Cluster, error: Exception) -> Violation | None:
    """Explain a stall by a server of the coordinator whose `main` has ended."""
    record = record_of(error)
    if not (record.kind is Kind.PROGRESS if record else timed_out(error)):
        return None
    for event in cluster.trace.events:
        if event.kind == "exit" and event.node.startswith(COORDINATOR):
            ending = "returned" if event.exit_code == 0 else "raised an exception"
            mistake = f"{event.node} exited at {event.now / 1e6:.1f} s, because its main() {ending}"
            return explained(
                error,
                mistake_then_symptom(mistake, error),
                at_fault=suspect(cluster, event.node),
                moment=event.now,
            )
    return None


def find_cause(cluster: Cluster, ledger: Ledger, error: Exception) -> Violation | None:
    """Return the failure with the mistake that preceded it, which may have misled a correct server."""
    record = record_of(error)
    if not (record and record.rule and record.rule.lab == "twopc") or record.rule == req.CLERK:
        return None
    mistake = _unawaited_outcome(cluster, ledger)
    if record.kind is Kind.PROGRESS:
        mistake = mistake or _rejected_request(cluster, ledger)
    if mistake:
        event, transaction, description = mistake
        return explained(
            error,
            mistake_then_symptom(description, error),
            at_fault=suspect(cluster, event.node),
            details=focus(transaction),
            moment=event.now,
            rejected=event,
        )
    return None


def _unawaited_outcome(cluster: Cluster, ledger: Ledger) -> _Mistake | None:
    """Find a clerk that moved on without an outcome. The coordinator may assume that none does."""
    awaited: dict[str, Transaction] = {}  # by the name of the clerk
    ended: set[Transaction] = set()
    for event in cluster.trace.events:
        if (message := event.message) and (sighting := ledger.about(message)):
            transaction = sighting.transaction
            if (event.kind, message.type) == ("deliver", "transact_ok"):
                ended.add(transaction)
            elif (event.kind, message.type) == ("send", "transact") and transaction not in ended:
                previous = awaited.get(transaction.client, transaction)
                if previous is not transaction and previous not in ended:
                    description = (
                        f"{message.src} sent {transaction} before it had received the outcome of "
                        f"{previous}, which has the same client name"
                    )
                    return event, previous, description
                awaited[transaction.client] = transaction
    return None


def _rejected_request(cluster: Cluster, ledger: Ledger) -> _Mistake | None:
    """Find a participant's error reply to the coordinator, other than "not the leader"."""
    requests: dict[tuple[str, int | None], Message] = {}
    for event, message in (
        (e, e.message) for e in cluster.trace.events if e.kind == "send" and e.message
    ):
        if message.type in ("prepare", *DECISIONS):
            requests[message.src, message.msg_id] = message
        elif message.type == "error" and (sighting := ledger.about(message)):
            request = requests.get((message.dest, message.in_reply_to))
            code = decode_body(message).get("code")
            if request and isinstance(code, int) and code not in NOT_LEADER:
                description = (
                    f"{message.src} replied to {request.type.title()} for {sighting.transaction} "
                    f"with {error_name(code)}"
                )
                return event, sighting.transaction, description
    return None
