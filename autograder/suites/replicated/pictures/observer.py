"""Each server's log and values, and the narration of their changes.

The tests' Raft reports each entry that a server appends or applies. The values
are in the student's own data structure. The observer computes them from the entries that a server has
applied, and draws them as unconfirmed until that server's own reply shows them.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterable, Sequence
from itertools import islice

from autograder.base.sanitize import line
from autograder.report.diagram_input import decode_body
from autograder.report.events.nodes import describe_command
from autograder.report.viewer.picture import Chip, color
from autograder.suites.replicated.pictures.commands import Commands, command_in
from autograder.suites.support.groups.fake_raft import LogEntry
from autograder.suites.support.operations.requests import MISMATCH, MISSING
from autograder.suites.support.pictures.open_requests import OpenRequests, Received
from autograder.suites.support.pictures.store_labels import pair
from autograder.testkit import Event, Message

_SHOWN_VALUES = 4
_MAX_CHIP = 16  # characters
Say = Callable[[str, str], None]  # narrates a sentence with a look


class Replica:
    """The known state of one server.

    Attributes:
        id: Its ID.
        stored: The last index of a committed entry in its log.
        uncommitted: The later entries, which it has appended as a leader.
        values: The value and version of each key, according to the entries that it has applied.
        confirmed: The keys whose current value it has shown in a reply.
        applied: The entries that it has applied since it started.
        applied_at: The times at which it did so.
        replies: Its latest replies, with their requests. They wait for `read_replies`, because
            the trace has a step's messages before the reports of the entries that it has applied.
    """

    def __init__(self, id: str, commands: Commands) -> None:
        self.id, self._commands = id, commands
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


class Observer:
    """The logs and values of a group. Pass every event to `follow`.

    With `quotes`, an unknown command appears in the student's format, which a shared game must not reveal.

    Attributes:
        replicas: The state of each server.
        commands: The meaning of the entries.
        committed: The entries that are known to be committed, in order.
        changed: The servers whose state has changed. A reader may clear it.
    """

    def __init__(self, ids: Iterable[str], say: Say, *, quotes: bool = False) -> None:
        self.commands = Commands()
        self.replicas = {id: Replica(id, self.commands) for id in ids}
        self.committed: list[LogEntry] = []
        self.changed = {*self.replicas}
        self._say, self._quotes, self._requests = say, quotes, OpenRequests()
        self._narrated = dict.fromkeys(self.replicas, 0)  # the number of applied entries

    def follow(self, event: Event) -> None:
        """Note an event."""
        request = self._requests.follow(event)
        if (replica := self.replicas.get(event.node)) is None:
            return
        if request and event.message:
            replica.replies.append((request, event.message))
        elif event.kind in ("crash", "exit"):
            replica.forget()
            self._narrated[event.node] = 0
        elif event.kind == "told":
            self._on_report(replica, event)
        if event.message is None:
            self.changed.add(event.node)

    def _on_report(self, replica: Replica, event: Event) -> None:
        match event.notification:
            case ["submitted", index, term, command]:
                entry = LogEntry(index, term, command)
                self.commands.on_append(entry, self._requests.at(event.node))
                replica.uncommitted.append(entry)
                self._say(f"{event.node} appends {self.describe([entry])} at index {index}", "")
            case ["committed" | "applied", index, term, command]:
                entry = LogEntry(index, term, command)
                replica.apply(entry, event.now)
                self.note_committed(entry)
            case ["installed", index] | ["restored", index, _]:
                replica.forget()
                for entry in self.log_until(index, index):
                    replica.apply(entry, event.now)
                self._narrated[event.node] = len(replica.applied)
                self._say(f"{event.node} restores a snapshot up to index {index}", "")

    def _on_reply(self, replica: Replica, request: Received, reply: Message) -> None:
        body = decode_body(reply)
        if reply.type == "error" and body.get("code") not in (MISSING, MISMATCH):
            return
        if self.commands.on_result(request):
            for each in self.replicas.values():
                each.recompute()
            self.changed.update(self.replicas)
        replica.on_result(request, body)
        self.changed.add(reply.src)

    def note_committed(self, entry: LogEntry) -> None:
        """Note that an entry is committed."""
        if not self.committed or entry.index > self.committed[-1].index:
            self.committed.append(entry)

    def read_replies(self, replica: Replica) -> None:
        """Read a server's new replies."""
        while replica.replies:
            self._on_reply(replica, *replica.replies.pop(0))

    def narrate_applied(self, replica: Replica) -> None:
        """Give the entries that a server has applied since the last call a single sentence."""
        if applied := replica.applied[self._narrated[replica.id] :]:
            self._narrated[replica.id] += len(applied)
            self._say(f"{replica.id} applies {self.describe(applied)}", "")

    def log_until(self, index: int, number: int) -> list[LogEntry]:
        """Return the last `number` committed entries up to an index."""
        end = bisect_right(self.committed, index, key=lambda entry: entry.index)
        return [*self.committed[max(0, end - number) : end]]

    def describe(self, entries: Sequence[LogEntry]) -> str:
        """Name an entry by its command, or several by their indexes."""
        if len(entries) > 1:
            return describe_indexes(entries)
        command = self._command_of(entries[0])
        return line(str(command), 2 * _MAX_CHIP) if command else "a command"

    def _command_of(self, entry: LogEntry) -> object:
        return self.commands.of(entry) or (self._quotes and describe_command(entry.command))

    def entry_chip(self, replica: Replica, entry: LogEntry) -> Chip:
        """Return the chip of an entry in a server's log."""
        look, state = "open", "not committed"
        if replica.applied and entry.index <= replica.applied[-1].index:
            look, state = "done", "applied"
        elif entry.index <= replica.stored:
            look, state = "", "committed"
        command = self._command_of(entry)
        text = line(str(command), _MAX_CHIP) if command else "?"
        title = f"index {entry.index}, term {entry.term}: {command or 'unknown command'}, {state}"
        return Chip(text, f"{color(entry.term)} {look}", f"t{entry.term}", entry.index, title=title)


def value_chips(replica: Replica) -> list[Chip]:
    """Return the chips of a server's newest keys, after one that counts the others."""
    newest = [*islice(reversed(replica.values), _SHOWN_VALUES)][::-1]
    hidden = len(replica.values) - len(newest)
    chips = [Chip(f"+{hidden}", "more")] if hidden else []
    for key in newest:
        value, version = replica.values[key]
        look, source = "unconfirmed", "its applied entries"
        if key in replica.confirmed:
            look, source = "good", "its reply"
        title = f"{pair(key, value)} at version {version}, according to {source}"
        chips.append(Chip(line(pair(key, value), _MAX_CHIP), look, title=title))
    return chips


def describe_indexes(entries: Sequence[LogEntry]) -> str:
    """Return a phrase such as "indexes 3 to 5"."""
    first, last = entries[0].index, entries[-1].index
    return f"index {first}" if first == last else f"indexes {first} to {last}"
