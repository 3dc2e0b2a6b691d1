"""The statements at which the search for a mistake begins, in the debugger and in the excerpt.

They are those behind the exception or the events that the check has rejected. If a check names no
event, the search begins at the suspects' last answer to the test, or else at their last action.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from autograder.base.failure import Action, Failure, Kind, Rejected, Traceback
from autograder.base.wording import format_call
from autograder.checkers.history import Operation
from autograder.cluster.execution import Call, Visit
from autograder.cluster.states import States
from autograder.report.diagram_input import Scene
from autograder.report.states.origins import has_effect, is_getter, last_in_step, sources_of
from labs.node.hosts.control import Ending

MIN_REPEATS = 5  # of a statement that a stall keeps repeating
_MAX_OPENINGS = 4
_SAME_MOMENT = 2_000  # microseconds by which a node's clock can differ from the trace's


class Opening(NamedTuple):
    """A statement or step, the event that it stands for in words, and a remark on the statement."""

    visit: Visit
    event: str
    remark: str = ""


def openings(scene: Scene) -> list[Opening]:
    """Return the places at which to begin, the most important first."""
    states, failure = scene.states, scene.failure
    if states is None or not states.steps:
        return []
    finder = _Finder(scene, states)
    found: list[Opening | None] = []
    if failure and (traceback := explaining_traceback(failure)):
        found.append(finder.raising(traceback))
    if failure and not (found and failure.kind is Kind.ERROR):
        found += map(finder.behind, failure.rejected)
    if not any(found):
        found.append(finder.last_answer())
    if failure and failure.kind in (Kind.PROGRESS, Kind.COST):
        found = _with_repetition(found, finder.repeating())
    if not any(each and each.visit.call for each in found):
        found.insert(0, finder.last_action())
    distinct = {each.visit: each for each in reversed(found) if each}
    ordered = [each for each in found if each and distinct[each.visit] is each]
    return sorted(ordered, key=lambda each: each.visit.call is None)[:_MAX_OPENINGS]


def with_source(states: States, found: list[Opening]) -> list[Opening]:
    """Add the statement that computed the first one's value, since a handler may only pass it on."""
    sources = sources_of(states, found[0].visit) if found and found[0].visit.call else []
    if len(sources) < 2 or (call := sources[-1].call) is None:
        return found
    return [found[0], Opening(sources[-1], f"{call.node} computed that result"), *found[1:]]


def _with_repetition(
    found: list[Opening | None], repeating: Opening | None
) -> list[Opening | None]:
    """Add the statement that a stall repeats, or only its remark if its function is there already."""
    call = repeating.visit.call if repeating else None
    for index, each in enumerate(found):
        if (
            repeating
            and call
            and each
            and each.visit.call
            and each.visit.call.function == call.function
        ):
            return [*found[:index], each._replace(remark=repeating.remark), *found[index + 1 :]]
    return [*found, repeating]


def explaining_traceback(failure: Failure) -> Traceback | None:
    """Return the exception that is the failure or its likely cause.

    A check may have found an earlier mistake behind the exception that ended the run. An `RPCError`
    that ended a task explains only why something did not happen.
    """
    if failure.traceback and failure.kind is Kind.ERROR:
        return failure.traceback
    for task in failure.failed_tasks[:1]:
        is_cause = not task.is_routine or (failure.kind is Kind.PROGRESS and not task.is_minor)
        if is_cause and task.raised.frames:
            return task
    return None


def owner_of(call: Call, operations: Sequence[Operation]) -> str:
    """Return the ID of the client whose operation a call belongs to, or else that of its node."""
    number = -1 if call.invocation is None else call.invocation
    return operations[number].client if 0 <= number < len(operations) else call.node


class _Finder:
    """The search for the statements behind one run's failure."""

    def __init__(self, scene: Scene, states: States) -> None:
        self._scene, self._states, self._execution = scene, states, states.execution
        failure = scene.failure or Failure(Kind.UNCLASSIFIED)
        named = ({*program} & {*failure.involved} or program for program in failure.suspects)
        self._suspects = {failure.at_fault}.union(*named) - {""}
        self._moment = scene.moment if failure.moment is None else failure.moment

    def raising(self, traceback: Traceback) -> Opening | None:
        """Find the innermost statement of an exception. An `RPCError`'s outermost one lacks an `except`."""
        raised = [
            visit
            for visit in self._visits_until(traceback.time)
            if visit.ending is Ending.RAISED and traceback.node in self._owners(visit)
        ]
        order = 1 if traceback.is_routine else -1
        for frame in (each for link in traceback.chain[::-1] for each in link.frames[::order]):
            for visit in raised:
                assert visit.call is not None
                if (
                    visit.call.function.file == frame.file
                    and visit.first <= frame.line <= visit.last
                ):
                    return Opening(visit, f"{traceback.node} raised {visit.result}")
        return None

    def behind(self, rejected: Rejected) -> Opening | None:
        """Find the statement behind a rejected event."""
        if rejected.operation is not None:
            return self._returning(rejected.operation)
        if rejected.event is not None:
            visit, words = self._acting(rejected.event)
        elif rejected.action is Action.SENT:
            visit, words = (
                self._execution.senders.get(rejected.message or 0),
                self._sending(rejected),
            )
        else:
            visit, words = self._handling(rejected), self._sending(rejected)
        return Opening(self._in_code(visit), words) if visit else None

    def last_answer(self) -> Opening | None:
        """Find the statement behind the suspects' last message to the test, if that is a reply."""
        for event in reversed(self._scene.events):
            message = event.message if event.kind == "send" and event.now <= self._moment else None
            if message is None or message.dest in self._states.processes:
                continue
            visit = self._execution.senders.get(message.number)
            if visit is not None and self._is_suspect(visit):
                words = f"{message.src} last answered {message.dest}"
                return None if message.in_reply_to is None else Opening(visit, words)
        return None

    def repeating(self) -> Opening | None:
        """Find the statement that sent the most messages in the second half of the run."""
        steps, end = self._states.steps, self._states.steps[-1].end
        senders = [
            visit
            for visit in self._visits_until(end, end // 2)
            if visit.sent and self._is_suspect(visit)
        ]
        counts = Counter(map(_place, senders)).most_common(1)
        if not counts or counts[0][1] < MIN_REPEATS:
            return None
        [(place, times)] = counts
        same = [each for each in senders if _place(each) == place]
        visit = next((each for each in same if each.call and each.call.is_over), same[0])
        assert visit.call is not None
        remark = f"ran {times:,} times since {steps[same[-1].step].begin / 1e6:.3f} s"
        event = f"{visit.call.node} sent most of its last messages"
        return Opening(_after_reply(visit), event, f"line {visit.first} {remark}")

    def last_action(self) -> Opening | None:
        """Find the suspects' last step that had an input or an effect, or else their last statement."""
        steps, latest = self._states.steps, None
        for visit in filter(self._is_suspect, self._visits_until(self._moment)):
            latest = latest or visit
            if _is_action(visit):
                latest = _outermost(visit)
                break
        if latest is None or latest.call is None:
            last = max(self._states.step_at(self._moment), 0)
            return Opening(steps[last].visits[0], "the last step ended")
        return Opening(latest, f"{owner_of(latest.call, self._scene.operations)} acted last")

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
            name, *values = event.notification or [""]
            action = (
                f"reported {format_call(str(name), *values)}" if name else f"did {event.detail}"
            )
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
        return _innermost(first.call.visits[-1]) if is_unanswered else last_in_step(first)

    def _returning(self, number: int) -> Opening | None:
        operation, visit = self._scene.operations[number], self._execution.responders.get(number)
        outcome = "returned" if operation.error is None else "raised an error"
        outcome = outcome if operation.returned else "did not return"
        words = f"{operation.client}'s {operation.name} {outcome}"
        if visit is None or visit.call is None:
            end = operation.returned or self._states.steps[-1].end
            own = (each for each in self._visits_until(end, operation.invoked) if each.call)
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
        return visit if visit.call else _outermost(self._states.steps[visit.step].visits[-1])

    def _owners(self, visit: Visit) -> set[str]:
        node = self._states.steps[visit.step].node
        return {node, owner_of(visit.call, self._scene.operations) if visit.call else node}

    def _is_suspect(self, visit: Visit) -> bool:
        files = self._scene.failure.files if self._scene.failure else ()
        is_involved = not self._suspects or bool(self._owners(visit) & self._suspects)
        return (
            is_involved
            and visit.call is not None
            and visit.call.function.file in (files or (visit.call.function.file,))
        )

    def _visits_until(self, end: int, begin: int = 0) -> Iterator[Visit]:
        """Yield the statements of the steps that began in a period, latest first."""
        steps = self._states.steps
        for index in range(self._states.step_at(end), -1, -1):
            if steps[index].end < begin - _SAME_MOMENT:
                return
            yield from reversed(steps[index].visits[1:])


def _place(visit: Visit) -> object:
    return visit.call and (visit.call.node, visit.call.function.file, visit.first)


def _is_action(visit: Visit) -> bool:
    """Return whether a statement has an effect or handles an input. A test's look at a property is none."""
    assert visit.call is not None
    is_called = not (visit.call.invocation is None or visit.call.caller or is_getter(visit.call))
    return has_effect(visit) or is_called or isinstance(visit.waker or visit.call.cause, int)


def _outermost(visit: Visit) -> Visit:
    """Return the last statement in a step of the handler or task that a statement belongs to."""
    call = visit.call
    while call and call.is_nested and call.caller:
        call = call.caller.call
    own = reversed(call.visits if call else ())
    return last_in_step(next((each for each in own if each.order <= visit.order), visit))


def _innermost(visit: Visit) -> Visit:
    """Return the statement at which a waiting call's innermost callee waits."""
    callees = (call for part in visit.whole() for call in part.callees)
    waiting = next((each for each in callees if each.is_nested and not each.is_over), None)
    return _innermost(waiting.visits[-1]) if waiting else visit


def _after_reply(visit: Visit) -> Visit:
    """Return a statement or, if it waits for a reply, the last one that its call runs after that."""
    assert visit.call is not None
    if visit.ending is not Ending.WAITS:
        return visit
    later = (each for each in visit.call.visits if each.step > visit.step)
    return last_in_step(next(later, visit))
