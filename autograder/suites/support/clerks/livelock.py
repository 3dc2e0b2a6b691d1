"""A monitor that ends a run early if a clerk keeps retrying although the server replies at once."""

from __future__ import annotations

from autograder.suites.support.clerks.contract import PROMPT
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.requests import UNAVAILABLE
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Event, Requirement


class LivelockMonitor:
    """A trace watcher that counts the prompt replies to each operation since any operation began.

    The first reply should end the operation, and about twice `limit` replies end the run.
    """

    def __init__(self, cluster: Cluster, broken: Requirement, limit: int = 25) -> None:
        self._cluster, self._broken, self._limit = cluster, broken, limit
        # Each request's time, operation and type.
        self._sent: dict[tuple[str, int | None], tuple[int, int, str]] = {}
        self._replies: dict[tuple[int, str, int], int] = {}

    def __call__(self, event: Event) -> None:
        if (message := event.message) is None:
            return
        if event.kind == "send" and message.operation is not None:
            self._sent[message.src, message.msg_id] = event.now, message.operation, message.type
        elif event.kind == "deliver" and (message.dest, message.in_reply_to) in self._sent:
            sent, index, type = self._sent.pop((message.dest, message.in_reply_to))
            is_refusal = message.type == "error" and message.body.get("code") == UNAVAILABLE
            if event.now - sent < PROMPT * 1e6 and not is_refusal:
                self._count(index, type)

    def _count(self, index: int, type: str) -> None:
        history = self._cluster.history
        key = index, type, len(history)
        count = self._replies[key] = self._replies.get(key, 0) + 1
        if count % self._limit or not 0 <= index < len(history):
            return
        stuck = history[index]
        if stuck.returned is not None or type != stuck.name:  # a write may also read its key
            return
        # A task that this operation has started may send the requests of concurrent ones too.
        ends = (each.returned for each in history if each.node == stuck.node)
        if count >= self._limit + sum(end is None or end > stuck.invoked for end in ends):
            name = operation_name(stuck.client, stuck.name, *stuck.args)
            problem = f"{name} was still waiting after {count} replies; expected it to return"
            failure = OperationFailed(Symptom.OVERDUE, problem, [stuck])
            self._cluster.engine.fail(failure.with_record(self._broken.record({})))
