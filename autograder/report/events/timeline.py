"""The events of a run in order, and the registry through which a lab can add its own detail."""

from __future__ import annotations

import importlib
import re
from collections.abc import Callable, Iterator, Mapping, Sequence

from autograder.base.failure import Failure, Kind
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.report.diagram_input import Scene, end_time, find_transmissions
from autograder.report.events.blame import relevant_nodes
from autograder.report.events.causes import event_at_moment
from autograder.report.events.folding import select_events
from autograder.report.events.messages import MessageIndex, message_events
from autograder.report.events.model import MAX_LABEL, DiagramEvent
from autograder.report.events.nodes import node_events
from autograder.report.events.operations import merge_with_messages, operation_events
from autograder.report.events.spans import Span, find_spans
from autograder.report.events.state_table import Board

LaneIndexes = Mapping[str, int]

# Labs register their timelines in this module. `book.tooling.import_graph` finds the dependency through
# this string, so it must remain a literal.
_REGISTRATION_MODULE = "autograder.suites.diagrams"
_QUOTED_PATH = re.compile(r"'/(?:[^'/]+/)*([^'/]+)'")
_MIN_CLAIM = 24  # characters; a shorter text before the colon is only the name of a node


class Timeline:
    """The ordered events of a diagram, with methods that choose what to show.

    A lab can customize its diagrams by subclassing it and calling `register_timeline`.

    Attributes:
        scene: The run, including the names of the lanes.
        events: All events, in order.
    """

    def __init__(self, scene: Scene) -> None:
        self.scene = scene
        self.events = build_events(scene)

    def select(self) -> list[int]:
        """Return the indexes of the events that are shown first."""
        return select_events(self.scene, self.events)

    def first_view(self) -> list[int]:
        """Return `select()` with the event at the failure's moment, and mark that event."""
        selected = self.select()
        if (index := event_at_moment(self.scene, self.events, selected)) is None:
            return selected
        event = self.events[index]
        event.look = [*dict.fromkeys([*event.look, "evidence", "moment"])]
        return sorted({*selected, index})

    def spans(self, events: Sequence[DiagramEvent], lanes: LaneIndexes) -> Iterator[Span]:
        """Yield the bars along the lanes. `events` holds the events that fit in the diagram."""
        return find_spans(events, lanes)

    def board(
        self, events: Sequence[DiagramEvent], lanes: LaneIndexes, chosen: Sequence[int]
    ) -> Board | None:
        """Return the table of node states, if any. `chosen` holds the selected indexes in `events`."""
        return None


TimelineFactory = Callable[[Scene], Timeline | None]
_factories: list[TimelineFactory] = []


def register_timeline(factory: TimelineFactory) -> None:
    """Register a function that returns a lab's timeline, or None if the run is not of its kind."""
    _factories.append(factory)


def timeline_for(scene: Scene) -> Timeline:
    """Return the first registered timeline that applies to the run, or else the generic one."""
    importlib.import_module(_REGISTRATION_MODULE)
    candidates = (factory(scene) for factory in _factories)
    return next(filter(None, candidates), None) or Timeline(scene)


def build_events(scene: Scene) -> list[DiagramEvent]:
    """Return all events of a run in order, followed by its failure if it failed."""
    messages = MessageIndex(find_transmissions(scene.events), scene.operations)
    with scene.errors.in_use():
        events = [
            *node_events(scene, messages),
            *message_events(messages),
            *operation_events(scene),
        ]
    events.sort(key=lambda event: (event.at, event.rank))
    return [*merge_with_messages(events), *_failure_event(scene, messages)]


def _shorten_failure(message: str) -> str:
    """Drop the directories of quoted paths and, from a long message, everything after its first clause."""
    text = _QUOTED_PATH.sub(r"'\1'", message).replace("[Errno 2] ", "")
    claim = re.split(r"[:.] ", text)[0]
    return line(claim if len(text) > MAX_LABEL and len(claim) >= _MIN_CLAIM else text, MAX_LABEL)


def _failure_event(scene: Scene, messages: MessageIndex) -> Iterator[DiagramEvent]:
    """Yield the failure, if any. Its `src` is the most relevant node, which may be correct."""
    text = _shorten_failure(line(scene.headline, MAX_SENTENCE))
    if text:
        failure = scene.failure or Failure(Kind.UNCLASSIFIED, involved=tuple(scene.involved))
        nodes = relevant_nodes(scene.seen, scene.events, scene.operations, failure)
        lane = messages.lane(nodes[0]) if nodes else ""
        yield DiagramEvent(end_time(scene), 9, ["found"], lane, "", text, text)
