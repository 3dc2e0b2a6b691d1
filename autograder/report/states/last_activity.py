"""What the suspects did last or kept repeating, for a failure in which no single event is wrong."""

from __future__ import annotations

from collections import Counter

from autograder.base.failure import Failure, Kind
from autograder.cluster.execution import Call, Visit
from autograder.cluster.states import States
from autograder.report.diagram_input import Scene
from autograder.report.states.calls import (
    last_in_step,
    outermost,
    owner_of,
    owners_of,
    visits_until,
)
from autograder.report.states.origins import has_effect, is_getter
from autograder.report.states.rejected_statements import Opening
from labs.node.hosts.control import Ending

_MIN_REPEATS = 5  # of a statement that a stall keeps repeating


class LastActivity:
    """The search for those statements in one run."""

    def __init__(self, scene: Scene, states: States) -> None:
        self._scene, self._states, self._execution = scene, states, states.execution
        failure = scene.failure or Failure(Kind.UNCLASSIFIED)
        named = ({*program} & {*failure.involved} or program for program in failure.suspects)
        self._suspects = {failure.at_fault}.union(*named) - {""}
        self._files = failure.files
        self._moment = scene.moment if failure.moment is None else failure.moment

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
            for visit in visits_until(self._states, end, end // 2)
            if visit.sent and self._is_suspect(visit)
        ]
        counts = Counter(map(_place, senders)).most_common(1)
        if not counts or counts[0][1] < _MIN_REPEATS:
            return None
        [(place, times)] = counts
        same = [each for each in senders if _place(each) == place]
        visit = next((each for each in same if each.call and each.call.is_over), same[0])
        assert visit.call is not None
        remark = f"ran {times:,} times since {steps[same[-1].step].begin / 1e6:.3f} s"
        event = f"{visit.call.node} sent most of its last messages"
        return Opening(_after_reply(visit), event, f"line {visit.first} {remark}")

    def last_action(self) -> Opening:
        """Find the suspects' last step that had an input or an effect, or else their last statement."""
        steps, latest = self._states.steps, None
        for visit in filter(self._is_suspect, visits_until(self._states, self._moment)):
            latest = latest or visit
            if _is_action(visit):
                latest = outermost(visit)
                break
        if latest is None or latest.call is None:
            last = max(self._states.step_at(self._moment), 0)
            return Opening(steps[last].visits[0], "the last step ended")
        return Opening(latest, f"{owner_of(latest.call, self._scene.operations)} acted last")

    def previous_request(self, found: list[Opening]) -> Opening | None:
        """Find the last request of another kind that the first opening's node handled before it.

        A replica that ignores an update and then reports the old value has no writer to link to.
        """
        start, operations = found[0].visit, self._scene.operations
        if start.call is None:
            return None
        owner = owner_of(start.call, operations)
        shown = {e.call.function for each in found for e in each.visit.stack() if e.call}
        for visit in visits_until(self._states, self._states.steps[start.step].end):
            call = visit.call
            if call is None or call.function in shown or visit.order > start.order:
                continue
            if _handles_request(call) and owner_of(call, operations) == owner:
                words = f"{owner} ran {call.function.name} earlier"
                return Opening(visit, words, is_earlier=True)
        return None

    def _is_suspect(self, visit: Visit) -> bool:
        if visit.call is None or (self._files and visit.call.function.file not in self._files):
            return False
        return not self._suspects or bool(owners_of(visit, self._scene.operations) & self._suspects)


def _place(visit: Visit) -> object:
    return visit.call and (visit.call.node, visit.call.function.file, visit.first)


def _handles_request(call: Call) -> bool:
    """Return whether a message or the test has made a call. A test's look at a property is no request."""
    is_invoked = call.invocation is not None and not (call.caller or is_getter(call))
    return is_invoked or isinstance(call.cause, int)


def _is_action(visit: Visit) -> bool:
    """Return whether a statement has an effect, or handles a request or a reply."""
    assert visit.call is not None
    return has_effect(visit) or _handles_request(visit.call) or isinstance(visit.waker, int)


def _after_reply(visit: Visit) -> Visit:
    """Return a statement or, if it waits for a reply, the last one that its call runs after that."""
    assert visit.call is not None
    if visit.ending is not Ending.WAITS:
        return visit
    later = (each for each in visit.call.visits if each.step > visit.step)
    return last_in_step(next(later, visit))
