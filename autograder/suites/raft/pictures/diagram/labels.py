"""Labels for Raft messages, elections and applied entries, in the terms of the Raft paper."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import Any, NamedTuple

from autograder.base.sanitize import line
from autograder.base.wording import format_value, join_names, short
from autograder.cluster.trace import MethodCall
from autograder.report.events.lanes import natural_key
from autograder.report.events.model import MAX_LABEL, DiagramEvent
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    Entry,
    Installed,
    InstallSnapshot,
    RequestOrReply,
    RequestVote,
    Vote,
    has_old_term,
)
from autograder.suites.raft.pictures.diagram.periods import GroupHistory, LostEntry
from autograder.suites.raft.pictures.logs import UNSEEN
from autograder.testkit import Event, Message

_MAX_NAME = 24  # characters in a server's name
_QUOTES = "'\""
_ELECTION_MESSAGES = {"request_vote", "vote"}


class Label(NamedTuple):
    """A message's label, and the kind of message, which determines its style and relevance."""

    kind: str
    text: str


def describe_rpc(body: RequestOrReply, request: RequestOrReply | None, dest: str) -> Label:
    """Describe a message to `dest`. For a reply, `request` is its request if that is known."""
    match body:
        case RequestVote(last_log_index=index, last_log_term=term):
            log = f"lastLogIndex={index}, lastLogTerm={term}" if index else "empty log"
            return Label("request_vote", f"RequestVote for term {body.term}: {log}")
        case AppendEntries(entries=()):
            return Label("heartbeat", f"heartbeat in term {body.term}: {_append_arguments(body)}")
        case AppendEntries():
            text = f"AppendEntries {_describe_entries(body)}: {_append_arguments(body)}"
            return Label("entries", text)
        case InstallSnapshot():
            return Label("snapshot", f"InstallSnapshot up to {_position(*body.last)}")
        case _:
            return _describe_reply(body, request, dest)


def _describe_reply(body: RequestOrReply, request: RequestOrReply | None, dest: str) -> Label:
    reason = f": already in term {body.term}" if request and body.term > request.term else ""
    match body, request:
        case Vote(vote_granted=True), _:
            return Label("vote", f"votes for {line(dest, _MAX_NAME)} in term {body.term}")
        case Vote(), _:
            return Label("refusal", f"does not vote for {line(dest, _MAX_NAME)}{reason}")
        case Appended(success=True), AppendEntries() if request.last[0]:
            return Label("answer", f"accepts up to {_position(*request.last)}")
        case Appended(success=False), AppendEntries() if not reason:
            missing = _position(request.prev_log_index, request.prev_log_term)
            return Label("refusal", f"rejects: no entry with {missing}")
        case Appended(success=False), _:
            return Label("refusal", f"rejects{reason}")
        case Installed(), _:
            return Label("answer", "acknowledges the snapshot")
        case _:
            return Label("answer", "accepts")


def _position(index: int, term: int) -> str:
    """Identify a log entry: `index 2, term 1`."""
    return f"index {index}, term {term}"


def _append_arguments(body: AppendEntries) -> str:
    """List the arguments other than the entries, omitting a term or commit index that is unset."""
    arguments = [f"prevLogIndex={body.prev_log_index}"]
    if body.prev_log_index:
        arguments.append(f"prevLogTerm={body.prev_log_term}")
    if body.leader_commit:
        arguments.append(f"leaderCommit={body.leader_commit}")
    return ", ".join(arguments)


def _describe_entries(body: AppendEntries) -> str:
    """Describe the entries: `with x (index 2, term 1)`, `3 to 5 (last term 2)`."""
    first, last = body.prev_log_index + 1, body.prev_log_index + len(body.entries)
    if first == last:
        return f"with {_entry_command(body.entries[0])} ({_position(first, body.entries[0].term)})"
    return f"{first} to {last} (last term {body.entries[-1].term})"


def _entry_key(body: RequestOrReply) -> str:
    """Return the `DiagramEvent.key` of a message: `entry N` if it carries exactly one entry, else ""."""
    is_single = isinstance(body, AppendEntries) and len(body.entries) == 1
    return f"entry {body.last[0]}" if isinstance(body, AppendEntries) and is_single else ""


def _entry_command(entry: Entry) -> str:
    """Format an entry's command."""
    return "no-op" if entry.command is None else format_command(entry.command)


def format_command(told: Any) -> str:
    """Format a command. A leader's no-op entry has the command None."""
    return "a no-op entry" if told is None else "?" if told is UNSEEN else format_value(told)


def _join_names(names: Sequence[str]) -> str:
    """Join names as in a sentence: `n1, n2 and n3`."""
    return join_names([line(name, _MAX_NAME) for name in names])


@dataclass(frozen=True)
class AppliedEntry:
    """An applied entry, with the number of servers that stored it at that time."""

    index: int
    term: int
    command: str
    holders: int


def relabel_events(moments: Sequence[DiagramEvent], group: GroupHistory) -> list[DiagramEvent]:
    """Relabel Raft events, and add the elections."""
    losses = {(loss.server, loss.at): loss for loss in reversed(group.losses)}
    for moment in moments:
        _relabel(moment, group, losses)
    events = [*_merge_applied(moments, group), *_election_events(group)]
    return sorted(events, key=lambda moment: (moment.at, moment.rank))


def _relabel(
    event: DiagramEvent, group: GroupHistory, losses: dict[tuple[str, int], LostEntry]
) -> None:
    """Relabel a Raft message or a call that the test makes on a server."""
    match event.source:
        case Message(number=number, dest=dest) if number in group.bodies:
            body = group.bodies[number]
            request = group.bodies.get(group.request_of.get(number, -1))
            event.name, text = describe_rpc(body, request, dest)
            if request and has_old_term(body, request):
                text += f" (with term {body.term}, not {request.term})"
            elif request and number in group.stale:
                text += (
                    " (stale)" if event.name == "vote" else f" (stale, from term {request.term})"
                )
            event.text = line(text + _describe_loss(losses.get((dest, event.at))), MAX_LABEL)
            event.key = _entry_key(body)
            event.look += ["ballot" if event.name in _ELECTION_MESSAGES else event.name]
            if not event.has("late"):
                event.sent = None  # only delayed messages get a slanted arrow
        case Event(call=MethodCall("submit", [command])):
            event.name = "command"
            event.text = line(f"receives command {short(command).strip(_QUOTES)}", MAX_LABEL)
        case Event(call=MethodCall() as call):
            event.name, event.text = "question", line(f"the test calls {call}", MAX_LABEL)


def _describe_loss(lost: LostEntry | None) -> str:
    """Return the suffix for a message that makes a server delete an applied entry."""
    if lost is None:
        return ""
    return f"; the receiver deletes {format_command(lost.command)}, which {line(lost.by, 24)} has applied"


def _merge_applied(events: Sequence[DiagramEvent], group: GroupHistory) -> Iterator[DiagramEvent]:
    """Merge entries that a server applied at once, if they have the same term and number of copies."""

    def batch_key(event: DiagramEvent) -> tuple[object, ...]:
        entry = _applied_entry(event, group)
        return (event.src, event.at, entry.term, entry.holders) if entry else (id(event),)

    for _, batch in groupby(events, batch_key):
        first, *others = batch
        entries = [_applied_entry(item, group) for item in (first, *others)]
        if entries[0] is not None:
            first.name, first.key = "applied", f"entry {entries[0].index}"
            text = _describe_applied([item for item in entries if item], group.sizes.get(first.src))
            first.text = line(text, MAX_LABEL)
            first.detail = "\n".join(item.title for item in (first, *others)[:100])
        yield first


def _applied_entry(event: DiagramEvent, group: GroupHistory) -> AppliedEntry | None:
    """Return the entry that an event applies, if any. Relabel the event if it restores a snapshot."""
    source = event.source
    if not isinstance(source, Event) or source.kind != "told":
        return None
    match source.notification:
        case ["applied", int(index), int(term), command]:
            holders = group.holders(index, term, event.at)
            return AppliedEntry(index, term, format_command(command), len(holders))
        case ["restored", int(index), _]:
            event.name, event.text = "restored", f"restores a snapshot up to index {index}"
    return None


def _share(count: int, total: int | None, noun: str) -> str:
    """Return `2 of 3 votes`, or `2 votes` if the total is unknown."""
    number = f"{count} of {total}" if total else str(count)
    return f"{number} {noun}{'' if (total or count) == 1 else 's'}"


def _describe_applied(entries: Sequence[AppliedEntry], servers: int | None) -> str:
    first, last = entries[0], entries[-1]
    applied = (
        f"{first.command} ({_position(first.index, first.term)})"
        if len(entries) == 1
        else f"entries {first.index} to {last.index} (term {last.term})"
    )
    return f"applies {applied}: stored on {_share(first.holders, servers, 'server')}"


def _election_events(group: GroupHistory) -> Iterator[DiagramEvent]:
    """Yield an event whenever a real server becomes leader. Fake peers lead without an election."""
    for period in group.periods:
        if period.leads and period.server in group.started:
            voters = sorted({period.server, *period.voters}, key=natural_key)
            votes = _share(len(voters), group.sizes.get(period.server), "vote")
            text = f"becomes leader in term {period.term} with {votes}: {_join_names(voters)}"
            title = f"{line(period.server, 24)} {text}"
            yield DiagramEvent(period.begin, 0, ["mark", "leads"], period.server, "", text, title,
                         key=f"term {period.term}", name="leads")  # fmt: skip
