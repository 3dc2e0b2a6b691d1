"""The handle through which a test calls one client's lock or lease."""

from __future__ import annotations

from typing import Any

from autograder.base.catalog import SUITES
from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.checkers import Operation
from autograder.suites.lock import requirements as req
from autograder.testkit import Cluster, Member, Requirement, Session, within
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError

CANCELED = "canceled"  # the applications' result for a call that the test has canceled
CLERK = f"{SUITES}/support/apps/store_clerk.py:StoreClerk"
_DEFINITE_ERRORS = KeyDoesNotExist.code, PreconditionFailed.code
# Names that a program may confuse if it normalizes, escapes, truncates or hashes them.
SIMILAR_NAMES = (
    *("b", "", " ", "a ", " a", "A", "aa", "ab", "ba", "lock", "a\n", '"a"', "a/", "/a", "./a"),
    *(f"a{sign}b" for sign in (*"/:._-|, \\", "//", "  ", "%2F")),
    *("\xe1", "a\u0301", "\u9501", "\u9375", "00", "plumless", "buckeroo"),
    *(f"{'long' * 100}{middle}{'long' * 100}" for middle in "ab"),
    *map(str, range(70)),
)


class Client:
    """A handle for a client in a client process. `kind` is "lock" or "lease", for failure messages."""

    def __init__(
        self, session: Session, kind: str = "lock", handles_errors: Requirement | None = None
    ) -> None:
        self.id = session.id
        self.member: Member = session.member
        self.session = session
        self._kind = kind
        self._handles_errors = handles_errors or req.HANDLES_ERRORS
        self._no_definite_error = handles_errors or req.NO_DEFINITE_ERROR

    async def invoke(self, operation: str, name: str, type: Any = None) -> Any:
        """Run an operation on the named lock, and raise `Violation` if it raises an `RPCError`."""
        try:
            return await self.session.invoke(operation, name, type=type)
        except RPCError as error:
            method = "acquire or release" if operation.endswith("_in_vain") else operation
            raised = error_name(error.code)
            broken, expected = self._handles_errors, "to handle the clerk's exceptions"
            if error.code in _DEFINITE_ERRORS:
                broken, expected = self._no_definite_error, "to raise no exception"
            raise broken.broken(
                f"{self.id}'s {method} of the {self._kind} {short(name)} raised {raised} ({error}); "
                f"expected the {self._kind} {expected}",
                [self.session.last],
                at_fault=self.id,
            ) from None

    async def give_up(self, operation: str, name: str, ends: Requirement, limit: float) -> None:
        """Run an operation that cancels its acquire, and must return within `limit` seconds."""
        with ends.checking(at_fault=self.id):
            await within(
                limit, self.invoke(operation, name), f"{self.id}'s canceled acquire returns"
            )


def last_acquire(cluster: Cluster, client: Client, name: str) -> Operation:
    """Return a client's most recent `acquire` of the named lock."""
    return cluster.history.last(client.id, "acquire", (name,))
