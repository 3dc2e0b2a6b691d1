"""The stage of a `replicated` test."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from autograder.base.sanitize import line
from autograder.report.diagram_input import Scene
from autograder.report.viewer import stage
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Actor, Chip, Label, Row
from autograder.suites.replicated.pictures.observer import Observer, Replica, value_chips
from autograder.suites.support.operations.wire import decode_body
from autograder.suites.support.pictures.store_labels import label_of
from autograder.testkit import Event, Message

_COLUMNS = 5
_MAX_COMMAND = 11  # characters
_MAX_VALUE_ROWS = 3  # a larger group has no room for a second table
_REPORTS = "submitted", "committed", "applied", "installed", "restored"


class Stage(stage.Stage):
    """The entries that each server has appended or applied, and the values that follow from them."""

    legend = (
        "Entries that a server has appended (dashed) or applied (filled). ?: no reply confirms it."
    )

    def __init__(self, scene: Scene, cast: Cast) -> None:
        super().__init__(scene, cast)
        reporting = {each.node for each in scene.events if each.notifies("began", "rsm")}
        self._observer = Observer(
            (id for id in cast.members if id in reporting), self.say, quotes=True
        )
        self._leads: dict[str, int] = {}  # the term of each leader
        self._down: set[str] = set()
        # The wrapper around a student's own Raft does not report the end of a term.
        self._has_own_raft = any(
            each.message and each.message.type == "vote" for each in scene.events
        )
        self._has_values = False
        self._logs: dict[str, Row] = {}
        self._values: dict[str, Row] = {}
        self._first = 1

    def read(self, event: Event) -> None:
        self._observer.follow(event)
        if event.kind in ("crash", "start"):
            (self._down.add if event.kind == "crash" else self._down.discard)(event.node)
            self._leads.pop(event.node, None)
        match event.notification:
            case ["leading", int(term)]:
                self._leads[event.node] = term
            case ["following" | "resigned", _]:
                self._leads.pop(event.node, None)

    def narrates(self, event: Event) -> bool:
        return event.notifies(*_REPORTS)

    def actor(self, plain: Actor) -> Actor:
        if (term := self._leads.get(plain.id)) is None:
            return plain
        if self._has_own_raft:
            return replace(plain, status=f"has led term {term}")
        return replace(plain, status="leader", look=f"{plain.look} leader", note=f"term {term}")

    def rows(self) -> Iterable[Row]:
        observer = self._observer
        for replica in observer.replicas.values():
            observer.read_replies(replica)
            observer.narrate_applied(replica)
        if observer.changed:
            self._redraw()
        return [*self._logs.values(), *(self._values.values() if self._has_values else ())]

    def describe(self, message: Message) -> Label | None:
        body = decode_body(message)
        is_versioned = body.type != "get_ok" or b'"version"' in bytes(message.line)
        return label_of(body) if is_versioned else None

    def _redraw(self) -> None:
        observer = self._observer
        for replica in observer.replicas.values():
            replica.uncommitted = [e for e in replica.uncommitted if e.index > replica.stored]
        ends = (
            max([e.stored, *(x.index for x in e.uncommitted[-1:])])
            for e in observer.replicas.values()
        )
        first = max(max(ends, default=0) - _COLUMNS + 1, 1)
        for id, replica in observer.replicas.items():
            look = "down" if id in self._down else ""
            if id in observer.changed or first != self._first:
                self._logs[id] = Row("log", id, [*self._log_chips(replica, first)], look, first)
            if id in observer.changed and len(observer.replicas) <= _MAX_VALUE_ROWS:
                self._values[id] = Row("values", id, value_chips(replica), look)
                self._has_values |= bool(replica.values)
        self._first = first
        observer.changed.clear()

    def _log_chips(self, replica: Replica, first: int) -> Iterator[Chip]:
        known = [
            *self._observer.log_until(replica.stored, _COLUMNS),
            *replica.uncommitted[-_COLUMNS:],
        ]
        entries = {each.index: each for each in known if first <= each.index < first + _COLUMNS}
        if known and not entries:
            yield Chip(f"← {known[-1].index}", "more", column=first)
        for entry in entries.values():
            chip = self._observer.entry_chip(replica, entry)
            yield replace(chip, text=line(chip.text, _MAX_COMMAND))
