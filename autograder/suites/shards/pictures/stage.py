"""The stage of a `shards` test."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from autograder.report.diagram_input import Scene
from autograder.report.viewer import stage
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Actor, Label, Row
from autograder.suites.shards.pictures import grid
from autograder.suites.shards.pictures.observer import Observer, group_of
from autograder.testkit import Event, Message

_SHOWN_GROUPS = 5


class Stage(stage.Stage):
    """The grid of groups by shard. The groups that the failure names come first."""

    legend = "Shards and keys, as replies report them. ❄: frozen. ?: unconfirmed."

    def __init__(self, scene: Scene, cast: Cast) -> None:
        super().__init__(scene, cast)
        self._observer = Observer(self.say)
        groups = map(group_of, (scene.at_fault, *scene.involved, *cast.members))
        self._groups = sorted([*dict.fromkeys(filter(None, groups))][:_SHOWN_GROUPS])
        requests = (e.message for e in scene.events if e.message and e.message.type == "get")
        self._has_store = any(not group_of(each.dest) for each in requests)
        self._shard = scene.failure.details.get("shard") if scene.failure else None
        if self._shard is not None:
            self.legend += " Red: the failure's shard."
        self._colors = {id: grid.color_of(group_of(id)) for id in cast.members}
        self._rows: list[Row] | None = None  # None if they are outdated

    def read(self, event: Event) -> None:
        self._observer.follow(event)
        if event.kind == "send" and event.message and event.message.in_reply_to is not None:
            self._rows = None

    def narrates(self, event: Event) -> bool:
        # The entries of the groups' logs would crowd out the steps of a move.
        return event.notifies("submitted", "committed", "applied")

    def actor(self, plain: Actor) -> Actor:
        look = self._colors.get(plain.id)
        return replace(plain, look=f"{plain.look} {look}") if look else plain

    def rows(self) -> Iterable[Row]:
        if self._rows is None:
            observer = self._observer
            observer.update()
            self._rows = [observer.config_row] if self._has_store else []
            self._rows += [self._marked(observer.row_of(group)) for group in self._groups]
        return self._rows

    def describe(self, message: Message) -> Label | None:
        return self._observer.label(message)

    def _marked(self, row: Row) -> Row:
        chips = [
            replace(e, look=f"{e.look} bad") if e.column == self._shard else e for e in row.chips
        ]
        return replace(row, chips=chips, first=0)
