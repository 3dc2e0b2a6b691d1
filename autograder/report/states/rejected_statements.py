"""The statement behind an exception, or behind an event that a check has rejected."""

from __future__ import annotations

from typing import NamedTuple

from autograder.base.failure import Action, Rejected, Traceback
from autograder.base.wording import format_call
from autograder.checkers.history import Operation
from autograder.cluster.execution import Visit
from autograder.cluster.states import States
from autograder.report.diagram_input import Scene
from autograder.report.events.nodes import describe_file_operation
from autograder.report.states.calls import (
    innermost,
    last_in_step,
    outermost,
    owners_of,
    visits_until,
)
from labs.node.hosts.control import Ending


class Opening(NamedTuple):
    """A statement or step, the event that it stands for in words, and a remark on the statement.

    `is_earlier` marks a request that only preceded the failure.
    """

    visit: Visit
    event: str
    remark: str = ""
    is_earlier: bool = False


class RejectedStatements:
    """The search for those statements in one run."""

    def __init__(self, scene: Scene, states: States) -> None:
        self._scene, self._states, self._execution = scene, states, states.execution

    def raising(self, traceback: Traceback) -> Opening | None:
        """Find the innermost statement of an exception. An `RPCError`'s outermost one lacks an `except`.

        A mistake such as a missing `await` has a frame too, although that statement has raised nothing.
        """
        is_exception = any(each.text for each in traceback.chain) or traceback.is_routine
        visits = [
            visit
            for visit in visits_until(self._states, traceback.time)
            if visit.ending is Ending.RAISED or not is_exception
            if traceback.node in owners_of(visit, self._scene.operations)
        ]
        order = 1 if traceback.is_routine else -1
        for frame in (each for link in traceback.chain[::-1] for each in link.frames[::order]):
            for visit in visits:
                is_in_file = visit.call is not None and visit.call.function.file == frame.file
                if is_in_file and visit.first <= frame.line <= visit.last:
                    action = f"raised {visit.result}" if is_exception else "ran the reported line"
                    return Opening(visit, f"{traceback.node} {action}")
        return None

    def behind(self, rejected: Rejected) -> Opening | None:
        """Find the statement behind a rejected event."""
        if rejected.operation is not None:
            return self._returning(rejected.operation)
        if rejected.event is not None:
            visit, words = self._acting(rejected.event)
        else:
            sender = self._execution.senders.get(rejected.message or 0)
            visit = sender if rejected.action is Action.SENT else self._handling(rejected)
            words = self._sending(rejected)
        return Opening(self._in_code(visit), words) if visit else None

    def _sending(self, event: Rejected) -> str:
        sent = (each.message for each in self._scene.events if each.message)
        if (message := next((each for each in sent if each.number == event.message), None)) is None:
            return f"{event.node} {event.action.value} it"
        peer = f"to {message.dest}" if event.action is Action.SENT else f"from {message.src}"
        return f"{event.node} {event.action.value} {message.type} {peer}"

    def _acting(self, index: int) -> tuple[Visit | None, str]:
        """Find the statement behind a notification, a file operation, a start or a test's call."""
        event, steps = self._scene.events[index], self._states.steps
        if event.kind not in ("start", "ask"):
            if event.access:
                action = f"began to {describe_file_operation(event.access)}"
            else:
                name, *values = event.notification or [""]
                action = f"reported {format_call(str(name), *values)}"
            return self._execution.actors.get(index), f"{event.node} {action}"
        step = self._states.step_for_event(event.node, event.now, event.kind)
        visits = [] if step is None else steps[step].visits
        named = (e for e in visits if e.call and event.calls(e.call.function.name))
        first = next(named, None) or next((each for each in visits if each.call), None)
        action = "started" if event.kind == "start" else f"was asked for {event.detail}"
        return last_in_step(first) if first else None, f"{event.node} {action}"

    def _handling(self, event: Rejected) -> Visit | None:
        """Return the last statement that an input ran, or the one at which its handler still waits."""
        steps = self._states.steps
        receivers = self._execution.receivers.get(event.message or 0, [])
        first = min(receivers, key=lambda e: abs(steps[e.step].begin - event.time), default=None)
        if first is None or first.call is None:
            return first
        is_unanswered = not first.call.is_over and first.call.cause == event.message
        return innermost(first.call.visits[-1]) if is_unanswered else last_in_step(first)

    def _returning(self, number: int) -> Opening | None:
        operation, visit = self._scene.operations[number], self._execution.responders.get(number)
        outcome = "returned" if operation.error is None else "raised an error"
        outcome = outcome if operation.returned else "did not return"
        words = f"{operation.client}'s {operation.name} {outcome}"
        if visit is None or visit.call is None:
            end = operation.returned or self._states.steps[-1].end
            own = (each for each in visits_until(self._states, end, operation.invoked) if each.call)
            visit = next((e for e in own if e.call and e.call.invocation == number), None)
        visit = visit or self._last_reply(operation)
        return Opening(visit, words) if visit else None

    def _last_reply(self, operation: Operation) -> Visit | None:
        """Return the student's last statement in answer to an operation of one of the test's clients."""
        end = operation.returned or self._states.steps[-1].end
        for event in reversed(self._scene.events):
            if (message := event.message) is None or not operation.invoked <= event.now <= end:
                continue
            visit = None
            if event.kind == "deliver" and message.dest in (operation.client, operation.node):
                visit = self._execution.senders.get(message.number)
            elif event.kind == "deliver" and message.src in (operation.client, operation.node):
                visit = self._handling(Rejected(Action.RECEIVED, "", event.now, message.number))
            if visit and visit.call:
                return visit
        return None

    def _in_code(self, visit: Visit) -> Visit:
        """Return a statement. If none has caused an event, that is the last one of its step."""
        return visit if visit.call else outermost(self._states.steps[visit.step].visits[-1])
