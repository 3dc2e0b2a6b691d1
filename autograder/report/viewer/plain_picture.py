"""The part of a test's picture that every lab has: nodes, clients, their calls and their faults."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.wording import counted
from autograder.checkers import labels
from autograder.checkers.history import Operation
from autograder.cluster.trace import ANYONE, Event, Link, Reason
from autograder.report.events.operations import call_label
from autograder.report.viewer.cast import OTHERS, Cast
from autograder.report.viewer.picture import Actor, Chip
from autograder.report.viewer.places import is_crowded, places_of
from autograder.report.viewer.stage import Stage

_MAX_LINKS = 45  # more lines would hide the messages
_MAX_TEXT = 60  # characters
# The status and look of a node after each event.
_FAULTS = {"crash": ("crashed", "down"), "exit": ("exited", "over"), "pause": ("paused", "paused")}


class PlainPicture:
    """The actors of a run, which follow its events and operations."""

    def __init__(self, cast: Cast) -> None:
        self._cast = cast
        self._pairs = sorted(cast.pairs) if len(cast.pairs) <= _MAX_LINKS else []
        self._actors = dict(zip(self._cast.members, self._first_actors(), strict=True))
        self._faults: dict[str, tuple[str, str]] = {}
        self._absent = cast.programs.keys() & cast.members.keys()  # until they start
        self._cuts = Counter[Link]()
        self._isolated: set[str] = set()
        self._calls: dict[str, tuple[Operation, bool]] = {}  # not drawn yet; whether each has ended

    def read(self, event: Event) -> None:
        """Follow an event that is not a message."""
        if event.kind in ("start", "resume"):
            self._faults.pop(event.node, None)
            self._absent.discard(event.node)
        elif event.kind in _FAULTS and event.reason is not Reason.TEST_OVER:
            self._faults[event.node] = _FAULTS[event.kind]
        elif event.links:
            (self._cuts.update if event.kind == "cut" else self._cuts.subtract)(event.links)
            self._draw_cuts()

    def read_operation(self, operation: Operation, has_returned: bool) -> None:
        """Follow the start or the end of a client's operation."""
        self._calls[self._cast.actor_of(operation.client)] = operation, has_returned

    def actors(self, stage: Stage | None) -> Iterator[Actor]:
        """Yield the current actors. Without a lab's stage, show only their faults."""
        while stage and self._calls:
            address, call = self._calls.popitem()
            self._draw_call(address, *call)
        for address, actor in self._actors.items():
            if address in self._absent:
                continue
            fault = self._faults.get(address)
            if stage is None:
                actor = replace(actor, status=self._cast.members[address].title, chips=())
            elif fault is None or fault == _FAULTS["pause"]:
                actor = stage.actor(actor)
            if fault:
                actor = replace(actor, status=fault[0], look=f"{actor.look} {fault[1]}", chips=())
            if address in self._isolated:
                status = f"{actor.status}, isolated".removeprefix(", ")
                actor = replace(actor, status=status, look=f"{actor.look} isolated")
            yield actor

    def _first_actors(self) -> Iterator[Actor]:
        members = self._cast.members
        clients = [address for address, each in members.items() if each.is_client]
        nodes = [address for address, each in members.items() if not each.is_client]
        places, is_small = places_of(clients, nodes, self._cast.hub), is_crowded(clients, nodes)
        for address, each in members.items():
            looks = {
                "client": each.is_client,
                "scripted": each.is_scripted,
                "small": is_small and not each.is_client,
            }
            look = " ".join(name for name, applies in looks.items() if applies)
            note = counted(len(each.clients), "client") if len(each.clients) > 1 else ""
            yield Actor(
                each.id, each.title, places[address], look=look,
                note=note or ("scripted" if each.is_scripted else ""),
                address="" if address == each.id else line(address, MAX_SENTENCE),
                links=[members[other].id for one, other in self._pairs if one == address],
            )  # fmt: skip

    def _draw_call(self, address: str, operation: Operation, has_returned: bool) -> None:
        status = call_label(operation)
        if self._cast.members[address].clients != (operation.client,) or address == OTHERS:
            status = f"{operation.client}: {status}"
        chip = Chip("waiting…", "open")
        if has_returned:
            outcome = labels.describe_outcome(operation, labels.LONG_VERSION)
            chip = Chip(line(outcome, _MAX_TEXT), "" if operation.error is None else "bad")
        actor = self._actors[address]
        self._actors[address] = replace(actor, status=line(status, _MAX_TEXT), chips=[chip])

    def _draw_cuts(self) -> None:
        """Mark the links that are cut in either direction, and the actors that can reach no other."""
        members, cuts = self._cast.members, +self._cuts

        def is_cut(src: str, dest: str) -> bool:
            return any(link in cuts for link in ((src, dest), (src, ANYONE), (ANYONE, dest)))

        connected = {OTHERS}
        for one, other in self._cast.pairs:
            if not (is_cut(one, other) and is_cut(other, one)):
                connected |= {one, other}
        self._isolated = {each for link in cuts for each in link} - connected
        for address, actor in self._actors.items():
            linked = (other for one, other in self._pairs if one == address)
            cut = [members[e].id for e in linked if is_cut(address, e) or is_cut(e, address)]
            self._actors[address] = replace(actor, cut=cut or ())
