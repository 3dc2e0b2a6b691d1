"""The labels of Raft's messages on the stage."""

from __future__ import annotations

from autograder.play.picture import Label
from autograder.suites.raft.diagram.history import Body
from autograder.suites.raft.diagram.labels import describe_rpc
from autograder.suites.raft.wire import AppendEntries, InstallSnapshot, RequestVote, Vote


def label_of(body: Body, request: Body | None, dest: str) -> Label:
    """Describe a message to `dest`. For a reply, `request` is its request if that is known."""
    kind, detail = describe_rpc(body, request, dest)
    match body:
        case RequestVote():
            return Label("vote?", detail, "ballot")
        case AppendEntries(entries=()):
            return Label("heartbeat", detail, is_routine=True)
        case AppendEntries(entries=entries):
            first, last = body.prev_log_index + 1, body.prev_log_index + len(entries)
            return Label(f"entry {last}" if first == last else f"entries {first}-{last}", detail)
        case InstallSnapshot():
            return Label("snapshot", detail)
        case Vote(vote_granted=True):
            return Label("yes", detail, "ok")
    if kind == "refusal":
        return Label("no", detail, "refusal")
    return Label("ok", detail, "ok", isinstance(request, AppendEntries) and not request.entries)
