"""The game's table of logs and values.

The trace has only the entries that a server appends or applies. A game also asks the tests' Raft for its
elections and its replication, so it knows the logs exactly.
"""

from __future__ import annotations

from collections.abc import Iterator

from autograder.report.viewer.picture import Chip, Row
from autograder.suites.replicated.pictures.observer import (
    Observer,
    Replica,
    Say,
    describe_indexes,
    value_chips,
)
from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.support.groups.simulated_group import SimulatedGroup

_SHOWN_ENTRIES = 10


class Replicas:
    """The logs and values of a simulated group. Pass every event to the observer's `follow`."""

    def __init__(self, group: SimulatedGroup, say: Say) -> None:
        self.observer = Observer(group.names, say)
        self._group, self._say = group, say
        self._rows: dict[str, tuple[Row, Row]] = {}
        # The state that the narration has reached:
        self._terms = {each.id: group.term_led_by(each) for each in group.servers}
        self._committed = 0

    def update(self) -> None:
        """Read the new replies, and narrate the elections, commits and applied entries."""
        group, observer = self._group, self.observer
        for server in group.servers:
            self._update_role(server)
            observer.read_replies(observer.replicas[server.id])
        if new := group.committed[self._committed :]:
            self._committed += len(new)
            for entry in new:
                observer.note_committed(entry)
            self._say(f"A majority stores {describe_indexes(new)}: committed", "good")
        for server in group.servers:
            self._replicate_to(server, observer.replicas[server.id])
            observer.narrate_applied(observer.replicas[server.id])

    def _update_role(self, server: Server) -> None:
        term = self._group.term_led_by(server)
        if term != self._terms[server.id]:
            self._terms[server.id] = term
            self.observer.changed.add(server.id)
            if term is not None:
                self._say(f"{server.id} wins term {term}", "good")
            elif server.member.running and server.member.up:
                self._say(f"{server.id} steps down", "")

    def _replicate_to(self, server: Server, replica: Replica) -> None:
        """Give the committed entries to a server that follows the leader, in place of its stale ones."""
        group, id = self._group, server.id
        term = group.term_led_by(group.leader) if group.leader else None
        is_in_touch = term and self._terms[id] in (None, term) and server in group.reachable
        if is_in_touch and group.committed and replica.stored < group.committed[-1].index:
            replica.stored = group.committed[-1].index
            self.observer.changed.add(id)
        ended = [
            each
            for each in replica.uncommitted
            if each.index <= replica.stored or (is_in_touch and each.term != term)
        ]
        if ended:
            replica.uncommitted = [each for each in replica.uncommitted if each not in ended]
            self.observer.changed.add(id)
            if lost := [each for each in ended if self.observer.log_until(each.index, 1) != [each]]:
                what = self.observer.describe(lost)
                self._say(f"{id} discards {what}, which never committed", "bad")

    def rows(self) -> Iterator[Row]:
        """Yield each server's log and values."""
        for server in self._group.servers:
            id, replica = server.id, self.observer.replicas[server.id]
            if id in self.observer.changed:
                self.observer.changed.remove(id)
                look = "leader" if self._terms[id] else ""
                look = look if server.member.running else "down"
                log, values = [*self._log_chips(replica)], value_chips(replica)
                self._rows[id] = Row("log", id, log, look), Row("values", id, values, look)
            yield from self._rows[id]

    def _log_chips(self, replica: Replica) -> Iterator[Chip]:
        entries = self.observer.log_until(replica.stored, _SHOWN_ENTRIES + 1) + replica.uncommitted
        previous = 0
        if len(entries) > _SHOWN_ENTRIES:
            previous, entries = entries[-_SHOWN_ENTRIES - 1].index, entries[-_SHOWN_ENTRIES:]
            yield Chip("…", "more", column=1, span=previous, title="earlier entries")
        for entry in entries:
            for index in range(previous + 1, entry.index):
                yield Chip("∅", column=index, title=f"index {index}: a new leader's no-op")
            yield self.observer.entry_chip(replica, entry)
            previous = entry.index
