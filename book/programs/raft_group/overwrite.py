"""Figure 8 of the Raft paper as five panels of logs, recorded from a run with each ending."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import NamedTuple

from autograder.cluster import Cluster
from book.figures.drawing import Tone, panels
from book.figures.figure_8 import IDS, RAFT
from book.figures.group import MEMBER
from book.figures.page import Figure
from book.figures.raft_state import SOON, Log, draw_logs, read_logs
from book.figures.runs import run

TONES: dict[str, Tone] = {"x": "first", "y": "second", "z": "key"}
ATTEMPTS = 2  # a restarted server's first election may be for a term that is already decided


class Moment(NamedTuple):
    """All logs, the crashed servers, and the term of each server that leads."""

    logs: dict[str, Log]
    down: list[str]
    leaders: dict[str, int]

    def label(self, id: str) -> str:
        """Return a server's ID, marked if it leads or is down."""
        return id + "★" * (id in self.leaders) + "✗" * (id in self.down)

    def holders(self, command: str) -> list[str]:
        """Return the servers whose logs contain a command."""
        return [id for id, log in self.logs.items() if any(c == command for _, c in log.entries)]


def record(root: Path) -> list[Moment]:
    """Return the moments (a) to (e). The servers in `root` must not append no-op entries."""
    lost, kept = _record(root, replicates_z=False), _record(root, replicates_z=True)
    assert lost[:-1] == kept[:-1], "the runs must differ only in their endings"
    return [*lost, kept[-1]]


def draw(moments: list[Moment], *headings: str) -> Figure:
    """Draw a panel for each moment, and highlight the entries that have replaced others."""

    def panel(now: Moment) -> Figure:
        earlier = moments[: moments.index(now)]
        had_x = {id for moment in earlier for id in moment.holders("x")}
        marks: dict[tuple[str, int], Tone] = {
            (now.label(id), 2): "wrong" for id in now.holders("y") if id in had_x
        }
        logs = {now.label(id): log for id, log in now.logs.items()}
        return draw_logs(logs, 3, TONES, marks, width=35)

    return panels(dict(zip(headings, map(panel, moments), strict=True)), width=122)


def _record(root: Path, replicates_z: bool) -> list[Moment]:
    moments: list[Moment] = []
    logs: dict[str, Log] = {}  # a crashed server keeps the log that it had

    async def scenario(cluster: Cluster) -> None:
        servers = {id: await cluster.start(MEMBER, id, IDS, raft=RAFT) for id in IDS}

        async def campaign(id: str) -> None:
            for _ in range(ATTEMPTS):
                await cluster.ask(servers[id], "start_election")
                await asyncio.sleep(SOON)

        async def submit(id: str, command: str) -> None:
            await cluster.ask(servers[id], "submit", command)
            logs.update(await read_logs(cluster))

        async def capture() -> None:
            logs.update(await read_logs(cluster))
            up = {id: await cluster.ask(s, "ballot") for id, s in servers.items() if s.running}
            leaders = {id: term for id, (role, term, _) in up.items() if role == "leader"}
            moments.append(Moment(dict(logs), [id for id in IDS if id not in up], leaders))

        await campaign("n2")
        await submit("n2", "w")
        await campaign("n1")
        with cluster.network.partition(["n1", "n2"], ["n3", "n4", "n5"]):
            await submit("n1", "x")
            await capture()  # (a)
            await cluster.crash(servers["n1"])
        await campaign("n5")
        with cluster.network.isolate("n5"):
            await submit("n5", "y")
            await capture()  # (b)
            await cluster.crash(servers["n5"])
        await cluster.restart(servers["n1"])
        with cluster.network.isolate("n4"):
            await campaign("n1")
            await capture()  # (c)
            if replicates_z:
                await submit("n1", "z")
            await cluster.crash(servers["n1"])
        await cluster.restart(servers["n5"])
        await campaign("n5")
        await capture()  # (d) or (e)

    run(scenario, root=root).must_pass()
    return moments
