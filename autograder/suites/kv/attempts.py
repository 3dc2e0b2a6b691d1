"""Scripted faults for each attempt at an operation, and the outcomes that a clerk may then report."""

from __future__ import annotations

import enum
from collections.abc import Sequence
from random import Random
from typing import Any

from autograder.checkers import MAYBE
from autograder.suites.support.fake_store import FakeStore
from autograder.testing import Message, rules
from labs.node import CallTimeout, KeyDoesNotExist, PreconditionFailed, RPCError

# Errors that a clerk must not use to pass on an `Unavailable` reply.
_NOT_FOR_UNAVAILABLE = (MAYBE, CallTimeout.code, KeyDoesNotExist.code, PreconditionFailed.code)


class Attempt(enum.Enum):
    """What happens to one attempt (the first request or a retry) of a clerk's operation.

    Each value completes the sentence "the attempt ...".
    """

    UNAVAILABLE = "receives Unavailable"
    REQUEST_LOST = "is lost"
    REPLY_LOST = "arrives but loses its reply"
    REPLIED = "receives a reply"


class ScriptedAttempts:
    """A network rule that applies the faults in `script` to a clerk's successive attempts.

    Attempts after the end of the script get a normal reply.

    Attributes:
        so_far: What happened to each attempt that the clerk has made.
        what: The rule's diagram label.
    """

    def __init__(self, store: FakeStore, script: Sequence[Attempt]) -> None:
        self.so_far: list[Attempt] = []
        self.what = f"the next attempt {', the one after it '.join(step.value for step in script)}"
        self._store = store
        self._script = script
        self._lost_replies: set[int | None] = set()
        self._is_put = False

    def __call__(self, message: Message, random: Random) -> Sequence[float]:
        if message.in_reply_to is not None:
            return rules.LOST if message.in_reply_to in self._lost_replies else rules.PASS
        self._is_put |= message.type == "put"
        if self._is_put and message.type == "get":  # a put may read its key between attempts
            return rules.PASS
        number = len(self.so_far)
        attempt = self._script[number] if number < len(self._script) else Attempt.REPLIED
        self.so_far.append(attempt)
        self._store.busy = int(attempt is Attempt.UNAVAILABLE)
        if attempt is Attempt.REPLY_LOST:
            self._lost_replies.add(message.msg_id)
        return rules.LOST if attempt is Attempt.REQUEST_LOST else rules.PASS


def expected_outcome(attempts: Sequence[Attempt], outcome: Any, reply: Any) -> str:
    """Return "" if a clerk may report `outcome` after these attempts, or else describe what it should.

    `reply` is the server's reply to a get, or None for a put.
    """
    is_maybe = isinstance(outcome, RPCError) and outcome.code == MAYBE
    if not attempts or attempts[-1] in (Attempt.REQUEST_LOST, Attempt.REPLY_LOST):
        return "the clerk to retry until it receives a reply"
    if attempts[-1] is Attempt.REPLIED:
        if reply is None and Attempt.REPLY_LOST in attempts:
            return "" if is_maybe else "Maybe, because the server rejected a retry"
        if reply is None and is_maybe and Attempt.REQUEST_LOST in attempts:
            return ""  # needless, but that is the subject of `test_lost_request`
        return "" if outcome == reply else "success, because the server accepted the last attempt"
    error = (
        outcome
        if isinstance(outcome, RPCError) and outcome.code not in _NOT_FOR_UNAVAILABLE
        else None
    )
    if reply is not None or len(attempts) == 1:
        return "" if error is not None else "a retry or Unavailable"
    if is_maybe or (
        error is not None and (not error.definite or set(attempts) == {Attempt.UNAVAILABLE})
    ):
        return ""
    return "a retry or an indefinite error, such as Maybe"
