"""The machinery behind a `Cluster`: its parts, and the start and end of each node's process."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Coroutine
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

from autograder.cluster import seeds
from autograder.cluster.client import Client
from autograder.cluster.context import Endpoint
from autograder.cluster.crash_points import FileAccess
from autograder.cluster.engine import Engine
from autograder.cluster.history import OrderedHistory
from autograder.cluster.hosts.base import ExitStatus, Host
from autograder.cluster.member import Member, State
from autograder.cluster.network import Network
from autograder.cluster.replay import FaultReplay
from autograder.cluster.scheduler import Scheduler
from autograder.cluster.sessions import Invocations, Session
from autograder.cluster.state_log import StateLog, recorded_ids
from autograder.cluster.trace import Event, Reason, Trace
from autograder.cluster.transcript import Transcript
from labs.node.hosts.control import Note, Start
from labs.node.hosts.limits import OUTPUT

ResultT = TypeVar("ResultT")
FIRST_PID = 100
START_LIMIT = 30.0  # real seconds that a node may take to start


class Simulation:
    """The state of one run. `Cluster` describes its attributes, and adds the methods for tests."""

    def __init__(
        self,
        host: Host,
        engine: Engine,
        seed: int,
        root: Path,
        given: Path,
        folder: Path,
        own: tuple[str, ...] = (),
        chance: FaultReplay | None = None,
    ) -> None:
        self.host = host
        self.engine = engine
        self.seed = seed
        self.root, self.given, self.folder, self.own = root, given, folder, own
        self.loaded_files: set[str] = set()  # that any incarnation of a node has reported
        self.trace = Trace()
        self.history = OrderedHistory()
        self.invocations: Invocations = Invocations(self)
        self.replay = chance
        self.network: Network = Network(self, seeds.stream(seed, "network"), chance)
        self.random = seeds.stream(seed, "test")
        self.members: dict[str, Member] = {}
        self.client = Client(self)
        self.endpoints: dict[str, Endpoint] = {self.client.id: self.client.receive}
        self.scheduler: Scheduler = Scheduler(
            self, seeds.stream(seed, "cost"), seeds.stream(seed, "gap")
        )
        self.sessions: list[Session] = []
        self.shares_folder = False
        self.clock_skew = 0.0
        self.same_pids = False
        self.is_portable = False  # set by a game; see `labs.node.hosts.portable`
        self.must_stay_up = False
        self.transcript: Transcript | None = None  # set by the runner if a log was requested
        self.states: StateLog | None = None  # set by the runner when it replays a run
        self.log_level: int | None = None  # the initial level of the nodes' `logging`
        self._starts = 0
        self._changed: list[asyncio.Future[None]] = []

    @property
    def routes_messages(self) -> bool:
        """Whether messages between nodes pass through `network`, as network faults require."""
        return self.host.faults

    async def until(
        self,
        condition: Callable[[], bool],
        within: float,
        what: str | Callable[[], str] = "the test's condition holds",
    ) -> None:
        """Wait until a condition holds.

        Args:
            condition: A predicate. It is evaluated whenever a node starts, exits or prints,
                and whenever `notify` is called.
            within: The time limit in seconds, or `math.inf` for none.
            what: The expected event, such as "a leader is elected", for the failure message.
                It may be a function that returns this text, which is called only if the wait fails.

        Raises:
            AssertionError: If the time limit is reached.
        """
        try:
            async with asyncio.timeout(None if within == math.inf else within):
                while not condition():
                    changed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
                    self._changed.append(changed)
                    await changed
        except TimeoutError:
            text = what if isinstance(what, str) else what()
            raise AssertionError(f"timed out after {within:g} s; expected: {text}") from None

    def notify(self) -> None:
        """Make every pending `until` evaluate its condition again."""
        changed, self._changed = self._changed, []
        for future in changed:
            if not future.done():
                future.set_result(None)

    def run(self, test: Coroutine[Any, Any, ResultT]) -> ResultT:
        """Run a test's coroutine to completion and return its result."""
        with self.trace.errors.in_use():
            return self.engine.run(test)

    def close(self) -> None:
        """Kill every node, drop all waiters and trace watchers, and release the host."""
        self._changed, self.trace.watchers = [], []
        try:
            for member in self.members.values():
                if member.running:
                    self.terminate(member, "exit", Reason.TEST_OVER)
        finally:
            self.host.close()

    # ---- Node lifecycle --------------------------------------------------------------------------

    async def _launch_and_wait(self, member: Member) -> None:
        self._launch(member)
        await self._wait_until_up(member)

    async def _wait_until_up(self, member: Member) -> None:
        """Wait until a node has finished starting, which includes reading its disk, or has exited."""
        if not (member.up or not member.running):
            limit = math.inf if self.engine.virtual else START_LIMIT
            await self.until(lambda: member.up or not member.running, limit)

    def _launch(self, member: Member) -> None:
        self._starts += 1
        incarnation = member.begin_incarnation(self.engine.now)
        path, peers = member.program.path, member.program.peers
        self.trace.add(self.engine.now, "start", member.id, detail=path, peers=peers)
        member.handle = self.host.spawn(
            self._start_frame(member),
            partial(self.scheduler.handle_report, member, incarnation),
            self.scheduler.disk_of(member),
        )
        if self.states is not None:
            self.states.begin_step(member, self.engine.now)
        member.handle.begin()
        self.notify()

    def _start_frame(self, member: Member) -> Start:
        program, log = member.program, self.states
        return Start(
            id=member.id,
            peers=program.peers,
            program=program.path,
            options=program.options,
            sessions=program.sessions,
            root=str(self.root),
            given=str(self.given),
            own=self.own,
            folder=str(self.folder),
            shares=self.shares_folder,
            seed=seeds.derive(self.seed, "node", member.id, member.starts),
            pid=FIRST_PID + (0 if self.same_pids else self._starts),
            life=member.starts,
            now=self.engine.now,
            origin=self.engine.origin + self.clock_skew * self._starts * self.engine.virtual,
            virtual=self.engine.virtual,
            output=OUTPUT if self.transcript is None else self.transcript.output_limit(),
            log_level=self.log_level,
            recorded=recorded_ids(member) if log and log.only in (None, member.id) else (),
            traced=log.traced if log else (),
            recorded_from=log.states.recorded_from if log else 0,
            portable_salt=(self._starts - 1) % 2 if self.is_portable else None,
        )

    def terminate(
        self,
        member: Member,
        kind: str,
        detail: str | Reason | FileAccess = "",
        code: int | None = None,
    ) -> None:
        """Kill a node's process if necessary, and record that it has ended.

        Args:
            member: The node. Nothing happens if it is already down.
            kind: The trace event, `"crash"` or `"exit"`.
            detail: The circumstances in words, a `Reason`, or the file operation that a crash prevents.
            code: The exit code, if the program exited by itself.
        """
        if member.handle is None:
            return
        handle, member.handle = member.handle, None
        member.state, member.inbox = State.DOWN, []
        self.invocations.lose(member)
        member.ended_at = self.engine.now
        self.trace.record(_end_event(self.engine.now, kind, member.id, detail, code))
        status = handle.end()
        member.disk.roll_back()
        member.disk.free_locks()
        if self.states is not None:
            self.states.end_incarnation(member, self.engine.now, is_exit=kind == "exit")
        member.exit_status = status if code is None else ExitStatus(code, None, status.output)
        if status.output:
            member.notes.append(Note(self.engine.now, "err", status.output))
            if self.transcript is not None:
                self.transcript.record(member.id, member.notes[-1:], self.engine.now)
        self.notify()


def _end_event(
    now: int, kind: str, node: str, why: str | Reason | FileAccess, code: int | None
) -> Event:
    if isinstance(why, Reason):
        return Event(now, kind, node, detail=why.value, reason=why)
    if isinstance(why, FileAccess):
        return Event(now, kind, node, detail=f"before {why.description}", access=why)
    return Event(now, kind, node, detail=why, exit_code=code)
