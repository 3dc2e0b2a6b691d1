"""A voter's messages and disk around a crash, recorded during a run."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Literal, NamedTuple

from autograder.cluster import Cluster
from autograder.cluster.trace import Event
from autograder.suites.raft.harness.scripted_peers import as_dict
from autograder.suites.raft.harness.wire import RequestVote
from autograder.testing import FileAccess
from book.figures.drawing import Canvas, Tone
from book.figures.figure_8 import RAFT
from book.figures.group import MEMBER
from book.figures.page import Figure
from book.figures.runs import run
from labs.node.disk import DiskOperation

_CANDIDATES, _VOTER = ("n1", "n2"), "n3"
_JOURNAL = "raft.journal"
_ROW = 27
_PEER_X, _VOTER_X, _DISK_X, _DISK_WIDTH = 13, 121, 268, 122


class Action(NamedTuple):
    """A message to or from a candidate, a disk operation with its record, or the crash."""

    kind: Literal["RequestVote", "granted", "denied", "write, fsync", "read", "crash"]
    subject: str = ""


def crash_after_voting(root: Path) -> list[Action]:
    """Crash n3 as it sends n1 its vote, restart it, and request a vote for n2 in the same term."""
    records: list[str] = []

    async def scenario(cluster: Cluster) -> None:
        voter = await cluster.start(MEMBER, _VOTER, (*_CANDIDATES, _VOTER), raft=RAFT)
        first, second = (as_dict(RequestVote(1, id, 0, 0)) for id in _CANDIDATES)
        cluster.crash_sending(voter, "vote")
        await cluster.call(_VOTER, first)
        await cluster.restart(voter)
        await cluster.call(_VOTER, second)
        lines = voter.disk.perform(DiskOperation("read", _JOURNAL)).data.splitlines()
        for record in (json.loads(line) for line in lines if line.startswith(b"{")):
            vote = f"vote {record['vote']}" if record["vote"] else "no vote"
            records.append(f"term {record['term']}, {vote}")

    trace = run(scenario, root=root).must_pass().outcome.trace
    return list(_actions(trace.events, records))


def _actions(events: Iterable[Event], records: Sequence[str]) -> Iterator[Action]:
    """Yield the voter's actions, up to its last reply."""
    candidate, written, synced = "", 0, 0
    for event in (each for each in events if each.node == _VOTER):
        if event.kind == "crash":
            yield Action("crash")
        elif event.kind == "deliver" and event.message:
            candidate = event.message.body["candidate_id"]
            yield Action("RequestVote", candidate)
        elif event.kind == "send" and event.message:
            yield Action("granted" if event.message.body["vote_granted"] else "denied", candidate)
            if candidate == _CANDIDATES[-1]:
                return
        elif _is_on_journal(event, "disk.append"):
            written += 1
        elif _is_on_journal(event, "disk.fsync") and written > synced:
            synced = written
            yield Action("write, fsync", records[synced - 1])
        elif _is_on_journal(event, "disk.read"):
            yield Action("read", records[synced - 1])


def draw_disk(actions: Sequence[Action]) -> Figure:
    """Draw a sequence diagram with a lane for the disk, and highlight the recovered record."""
    votes_twice = sum(action.kind == "granted" for action in actions) > 1
    outcome: Tone = "wrong" if votes_twice else "key"
    canvas = Canvas(_ROW * len(actions) + 28)
    for x, name in ((_VOTER_X, _VOTER), (_DISK_X, f"{_VOTER}'s disk")):
        canvas.label((x, 9), name, bold=True)
        canvas.line((x, 19), (x, canvas.height))
    for row, (kind, subject) in enumerate(actions, 1):
        y = 12 + _ROW * row
        tone: Tone = outcome if kind == "read" or row == len(actions) else "plain"
        if kind == "crash":
            canvas.box((_VOTER_X, y - 3), (138, 20), "✗ crashes, restarts", "second")
            continue
        if subject in _CANDIDATES:
            canvas.circle((_PEER_X, y), 12, subject)
            edge = _PEER_X + 12.0
        else:
            canvas.box((_DISK_X, y), (_DISK_WIDTH, 21), subject, tone)
            edge = _DISK_X - _DISK_WIDTH / 2
        start, end = (edge, _VOTER_X) if kind in ("RequestVote", "read") else (_VOTER_X, edge)
        canvas.arrow((start, y), (end, y), tone)
        canvas.label(((start + end) / 2, y - 11), kind, tone, bold=tone != "plain")
    return canvas.figure("\n".join(": ".join(filter(None, action)) for action in actions))


def _is_on_journal(event: Event, operation: str) -> bool:
    return event.kind == "disk" and event.access == FileAccess(event.node, operation, _JOURNAL)
