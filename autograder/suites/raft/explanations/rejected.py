"""The events of a Raft run that a failed check rejects, if they follow from its requirement."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from autograder.cluster.runner.rejected import Receipt, Rejectables
from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.exchanges import Exchange, exchanges
from autograder.suites.raft.harness.timing import MAX_HEARTBEAT_GAP
from autograder.suites.raft.harness.wire import AppendEntries, RequestVote, Vote, accepted, agreed
from autograder.testkit import Cluster, Failure, Message, Requirement


def implied_events(cluster: Cluster, unmet: Requirement | None, record: Failure) -> Rejectables:
    """Return the events behind a failure of the server `n1` among scripted peers."""
    calls = exchanges(cluster)
    sent = [each for each in calls if each.src == "n1"]
    if unmet in req.ABOUT_THE_VOTE and "voted_in" in record.details:
        return votes_in(calls, "n1", int(record.details["voted_in"]))
    if unmet == req.SAVES_TERM:
        replies = [each for each in calls if each.dest == "n1" and each.reply]
        promise = max(replies, key=lambda each: each.reply.term if each.reply else 0, default=None)
        return promise.reply_message if promise else None
    if unmet == req.LEADS_BY_MAJORITY and "led" in record.details:
        return [e.request_message for e in leadership(sent, "n1", int(record.details["led"]))[:1]]
    if unmet == req.WINS:
        grants = (each for each in sent if isinstance(each.reply, Vote) and agreed(each.reply))
        return _deciding_reply(cluster, grants)
    if unmet == req.COMMITS and sent:
        return _missed_commit(cluster, sent)
    to_involved = [each for each in sent if each.dest in record.involved]
    if unmet in (req.REPAIRS, req.REPAIR_COST, req.SENDS_SNAPSHOT):
        return _last_rejection(to_involved or sent) or _last_request(to_involved)
    if unmet in (req.SENDS_COMMIT_INDEX, req.IDLE_RATE, req.STEADY_HEARTBEATS):
        return _last_request(to_involved or sent)
    return None


def votes_in(calls: Sequence[Exchange], server: str, term: int) -> list[Message | None]:
    """Return a server's first vote for each candidate of a term, latest first.

    Its own `RequestVote` is its vote for itself.
    """
    votes: dict[str, tuple[int, Message | None]] = {}
    for each in calls:
        if isinstance(each.request, RequestVote) and each.request.term == term:
            if each.src == server:
                votes.setdefault(server, (each.sent, each.request_message))
            elif each.dest == server and agreed(each.reply):
                votes.setdefault(each.src, (each.replied, each.reply_message))
    return [message for _, message in sorted(votes.values(), key=lambda vote: vote[0])][::-1]


def leadership(calls: Sequence[Exchange], server: str, term: int) -> list[Exchange]:
    """Return the requests that a server sent as the leader of a term."""
    own = (each for each in calls if each.src == server and each.request.term == term)
    return [each for each in own if not isinstance(each.request, RequestVote)]


def early_election(calls: Sequence[Exchange], election: Exchange) -> Rejectables:
    """Return a needless `RequestVote`, and the request that should have restarted the timer before it.

    That is a recent request from the leader of the server's term, or one for a vote that it granted.
    """
    resets = [
        each
        for each in calls
        if each.dest == election.src
        and 0 <= election.sent - each.replied <= MAX_HEARTBEAT_GAP * 1e6
        if each.reply and each.reply.term == each.request.term
        if not isinstance(each.reply, Vote) or each.reply.vote_granted
    ]
    last = max(resets, key=lambda each: each.arrived, default=None)
    return [election.request_message, last.request_receipt if last else None]


def deciding_acknowledgment(
    cluster: Cluster, sent: Sequence[Exchange], index: int
) -> Receipt | None:
    """Return the reply by which the leader `n1` knew that a majority has its entry at an index."""
    acknowledged = (
        each
        for each in leadership(sent, "n1", sent[-1].request.term)
        if each.reply and each.reply.term == each.request.term and accepted(each.reply)
        if not isinstance(each.request, RequestVote) and each.request.last[0] >= index
    )
    return _deciding_reply(cluster, acknowledged)


def _missed_commit(cluster: Cluster, sent: Sequence[Exchange]) -> Receipt | None:
    """Return the input after which the leader should have applied or sent its next command."""
    events = cluster.trace.events
    applied = max((e.notification[1] for e in events if e.kind == "told"), default=0)
    led = leadership(sent, "n1", sent[-1].request.term)
    indexes = [
        index
        for each in led
        if isinstance(request := each.request, AppendEntries)
        for index, entry in enumerate(request.entries, request.prev_log_index + 1)
        if index > applied and entry.term == request.term and entry.command is not None
    ]
    if indexes:
        return deciding_acknowledgment(cluster, sent, min(indexes))
    commands = [entry.command for each in led for entry in getattr(each.request, "entries", ())]
    submits = (e for e in events if led and e.now >= led[0].sent and e.calls("submit"))
    return next((Receipt(e) for e in submits if e.call and e.call.args[0] not in commands), None)


def _deciding_reply(cluster: Cluster, agreeing: Iterable[Exchange]) -> Receipt | None:
    """Return the reply that completed a majority, with `n1` itself, in the latest term that had one."""
    size = next(len(event.peers) for event in cluster.trace.events if event.kind == "start")
    peers: dict[int, set[str]] = {}
    deciding = None
    for each in sorted((e for e in agreeing if e.returned), key=lambda each: each.returned):
        known = peers.setdefault(each.request.term, set())
        if each.dest not in known and len(known) + 1 == size // 2:
            deciding = each.reply_receipt
        known.add(each.dest)
    return deciding


def _last_rejection(sent: Sequence[Exchange]) -> Rejectables:
    """Return a peer's last reply and its request, if the leader has left it at a rejection."""
    answered = (each for each in sent if each.returned and each.reply)
    last = {each.dest: each for each in sorted(answered, key=lambda each: each.returned)}
    for each in last.values():
        if each.reply and not (isinstance(each.reply, Vote) or accepted(each.reply)):
            return [each.reply_receipt, each.request_message]
    return None


def _last_request(sent: Sequence[Exchange]) -> Message | None:
    is_leading = sent and not isinstance(sent[-1].request, RequestVote)
    return sent[-1].request_message if is_leading else None
