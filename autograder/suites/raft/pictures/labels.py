"""The names of commands, log entries and messages on the stage."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from autograder.base.sanitize import line
from autograder.report.viewer.picture import Chip, Label, color
from autograder.suites.raft.harness.wire import (
    AppendEntries,
    InstallSnapshot,
    RequestOrReply,
    RequestVote,
    Vote,
)
from autograder.suites.raft.pictures.diagram.labels import describe_rpc
from autograder.suites.raft.pictures.logs import UNSEEN, Log

_MAX_COMMAND = 10  # characters
_MAX_ENTRIES_LABEL = 14  # characters; a longer list of commands is only counted
_MAX_LISTED = 5  # names in a sentence
_MAX_INDEX = 5_000  # only a wrong server names a later one, and the grid has a column for each
_UNCONFIRMED = "unconfirmed: the server has not shown that it still has it"


def name_of(command: object, limit: int = _MAX_COMMAND) -> str:
    """Return a command as the player typed it, shortened."""
    if command is None or command is UNSEEN:
        return "no-op" if command is None else "?"
    return line(str(command), limit) or '""'


def listed(names: Sequence[str]) -> str:
    """Join names as in "a, b and c"."""
    if len(names) > _MAX_LISTED:
        names = [*names[:2], f"{len(names) - 2} more"]
    return " and ".join(filter(None, [", ".join(names[:-1]), names[-1]]))


def chips_of(log: Log) -> Iterator[Chip]:
    """Yield a log's snapshot and entries."""
    if 0 < log.snapshot <= _MAX_INDEX:
        yield snapshot_chip(log)
    for index in sorted(log.copies):
        if log.snapshot < index <= _MAX_INDEX:
            yield entry_chip(log, index)


def snapshot_chip(log: Log) -> Chip:
    """Return the chip that covers the columns of a log's snapshot."""
    look, title = "done", f"a snapshot up to index {log.snapshot}"
    if not log.is_snapshot_confirmed:
        look, title = "unconfirmed", f"{title}, {_UNCONFIRMED}"
    return Chip("snapshot", look, column=1, span=log.snapshot, title=title)


def entry_chip(log: Log, index: int) -> Chip:
    """Return the chip of an entry. No state machine reports a no-op, so the commit index decides for it."""
    copy, is_applied = log.copies[index], index <= log.applied
    _, term, command = copy.entry
    if not copy.is_confirmed:
        look, state = "unconfirmed", _UNCONFIRMED
    elif command is None:
        is_committed = is_applied or index <= log.committed
        look, state = ("", "committed") if is_committed else ("open", "not committed yet")
    else:
        look, state = ("done", "applied") if is_applied else ("open", "not applied yet")
    name = name_of(command)
    title = f"entry {index} of term {term}: {name}, {state}"
    text = "∅" if command is None else name
    return Chip(text, f"{color(term)} {look}".strip(), f"t{term}", index, title=title)


def label_of(body: RequestOrReply, request: RequestOrReply | None, dest: str) -> Label:
    """Describe a message to `dest`. For a reply, `request` is its request if that is known."""
    kind, detail = describe_rpc(body, request, dest)
    match body:
        case RequestVote():
            return Label("vote?", detail, "ballot")
        case AppendEntries(entries=()):
            return Label("heartbeat", detail, is_routine=True)
        case AppendEntries(entries=entries):
            text = ", ".join(name_of(each.command) for each in entries[:_MAX_ENTRIES_LABEL])
            is_short = len(text) <= _MAX_ENTRIES_LABEL
            return Label(text if is_short else f"{len(entries)} entries", detail)
        case InstallSnapshot():
            return Label("snapshot", detail)
        case Vote(vote_granted=True):
            return Label("yes", detail, "ok")
    if kind == "refusal":
        return Label("no", detail, "refusal")
    return Label("ok", detail, "ok", isinstance(request, AppendEntries) and not request.entries)
