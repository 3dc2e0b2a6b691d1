"""The two deviations that fail no run by themselves, but that may explain a later failure.

They must not hide an unrelated failure, so each one explains only the symptoms that it can cause.
"""

from __future__ import annotations

from autograder.cluster.runner.violation import (
    cited_requirement,
    explained,
    mistake_then_symptom,
    record_of,
)
from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.exchanges import exchanges
from autograder.suites.raft.harness.wire import has_old_term
from autograder.testkit import Cluster, Violation

# The failures that a server can cause by staying in its old term. None of them is about safety.
_OLD_TERM_EFFECTS = (
    req.ADOPTS_TERM,
    req.REJECTS_OLD_TERM,
    req.FOLLOWS,
    req.ELECTS_LEADER,
    req.ALL_APPLY,
)


def find_cause(cluster: Cluster, symptom: Exception) -> Violation | None:
    """Explain a failure by an applied no-op or a reply with an old term, for `Trace.diagnoses`."""
    if (record := record_of(symptom)) is None:
        return None
    if record.details.get("action") == "applied" and (cause := _applied_no_op(cluster, symptom)):
        return cause
    if cited_requirement(symptom) in _OLD_TERM_EFFECTS:
        return _reply_with_old_term(cluster, symptom)
    return None


def _applied_no_op(cluster: Cluster, symptom: Exception) -> Violation | None:
    """Find a server that passed a no-op entry to its state machine, instead of skipping it."""
    for event in cluster.trace.events:
        match event.notification:
            case ["applied", index, _term, None]:  # None is the command of a no-op
                mistake = f"{event.node} called `apply` with the command None for entry {index}"
                return explained(
                    symptom,
                    mistake_then_symptom(mistake, symptom),
                    at_fault=event.node,
                    details={"index": index, "action": "applied"},
                    rejected=event,
                )
    return None


def _reply_with_old_term(cluster: Cluster, symptom: Exception) -> Violation | None:
    """Find a server that did not adopt a request's term, as when it answers term 5 with term 4."""
    for each in exchanges(cluster):
        if each.reply and has_old_term(each.reply, each.request):
            mistake = (
                f"§5.1: at {each.replied / 1e6:.4f} s, {each.dest} {each}; expected term "
                f"{each.request.term} in the reply, because a server adopts a later term before it "
                "handles the request"
            )
            return explained(
                symptom,
                mistake_then_symptom(mistake, symptom),
                at_fault=each.dest,
                details={"action": "old_term_reply"},
                rejected=each.reply_message,
            )
    return None
