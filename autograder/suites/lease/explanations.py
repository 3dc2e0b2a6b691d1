"""The cause of a failure. It is one of those in `lock/explanations.py`, or a wrong token."""

from __future__ import annotations

from autograder.suites.lease import requirements as req
from autograder.suites.lock.explanations import Causes, are_two_acquires
from autograder.suites.support.explanations.causes import Cause, cites, evidence_of
from autograder.suites.support.operations.wire import Wire


def find_cause(wire: Wire, error: Exception) -> Cause | None:
    """Return the cause of a failure, which may be a wrong token."""
    causes, acquires = Causes(wire, req), evidence_of(error)
    if not are_two_acquires(acquires):
        return causes.find(error)
    if cites(error, req.FULL_DURATION):
        return causes.two_holders(*acquires)
    for acquire in reversed(acquires):
        if cause := causes.trusted_maybe(acquire):
            # c1's put earns token 1. c2's is rejected and raises Maybe, and c2 returns token 1 too.
            return cause
    # Of two acquires with the same token, the one with an accepted put has earned it.
    accepted = {id(call.operation) for call, reply in wire.replies if reply.type == "put_ok"}
    failed = min(reversed(acquires), key=lambda op: id(op) in accepted)
    return causes.blame("", failed)
