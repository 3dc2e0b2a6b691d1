"""Earlier mistakes in the trace that explain a failure of the whole store."""

from __future__ import annotations

from autograder.checkers.history import error_name
from autograder.cluster.runner.violation import mistake_then_symptom, record_of
from autograder.report.diagram_input import decode_body
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.harness import NOT_LEADER, suspect
from autograder.suites.twopc.ledger import Ledger, Transaction, focus
from autograder.testing import Cluster, Kind, Message, Requirement, Violation

_Mistake = tuple[Requirement, str, Transaction, str]  # with the node and a description
_ANSWERS = {"prepare": req.REPLIES, "commit": req.ACKNOWLEDGES, "abort": req.ACKNOWLEDGES}


def find_cause(cluster: Cluster, ledger: Ledger, error: Exception) -> Violation | None:
    """Return the failure with the mistake that preceded it, which may have misled a correct server."""
    record = record_of(error)
    if (
        record is None
        or record.rule is None
        or record.rule.lab != "twopc"
        or record.rule == req.CLERK
    ):
        return None
    mistake = _unawaited_outcome(cluster, ledger)
    if record.kind is Kind.PROGRESS:
        mistake = mistake or _rejected_request(cluster, ledger)
    if mistake is None:
        return None
    broken, node, transaction, description = mistake
    return broken.broken(
        mistake_then_symptom(description, error),
        at_fault=suspect(cluster, node),
        details=focus(transaction),
    )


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
                    return req.SAME_TRANSACT, message.src, previous, description
                awaited[transaction.client] = transaction
    return None


def _rejected_request(cluster: Cluster, ledger: Ledger) -> _Mistake | None:
    """Find a participant's error reply to the coordinator, other than "not the leader"."""
    requests: dict[tuple[str, int | None], Message] = {}
    for message in (e.message for e in cluster.trace.events if e.kind == "send" and e.message):
        if message.type in _ANSWERS:
            requests[message.src, message.msg_id] = message
        elif message.type == "error" and (sighting := ledger.about(message)):
            request = requests.get((message.dest, message.in_reply_to))
            code = decode_body(message).get("code")
            if request and isinstance(code, int) and code not in NOT_LEADER:
                description = (
                    f"{message.src} replied to {request.type.title()} for {sighting.transaction} "
                    f"with {error_name(code)}"
                )
                return _ANSWERS[request.type], message.src, sighting.transaction, description
    return None
