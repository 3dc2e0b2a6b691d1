"""The servers, terms and entries that a failure concerns, and the events that involve them.

A check supplies them in `Failure.details`:

- `index` and `other_index` are log indexes, and `command` is a command as `short` formats it.
- `voted_in` and `led` are the terms whose votes and whose election are evidence.
- `action` is the name of the event that shows the mistake, or "old_term_reply".
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from autograder.base.wording import short
from autograder.report.diagram_input import Scene
from autograder.report.events.causes import earlier_cases, is_undelivered, trigger_of
from autograder.report.events.model import DiagramEvent
from autograder.suites.raft.harness.wire import has_old_term
from autograder.suites.raft.pictures.diagram.periods import EntryPeriod, GroupHistory
from autograder.testkit import Failure, Kind, Message

_TERM = re.compile(r"\bterm (\d{1,9})\b")
_LOCAL_EVENTS = {"disk", "question", "command", ""}  # invisible to peers; "" is the failure
_TERM_DETAILS = {"vote": "voted_in", "leads": "led"}  # by the name of an event
_MAX_CAUSES = 3  # of each kind


class Focus(NamedTuple):
    """The subject of a failure.

    Attributes:
        seen: The first line of the failure message.
        indexes: The log indexes in the failure's record.
        near: Those indexes, and the last index of the record's command.
        servers: The servers that the failure involves.
        terms: The terms in the record.
        details: The record's details.
        reply: The number of the message that it describes, if that is a reply with an old term.
            The run goes on after such a reply, so the later events are only symptoms.
    """

    seen: str
    indexes: set[int]
    near: set[int]
    servers: set[str]
    terms: set[str]
    reply: int | None = None
    details: Mapping[str, int | str] = {}


def find_focus(scene: Scene, group: GroupHistory) -> Focus:
    """Read the servers, terms and log indexes from the failure's record.

    If it has no index, use that of the first applied entry that a server deleted.
    """
    message, failure = scene.headline, scene.failure or Failure(Kind.UNCLASSIFIED)
    details = failure.details
    indexes = {n for key in ("index", "other_index") if isinstance(n := details.get(key), int)}
    indexes = indexes or {loss.index for loss in group.losses[:1]}
    copies = group.entries if "command" in details else ()
    near = sorted(copy.index for copy in copies if short(copy.entry.command) == details["command"])
    servers = group.servers & {*failure.involved} or _sole_server(group.servers & group.started)
    old_terms = (
        reply
        for reply, request in group.request_of.items()
        if has_old_term(group.bodies[reply], group.bodies[request])
    )
    if details.get("action") == "old_term_reply":
        return Focus(message, set(), set(), servers, set(), next(old_terms, None))
    terms = {str(details[key]) for key in _TERM_DETAILS.values() if key in details}
    return Focus(message, indexes, {*indexes, *near[-1:]}, servers, terms, details=details)


def _sole_server(servers: set[str]) -> set[str]:
    """Return `servers` if it has exactly one element, or else an empty set."""
    return servers if len(servers) == 1 else set()


def named_entries(group: GroupHistory, fault: Focus) -> list[EntryPeriod]:
    """Return the entries that the failure names and that are still in a log at the end of the run."""
    return [
        copy
        for copy in group.entries
        if copy.index in fault.indexes and copy.server in fault.servers and copy.end is None
    ]


def highlight_evidence(moments: Sequence[DiagramEvent], group: GroupHistory, fault: Focus) -> None:
    """Mark the events in which a rule was violated as evidence."""
    if not fault.seen:
        return
    replies = [event for event in moments if message_number(event) == fault.reply][:1]
    for event in replies or [
        *_violating_events(moments, group, fault),
        *_last_action(moments, group, fault),
    ]:
        if not event.has("evidence"):
            event.look.append("evidence")


def message_number(event: DiagramEvent) -> int:
    """Return the number of an event's message in the trace, or -1 if it has no message."""
    return event.source.number if isinstance(event.source, Message) else -1


def find_causes(
    scene: Scene, events: Sequence[DiagramEvent], group: GroupHistory, focus: Focus
) -> set[int]:
    """Return the indexes of the messages that provoked the evidence at the first server involved.

    They include the last message from each fake peer that the failure names, and the last stale
    replies, because the effect of such a reply on `matchIndex` or on a vote count may show only later.
    """
    server = next(iter(scene.involved or _sole_server(group.servers & group.started)), "")
    own = [i for i, event in enumerate(events) if event.has("evidence") and event.src == server]
    if not own:
        return set()
    earlier = earlier_cases(scene, events)
    received = [
        i
        for i, event in enumerate(events[: own[-1] if focus.reply else None])
        if event.dest == server and i not in earlier and not is_undelivered(event)
    ]
    named_peers = focus.servers - group.started
    from_peers = {events[i].src: i for i in received if events[i].src in named_peers}
    stale = [
        i for i in received if events[i].has("reply") and message_number(events[i]) in group.stale
    ]
    triggers = (trigger_of(scene, events, i) for i in own[-_MAX_CAUSES:])
    return {*from_peers.values(), *stale[-_MAX_CAUSES:], *(i for i in triggers if i is not None)}


def _violating_events(
    events: Sequence[DiagramEvent], group: GroupHistory, focus: Focus
) -> list[DiagramEvent]:
    """Return the votes, elections, and applied or lost entries that the failure concerns."""
    places = {(copy.server, copy.applied or copy.begin) for copy in named_entries(group, focus)}
    places |= {(loss.server, loss.at) for loss in group.losses if loss.index in focus.indexes}
    entries = {f"entry {index}" for index in focus.indexes}
    return [
        event
        for event in events
        if (
            places & {(event.src, event.at), (event.dest, event.at)}
            and event.key in entries
            and not is_undelivered(event)
        )
        or ({event.src, event.dest} & focus.servers and _is_mentioned(event, focus))
    ]


def _is_mentioned(event: DiagramEvent, focus: Focus) -> bool:
    """Return whether the failure's record has the term of this vote or election."""
    if _TERM_DETAILS.get(event.name, "") not in focus.details:
        return False
    return bool(focus.terms.intersection(_TERM.findall(event.text)))


def _last_action(
    events: Sequence[DiagramEvent], group: GroupHistory, focus: Focus
) -> Iterator[DiagramEvent]:
    """Yield the last visible action of a test's only real server.

    Prefer an action of the kind in the failure's record, and then one to a peer that it names.
    """
    own = [event for event in events if event.src in _sole_server(group.servers & group.started)]
    visible = [event for event in own if event.name not in _LOCAL_EVENTS]
    choices = [
        [event for event in own if event.name == focus.details.get("action")],
        [event for event in visible if event.dest in focus.servers],
    ]
    yield from next(filter(None, choices), visible)[-1:]
