"""Checks of all replies of a log. Unlike the workload's checker, they allow any and equal messages."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, defaultdict
from typing import Any

import msgspec

from autograder.base.wording import short
from autograder.maelstrom.rpc import Reply, Rpc
from autograder.maelstrom.workloads.kafka import LIST_RPC, POLL_RPC, SEND_RPC, Offset
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.harness.calls import Call, calls_of
from autograder.suites.gossip.harness.observations import crashes
from autograder.testkit import Cluster, Requirement

_Entries = list[tuple[int, Any]]
_encode = msgspec.json.Encoder(order="sorted").encode


class _PollOk(Reply, frozen=True):
    msgs: dict[str, list[tuple[Offset, Any]]]


POLL = Rpc("poll", _PollOk, POLL_RPC.example, POLL_RPC.section)


def stored_sends(cluster: Cluster) -> dict[str, list[tuple[int, Call]]]:
    """Return the acknowledged sends with their offsets, by key."""
    stored: dict[str, list[tuple[int, Call]]] = {}
    for send in calls_of(cluster, "send"):
        if send.acknowledged:
            offset = send.reply.get("offset")
            if type(offset) is not int:
                offset = SEND_RPC.read(send.node, send.reply).offset  # explains the mistake
            if offset < 0:
                raise req.OWN_OFFSET.broken(
                    f"{send} got offset {offset}; expected 0 or more",
                    involved=[send.node],
                    rejected=send.response,
                )
            stored.setdefault(send.body["key"], []).append((offset, send))
    return stored


def check_messages(cluster: Cluster) -> None:
    """Check that the sends and polls of each key agree on one log."""
    stored, polls, sends = stored_sends(cluster), defaultdict(list), defaultdict(list)
    for poll in calls_of(cluster, "poll"):
        if poll.acknowledged:
            for key, entries in POLL.read(poll.node, poll.reply).msgs.items():
                if entries and key in poll.body["offsets"]:
                    polls[key].append((poll, entries))
    for send in calls_of(cluster, "send"):
        sends[send.body["key"]].append(send)
    for acknowledged in stored.values():
        _check_offsets(cluster, acknowledged)
    for key in polls:
        _check_polls(key, sends[key], stored.get(key, []), polls[key])


def _check_offsets(cluster: Cluster, stored: list[tuple[int, Call]]) -> None:
    (previous, before), *rest = sorted(stored, key=lambda pair: pair[0])
    latest = before  # the last request among those with lower offsets
    for offset, send in rest:
        if offset == previous or send.precedes(latest):
            first, second = (before, send) if offset == previous else (send, latest)
            raise _unless_crashed(cluster, req.OWN_OFFSET, first, second).broken(
                f"{second} got offset {second.reply['offset']}; expected a greater one, because "
                f"{first} got offset {offset}",
                involved=[second.node, first.node],
                rejected=[second.response, first.response],
            )
        previous, before = offset, send
        if send.sent > latest.sent:
            latest = send


def _check_polls(
    key: str, sends: list[Call], stored: list[tuple[int, Call]], polls: list[tuple[Call, _Entries]]
) -> None:
    log = {offset: (_encode(send.body["msg"]), send) for offset, send in stored}
    unknown = Counter(_encode(s.body["msg"]) for s in sends if not (s.acknowledged or s.rejected))
    for poll, entries in polls:
        for offset, message in entries:
            text = _encode(message)
            if offset not in log and unknown[text]:
                unknown[text] -= 1
                log[offset] = text, poll
            if offset in log and log[offset][0] == text:
                continue
            own = [send for send in sends if _encode(send.body["msg"]) == text]
            requirement = req.OWN_OFFSET if own else req.POLL_ORDER
            if offset in log:
                expected = f"{log[offset][0].decode():.40}, as in {log[offset][1]}"
            elif rejected := [send for send in own if send.rejected]:
                requirement, expected = req.REJECTED_UPDATE, f"none: {rejected[0]} was rejected"
            elif others := [each for each in log if log[each][0] == text]:
                expected = f"one offset for each send, and this message already has {short(others)}"
            else:
                expected = "only messages that clients sent for that key"
            raise requirement.broken(
                f"a poll of {poll.node} returned {text.decode():.40} at offset {offset} of the key "
                f"{key!r}; expected {expected}",
                involved=[poll.node],
                rejected=poll.response,
            )
    offsets = sorted(log)
    for poll, entries in polls:
        start = bisect_left(offsets, first := poll.body["offsets"][key])
        due = offsets[start : start + len(entries)]
        if (found := [offset for offset, _ in entries]) != due:
            skipped = [f"\nIt skipped offset {n}, from {log[n][1]}" for n in due if n not in found]
            raise req.POLL_ORDER.broken(
                f"a poll of {poll.node} from offset {first} returned the offsets {short(found)} for "
                f"the key {key!r}; expected {short(due)}{''.join(skipped[:1])}",
                involved=[poll.node],
                rejected=poll.response,
            )


def check_listings(cluster: Cluster) -> None:
    """Check that a listed offset was committed, and is as high as each earlier commit."""
    commits, listed = defaultdict(list), dict[tuple[str, str], list[tuple[int, Call]]]()
    for commit in calls_of(cluster, "commit_offsets"):
        for key, offset in commit.body["offsets"].items():
            commits[key].append((offset, commit))
    for listing in calls_of(cluster, "list_committed_offsets"):
        if not listing.acknowledged:
            continue
        node, offsets = listing.node, LIST_RPC.read(listing.node, listing.reply).offsets
        for key in listing.body["keys"]:
            found = offsets.get(key, -1)
            observed = f"{node} listed {offsets.get(key, 'no offset')} for the key {key!r}"
            own = [commit for offset, commit in commits[key] if offset == found]
            if found >= 0 and all(commit.rejected for commit in own):
                reason = f"{own[0]} was rejected" if own else "no client committed that offset"
                raise (req.REJECTED_UPDATE if own else req.LATEST_COMMIT).broken(
                    f"{observed}, although {reason}", involved=[node], rejected=listing.response
                )
            for offset, earlier in commits[key] + listed.get((node, key), []):
                if offset > found and earlier.precedes(listing):
                    raise _unless_crashed(cluster, req.LATEST_COMMIT, earlier, listing).broken(
                        f"{observed}; expected at least {offset}, after the reply to {earlier}",
                        involved=[node, earlier.node],
                        rejected=[listing.response, earlier.response],
                    )
            listed[node, key] = [(found, listing)]


def _unless_crashed(cluster: Cluster, usual: Requirement, first: Call, second: Call) -> Requirement:
    crashed = any(time <= second.replied for time in crashes(cluster, first.replied))
    return req.LOG_SURVIVES if crashed and len(cluster.members) == 1 else usual
