"""The base of the handles through which tests run a clerk's operations and check their outcomes.

Each failure has a symptom, for which the calling lab has declared a requirement.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from typing import Any

from autograder.base.error_codes import error_name
from autograder.suites.support.clerks.fake_clerk import FakeClerk
from autograder.suites.support.operations.pending import operation_name, overdue
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Member, Session, Violation
from labs.node import CallTimeout, RPCError


class ClerkHandle:
    """A handle for one clerk: either the student's, in a client process, or a fake."""

    def __init__(self, cluster: Cluster, session: Session | FakeClerk) -> None:
        self.id = session.id
        self.session = session
        self._cluster = cluster

    @property
    def member(self) -> Member:
        """The process of the student's clerk."""
        member = self.session.member
        assert isinstance(member, Member), "a fake clerk has no process"
        return member

    async def _run(
        self, seconds: float, type: Any, name: str, *args: Any, raises: Collection[int] = ()
    ) -> Any:
        """Run an operation, which must end in time and may raise only the error codes in `raises`."""
        try:
            if isinstance(self.session, FakeClerk) and self.session.timeout <= seconds:
                return await self.session.invoke(name, *args)  # this spares a timer
            return await self._invoke(seconds, type, name, *args)
        except TimeoutError:
            raise self._failure(Symptom.OVERDUE, overdue(seconds), name, *args) from None
        except RPCError as error:
            if error.code in raises:
                raise
            allowed = f"a result or one of the documented errors of {name}"
            problem = self._describe_error(error, allowed if raises else "no error")
            gave_up = error.code == CallTimeout.code
            symptom = Symptom.GAVE_UP if gave_up else Symptom.UNDOCUMENTED_ERROR
            raise self._failure(symptom, f"raised {problem}", name, *args) from None

    async def _invoke(self, seconds: float, type: Any, name: str, *args: Any) -> Any:
        async with asyncio.timeout(seconds):
            return await self.session.invoke(name, *args, type=type)

    def _describe_error(self, error: RPCError, expected: str) -> str:
        kind = error_name(error.code)
        if error.code == CallTimeout.code:
            expected = "the clerk to retry until it receives a reply"
        return f"{kind} ({error.text or error.code}); expected {expected}"

    def _failure(self, symptom: Symptom, predicate: str, name: str, *args: Any) -> Violation:
        sentence = f"{operation_name(self.id, name, *args)} {predicate}"
        # A clerk may run several operations at once, so its last one may be another.
        same = [
            o for o in self._cluster.history if (o.client, o.name, o.args) == (self.id, name, args)
        ]
        return OperationFailed(symptom, sentence, same[-1:] or [self.session.last])
