"""The stage of a Raft test: each server's role, term and log, as far as its messages show them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import islice

from msgspec.structs import replace

from autograder.base.wording import join_names, short
from autograder.report.diagram_input import Scene
from autograder.report.viewer import stage
from autograder.report.viewer.cast import Cast
from autograder.report.viewer.picture import Actor, Label, Row
from autograder.suites.raft.harness.wire import AppendEntries
from autograder.suites.raft.pictures import facts
from autograder.suites.raft.pictures.finished import FinishedObserver, entries_in
from autograder.suites.raft.pictures.labels import label_of, name_of
from autograder.suites.raft.pictures.log_table import LogTable
from autograder.suites.raft.pictures.logs import LogEntry
from autograder.testkit import Event, Message

_QUESTIONS = "look", "log_size", "began_with", "remembered"  # the test's calls that change nothing


class Stage(stage.Stage):
    """The roles, terms and logs of a test's servers."""

    legend = "Inferred from messages. Filled: applied. ∅: no-op. ?: unconfirmed."

    def __init__(self, scene: Scene, cast: Cast) -> None:
        super().__init__(scene, cast)
        self._observer = observer = FinishedObserver(scene.events)
        observer.listeners.append(self._narrate)
        blamed = {scene.at_fault, *scene.involved} & observer.sizes.keys() or observer.sizes
        if indexes := _named_indexes(scene):
            self.legend += " Red: the failure's index."
        self._table = LogTable(observer, indexes, blamed)
        self._has_logs = any(_concerns_log(each) for each in scene.events)
        cases = (each.now for each in scene.events if each.kind == "case")
        self._case_begins = max((time for time in cases if time <= scene.moment), default=0)
        self._down: set[str] = set()
        self._actors: dict[str, tuple[object, Actor]] = {}  # each with the state that it shows
        self._voters: dict[tuple[str, int], set[str]] = defaultdict(set)  # by candidate and term
        self._applying: tuple[object, list[LogEntry]] = None, []  # a sentence and its entries

    def read(self, event: Event) -> None:
        if event.kind in ("crash", "start"):
            (self._down.add if event.kind == "crash" else self._down.discard)(event.node)
        self._observer.read(event)

    def narrates(self, event: Event) -> bool:
        return event.kind == "told" or event.calls(*_QUESTIONS)

    def actor(self, plain: Actor) -> Actor:
        server = self._observer.servers.get(plain.id)
        if server is None or plain.id in self._observer.scripted:
            return plain
        # A message of a later term should depose it, but only its next message shows whether it has.
        doubt = "?" if server.term is not None and server.received_term > server.term else ""
        shown = plain, server.term, server.role, doubt
        if plain.id not in self._actors or self._actors[plain.id][0] != shown:
            actor = replace(plain, status="no message yet", note="term ?")
            if server.term is not None:
                look = plain.look if doubt else f"{plain.look} {server.role}".strip()
                note = f"term {server.term}{doubt}"
                actor = replace(plain, status=f"{server.role}{doubt}", look=look, note=note)
            self._actors[plain.id] = shown, actor
        return self._actors[plain.id][1]

    def rows(self) -> Iterable[Row]:
        marks = self.now >= self._case_begins
        return self._table.rows(self._down, marks=marks) if self._has_logs else ()

    def describe(self, message: Message) -> Label | None:
        if (body := self._observer.bodies.get(message.number)) is None:
            return None
        request = self._observer.requests.get(message.number)
        # A test's heartbeat often decides the outcome, so only a repeated one is routine.
        label = replace(label_of(body, request, message.dest), is_routine=False)
        if isinstance(body, AppendEntries) and body.entries:
            noun = "entry" if len(body.entries) == 1 else "entries"
            return replace(label, text=f"{noun} {_indexes_of(body)}")
        if isinstance(request, AppendEntries) and request.entries and label.kind == "ok":
            return replace(label, text=f"ok, {_indexes_of(request)}")
        return label

    def _narrate(self, fact: facts.Fact) -> None:
        match fact:
            case facts.Voted(server, candidate, term):
                self.say(f"{server} votes for {candidate} in term {term}")
            case facts.Counted(server, voter, term, is_granted=True):
                self._voters[server, term].add(voter)
            case facts.Stored(server, entries):
                self.say(f"{server} confirms {_describe(entries)}")
            case _ if fact.server not in self._observer.scripted:
                self._narrate_role(fact)
                self._narrate_log(fact)

    def _narrate_role(self, fact: facts.Fact) -> None:
        match fact:
            case facts.Campaigned(server, term):
                self.say(f"{server} asks for votes in term {term}")
            case facts.Won(server, term):
                voters = sorted({server, *self._voters[server, term]})
                votes = f"the votes of {join_names(voters)}" if voters[1:] else "only its own vote"
                self.say(f"{server} acts as the leader of term {term}, with {votes}")
            case facts.SteppedDown(server):
                self.say(f"{server} has stepped down")

    def _narrate_log(self, fact: facts.Fact) -> None:
        match fact:
            case facts.Accepted(server, entry):
                self.say(f"{server} accepts it as entry {entry.number}")
            case facts.Overwritten(server, entries):
                self.say(f"That replaces {server}'s {_describe(entries)}")
            case facts.Lost(server, copies, evidence):
                lost = _describe(sorted((e.entry for e in copies), key=lambda e: e.number))
                self.say(f"{server} {evidence}, so it no longer has {lost}")
            case facts.Applied(server, entry):
                self._narrate_applied(server, entry)
            case facts.Restored(server, index, is_from_leader):
                action = "installs a" if is_from_leader else "restores its"
                self.say(f"{server} {action} snapshot up to index {index}")

    def _narrate_applied(self, server: str, entry: LogEntry) -> None:
        """Give consecutive entries that a server applies at once a single sentence."""
        key, entries = self._applying
        is_next = key == (server, self.now, len(self.narration), entry.number)
        if is_next:
            self.narration.pop()
        entries = [entries[0], entry] if is_next else [entry]
        self.say(f"{server} applies {_describe(entries)}", "good")
        self._applying = (server, self.now, len(self.narration), entry.number + 1), entries


def _named_indexes(scene: Scene) -> list[int]:
    """Return the log indexes in the failure's record, or else the last one of its command."""
    details = scene.failure.details if scene.failure else {}
    named = [n for key in ("index", "other_index") if isinstance(n := details.get(key), int) and n]
    if named or "command" not in details:
        return named
    entries = (each for event in reversed(scene.events) for each in reversed(entries_in(event)))
    return [*islice((e.number for e in entries if short(e.command) == details["command"]), 1)]


def _concerns_log(event: Event) -> bool:
    is_snapshot = event.message is not None and event.message.type == "install_snapshot"
    return is_snapshot or bool(entries_in(event))


def _indexes_of(request: AppendEntries) -> str:
    first, last = request.prev_log_index + 1, request.last[0]
    return str(first) if first == last else f"{first}\N{EN DASH}{last}"


def _describe(entries: Sequence[LogEntry]) -> str:
    first, last = entries[0], entries[-1]
    if len(entries) == 1:
        return f"entry {first.number} ({name_of(first.command)})"
    return (
        f"entries {first.number} {'and' if last.number == first.number + 1 else 'to'} {last.number}"
    )
