"""Records every moment that the reader of the Raft group figure can reach.

A run cannot be copied, so each one repeats the moves that lead to a state whose next step is unknown,
and continues from there. Runs that reach the same state share a moment, which keeps the graph small.
"""

from __future__ import annotations

from collections import deque
from pathlib import Path

from autograder.cluster import Cluster
from book.figures.group import Caption, Moment
from book.figures.runs import run
from book.figures.seat.captions import caption
from book.figures.seat.lockstep import Lockstep, State

STEP = -1  # a move is this, or a fault


def record(raft: str, root: Path) -> list[Moment]:
    """Explore the runs of the class `raft` from the solution directory `root`."""
    recorder = _Recorder(raft)
    while not recorder.is_complete():
        run(recorder.explore, root=root).must_pass()
    return recorder.moments()


class _Recorder:
    def __init__(self, raft: str) -> None:
        self._raft = raft
        self._numbers: dict[State, int] = {}
        self._edges: list[dict[int, int]] = []  # the target of each known move, by state number
        self._captions: dict[int, Caption] = {}  # for the states whose step is known

    def is_complete(self) -> bool:
        return len(self._captions) == len(self._numbers) > 0

    def moments(self) -> list[Moment]:
        return [
            Moment(state.frame, edges[STEP], self._captions[n], {f: edges[f] for f in state.faults})
            for (state, n), edges in zip(self._numbers.items(), self._edges, strict=True)
        ]

    async def explore(self, cluster: Cluster) -> None:
        """Record steps in one run, for as long as it can reach an unknown one."""
        group = Lockstep(cluster)
        await group.start(self._raft)
        here = self._number(group.state())
        while (moves := self._path_to_unknown_step(here)) is not None:
            for move in moves:
                await (group.step() if move == STEP else group.inject(move))
                here = self._edges[here][move]
            before = group.state()
            assert self._numbers.get(before) == here, "runs with equal states continued differently"
            edges = self._edges[here]
            edges |= {fault: self._number(group.state_after(fault)) for fault in before.faults}
            event, after = await group.step(), group.state()
            self._captions[here] = caption(before.frame, event, after.frame)
            here = edges[STEP] = self._number(after)

    def _number(self, state: State) -> int:
        if state not in self._numbers:
            self._numbers[state] = len(self._edges)
            self._edges.append({})
        return self._numbers[state]

    def _path_to_unknown_step(self, start: int) -> list[int] | None:
        """Return the shortest sequence of moves to a state whose step is unknown, if there is one."""
        paths: dict[int, list[int]] = {start: []}
        queue = deque([start])
        while queue:
            here = queue.popleft()
            if here not in self._captions:
                return paths[here]
            for move, target in self._edges[here].items():
                if target not in paths:
                    paths[target] = [*paths[here], move]
                    queue.append(target)
        return None
