"""The events that led directly to a failure, and the events of test cases that had already passed."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

from autograder.cluster.trace import Event, Message
from autograder.report.diagram_input import Scene, decode_body
from autograder.report.events.blame import split_failure, unquoted_words
from autograder.report.events.model import WORD, DiagramEvent

Events = Sequence[DiagramEvent]

# The words of a failure message that refer to each kind of event, by event name. The record lacks
# them, and showing these events for every failure would displace more relevant ones.
_MENTIONS = {
    "snapshot": {"snapshot", "snapshots", "compact"},
    "crash": {"restart", "restarted", "restarts", "crashed", "crashes"},
    "start": {"restart", "restarted", "restarts"},
    "follows": {"Deposed", "deposed", "leadership", "stepped", "replaced"},
    "leads": {"failover", "reelection", "reelected"},
    "pause": {"paused"},
    "resume": {"paused"},
}


def earlier_cases(scene: Scene, events: Events) -> set[int]:
    """Return the indexes of the events in the test cases that passed before the failing one."""
    labels = f"; {split_failure(scene.seen)[0]}; "
    starts = {
        i: event.source.detail
        for i, event in enumerate(events)
        if isinstance(event.source, Event) and event.source.kind == "case"
    }
    active = {label: i for i, label in starts.items() if f"; {label}; " in labels}.values()
    last = max(active, default=0)
    bounds = [i for i in starts if i <= last]
    return {i for begin, end in pairwise(bounds) if begin not in active for i in range(begin, end)}


def quoted_keys(failure: str, events: Events) -> set[str]:
    """Return the keys that a failure message quotes."""
    return {key for key in {event.key for event in events} if key and repr(key) in failure}


def direct_causes(scene: Scene, events: Events) -> set[int]:
    """Return the indexes of the events that a failure message describes or that provoked them.

    These are the latest event of each kind that the message mentions, such as a snapshot. Unless a
    checker has supplied evidence, they include the requests that the message describes or, failing
    that, the last step of the most relevant node.
    """
    if not events or not events[-1].has("found"):
        return set()
    causes = {*_mentioned_events(scene, events)}
    if not scene.evidence:
        causes |= {*_described_requests(scene, events)} or {*_last_step(scene, events)}
    return causes


def mistaken_step(scene: Scene, events: Events) -> list[int]:
    """Return the last output and input of the node at fault at the recorded moment of its mistake."""
    if not scene.failure or not scene.at_fault or (moment := scene.failure.moment) is None:
        return []
    node = events[-1].src
    outputs = [i for i, e in enumerate(events) if (e.src, e.sent) == (node, moment)]
    inputs = [i for i, e in enumerate(events) if (e.dest, e.at) == (node, moment)]
    return outputs[-1:] + inputs[-1:]


def trigger_of(scene: Scene, events: Events, action: int) -> int | None:
    """Return the index of the request that an event answers, or of its node's last input before it."""
    event = events[action]
    message = _message_of(event)
    request = (message.dest, message.in_reply_to) if message and event.has("reply") else None
    sends = (item.now for item in scene.events if message and item.message is message)
    time = next(sends, event.at)
    for i in reversed(range(action)):
        other = _message_of(events[i])
        arrived = events[i].at <= time and not is_undelivered(events[i])
        is_input = events[i].dest == event.src
        if other and arrived and ((other.src, other.msg_id) == request if request else is_input):
            return i
    return None


def is_undelivered(event: DiagramEvent) -> bool:
    """Return whether an event is a message that was lost or is still in flight."""
    return event.has("lost") or event.has("pending")


def _message_of(event: DiagramEvent) -> Message | None:
    source = (event.merged or event).source
    return source if isinstance(source, Message) else None


def _mentioned_events(scene: Scene, events: Events) -> Iterator[int]:
    words = set(WORD.findall(" ".join(split_failure(scene.seen))))
    for name, mentions in _MENTIONS.items():
        if mentions & words:
            found = [i for i, e in enumerate(events) if e.name == name and e.has("mark")]
            own = [i for i in found if events[i].src == events[-1].src]
            yield from (own or found)[-1:]


def _described_requests(scene: Scene, events: Events) -> Iterator[int]:
    """Yield the last request of each named client about a quoted key, and the original of a duplicate.

    Each is followed by its reply. Equal requests are duplicates only if they have a sequence number.
    """
    words, keys = unquoted_words(scene.seen), quoted_keys(scene.seen, events)
    clients = set(words) - {event.node for event in scene.events if event.kind == "start"}
    replies = {
        (message.dest, message.in_reply_to): i
        for i, event in enumerate(events)
        if event.has("reply") and (message := _message_of(event))
    }
    requests = {
        i: replies.get((message.src, message.msg_id), i)
        for i, event in enumerate(events)
        if event.has("request") and event.src in clients and event.key in keys
        if (message := _message_of(event))
    }
    for last in {events[i].src: i for i in requests}.values():
        yield from (last, requests[last])
        if (message := _message_of(events[last])) and "number" in decode_body(message):
            copies = (i for i in requests if _content(events[i]) == _content(events[last]))
            handled = (i for i in copies if not events[requests[i]].text.endswith("Unavailable"))
            original = next(handled, last)
            yield from (original, requests[original])


def _content(event: DiagramEvent) -> tuple[str, str]:
    return event.src, event.text


def _last_step(scene: Scene, events: Events) -> Iterator[int]:
    """Yield the last input of the most relevant node, and its last output with the cause of that."""
    node = events[-1].src
    inputs = [i for i, e in enumerate(events) if node and e.dest == node and not is_undelivered(e)]
    yield from inputs[-1:]
    steps = [
        i
        for i, event in enumerate(events)
        if (event.has("message") and event.src == node)
        or (event.has("end") and event.operation and event.operation.client == node)
    ]
    for step in steps[-1:]:
        trigger = trigger_of(scene, events, step)
        yield from (step,) if trigger is None else (trigger, step)
