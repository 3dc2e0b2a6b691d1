"""The events that led directly to a failure, and the events of test cases that had already passed."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

from autograder.cluster.trace import Event, Message
from autograder.report.diagram_input import Scene, decode_body
from autograder.report.events.model import DiagramEvent
from labs.node.errors import Unavailable

Events = Sequence[DiagramEvent]

_STATE_CHANGES = "snapshot", "crash", "start"  # names of events
_BOOKKEEPING = "disk", "question"


def earlier_cases(scene: Scene, events: Events) -> set[int]:
    """Return the indexes of the events in the test cases that passed before the failing one."""
    starts = {
        i: event.source.detail
        for i, event in enumerate(events)
        if isinstance(event.source, Event) and event.source.kind == "case"
    }
    active = {label: i for i, label in starts.items() if label in scene.cases}.values()
    last = max(active, default=0)
    bounds = [i for i in starts if i <= last]
    return {i for begin, end in pairwise(bounds) if begin not in active for i in range(begin, end)}


def relevant_keys(scene: Scene, events: Events) -> set[str]:
    """Return the keys in a failure's record, or else those of the last request, step and call."""
    if scene.subjects or not events[-1].has("found"):
        return {event.key for event in events if event.key and event.key in scene.subjects}
    last = sorted(_last_requests(scene, events) or _last_step(scene, events))
    calls = [e for e in events if e.has("begin") and e.src == events[-1].src]
    return {event.key for event in [*(events[i] for i in last[-1:]), *calls[-1:]] if event.key}


def direct_causes(scene: Scene, events: Events) -> set[int]:
    """Return the indexes of the events that most likely provoked a failure.

    These are the latest transitions of the most relevant node, such as a restart. Unless a checker
    has supplied evidence, they include the last requests of the clients involved or, failing that,
    that node's last step.
    """
    if not events or not events[-1].has("found"):
        return set()
    # The scorer itself finds the faults between several operations.
    causes = set(_last_transitions(scene, events) if len(scene.evidence) <= 1 else ())
    if not scene.evidence:
        causes |= {*_last_exchanges(scene, events)} or {*_last_step(scene, events)}
    return causes


def mistaken_step(scene: Scene, events: Events) -> list[int]:
    """Return the last output, input and file operations of the node at fault at its mistake."""
    if not scene.failure or not scene.at_fault or (moment := scene.failure.moment) is None:
        return []
    node = events[-1].src
    outputs = [i for i, e in enumerate(events) if (e.src, e.sent) == (node, moment)]
    inputs = [
        i
        for i, e in enumerate(events)
        if e.dest == node and e.at <= moment and not is_undelivered(e)
    ]
    files = [i for i, e in enumerate(events) if e.has("file") and (e.src, e.at) == (node, moment)]
    return outputs[-1:] + inputs[-1:] + files[-2:]


def event_at_moment(scene: Scene, events: Events, selected: Sequence[int]) -> int | None:
    """Return the index of the event that shows a failure's moment, unless the run ended there."""
    if not (scene.failure and events) or (moment := scene.failure.moment) is None:
        return None
    sent = {e.message.number: e.now for e in reversed(scene.events) if e.message}
    starts = [sent[message.number] if (message := _message_of(e)) else e.at for e in events[:-1]]
    if max(starts, default=0) <= moment:
        return None

    def preference(i: int) -> tuple[int, ...]:
        event, node = events[i], events[-1].src
        time = event.at if event.at <= moment else starts[i]
        is_own = node in (event.src, event.dest)
        return time, event.has("evidence"), is_own, i in selected, event.src == node, i

    earlier = (i for i, start in enumerate(starts) if start <= moment)
    visible = (i for i in earlier if i in selected or events[i].name not in _BOOKKEEPING)
    return max(visible, key=preference, default=None)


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


def _last_transitions(scene: Scene, events: Events) -> list[int]:
    """Return the most relevant node's last snapshot and restart, or else its last changes of role."""
    earlier, failure = earlier_cases(scene, events), events[-1]
    end = max((op.returned or failure.at for op in scene.evidence), default=failure.at)
    last = {
        event.name: i
        for i, event in enumerate(events)
        if event.has("mark") and event.src == failure.src and event.at <= end and i not in earlier
    }
    deposed = last.get("follows", len(events))
    roles = [last[name] for name in ("follows", "leads") if last.get(name, -1) >= deposed]
    return [last[name] for name in _STATE_CHANGES if name in last] or roles


def _last_requests(scene: Scene, events: Events) -> list[int]:
    """Return the last request about a key from each client that a failure involves."""
    clients = {*scene.involved} - {event.node for event in scene.events if event.kind == "start"}
    last = {
        event.src: i
        for i, event in enumerate(events)
        if event.has("request") and event.src in clients and event.key
        if not scene.subjects or event.key in scene.subjects
    }
    return [*last.values()]


def _last_exchanges(scene: Scene, events: Events) -> Iterator[int]:
    """Yield the last request of each client involved, and the original of a duplicate.

    Each is followed by its reply. Equal requests are duplicates only if they have a sequence number.
    """
    replies = {
        (message.dest, message.in_reply_to): i
        for i, event in enumerate(events)
        if event.has("reply") and (message := _message_of(event))
    }
    requests = {
        i: replies.get((message.src, message.msg_id), i)
        for i, event in enumerate(events)
        if event.has("request") and (message := _message_of(event))
    }

    def with_original(copy: int) -> list[int]:
        if not (message := _message_of(events[copy])) or "number" not in decode_body(message):
            return []
        equal = (i for i in requests if i < copy and _content(events[i]) == _content(events[copy]))
        handled = [i for i in equal if _code_of(events[requests[i]]) != Unavailable.code]
        return [handled[0], copy] if handled else []

    for last in requests.keys() & _last_requests(scene, events):
        # A test reads a key to find out whether the previous request, a duplicate, has changed it.
        same_key = (i for i in requests if i < last and events[i].key == events[last].key)
        for i in with_original(last) or [*with_original(max(same_key, default=last)), last]:
            yield from (i, requests[i])


def _code_of(event: DiagramEvent) -> object:
    message = _message_of(event)
    return decode_body(message).get("code") if message and message.type == "error" else None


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
