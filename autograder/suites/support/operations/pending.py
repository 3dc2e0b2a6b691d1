"""An operation that a test has started, and the wording of its failures in all store labs."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any, Unpack

from autograder.base.wording import format_call
from autograder.checkers import Operation
from autograder.cluster.runner.violation import Facts
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Requirement, Violation


def operation_name(client: str, name: str, *args: Any) -> str:
    """Return the subject of a failure message, such as "c1's get('x')"."""
    return f"{client}'s {format_call(name, *args)}"


def overdue(seconds: float, expected: str = "it to return", state: str = "") -> str:
    """Return the rest of the message for a missed deadline. `state` extends the observation."""
    return f"was still waiting after {seconds:g} s{state}; expected {expected}"


class PendingOperation:
    """An operation that runs in the background, and must end by a deadline.

    Args:
        name: The subject of its failure messages; see `operation_name`.
        call: The coroutine that performs it.
        evidence: A function that returns the operations to highlight in a failure's diagram.
    """

    def __init__(
        self,
        name: str,
        call: Coroutine[Any, Any, Any],
        evidence: Callable[[], list[Operation]] = list,
    ) -> None:
        self.name = name
        self.task = asyncio.ensure_future(call)
        self._evidence = evidence

    async def ends_within(self, seconds: float) -> bool:
        """Wait for at most `seconds`, and return whether the operation has ended."""
        await asyncio.wait([self.task], timeout=seconds)
        return self.task.done()

    def failure(
        self, predicate: str, cause: Requirement | Symptom | None = None, **facts: Unpack[Facts]
    ) -> Violation:
        """Return a failure whose message is the operation's name followed by `predicate`.

        A lab's own check passes its requirement and any facts. A shared check passes a symptom.
        """
        sentence, evidence = f"{self.name} {predicate}", self._evidence()
        if isinstance(cause, Symptom):
            return OperationFailed(cause, sentence, evidence)
        return cause.broken(sentence, evidence, **facts) if cause else Violation(sentence, evidence)
