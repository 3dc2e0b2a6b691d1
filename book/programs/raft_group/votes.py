"""Figures about elections: which logs can win, and how many votes a winner should need."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from autograder.cluster import Cluster
from autograder.cluster.trace import Event
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.scripted_peers import as_dict
from autograder.suites.raft.harness.wire import AppendEntries, Vote
from book.figures.group import MEMBER, NAMES, listed
from book.figures.guess import Option, guess
from book.figures.logs import Entry, cells
from book.figures.page import Figure
from book.figures.runs import run
from book.figures.slider import slider
from book.figures.table import table

SOON = 0.01  # seconds within which all votes arrive


def winners(raft: str, root: Path, logs: Mapping[str, Sequence[int]]) -> Figure:
    """Build a quiz on which servers can win an election. `logs` has the terms of their entries."""
    options = []
    for name, terms in logs.items():
        voters = voters_for(name, raft, root, logs)
        can = 2 * (len(voters) + 1) > len(logs)
        votes = f"{listed(voters)} vote{'s' * (len(voters) == 1)}" if voters else "nobody votes"
        counted = f"with its own vote, it has {len(voters) + 1} of {len(logs)}"
        why = f"{'can' if can else 'cannot'} win: {votes} for it; {counted}."
        options.append(Option(name, can, why, cells(log_of(terms, logs.values()))))
    return guess("Which servers can win the next election?", options)


def log_of(terms: Sequence[int], logs: Collection[Sequence[int]]) -> list[Entry]:
    """Return a log to draw, marking the entries that a majority stores as committed."""
    copies = [sum(log[:n] == terms[:n] for log in logs) for n in range(1, len(terms) + 1)]
    return [
        Entry(term, committed=2 * copy > len(logs))
        for term, copy in zip(terms, copies, strict=True)
    ]


def voters_for(name: str, raft: str, root: Path, logs: Mapping[str, Sequence[int]]) -> list[str]:
    """Return the servers that vote for `name` if it is the first candidate."""

    async def election(cluster: Cluster) -> None:
        ids = tuple(logs)
        members = {id: await cluster.start(MEMBER, id, ids, raft={"$class": raft}) for id in ids}
        for id, terms in logs.items():
            entries = tuple(wire.Entry(term, "sale") for term in terms)
            await cluster.call(
                id, as_dict(AppendEntries(max(terms), "the last leader", entries=entries))
            )
        await cluster.ask(members[name], "start_election")
        await asyncio.sleep(SOON)

    events = run(election, root=root).must_pass().outcome.trace.events
    return sorted(event.node for event in events if grants(event))


def grants(event: Event) -> bool:
    """Return whether an event is a server granting its vote."""
    if event.kind != "send" or event.message is None:
        return False
    match wire.read(event.message):
        case Vote(vote_granted=True):
            return True
    return False


def votes_needed(raft: str, root: Path) -> Figure:
    """Build a slider that shows the elected leaders for each quorum size."""

    def leaders(needed: int, dead: Collection[str], apart: Collection[str]) -> str:
        """Return the leaders after one election on each side of a partition."""
        found: list[str] = []

        async def elections(cluster: Cluster) -> None:
            options = {"raft": {"$class": raft}, "needed": needed}
            members = {id: await cluster.start(MEMBER, id, NAMES, **options) for id in NAMES}
            await cluster.crash(*(members[id] for id in dead))
            others = [id for id in NAMES if id not in apart]
            with cluster.network.partition(apart, others):
                for side in filter(None, (apart, others)):
                    await cluster.ask(
                        members[next(id for id in side if id not in dead)], "start_election"
                    )
                await asyncio.sleep(SOON)
            for id, member in members.items():
                if member.running and (await cluster.ask(member, "look"))[1]:
                    found.append(id)

        run(elections, root=root).must_pass()
        return listed(found) if found else "none"

    def frame(needed: int) -> Figure:
        rows = {
            "n1, n2 split from the rest": {"leaders": leaders(needed, (), ("n1", "n2"))},
            "n4 and n5 have crashed": {"leaders": leaders(needed, ("n4", "n5"), ())},
        }
        return table(rows, "A group of five", lambda who: who in NAMES)

    return slider(
        {str(needed): frame(needed) for needed in range(1, 6)},
        "votes that a leader needs",
        start="3",
    )
