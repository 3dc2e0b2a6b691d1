"""The sentences for the facts. Those of one moment are merged, as in "n1 and n2 apply a and b"."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from autograder.report.viewer.recording import Line
from autograder.suites.raft.pictures import facts
from autograder.suites.raft.pictures.labels import listed, name_of
from autograder.suites.raft.pictures.logs import LogEntry
from autograder.suites.raft.pictures.observer import Observer

_MOMENT = 5_000  # microseconds; the servers' disks take different times for the same write
_INSTANT = 1_500  # microseconds by which a remark or a goal may be postponed


class _Phrase(NamedTuple):
    """A sentence for one server and for several, with the fields `servers` and `objects`."""

    singular: str
    plural: str
    look: str = ""


class _Clause(NamedTuple):
    time: int
    phrase: _Phrase
    server: str
    objects: Sequence[str]


def _verb(singular: str, plural: str, look: str = "") -> _Phrase:
    return _Phrase(f"{{servers}} {singular}", f"{{servers}} {plural}", look)


_CAMPAIGNS = _verb(
    "times out and asks for votes in term {objects}", "time out and ask for votes in term {objects}"
)
_VOTES = _verb("votes for {objects}", "vote for {objects}")
_STEPS_DOWN = _verb("steps down", "step down")
_STORES = _verb("stores {objects}", "store {objects}")
_REJECTS = _verb(
    "rejects a request, because entry {objects} does not match",
    "reject a request, because entry {objects} does not match",
)
_APPLIES = _verb("applies {objects}", "apply {objects}", "good")
_LOSES = _verb("has lost {objects} in its crash", "have lost {objects} in their crashes", "bad")
_OVERWRITES = _Phrase("{servers}'s {objects} overwritten", "On {servers}, {objects} overwritten")
_COMPACTS = _verb("takes a snapshot up to index {objects}", "take snapshots up to index {objects}")
_INSTALLS = _verb(
    "installs a snapshot up to index {objects}", "install a snapshot up to index {objects}", "good"
)
_RESTORES = _verb(
    "restores its snapshot up to index {objects}", "restore their snapshots up to index {objects}"
)


class Narrator:
    """A listener that appends to a game's narration."""

    def __init__(self, observer: Observer, lines: list[Line], clock: Callable[[], int]) -> None:
        self._observer, self._lines, self._clock = observer, lines, clock
        self._clauses: list[_Clause] = []  # of the current moment
        self._first = self._end = 0  # the range of `lines` that they fill
        self._remarks: set[str] = set()
        self._rejections: set[facts.Rejected] = set()  # a heartbeat may repeat one

    def remark(self, text: str) -> None:
        """Add a sentence that interprets the moment. Like a goal, it stays after the moment's others."""
        self._remarks.add(text)
        self._say(text)

    def note(self, fact: facts.Fact) -> None:
        """Narrate the next fact."""
        match fact:
            case facts.Campaigned(server, term):
                self._add(_CAMPAIGNS, server, [str(term)])
            case facts.Voted(server, candidate):
                self._add(_VOTES, server, [candidate])
            case facts.Won(server, term):
                missing = self._missing_commands(server)
                remark = f", without {listed(missing)} in its log" if missing else ""
                self._say(f"{server} wins term {term}{remark}", "good")
            case facts.SteppedDown(server):
                self._add(_STEPS_DOWN, server, [""])
            case facts.Rejected(server, previous) if fact not in self._rejections:
                self._rejections.add(fact)
                self._add(_REJECTS, server, [str(previous[0])])
            case _:
                self._note_log_change(fact)

    def _note_log_change(self, fact: facts.Fact) -> None:
        match fact:
            case facts.Accepted(server, entry):
                self._say(f"{server} accepts {name_of(entry.command)} as entry {entry.number}")
            case facts.Stored(server, entries):
                self._add(_STORES, server, _commands(entries))
            case facts.Overwritten(server, entries):
                self._add(_OVERWRITES, server, [_overwritten(entries)])
            case facts.Lost(server, copies):
                lost = [each.entry for each in copies if each.is_durable]
                self._add(_LOSES, server, _commands(lost) or [name_of(e.command) for e in lost])
            case facts.Applied(server, entry):
                self._add(_APPLIES, server, [name_of(entry.command)])
            case facts.Compacted(server, index):
                self._add(_COMPACTS, server, [str(index)])
            case facts.Restored(server, index, is_from_leader):
                self._add(_INSTALLS if is_from_leader else _RESTORES, server, [str(index)])

    def _missing_commands(self, leader: str) -> list[str]:
        """Return the commands that other servers have and that a new leader lacks."""
        own = self._observer.servers[leader].log
        logs = [server.log for server in self._observer.servers.values()]
        entries = {copy.entry.place: copy.entry for log in logs for copy in log.copies.values()}
        return _commands(entries[place] for place in sorted(entries) if not own.has(place))

    def _say(self, text: str, look: str = "") -> None:
        self._lines.append(Line(self._clock(), text, look))

    def _add(self, phrase: _Phrase, server: str, objects: Sequence[str]) -> None:
        """Add a clause, and rewrite the sentences of its moment unless a move has followed them."""
        if not objects:
            return
        now, clauses, closing = self._clock(), self._clauses, self._lines[self._end :]
        is_interrupted = not all(
            (each.look == "goal" or each.text in self._remarks) and now - each.time < _INSTANT
            for each in closing
        )
        if not clauses or now - clauses[0].time > _MOMENT or is_interrupted:
            self._clauses, self._first, closing = [], len(self._lines), []
        self._clauses.append(_Clause(now, phrase, server, objects))
        self._lines[self._first :] = sorted(_merged(self._clauses), key=lambda line: line.time)
        self._end = len(self._lines)
        self._lines += [each._replace(time=now) for each in closing]


def _merged(clauses: Sequence[_Clause]) -> Iterator[Line]:
    """Yield a sentence for each phrase and list of objects, at the time of its last clause."""
    by_server: dict[tuple[_Phrase, str], list[_Clause]] = defaultdict(list)
    for clause in clauses:
        by_server[clause.phrase, clause.server].append(clause)
    by_objects: dict[tuple[_Phrase, str], list[_Clause]] = defaultdict(list)
    for (phrase, _), own in by_server.items():
        by_objects[phrase, listed([name for each in own for name in each.objects])].append(own[-1])
    for (phrase, objects), same in by_objects.items():
        template = phrase.plural if len(same) > 1 else phrase.singular
        text = template.format(servers=listed(sorted(e.server for e in same)), objects=objects)
        yield Line(max(each.time for each in same), text, phrase.look)


def _commands(entries: Iterable[LogEntry]) -> list[str]:
    return [name_of(each.command) for each in entries if each.command is not None]


def _overwritten(entries: Sequence[LogEntry]) -> str:
    """Return the subject and verb for deleted entries, as in "entry 2 (a) is"."""
    first, last = entries[0].number, entries[-1].number
    names = listed([name_of(each.command) for each in entries])
    if first == last:
        return f"entry {first} ({names}) is"
    return f"entries {first} {'and' if len(entries) == 2 else 'to'} {last} ({names}) are"
