"""The story of a run: one sentence for each of its faults, and its diagram."""

from __future__ import annotations

from msgspec.structs import replace

from autograder.base.sanitize import line
from autograder.explorer.injector import ChoicePoint
from autograder.explorer.scenario import Scenario
from autograder.explorer.schedule import CRASH, DELAY, DROP, DUPLICATE, TIMEOUT, Fault
from autograder.explorer.simulator import Execution
from autograder.report.diagram_input import Scene, find_transmissions
from autograder.report.events.lanes import readable_names
from autograder.report.events.messages import MessageIndex

_MAX_LABEL = 100  # characters


def tell(execution: Execution) -> list[str]:
    """Describe each fault of a run in a sentence, in order of time."""
    narrator = Narrator(execution)
    return [narrator.sentence(fault) for fault in execution.schedule.faults]


class Narrator:
    """Descriptions of a run's messages and faults, in the words of its diagram."""

    def __init__(self, execution: Execution) -> None:
        outcome = execution.outcome
        transmissions = find_transmissions(outcome.trace.events)
        self._index = MessageIndex(transmissions, list(outcome.history))
        self._positions = {each.message.number: n for n, each in enumerate(transmissions)}
        self._points = {point.name: point for point in execution.points}
        self._clients = execution.clients
        self._errors = outcome.trace.errors

    def message(self, point: ChoicePoint) -> str:
        """Describe a message, as in `c1's request to n1 (put x=a, version 0)`."""
        message = point.message
        src, dest = (line(self._clients.get(id, id), 24) for id in (message.src, message.dest))
        kind = "request" if message.msg_id is not None else "message"
        kind = "reply" if message.in_reply_to is not None else kind
        with self._errors.in_use():
            label = line(self._index.describe(self._positions[message.number]), _MAX_LABEL)
        return f"{src}'s {kind} to {dest} ({label})"

    def sentence(self, fault: Fault) -> str:
        """Describe a fault that happened or was an option in the run."""
        point = self._points[fault.arrival or fault.subject]
        return f"At {point.now / 1e6:.3f} s, {self._event(fault, self.message(point))}."

    def _content(self, point: ChoicePoint) -> object:
        body = self._index.bodies[self._positions[point.message.number]]
        return point.message.src, point.message.type, body | {"msg_id": None}

    def _event(self, fault: Fault, arrival: str) -> str:
        if fault.kind == DROP:
            return f"the network drops {arrival}"
        if fault.kind == DUPLICATE and fault.subject == fault.arrival:
            return f"{arrival} arrives twice"
        if fault.kind in (DELAY, DUPLICATE):
            how = "late" if fault.kind == DELAY else "again"
            earlier, later = self._points[fault.subject], self._points[fault.arrival]
            if self._content(earlier) == self._content(later):
                arrival = "a later one with the same content"
            return f"{self.message(earlier)} arrives {how}, just {fault.side} {arrival}"
        if fault.kind == CRASH:
            return f"{fault.subject} loses power, just before {arrival} arrives"
        if fault.kind == TIMEOUT:
            return f"{fault.subject}'s timer fires early, just before {arrival} arrives"
        return f"a partition cuts {fault.subject} off from the other servers, and {arrival} is lost"


def scene_of(scenario: Scenario, execution: Execution, seen: str = "", command: str = "") -> Scene:
    """Return the input for a run's diagram. `seen` replaces the run's own failure message."""
    outcome, failure = execution.outcome, execution.outcome.failure
    return Scene(
        title=scenario.name,
        promise=(failure and failure.expected) or scenario.description,
        seen=seen or outcome.seen,
        command=command,
        verdict=outcome.verdict,
        events=outcome.trace.events,
        operations=list(outcome.history),
        evidence=outcome.evidence,
        cycle=outcome.cycle,
        errors=outcome.trace.errors,
        states=outcome.states,
        names=readable_names(outcome.trace.names),
        rule=failure.rule.citation if failure and failure.rule else "",
        failure=failure and replace(failure, faults=()),  # the story lists all of them
    )
