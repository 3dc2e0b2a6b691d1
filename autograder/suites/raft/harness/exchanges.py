"""The RPCs of a failed run, which a failure message quotes as evidence."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.timing import MAX_HEARTBEAT_GAP
from autograder.testkit import Cluster


@dataclass
class Exchange:
    """A request and its reply. Times are in microseconds, and 0 for an event that did not happen."""

    src: str
    dest: str
    request: wire.Request
    sent: int
    arrived: int = 0
    reply: wire.Reply | None = None  # also None for an error
    replied: int = 0
    returned: int = 0

    def __str__(self) -> str:
        request = wire.describe_request(self.request)
        if not self.replied:
            return f"did not reply to {request}"
        return f"replied {self.reply or 'with an error'} to {request}"


def exchanges(cluster: Cluster, src: str = "", dest: str = "") -> list[Exchange]:
    """Return the RPCs from `src` to `dest` in the order of their requests. "" matches any server."""
    result: list[Exchange] = []
    by_id: dict[tuple[str, int | None], Exchange] = {}
    for event in cluster.trace.events:
        if (message := event.message) is None:
            continue
        body = wire.read(message) if event.kind == "send" else None
        if isinstance(body, wire.Request):
            result.append(Exchange(message.src, message.dest, body, event.now))
            by_id[message.src, message.msg_id] = result[-1]
        elif message.in_reply_to is None:
            if event.kind == "deliver" and (exchange := by_id.get((message.src, message.msg_id))):
                exchange.arrived = event.now
        elif exchange := by_id.get((message.dest, message.in_reply_to)):
            if event.kind == "send":
                exchange.reply, exchange.replied = body, event.now
            elif event.kind == "deliver":
                exchange.returned = event.now
    return [each for each in result if src in ("", each.src) and dest in ("", each.dest)]


def start_of_leadership(calls: Sequence[Exchange], term: int) -> int | None:
    """Return the time of the first request from the leader of a term, if it has sent one."""
    own = (each for each in calls if not isinstance(each.request, wire.RequestVote))
    return next((each.sent for each in own if each.request.term == term), None)


def missed_reset(calls: Sequence[Exchange], server: str, election: int) -> tuple[str, int] | None:
    """Find the request, shortly before an election, that should have restarted a server's timer.

    That is a request from the leader of its term, or one for a vote that it granted.
    """
    arrivals = [
        each.arrived
        for each in calls
        if each.dest == server and 0 <= election - each.replied <= MAX_HEARTBEAT_GAP * 1e6
        if each.reply and each.reply.term == each.request.term
        if not isinstance(each.reply, wire.Vote) or each.reply.vote_granted
    ]
    return (server, max(arrivals)) if arrivals else None


def last_replies(calls: Sequence[Exchange], term: int = 0) -> str:
    """Return lines on the last reply that arrived from each peer, with the latest first.

    A reply to a request from before the caller's `term` is dated, because state that was kept from
    an earlier term has the same symptom as a late reply.
    """
    last = {each.dest: each for each in sorted(calls, key=lambda each: each.returned)}
    first = next((each for each in calls if each.request.term == term), None)
    peers: dict[tuple[str, str], list[str]] = {}  # by the text before and after their names
    for each in sorted(last.values(), key=lambda each: -each.returned):
        text = ("", f" last {each}") if each.returned else ("No reply has arrived from ", "")
        if first and each.returned and each.request.term < term:
            order = "before" if each.returned < first.sent else "after"
            role = "a candidate" if isinstance(first.request, wire.RequestVote) else "the leader"
            when = f"{order} {each.src} became {role} in term {term}"
            reply = f"{each.reply or 'an error'}, to a request of term {each.request.term}"
            text = "The last reply from ", f" arrived {when}: {reply}"
        peers.setdefault(text, []).append(each.dest)
    return "".join(
        f"\n{start}{', '.join(sorted(names))}{end}." for (start, end), names in peers.items()
    )
