"""The timeline of a Raft run, which adds leaders, terms and logs to the generic one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from string import digits

from autograder.report.diagram_input import Scene
from autograder.report.events.causes import earlier_cases
from autograder.report.events.model import DiagramEvent
from autograder.report.events.spans import Span
from autograder.report.events.state_table import Board
from autograder.report.events.timeline import LaneIndexes, Timeline
from autograder.suites.raft.pictures.diagram.focus import (
    find_causes,
    find_focus,
    highlight_evidence,
)
from autograder.suites.raft.pictures.diagram.labels import relabel_events
from autograder.suites.raft.pictures.diagram.periods import GroupHistory, history_of
from autograder.suites.raft.pictures.diagram.relevance import Selector
from autograder.suites.raft.pictures.diagram.terms_and_logs import log_board, term_spans
from autograder.testkit import Failure


def raft_timeline(scene: Scene) -> Timeline | None:
    """Return the timeline of a run, or None if it has no Raft messages.

    In a test of a higher lab on the student's own layers, only a group that is at fault gets one.
    """
    events = scene.events
    if _has_layers(scene):
        name = _group_at_fault(scene.failure)
        events = [e for e in events if name and e.node.rstrip(digits) == name]
    group = history_of(events)
    return RaftTimeline(scene, group) if group.servers else None


def _group_at_fault(failure: Failure | None) -> str:
    """Return the prefix of the servers' IDs in the group whose Raft a failure blames, or ""."""
    if failure is None or not failure.involved:
        return ""
    labs = {file.partition("/")[0] for file in failure.files}
    return failure.involved[0].rstrip(digits) if labs == {"raft"} else ""


def _has_layers(scene: Scene) -> bool:
    """Return whether a run belongs to a higher lab, in which a wrapper watches each Raft."""
    return any(event.notification == ["rsm", "watched"] for event in scene.events)


class RaftTimeline(Timeline):
    """The timeline of a run with Raft messages."""

    def __init__(self, scene: Scene, group: GroupHistory) -> None:
        super().__init__(replace(scene, names=_lane_names(scene, group)))
        self.group, self.focus = group, find_focus(scene, group)
        self.events = relabel_events(self.events, group)
        highlight_evidence(self.events, group, self.focus)

    def select(self) -> list[int]:
        """Return the indexes of the events that are shown first."""
        causes = find_causes(self.scene, self.events, self.group, self.focus)
        earlier = earlier_cases(self.scene, self.events)
        chosen = Selector(self.events, self.group, self.focus, causes, earlier).select()
        if not _has_layers(self.scene):
            return chosen
        others = {e.node for e in self.scene.events if e.kind == "start"} - self.group.servers
        return [n for n in chosen if others.isdisjoint((self.events[n].src, self.events[n].dest))]

    def spans(self, told: Sequence[DiagramEvent], lanes: LaneIndexes) -> Iterator[Span]:
        """Yield the bars for terms, and then the generic bars, which are drawn over them."""
        yield from term_spans(self.group, told, lanes)
        yield from super().spans(told, lanes)

    def board(
        self, told: Sequence[DiagramEvent], lanes: LaneIndexes, chosen: Sequence[int]
    ) -> Board | None:
        """Return the table of the servers' logs, or None if no entry is known."""
        return log_board(self.group, told, lanes, chosen, self.focus)


def _lane_names(scene: Scene, group: GroupHistory) -> dict[str, str]:
    """Name real servers by their IDs, and mark the fake peers."""
    own = {server: server for server in group.servers & group.started}
    return own | {**scene.names, **dict.fromkeys(group.servers - group.started, "fake")}
