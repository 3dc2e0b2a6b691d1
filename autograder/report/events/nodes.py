"""Diagram events for nodes, disks and network faults: everything in a trace except messages."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from autograder.base.sanitize import line
from autograder.base.wording import format_value
from autograder.cluster.crash_points import FileAccess
from autograder.cluster.trace import Event, Reason
from autograder.report.diagram_input import Scene, end_time
from autograder.report.events.messages import MessageIndex
from autograder.report.events.model import MAX_DETAIL, MAX_LABEL, DiagramEvent

_FILE_KINDS = {"file", "disk"}
_FILE_VERBS = {"replace": "rename", "append": "append to", "names": "list"}
_VERBS = {
    "start": "starts",
    "crash": "crashes",
    "exit": "exits",
    "timeout": "timer",
    "pause": "is paused",
    "resume": "resumes",
    "slow": "slows down:",
    "jump": "wall clock jumps by",
    "cut": "network fault begins:",
    "heal": "",
    "strike": "",  # a crash that is simulated on a copy of the disk
    "case": "test case:",
}
# The call through which a test controls the fake Raft. It is hidden because the fake reports the effect.
_FAKE_RAFT_CONTROL = "order_of_the_test"


def node_events(scene: Scene, mail: MessageIndex) -> Iterator[DiagramEvent]:
    """Yield the events other than messages.

    A node's first start is omitted if it precedes every message, and so are the exits and network
    recoveries that end the run. An event of a process with a single client appears in that client's lane.
    """
    end, seen_nodes = end_time(scene), set[str]()
    begin = next((event.now for event in scene.events if event.message is not None), end)
    for event in scene.events:
        at_end, at_start = event.now >= end, event.now <= begin and event.node not in seen_nodes
        if (
            event.message is not None
            or (at_end and event.kind in ("exit", "heal"))
            or (at_start and event.kind == "start")
            or _is_fake_raft_control(event)
        ):
            seen_nodes.add(event.node)
            continue
        lane = mail.lane(event.node)
        row = _node_event(
            event, lane, is_restart=event.kind == "start" and event.node in seen_nodes
        )
        if not _is_final_exit(row):  # a node's last step can end after the test does
            yield row
        seen_nodes.add(event.node)


def describe_event(event: Event, node: str, is_restart: bool) -> str:
    """Return a sentence for an event of `node` that is not a message, or "" if it is hidden."""
    if _is_fake_raft_control(event):
        return ""
    if event.kind == "ask":
        return f"The test calls {line(event.detail, MAX_DETAIL)} on {node}"
    text = _node_event(event, node, is_restart).text
    if not node:
        return f"{text[:1].upper()}{text[1:]}"
    return f"{node}: {text}" if event.kind in _FILE_KINDS else f"{node} {text}"


def describe_file_operation(access: FileAccess) -> str:
    """Describe a file or disk operation: `rename a.new to a`, `sync the directory`."""
    verb = access.event.removeprefix("disk.").removeprefix("os.")
    target = access.target and f" to {access.target}"
    return line(
        f"{_FILE_VERBS.get(verb, verb)} {access.path or 'the directory'}{target}", MAX_DETAIL
    )


def _node_event(event: Event, lane: str, is_restart: bool) -> DiagramEvent:
    kind = event.kind if event.kind in _VERBS or event.kind in _FILE_KINDS else "other"
    name, text = _name_and_text(event, kind, is_restart)
    look = [
        "mark",
        *(["crash"] if kind == "strike" else []),
        kind,
        *(["again"] if is_restart else []),
        *([] if event.node else ["network"]),
    ]
    # A simulated crash precedes the disk operation that it prevents.
    rank = 0 if event.now == 0 else 5 if kind == "strike" else 6
    return DiagramEvent(
        event.now,
        rank,
        look,
        lane,
        "",
        line(text, MAX_LABEL),
        f"{line(event.node, 24)} {text}".strip(),
        name=name,
        source=event,
    )


def _name_and_text(event: Event, kind: str, is_restart: bool) -> tuple[str, str]:
    detail = "" if event.kind == "start" else line(event.detail, MAX_DETAIL)
    verb = "restarts" if is_restart else _VERBS.get(event.kind, line(event.kind, 24))
    text, name = f"{verb} {detail}".strip(), kind
    if match := _describe_fake_raft(event):
        name, text = match
    elif event.access:
        action = describe_file_operation(event.access)
        text = f"{verb} before it can {action}" if kind == "crash" else f"{kind}: {action}"
    elif kind == "strike":
        text = f"{text.removeprefix('when ')} (simulated on a copy of the disk)"
    elif kind == "cut" and detail.startswith("the network is"):
        text = f"{detail} from now on"
    elif event.kind == "ask":
        text = f"the test calls {detail}"
    elif event.kind == "told":
        text = f"reports {detail}"
    elif event.kind == "exit" and detail:
        text = f"{verb} ({detail})"
    elif kind == "heal":
        text = f"end of network fault ({detail})"
    return name, text


def _is_final_exit(event: DiagramEvent) -> bool:
    source = event.source
    return isinstance(source, Event) and source.reason is Reason.TEST_OVER


def _is_fake_raft_control(event: Event) -> bool:
    return event.calls(_FAKE_RAFT_CONTROL) or event.notifies("began", "rsm")


def _describe_fake_raft(event: Event) -> tuple[str, str] | None:
    """Return the event name and label for a notification from the fake Raft, or else None."""
    match event.notification:
        case ["submitted", index, term, command]:
            return (
                "entry",
                f"appends {describe_command(command)} to its log (index {index}, term {term})",
            )
        case ["committed" | "applied", index, term, command]:
            return "commit", f"commits {describe_command(command)} (index {index}, term {term})"
        case ["leading", term]:
            return "leads", f"becomes leader in term {term}"
        case ["following", term]:
            return "follows", f"learns of a new leader in term {term}"
        case ["resigned", term]:
            return "follows", f"steps down as leader in term {term}"
        case ["compacted" | "saved", index, _]:
            return "snapshot", f"takes a snapshot up to index {index}"
        case ["installed", index] | ["restored", index, _]:
            return "snapshot", f"installs a snapshot up to index {index}"
        case ["filled", is_full]:
            return "disk", "its disk is full" if is_full else "its disk has free space again"
    return None


def describe_command(command: Any) -> str:
    """Describe a command, which can have any shape because the student's code defines it."""
    parts = command if isinstance(command, list) else [command]
    return line(" ".join(map(format_value, parts)), MAX_DETAIL)
