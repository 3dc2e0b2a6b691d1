"""Selection of the events that explain a Raft failure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable, Sequence
from itertools import pairwise, takewhile

from autograder.report.events.causes import is_undelivered
from autograder.report.events.model import DiagramEvent
from autograder.report.events.relevance import decay
from autograder.suites.raft.pictures.diagram.focus import Focus, message_number
from autograder.suites.raft.pictures.diagram.periods import GroupHistory

_MIN_OPEN, _MAX_OPEN = 10, 22  # events that are shown first
_MANY_REPEATS = 10  # a message with more duplicates than this gets one row with a count

# Kinds of events. A short run is shown in full after dropping the smallest of these three sets that
# makes it fit.
_NEVER_SHOWN = {"disk", "file", "question"}
_MINOR = _NEVER_SHOWN | {"answer", "heal"}
_ROUTINE = _MINOR | {"heartbeat"}
_LOG_CHANGES = {"applied", "entries", "command", "snapshot"}
_DISRUPTIONS = {"leads", "crash", "start", "cut"}

# Scores for longer runs. Only their relative sizes matter.
_FAILURE = 10_000
_EVIDENCE = 5_000
_DUPLICATE_EVIDENCE = 1_000
_MIN_SCORE = 200  # needed for a row beyond the first `_MIN_OPEN`
_CHANGES_FOCUS = 500
_DISRUPTION = 250
_REPEATED_REJECTION = 250
_MAX_RECENCY = 150  # decays with the distance from the end of the run
_DUPLICATE_OR_LOST_FACTOR = 0.2
_BASE_SCORES = {
    "leads": 300,
    "crash": 220,
    "start": 220,
    "pause": 200,
    "timeout": 200,
    "restored": 200,
    "cut": 180,
    "refusal": 130,
    "snapshot": 130,
    "applied": 120,
    "command": 110,
    "request_vote": 100,
    "vote": 100,
    "entries": 100,
}


class Selector:
    """A ranking of a Raft run's events by relevance to the failure, which picks the events to show.

    `causes` and `earlier_cases` hold the indexes of the events to show and to avoid.
    """

    def __init__(
        self,
        moments: Sequence[DiagramEvent],
        group: GroupHistory,
        fault: Focus,
        causes: Collection[int] = (),
        earlier_cases: Collection[int] = (),
    ) -> None:
        self.events = moments
        self.failed = bool(fault.seen)
        self.causes = causes
        self.heartbeats = _find_heartbeats(moments, group)
        # The index of the last event that can have contributed to the failure.
        self.end = next(
            (i for i, event in enumerate(moments) if message_number(event) == fault.reply),
            len(moments) - 1,
        )
        # The labels of the failure are those of its symptom's case, which the reply may precede.
        self.earlier_cases = earlier_cases if fault.reply is None else ()
        self.fakes = group.servers - group.started
        # Tests with fake peers are short scripts that are worth showing in full.
        self.show_all_up_to = _MAX_OPEN if self.fakes else _MIN_OPEN
        copies = [copy for copy in group.entries if copy.index in fault.near]
        self.changes = {(copy.server, copy.begin) for copy in copies}
        self.changes |= {(copy.server, copy.applied) for copy in copies if copy.applied}
        self.begin = min((copy.begin for copy in copies), default=0)
        self.keys = {f"entry {index}" for index in fault.near}
        self.keys |= {f"term {copy.entry.term}" for copy in copies}
        # A script goes through many elections and restarts, of which only the last are its subject.
        self.superseded: set[int] = set()
        if self.failed and not copies and self.fakes:
            for name in _DISRUPTIONS:
                self.superseded.update([i for i, e in enumerate(moments) if e.name == name][:-2])
        self.duplicates = Counter(map(_duplicate_key, moments))
        # The last delivered duplicate represents the others. For an applied entry it is the first,
        # which shows when the entry was committed.
        self.representative = {
            _duplicate_key(event): i for i, event in enumerate(moments) if not is_undelivered(event)
        }
        for i, event in reversed([*enumerate(moments)]):
            if event.name == "applied":
                self.representative[_duplicate_key(event)] = i

    def select(self) -> list[int]:
        """Return the sorted indexes of the events to show first."""
        selected = self._select()
        if self.failed:
            selected = self._without_leading_heartbeats(selected)
        return sorted({*selected, *self._single_gaps(selected)})

    def _select(self) -> list[int]:
        relevant = [i for i in range(len(self.events)) if self._is_relevant(i)]
        for hidden in (_NEVER_SHOWN, _MINOR, _ROUTINE):
            selected = [
                i for i in relevant if self._is_required(i) or self.events[i].name not in hidden
            ]
            if len(selected) <= self.show_all_up_to:
                return self._without_repeats(selected) if self.failed else selected
        candidates = [
            i
            for i in relevant
            if self.events[i].name not in _NEVER_SHOWN and not self._is_redundant(i)
        ]
        ranked = sorted(candidates, key=lambda i: (-self._score(i), -i))
        extra = [i for i in ranked[_MIN_OPEN:_MAX_OPEN] if self._score(i) >= _MIN_SCORE]
        selected = sorted({*ranked[:_MIN_OPEN], *extra, *self.causes})
        for i in selected:
            self._add_count(self.events[i])
        return selected

    def _is_required(self, index: int) -> bool:
        event = self.events[index]
        return index in self.causes or event.has("evidence") or event.has("found")

    def _is_relevant(self, index: int) -> bool:
        """Return whether an event can matter, unlike most in an earlier case or after the mistake."""
        is_old = index in self.earlier_cases or index in self.superseded
        is_current = not is_old or self._changes_focus(self.events[index])
        return self._is_required(index) or (is_current and index <= self.end)

    def _is_routine(self, index: int) -> bool:
        return index in self.heartbeats and not self._is_required(index)

    def _without_leading_heartbeats(self, selected: list[int]) -> list[int]:
        """Drop the heartbeats that follow nothing but the start of a leader's term."""
        opening = {
            *takewhile(lambda i: self._is_routine(i) or self.events[i].name == "leads", selected)
        }
        return [i for i in selected if i not in opening or not self._is_routine(i)]

    def _without_repeats(self, selected: list[int]) -> list[int]:
        """Keep only the last of equal heartbeats, replies to them and requests for a vote."""
        last = {_duplicate_key(self.events[i]): i for i in selected}.values()
        return [
            i
            for i in selected
            if i in last
            or self._is_required(i)
            or (i not in self.heartbeats and self.events[i].name != "request_vote")
        ]

    def _add_count(self, event: DiagramEvent) -> None:
        count = self.duplicates[_duplicate_key(event)]
        if count > _MANY_REPEATS and event.has("message"):
            event.note = ", ".join(filter(None, (event.note, f"one of {count:,}")))

    def _is_redundant(self, index: int) -> bool:
        event = self.events[index]
        key = _duplicate_key(event)
        frequent = self.duplicates[key] > _MANY_REPEATS and event.has("message")
        return frequent and self.representative.get(key) != index and not self._changes_focus(event)

    def _single_gaps(self, selected: Sequence[int]) -> list[int]:
        """Return each lone hidden event between two selected ones, since collapsing it saves no space."""
        gaps = [a + 1 for a, b in pairwise(selected) if b == a + 2]
        return [i for i in gaps if self.events[i].name not in _NEVER_SHOWN | {"heal"}]

    def _score(self, index: int) -> float:
        event = self.events[index]
        if event.has("found"):
            return _FAILURE
        is_representative = self.representative.get(_duplicate_key(event)) == index
        if event.has("evidence"):
            return _EVIDENCE if is_representative else _DUPLICATE_EVIDENCE
        changes_focus = self._changes_focus(event)
        score: float = (
            _BASE_SCORES.get(event.name, 0)
            + _CHANGES_FOCUS * (changes_focus or self._sends_focus(event))
            + _DISRUPTION * self._is_disruption(event)
            + _REPEATED_REJECTION * self._is_repeated_rejection(event)
        )
        is_duplicate = not is_representative and not (changes_focus and event.has("message"))
        if is_duplicate or is_undelivered(event):
            score *= _DUPLICATE_OR_LOST_FACTOR
        return score + decay(_MAX_RECENCY, 1 + self.end - index)

    def _changes_focus(self, event: DiagramEvent) -> bool:
        """Return whether an event stores or applies an entry that the failure concerns."""
        places = {(event.src, event.at), (event.dest, event.at)}
        other_entry = event.key.startswith("entry") and event.key not in self.keys
        return event.name in _LOG_CHANGES and not other_entry and bool(places & self.changes)

    def _sends_focus(self, event: DiagramEvent) -> bool:
        """Return whether a leader sends a fake peer an entry that the failure concerns."""
        return event.name == "entries" and event.key in self.keys and event.dest in self.fakes

    def _is_disruption(self, event: DiagramEvent) -> bool:
        """Return whether an election, crash, restart or network fault could affect those entries."""
        return event.name in _DISRUPTIONS and (event.at >= self.begin or event.key in self.keys)

    def _is_repeated_rejection(self, event: DiagramEvent) -> bool:
        return event.name == "refusal" and self.duplicates[_duplicate_key(event)] > _MANY_REPEATS


def _find_heartbeats(events: Sequence[DiagramEvent], group: GroupHistory) -> set[int]:
    """Return the indexes of the heartbeats and of the replies that accept them."""
    numbers = {message_number(event) for event in events if event.name == "heartbeat"}
    return {
        i
        for i, event in enumerate(events)
        if event.name == "heartbeat"
        or (event.name == "answer" and group.request_of.get(message_number(event)) in numbers)
    }


def _duplicate_key(event: DiagramEvent) -> Hashable:
    """Return a key that is equal for events of which the reader needs to see only one."""
    if event.name == "applied":
        return event.text.partition(": ")[0]
    if event.has("message"):
        return event.src, event.text
    return event.at, event.src, event.text
