"""The mistake behind a failure. It is one of those in `lock/explanations.py`, or a wrong token."""

from __future__ import annotations

from autograder.suites.lease import requirements as req
from autograder.suites.lock.explanations import Causes
from autograder.suites.support.explanations.causes import cites, evidence_of
from autograder.suites.support.operations.wire import Mistake, Wire


def find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failure, which may be a wrong token."""
    causes, acquires = Causes(wire, req), evidence_of(error)
    if not (cites(error, req.HIGHER_TOKEN) and acquires):
        return causes.find(error)
    mistake = causes.two_holders(*acquires)
    if mistake.requirement is req.MAYBE_NOT_APPLIED:
        # c1's put earns token 1. c2's is rejected and raises Maybe, and c2 returns token 1 too.
        return mistake._replace(requirement=req.MAYBE_EARNS_NO_TOKEN)
    # Of two acquires with the same token, the one with an accepted put has earned it.
    accepted = {id(call.operation) for call, reply in wire.replies if reply.type == "put_ok"}
    failed = min(reversed(acquires), key=lambda op: id(op) in accepted)
    return causes.blame(req.HIGHER_TOKEN, "", failed)
