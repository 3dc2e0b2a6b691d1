"""The checks of a server's reply to a scripted request, and the requirements that they cite."""

from __future__ import annotations

from autograder.suites.shards import requirements as req
from autograder.suites.support.operations.requests import (
    OK,
    WRONG_GROUP,
    Outcome,
    Request,
    RequestFailed,
    describe,
    is_result,
)
from autograder.suites.support.operations.symptoms import Symptom
from autograder.testkit import Requirement

SERVER_SYMPTOMS = {
    Symptom.NO_REPLY: req.REPLIES,
    Symptom.GAVE_UP: req.REPLIES,
    Symptom.UNDOCUMENTED_ERROR: req.REPLIES,
    Symptom.NEEDLESS_MAYBE: req.REPLIES,
    Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
    Symptom.WRONG_VALUE: req.STORE_RESULT,
    Symptom.PREMATURE_RESULT: req.REFUSES,
}


async def check_reply(
    request: Request, *allowed: Outcome, because: str, wrong_result: Requirement | None = None
) -> Outcome:
    """Require one of the allowed outcomes of a get or a put, and return it.

    Args:
        request: The request.
        allowed: The allowed outcomes.
        because: The reason to give in the failure message.
        wrong_result: The safety requirement that a wrong result breaks at this point of the script.
            An error proves no loss, so it breaks the requirement in `SERVER_SYMPTOMS` instead.
    """
    try:
        return await request.expect(*allowed, because=because)
    except RequestFailed as error:
        if error.outcome == WRONG_GROUP:
            error.with_record(req.SERVES.record({}))
        elif wrong_result and error.symptom in (Symptom.WRONG_VALUE, Symptom.PREMATURE_RESULT):
            error.with_record(wrong_result.record({}))
        raise


async def check_step(
    request: Request, type: str, is_duplicate: bool = False, is_outdated: bool = False
) -> str:
    """Require the normal reply to a step. Return the shard's state for a freeze, and otherwise "".

    No controller needs the reply to an outdated step, so the group may also refuse that with `WrongGroup`.
    """
    with (req.ACKNOWLEDGES_OLD if is_duplicate else req.ACKNOWLEDGES).checking():
        if is_outdated and await request.outcome() == WRONG_GROUP:
            return ""
        if type != "freeze":
            await request.expect(OK)
            return ""
        state = await request.outcome()
        if not isinstance(state, str):
            raise RequestFailed(request, f"ended with {describe(state)}; expected FreezeOk", state)
        return state


async def check_uncommitted(request: Request, *allowed: Outcome, because: str) -> None:
    """Require one of the allowed errors for a request that the log has not committed."""
    outcome = await request.outcome()
    requirement = req.RESULT_FROM_LOG if is_result(outcome) else req.PASSES_ON_ERROR
    with (req.REFUSAL_FROM_LOG if outcome == WRONG_GROUP else requirement).checking():
        await request.expect(*allowed, because=because)
