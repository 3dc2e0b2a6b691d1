"""The events that a failure message quotes.

`add_evidence` selects them for a scripted test, by the requirement that its failure cites.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from autograder.base.wording import counted, short
from autograder.cluster.runner.violation import (
    cited_requirement,
    explained,
    record_of,
    with_rejected,
)
from autograder.suites.raft import requirements as req
from autograder.suites.raft.explanations.rejected import (
    deciding_acknowledgment,
    implied_events,
    leadership,
)
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.exchanges import Exchange, exchanges
from autograder.suites.raft.harness.timing import APPLY_LIMIT
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    RequestVote,
    accepted,
    agreed,
    describe_request,
)
from autograder.testkit import Cluster, Failure, Kind, Violation

_MAX_CHANGES = 4
_REPLICATION = req.COMMITS, req.SENDS_COMMIT_INDEX, req.REPAIRS, req.REPAIR_COST, req.SENDS_SNAPSHOT


class _Change(NamedTuple):
    """A step of n1. It `writes` unless it is a restart or a rejection, and a snapshot `rewrites`."""

    now: int
    text: str
    writes: bool = True
    rewrites: bool = False


def _log_changes(cluster: Cluster, every: int, heartbeat: bool) -> list[_Change]:
    """Return each event that may have changed n1's log, latest first.

    The state machine compacts every `every` commands. `heartbeat` includes a final heartbeat.
    """
    changes, held = [], 0
    calls = [e for e in exchanges(cluster, dest="n1") if not isinstance(e.request, RequestVote)]
    for each in calls:
        request, reply = each.request, each.reply
        is_heartbeat = isinstance(request, AppendEntries) and not request.entries
        if each.arrived and (not is_heartbeat or (heartbeat and each is calls[-1])):
            if not isinstance(reply, Appended) or reply.success:
                text = f"received {describe_request(request)}"
                is_snapshot = not isinstance(request, AppendEntries)
                changes.append(_Change(each.arrived, text, rewrites=is_snapshot))
            elif reply.term == request.term:
                text = f"rejected {describe_request(request)}"
                changes.append(_Change(each.arrived, text, writes=False))
    for event in cluster.trace.events:
        if event.kind == "crash":
            changes.append(_Change(event.now, "restarted", writes=False))
            held = 0
        elif event.calls("submit", "compact"):
            changes.append(_Change(event.now, f"ran {event.call}", rewrites=event.calls("compact")))
        elif event.kind == "told" and every and event.now < cluster.engine.now:
            call, index, *_, data = event.notification
            held = held + 1 if call == "applied" else len(json.loads(data or "[]"))
            if call == "applied" and held % every == 0:
                changes.append(_Change(event.now, f"ran compact({index}, ...)", rewrites=True))
    return sorted(changes, key=lambda change: change.now)[::-1]


def add_evidence(cluster: Cluster, every: int, symptom: Exception) -> Violation | None:
    """Extend a failure's message, and record the moment of the mistake, for `Trace.diagnoses`."""
    if not isinstance(symptom, Violation) or (record := record_of(symptom)) is None:
        return None
    unmet = cited_requirement(symptom)
    sent = exchanges(cluster, src="n1")
    answered = [each for each in exchanges(cluster, dest="n1") if each.reply]
    term = record.details.get("voted_in")
    votes = [e for e in _elections(answered) if agreed(e.reply) and e.request.term == term]
    if unmet in req.ABOUT_THE_VOTE and (
        odd := [e for e in votes if e.reply and e.reply.term != term]
    ):
        return _vote_in_another_term(symptom, odd[0], votes[-1])
    lines, moment = "", None
    if unmet in (req.SAVES_TERM, req.SAVES_VOTE, req.ONE_VOTE_DESPITE_FAULTS):
        first = max(votes or answered, key=lambda each: each.reply.term if each.reply else 0)
        candidacy = (each.sent for each in _elections(sent) if each.request.term == term)
        lines, moment = _snapshot_since(cluster, every, next(candidacy, first.arrived))
    elif unmet in (req.FOLLOWS, req.VOTER_WAITS):
        current = (e.replied for e in answered if e.reply and e.reply.term == e.request.term)
        moment = max(current, default=None)
    elif unmet == req.STARTS_ELECTION:
        since = [each for each in answered if not sent or each.replied > sent[-1].sent]
        lines, moment = last_replies(since), max((each.replied for each in since), default=None)
    elif unmet == req.LEADS_BY_MAJORITY and "led" in record.details:
        lines = _votes_received(record, sent, answered)
        moment = next((e.sent for e in leadership(sent, "n1", int(record.details["led"]))), None)
    elif unmet in (*_REPLICATION, req.IDLE_RATE, req.STEADY_HEARTBEATS, req.WINS):
        lines, moment = _last_requests(cluster, record, sent)
    elif unmet in req.ABOUT_THE_LOG:
        lines, moment = _log_history(cluster, record, every)
    own = [e for e in answered if e.src == "n1" and not isinstance(e.request, RequestVote)]
    if own and record.kind is Kind.PROGRESS:
        lines, moment = f"\nn1 sent a request to itself, and {own[-1]}.{lines}", own[-1].replied
    record = replace(record, at_fault="n1", moment=record.moment or moment)
    record = with_rejected(record, implied_events(cluster, unmet, record))
    skipped = _unapplied_command(cluster, sent, symptom) if unmet == req.COMMITS else None
    return skipped or Violation(f"{symptom}{lines}").with_record(record)


def _unapplied_command(
    cluster: Cluster, sent: list[Exchange], symptom: Violation
) -> Violation | None:
    """Find a command that the leader announced as committed long ago, but never applied."""
    told = [event.notification for event in cluster.trace.events if event.kind == "told"]
    applied = {index for _, index, *_ in told}
    commands: dict[int, object] = {}
    for each in sent:
        request, is_recent = each.request, each.sent / 1e6 > cluster.now - APPLY_LIMIT / 2
        if (
            is_recent
            or not isinstance(request, AppendEntries)
            or request.term < sent[-1].request.term
        ):
            continue
        entries = enumerate(request.entries, request.prev_log_index + 1)
        commands |= {
            n: e.command for n, e in entries if e.term == request.term and n not in applied
        }
        for index, command in commands.items():
            if command is not None and index <= request.leader_commit:
                return explained(
                    symptom,
                    f"{symptom}\nn1 sent leaderCommit={request.leader_commit} at "
                    f"{each.sent / 1e6:.3f} s, but never applied entry {index}, which has the "
                    f"command {short(command)}.",
                    at_fault="n1",
                    details={"index": index},
                    moment=max(
                        (e.returned for e in sent if 0 < e.returned <= each.sent), default=None
                    ),
                    rejected=deciding_acknowledgment(cluster, sent, index),
                )
    return None


def _log_history(cluster: Cluster, record: Failure, every: int) -> tuple[str, int | None]:
    action = record.details.get("action")
    changes = _log_changes(cluster, every, heartbeat=action == "applied")[:_MAX_CHANGES]
    writes = [change.now for change in changes if change.writes]
    if not writes:
        return "", None
    steps = "".join(f"\n- {change.text}" for change in changes)
    is_last_step = action in ("applied", "restored", "append_entries")
    return f"\nn1's last steps, latest first:{steps}", None if is_last_step else writes[0]


def _snapshot_since(cluster: Cluster, every: int, since: int) -> tuple[str, int]:
    """Describe the last snapshot since a term or vote was due on disk, because it rewrites the disk."""
    for change in _log_changes(cluster, every, heartbeat=False):
        if change.now >= since and change.rewrites:
            return f"\nIn that term or later, n1 {change.text}.", change.now
    return "", since


def _elections(calls: Sequence[Exchange]) -> list[Exchange]:
    return [each for each in calls if isinstance(each.request, RequestVote)]


def _vote_in_another_term(symptom: Violation, vote: Exchange, last: Exchange) -> Violation:
    if vote.reply and vote.reply.term > vote.request.term:
        expected = "a rejection"
    else:
        expected = "it to adopt that term first"
    return explained(
        symptom,
        f"n1 {vote}; expected {expected}. It voted for {last.src} in that term too",
        at_fault="n1",
        rejected=vote.reply_message,
    )


def _votes_received(record: Failure, sent: list[Exchange], answered: list[Exchange]) -> str:
    term = int(record.details["led"])
    if any(each.request.term == term for each in _elections(sent)):
        return last_replies(_elections(sent), term)
    sources = (each for each in (*sent, *answered) if each.reply and each.reply.term == term)
    first = min(sources, key=lambda each: each.replied, default=None)
    origin = f" It learned of that term when {first.dest} {first}." if first else ""
    return f"\nn1 sent no RequestVote of term {term}.{origin}"


def _last_requests(
    cluster: Cluster, record: Failure, sent: list[Exchange]
) -> tuple[str, int | None]:
    """Describe the last requests of their kind to the peers involved, and the replies to them."""
    sent = [each for each in sent if each.dest in (record.involved or [each.dest])]
    if not sent:
        return "", None
    last = sent[-1]
    is_candidate = isinstance(last.request, RequestVote)
    sent = [each for each in sent if isinstance(each.request, RequestVote) == is_candidate]
    replies = last_replies(sent, last.request.term)
    copies = [each for each in sent if (each.dest, each.request) == (last.dest, last.request)]
    acks = (e for e in copies if e.reply and e.reply.term == e.request.term and accepted(e.reply))
    acked = min((each.returned for each in acks if each.returned), default=None)
    is_heartbeat = isinstance(last.request, AppendEntries) and not last.request.entries
    if acked and acked < last.sent and not (is_candidate or is_heartbeat):
        data = "entries" if isinstance(last.request, AppendEntries) else "snapshot"
        repeats = counted(sum(each.sent >= acked for each in copies), "more time")
        return (
            f"\nn1 sent {last.dest} the same {data} {repeats} after {last.dest}'s acknowledgment "
            f"had arrived at {acked / 1e6:.3f} s.{replies}"
        ), acked
    times = ", ".join([f"{each.sent / 1e6:.3f}" for each in sent if each.dest == last.dest][-4:])
    return (
        f"{replies}\nn1 sent its last requests to {last.dest} at {times} s, and the test "
        f"ended at {cluster.now:.3f} s."
    ), max(each.returned for each in sent) or None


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
