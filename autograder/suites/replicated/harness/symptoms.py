"""The requirement that each symptom of a shared check breaks, in each of the lab's harnesses."""

from __future__ import annotations

from contextlib import AbstractContextManager

from autograder.suites.replicated import requirements as req
from autograder.suites.support.groups import rsm_requirements as rsm
from autograder.suites.support.operations.requests import (
    OLD_REQUEST,
    REPLY_LIMIT,
    Outcome,
    Request,
    describe,
)
from autograder.suites.support.operations.symptoms import Symptom, citing
from autograder.testkit import Requirement

# The student's servers, whose requests come from the test.
SERVER_SYMPTOMS = {
    Symptom.NO_REPLY: rsm.REPLIES,
    Symptom.OVERDUE: rsm.REPLIES,
    Symptom.GAVE_UP: req.LEADER_SERVES,
    Symptom.UNDOCUMENTED_ERROR: req.LEADER_SERVES,
    Symptom.NEEDLESS_MAYBE: req.LEADER_SERVES,
    Symptom.PREMATURE_RESULT: req.WAITS_FOR_ENTRY,
    Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
    Symptom.WRONG_VALUE: req.STORE_RESULT,
}
# The student's clerk, whose servers are fakes.
CLERK_SYMPTOMS = {
    Symptom.OVERDUE: req.FINDS_LEADER,
    Symptom.GAVE_UP: req.KEEPS_TRYING,
    Symptom.UNDOCUMENTED_ERROR: req.KEEPS_TRYING,
    Symptom.NEEDLESS_MAYBE: req.NO_NEEDLESS_MAYBE,
    Symptom.MISSING_MAYBE: req.RAISES_MAYBE,
    Symptom.PREMATURE_RESULT: req.RETURNS_REPLY,
    Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
    Symptom.WRONG_VALUE: req.RETURNS_REPLY,
}
# The student's clerks and servers together. Any other symptom is a wrong result.
_WITHOUT_RESULT = {
    Symptom.OVERDUE: req.COMPLETES,
    Symptom.NO_REPLY: req.COMPLETES,
    Symptom.NEEDLESS_MAYBE: req.COMPLETES,
    Symptom.GAVE_UP: req.KEEPS_TRYING,
    Symptom.UNDOCUMENTED_ERROR: req.KEEPS_TRYING,
    Symptom.TOO_MANY_REQUESTS: req.REQUEST_RATE,
    Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
}
GROUP_SYMPTOMS = dict.fromkeys(Symptom, req.LINEARIZABLE) | _WITHOUT_RESULT
ONCE_GROUP_SYMPTOMS = dict.fromkeys(Symptom, req.OPERATION_ONCE) | _WITHOUT_RESULT


def wrong_results_break(requirement: Requirement) -> AbstractContextManager[None]:
    """Cite a requirement for a wrong result in a `with` block, but not for an error or a timeout."""
    return citing({Symptom.WRONG_VALUE: requirement, Symptom.PREMATURE_RESULT: requirement})


async def expect_result(
    request: Request, *allowed: Outcome, because: str, within: float = REPLY_LIMIT
) -> Outcome:
    """Require one of the allowed outcomes of a client's latest request, and return it."""
    outcome = await request.outcome(within, " or ".join(map(describe, allowed)))
    is_old = outcome == OLD_REQUEST
    with citing({Symptom.UNDOCUMENTED_ERROR: req.ACCEPTS_LATEST} if is_old else {}):
        return await request.expect(*allowed, because=because)
