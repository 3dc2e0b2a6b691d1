"""The lock workload: no two clients may hold a named lock at the same time.

`acquire` names a lock and an owner, and never blocks: it succeeds, or fails with error 22
(precondition-failed) if another owner holds the lock. `release` fails with error 22 if the owner
does not hold the lock. A lock stays held until it is released, even if its owner has crashed. After
a request without a reply, the client therefore continues under a new name, and the lock is retired.
"""

from __future__ import annotations

from random import Random
from typing import Any

from autograder.base.verdict import Verdict
from autograder.checkers import Lock as Model
from autograder.checkers import check
from autograder.checkers.finding import Finding, Judgement
from autograder.checkers.history import History
from autograder.maelstrom.rpc import EmptyReply, Rpc
from autograder.maelstrom.workload import Client, Request, Workload
from labs.node.errors import KeyDoesNotExist, PreconditionFailed, RPCError

LOCKS = 3  # the number in use at any time
_ABANDON_RATE = 1 / 8  # probability that a holder crashes instead of releasing its lock
_ATTEMPTS_ON_ABANDONED = 12  # acquire requests before an abandoned lock is retired
NOT_HELD = (KeyDoesNotExist.code, PreconditionFailed.code)


ACQUIRE = Rpc("acquire", EmptyReply, '{"type": "acquire_ok", "in_reply_to": 1}', "lock")
RELEASE = Rpc("release", EmptyReply, '{"type": "release_ok", "in_reply_to": 2}', "lock")


class Lock(Workload):
    """A `Workload` in which a client holds at most one lock, and releases it in its next operation.

    Sometimes the holder is replaced by a new client instead. Others then keep requesting the abandoned
    lock for a while, and must not get it.
    """

    name = "lock"
    reads: frozenset[str] = frozenset()

    def __init__(self) -> None:
        self._made = LOCKS
        self._names = [f"lock {number}" for number in range(LOCKS)]
        self._orphans: dict[str, int] = {}  # the remaining attempts for each abandoned lock

    def next(self, client: Client, random: Random) -> Request:
        held = client.state.get("held")
        if held is not None and random.random() < _ABANDON_RATE:
            self._orphans[held] = _ATTEMPTS_ON_ABANDONED
            client.replace()
        elif held is not None:
            return Request("release", (held,))
        name = random.choice(self._names)
        if name in self._orphans:
            self._orphans[name] -= 1
            if not self._orphans[name]:
                self._retire(name)
        return Request("acquire", (name,))

    async def perform(self, client: Client, request: Request) -> Any:
        name = request.args[0]
        acquires = request.name == "acquire"
        try:
            await client.ask(ACQUIRE if acquires else RELEASE, name=name, owner=client.id)
        except RPCError as error:
            if not error.definite:
                client.state["held"] = None
                self._retire(name)
            raise
        client.state["held"] = name if acquires else None

    def _retire(self, name: str) -> None:
        """Replace a lock that may be held forever with a new one."""
        if name in self._names:
            self._names[self._names.index(name)] = f"lock {self._made}"
            self._made += 1

    def judge(self, history: History, quiet: int) -> Judgement:
        done = [op for op in history if op.returned is not None and op.error is None]
        figures = {"acquired-count": sum(op.name == "acquire" for op in done)}
        return Judgement(_find_rejected_release(history) or check(history, Model), figures)


def _find_rejected_release(history: History) -> Finding | None:
    """Find a rejected release. That is a violation, because clients release only locks they hold."""
    for op in history:
        if op.name == "release" and op.error in NOT_HELD:
            acquire = history.last(op.client, "acquire", op.args)
            sentence = (
                f"{op.node} rejected a release with error {op.error} at {op.invoked / 1e6:.3f} s; "
                f"expected success, because {op.client} had held {op.args[0]!r} since "
                f"{(acquire.returned or 0) / 1e6:.3f} s"
            )
            return Finding(Verdict.FAIL, sentence, (acquire, op))
    return None
