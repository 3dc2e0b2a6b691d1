"""Each server's log and values, and the narration of their changes.

The logs are those of the tests' Raft, which sends no messages, so they are known exactly. The values
are in the student's own data structure. The game computes them from the entries that a server has
applied, and draws them as unconfirmed until that server's own reply shows them.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence

from autograder.base.sanitize import line
from autograder.report.viewer.picture import Chip, Row, color, latest
from autograder.suites.replicated.pictures.play.commands import Commands, command_in
from autograder.suites.support.groups.fake_raft import LogEntry, Server
from autograder.suites.support.groups.simulated_group import SimulatedGroup
from autograder.suites.support.operations.requests import MISMATCH, MISSING
from autograder.suites.support.pictures.open_requests import OpenRequests, Received
from autograder.suites.support.pictures.store_labels import pair
from autograder.testkit import Event, Message

_SHOWN_ENTRIES, _SHOWN_VALUES = 10, 4
_MAX_CHIP = 16  # characters
Say = Callable[[str, str], None]  # narrates a sentence with a look


class Replica:
    """The known state of one server.

    Attributes:
        stored: The last index of a committed entry in its log.
        uncommitted: The later entries, which it has appended as a leader.
        values: The value and version of each key, according to the entries that it has applied.
        confirmed: The keys whose current value it has shown in a reply.
        applied: The entries that it has applied since it started.
        applied_at: The times at which it did so.
        replies: Its latest replies, with their requests. They wait for `Replicas.update`, because
            the trace has a step's messages before the reports of the entries that it has applied.
    """

    def __init__(self, server: Server, commands: Commands) -> None:
        self.server, self._commands = server, commands
        self.stored = 0
        self.uncommitted: list[LogEntry] = []
        self.forget()

    def forget(self) -> None:
        """Note that the server has lost its memory."""
        self.values: dict[str, tuple[str, int]] = {}
        self.confirmed: set[str] = set()
        self.applied: list[LogEntry] = []
        self.applied_at: list[int] = []
        self.replies: list[tuple[Received, Message]] = []

    def apply(self, entry: LogEntry, now: int) -> None:
        """Note that the server has applied an entry."""
        self.applied.append(entry)
        self.applied_at.append(now)
        self.stored = max(self.stored, entry.index)
        self._execute(entry)

    def recompute(self) -> None:
        """Compute the values again, because an entry is no longer unknown."""
        self.values = {}
        for entry in self.applied:
            self._execute(entry)

    def _execute(self, entry: LogEntry) -> None:
        if (command := self._commands.of(entry)) is None:
            self.confirmed.clear()
        elif command.value is not None:
            self.confirmed.discard(command.key)
            if self.values.get(command.key, ("", 0))[1] == command.version:
                self.values[command.key] = command.value, command.version + 1

    def on_result(self, request: Received, reply: dict[str, object]) -> None:
        """Take a key's value from the server's reply, unless a later entry may have changed it."""
        command = command_in(request)
        if command is None or not self._is_current(request, command.key):
            return
        match reply:
            case {"type": "get_ok", "value": str(value), "version": int(version)}:
                self.values[command.key] = value, version
                self.confirmed.add(command.key)
            case {"type": "put_ok"} if command.value is not None and self._commands.entry_of(
                request
            ):
                self.values[command.key] = command.value, command.version + 1
                self.confirmed.add(command.key)
            case {"type": "put_ok"}:  # without a known entry, so the value cannot be known either
                self.values.pop(command.key, None)
            case {"code": code} if code == MISSING:
                self.values.pop(command.key, None)

    def _is_current(self, request: Received, key: str) -> bool:
        own = self._commands.entry_of(request)
        for entry, time in zip(reversed(self.applied), reversed(self.applied_at), strict=True):
            if entry == own or time < request.arrived:
                return own in (entry, None)
            later = self._commands.of(entry)
            if later is None or (later.key == key and later.value is not None):
                return False
        return own is None


class Replicas:
    """The logs and values of a group. Pass every event to `follow`."""

    def __init__(self, group: SimulatedGroup, say: Say) -> None:
        self._group, self._say = group, say
        self._requests, self._commands = OpenRequests(), Commands()
        self._replicas = {each.id: Replica(each, self._commands) for each in group.servers}
        self._rows: dict[str, tuple[Row, Row]] = {}  # of the servers that have not changed since
        # The state that the narration has reached:
        self._terms = {each.id: group.term_led_by(each) for each in group.servers}
        self._applied = dict.fromkeys(self._replicas, 0)  # the number of entries
        self._committed = 0

    def values_of(self, server: str) -> dict[str, tuple[str, int]]:
        """Return the value and version of each key, according to a server's applied entries."""
        return self._replicas[server].values

    def follow(self, event: Event) -> None:
        """Note an event."""
        request = self._requests.follow(event)
        if (replica := self._replicas.get(event.node)) is None:
            return
        if request and event.message:
            replica.replies.append((request, event.message))
        elif event.kind in ("crash", "exit"):
            replica.forget()
            self._applied[event.node] = 0
        elif event.kind == "told":
            self._on_report(replica, event)
        if event.message is None:
            self._rows.pop(event.node, None)

    def _on_report(self, replica: Replica, event: Event) -> None:
        match event.notification:
            case ["submitted", index, term, command]:
                entry = LogEntry(index, term, command)
                self._commands.on_append(entry, self._requests.at(event.node))
                replica.uncommitted.append(entry)
                self._say(f"{event.node} appends {self._name(entry)} at index {index}", "")
            case ["committed", index, term, command]:
                replica.apply(LogEntry(index, term, command), event.now)
            case ["installed", index]:  # only if the program takes snapshots although it need not
                replica.forget()
                for entry in self._log_until(index, index):
                    replica.apply(entry, event.now)
                self._applied[event.node] = len(replica.applied)
                self._say(f"{event.node} restores a snapshot up to index {index}", "")

    def _on_reply(self, replica: Replica, request: Received, reply: Message) -> None:
        body = reply.body
        if reply.type == "error" and body.get("code") not in (MISSING, MISMATCH):
            return
        if self._commands.on_result(request):
            for each in self._replicas.values():
                each.recompute()
            self._rows.clear()
        replica.on_result(request, body)
        self._rows.pop(reply.src, None)

    def update(self) -> None:
        """Read the new replies, and narrate the elections, commits and applied entries."""
        group = self._group
        for replica in self._replicas.values():
            self._update_role(replica.server)
            while replica.replies:
                self._on_reply(replica, *replica.replies.pop(0))
        if new := group.committed[self._committed :]:
            self._committed += len(new)
            self._say(f"A majority stores {_indexes(new)}: committed", "good")
        for id, replica in self._replicas.items():
            self._replicate_to(replica)
            if applied := replica.applied[self._applied[id] :]:
                self._applied[id] += len(applied)
                what = self._name(applied[0]) if len(applied) == 1 else _indexes(applied)
                self._say(f"{id} applies {what}", "")

    def _update_role(self, server: Server) -> None:
        term = self._group.term_led_by(server)
        if term != self._terms[server.id]:
            self._terms[server.id] = term
            self._rows.pop(server.id, None)
            if term is not None:
                self._say(f"{server.id} wins term {term}", "good")
            elif server.member.running and server.member.up:
                self._say(f"{server.id} steps down", "")

    def _replicate_to(self, replica: Replica) -> None:
        """Give the committed entries to a server that follows the leader, in place of its stale ones."""
        group, id = self._group, replica.server.id
        term = group.term_led_by(group.leader) if group.leader else None
        is_in_touch = term and self._terms[id] in (None, term) and replica.server in group.reachable
        if is_in_touch and group.committed and replica.stored < group.committed[-1].index:
            replica.stored = group.committed[-1].index
            self._rows.pop(id, None)
        ended = [
            each
            for each in replica.uncommitted
            if each.index <= replica.stored or (is_in_touch and each.term != term)
        ]
        if ended:
            replica.uncommitted = [each for each in replica.uncommitted if each not in ended]
            self._rows.pop(id, None)
            if lost := [each for each in ended if self._log_until(each.index, 1) != [each]]:
                what = self._name(lost[0]) if len(lost) == 1 else _indexes(lost)
                self._say(f"{id} discards {what}, which never committed", "bad")

    def _log_until(self, index: int, number: int) -> list[LogEntry]:
        """Return the last `number` committed entries up to an index."""
        end = bisect_right(self._group.committed, index, key=lambda entry: entry.index)
        return [*self._group.committed[max(0, end - number) : end]]

    def _name(self, entry: LogEntry) -> str:
        command = self._commands.of(entry)
        return line(str(command), 2 * _MAX_CHIP) if command else "a command"

    def rows(self) -> Iterator[Row]:
        """Yield each server's log and values."""
        for id, replica in self._replicas.items():
            if id not in self._rows:
                look = "leader" if self._terms[id] else ""
                look = look if replica.server.member.running else "down"
                log, values = [*self._log_chips(replica)], [*_value_chips(replica)]
                values = latest(values, _SHOWN_VALUES)
                self._rows[id] = Row("log", id, log, look), Row("values", id, values, look)
            yield from self._rows[id]

    def _log_chips(self, replica: Replica) -> Iterator[Chip]:
        entries = self._log_until(replica.stored, _SHOWN_ENTRIES + 1) + replica.uncommitted
        previous = 0
        if len(entries) > _SHOWN_ENTRIES:
            previous, entries = entries[-_SHOWN_ENTRIES - 1].index, entries[-_SHOWN_ENTRIES:]
            yield Chip("…", "more", column=1, span=previous, title="earlier entries")
        for entry in entries:
            for index in range(previous + 1, entry.index):
                yield Chip("∅", column=index, title=f"index {index}: a new leader's no-op")
            yield self._entry_chip(replica, entry)
            previous = entry.index

    def _entry_chip(self, replica: Replica, entry: LogEntry) -> Chip:
        look, state = "open", "not committed"
        if replica.applied and entry.index <= replica.applied[-1].index:
            look, state = "done", "applied"
        elif entry.index <= replica.stored:
            look, state = "", "committed"
        command = self._commands.of(entry)
        text = line(str(command), _MAX_CHIP) if command else "?"
        title = f"index {entry.index}, term {entry.term}: {command or 'unknown command'}, {state}"
        return Chip(text, f"{color(entry.term)} {look}", f"t{entry.term}", entry.index, title=title)


def _value_chips(replica: Replica) -> Iterator[Chip]:
    for key, (value, version) in replica.values.items():
        look, source = "unconfirmed", "its applied entries"
        if key in replica.confirmed:
            look, source = "good", "its reply"
        title = f"{pair(key, value)} at version {version}, according to {source}"
        yield Chip(line(pair(key, value), _MAX_CHIP), look, title=title)


def _indexes(entries: Sequence[LogEntry]) -> str:
    first, last = entries[0].index, entries[-1].index
    return f"index {first}" if first == last else f"indexes {first} to {last}"
