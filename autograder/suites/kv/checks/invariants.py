"""The checks of both programs' messages, which run after each operation that a test has scripted."""

from __future__ import annotations

from itertools import chain

from autograder.suites.kv import requirements as req
from autograder.suites.kv.checks.calls import clerk_mistakes
from autograder.suites.kv.checks.replies import ReplyChecker
from autograder.suites.support.operations.wire import Mistake, Wire, most_serious
from autograder.testkit import Cluster, Kind


class Invariants:
    """The checker of the server's replies and the clerks' outcomes. It reads each event once.

    A harmless deviation, such as a needless `Maybe`, is left to the tests of its own rule.
    """

    def __init__(self, cluster: Cluster, server: str) -> None:
        self._cluster = cluster
        self.wire = Wire(cluster, server)
        self._replies = ReplyChecker(self.wire)
        self._pending: list[int] = []  # indexes in the history
        self._started = 0  # operations
        self._wrong_rejection: Mistake | None = None

    def check(self) -> None:
        """Raise `Violation` for a wrong reply or outcome since the last check."""
        self.wire.update()
        serious = []
        for mistake in chain(self._new_clerk_mistakes(), self._replies.new_mistakes()):
            if mistake.requirement is req.RIGHT_REJECTION:
                self._wrong_rejection = self._wrong_rejection or mistake
            elif mistake.requirement.kind is not Kind.DEVIATION:
                serious.append(mistake)
        if gravest := most_serious(serious):
            raise gravest.violation()

    def check_rejections(self) -> None:
        """Raise `Violation` if `check` has seen a put that was rightly rejected, with the wrong error."""
        if self._wrong_rejection:
            raise self._wrong_rejection.violation()

    def _new_clerk_mistakes(self) -> list[Mistake]:
        history = self._cluster.history
        indexes = [*self._pending, *range(self._started, len(history))]
        indexes = [index for index in indexes if history[index].node in self._cluster.members]
        self._started = len(history)
        self._pending = [index for index in indexes if history[index].returned is None]
        return [*clerk_mistakes(self.wire, (history[index] for index in indexes))]
