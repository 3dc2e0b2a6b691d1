"""The `Cluster`, through which a test starts nodes, sends requests and injects faults."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager
from typing import Any

from autograder.cluster import seeds
from autograder.cluster.context import Endpoint
from autograder.cluster.crash_points import FileRule
from autograder.cluster.errors import HarnessFault, NodeFault, Unsupported
from autograder.cluster.member import Member, Program
from autograder.cluster.replay import Loop
from autograder.cluster.sessions import Session, decode_result
from autograder.cluster.simulation import ResultT, Simulation
from autograder.cluster.trace import Answer, Event, Message, MethodCall
from labs.node.hosts.control import SessionSpec
from labs.node.messages import Request


class Cluster(Simulation):
    """The nodes, network and clock of one test run.

    A test is a coroutine function that receives a new cluster from the runner::

        async def test_restart(cluster: Cluster) -> None:
            server = await cluster.start("counter/server.py:Counter")
            await cluster.call(server, {"type": "add"})
            await cluster.restart(server)
            reply = await cluster.call(server, {"type": "read"})
            assert reply["count"] == 1, "the server lost an acknowledged write"

    Time is virtual by default, so `await asyncio.sleep(60)` takes no real time. Durations are in
    seconds unless stated otherwise.

    Attributes:
        network: The `Network`, which injects message loss, delays and partitions.
        history: The operations that the sessions from `clients` have invoked. Each one follows
            the operations that had returned when it began, even if the test did not wait in between.
        trace: The `Trace` of every message and fault so far.
        random: The seeded generator that the test must use for its random choices.
        seed: The seed of this run.
        members: Every node that has been started, by ID.
        sessions: Every client that has been started.
        folder: A temporary directory for this run.
        shares_folder: Whether nodes may write to `folder`. Set it before starting them.
        clock_skew: How far each newly started node's monotonic clock is ahead of the
            previous one's. It applies only in virtual time.
        same_pids: Whether newly started nodes all have one process ID, as separate machines may.
        must_stay_up: Whether the test fails when a node's program exits.
    """

    @property
    def now(self) -> float:
        """The number of seconds since the cluster started."""
        return self.engine.now / 1e6

    async def start(
        self, program: str, id: str | None = None, peers: tuple[str, ...] = (), **options: Any
    ) -> Member:
        """Start a node and wait until it is up.

        Args:
            program: The node's class, as in `"kv/server.py:KVServer"`.
            id: The node's ID. The default is the next of `n1`, `n2` and so on.
            peers: The IDs that the node sees in `Node.peers`.
            **options: Keyword arguments for the class's `__init__`.

        Returns:
            The new node.

        Raises:
            NodeFault: If the program cannot be loaded or fails as it starts.
            HarnessFault: If a node with this ID already exists.
        """
        name = id or f"n{self._count(clients=False) + 1}"
        return await self._add(name, Program(program, peers, options))

    async def clients(
        self, number: int, program: str, processes: int = 2, **options: Any
    ) -> list[Session]:
        """Start clients whose operations are recorded in `history`.

        Args:
            number: The number of clients. Their IDs are `c1`, `c2` and so on.
            program: The client class, as in `"kv/clerk.py:Clerk"`. Each client is created
                as `Class(node, **options)`.
            processes: The number of processes (`p1`, `p2`, ...) over which the clients are
                distributed round-robin. There is at most one process per client.
            **options: Keyword arguments for the class's `__init__`.

        Returns:
            One `Session` per client.
        """
        processes = min(processes, number)
        members, first = [], len(self.sessions) + 1
        for n in range(processes):
            ids = tuple(f"c{first + index}" for index in range(n, number, processes))
            share = SessionSpec(program, len(ids), options)
            name = f"p{self._count(clients=True) + 1}"
            members.append(await self._add(name, Program(sessions=share, clients=ids)))
        first = len(self.sessions) + 1
        for n in range(number):
            index, process = divmod(n, processes)
            session = Session(self, f"c{first + n}", members[process], index, program)
            self.sessions.append(session)
            self.trace.names[session.id] = session.program
        return self.sessions[first - 1 :]

    def set_label(self, who: Member | Session, name: str) -> None:
        """Set the label of a node or client in diagrams. The default is its class name."""
        self.trace.names[who.id] = name

    def note(self, kind: str, detail: str) -> None:
        """Record an event in the trace that concerns the whole cluster rather than one node."""
        self.trace.add(self.engine.now, kind, "", detail=detail)

    def injected(self, fault: str) -> None:
        """Record a fault that the test simulates itself, such as "the disk of n1 is full".

        A failure report lists it with the cluster's own recent faults.
        """
        self.trace.injected.append(Event(self.engine.now, "injected", "", detail=fault))

    def deliver_at(self, when: int, message: Message) -> None:
        """Deliver a message at the virtual time `when`, in microseconds, bypassing the network."""
        self.scheduler.deliver_at(when, message)

    def attach(self, id: str, endpoint: Endpoint) -> None:
        """Deliver messages addressed to `id` to `endpoint`, a function in the test's own process.

        The function can reply with `Network.send`. To fake a peer, `ScriptedPeer` is simpler.
        """
        self.endpoints[id] = endpoint

    def _count(self, clients: bool) -> int:
        """Count the client processes if `clients` is true, and otherwise the other nodes."""
        hosts_clients = [member.program.sessions is not None for member in self.members.values()]
        return hosts_clients.count(clients)

    async def _add(self, name: str, program: Program) -> Member:
        if name in self.members:
            raise HarnessFault(f"node {name} already exists; restart it instead")
        member = self.members[name] = Member(name, program)
        for part in program.parts:
            self.trace.errors.add_program(part, self.root)
        await self._launch_and_wait(member)
        return member

    async def restart(self, member: Member | None = None, *others: Member) -> None:
        """Restart nodes together and wait until they are up. Their disks keep their contents.

        A node that is still running is crashed first.
        """
        members = [] if member is None else [member, *others]
        await self.crash(*members)
        for node in members:
            self._launch(node)
        for node in members:
            await self._wait_until_up(node)

    async def crash(self, member: Member | None = None, *others: Member) -> None:
        """Kill nodes with SIGKILL.

        A node loses its memory and its unsent messages, but nothing that it wrote to disk.
        """
        for node in [] if member is None else [member, *others]:
            if node.running:
                self.terminate(node, "crash")

    async def lose_power(self, member: Member | None = None, *others: Member) -> None:
        """Kill nodes and discard a random part of the data that they have not synced to disk.

        `SimulatedDisk` describes which data survives.
        """
        members = [] if member is None else [member, *others]
        for node in members:
            if node.running:
                self.terminate(node, "crash", "in a power failure")
        for node in members:
            node.disk.lose_power(seeds.stream(self.seed, "power", node.id, node.starts))

    def crash_sending(
        self, member: Member, type: str | Callable[[Message], bool]
    ) -> asyncio.Future[Message]:
        """Crash a node immediately after it sends the next matching message.

        The message enters the network, but nothing that the node does afterward takes effect.

        Args:
            member: The node to crash.
            type: A message type, or a predicate that selects the message.

        Returns:
            A future that resolves to the message when the node crashes.
        """
        crashed: asyncio.Future[Message] = asyncio.get_running_loop().create_future()
        matches = type if callable(type) else lambda message: message.type == type

        def crash_on_match(event: Event) -> None:
            sent = event.message if event.kind == "send" and event.node == member.id else None
            if sent is not None and not crashed.done() and matches(sent):
                crashed.set_result(sent)
                self.terminate(member, "crash", f"right after sending {sent.type}")

        self.trace.watchers.append(crash_on_match)
        return crashed

    async def pause(self, member: Member) -> None:
        """Pause a node, as SIGSTOP does. Its messages and timers wait until `resume`."""
        if member.handle is not None and not member.paused:
            member.paused = True
            member.handle.pause()
            self.trace.add(self.engine.now, "pause", member.id)

    async def resume(self, member: Member) -> None:
        """Resume a paused node, as SIGCONT does."""
        if member.handle is None or not member.paused:
            return
        member.paused = False
        member.handle.go_on()
        self.trace.add(self.engine.now, "resume", member.id)
        deferred, member.deferred = member.deferred, None
        if deferred is not None:
            self.engine.at(self.engine.now, deferred)
        self.scheduler.wake(member)

    @asynccontextmanager
    async def one_step(self, member: Member, gap: int = 0) -> AsyncIterator[None]:
        """Pause a node during a block, and then deliver the input that has reached it in one step.

        This finds races between tasks. A real node reads its sockets in every turn of its event loop, so
        a message can be handled after a task has been spawned or woken, but before that task runs.
        The block must not wait for the node, and must leave its messages time to arrive.

        Args:
            member: The node.
            gap: The number of turns by which the last message or method call follows the other input
                and the timers that are due. Try each of `GAPS`.
        """
        await self.pause(member)
        yield
        member.gap = gap if member.has_work else None
        await self.resume(member)

    def slow(self, member: Member, seconds: float) -> None:
        """Delay each of a node's steps by up to `seconds`, as on a busy machine. Pass 0 to stop."""
        member.slowness = seconds
        self.trace.add(self.engine.now, "slow", member.id, detail=f"up to {seconds:g} s per step")

    def jump_wall_clock(self, member: Member, seconds: float) -> None:
        """Move a node's wall clock (`time.time()`) by `seconds`, which may be negative.

        The node's monotonic clock and its timers are unaffected.
        """
        member.jump += int(seconds * 1e6)
        self.trace.add(self.engine.now, "jump", member.id, detail=f"{seconds:+g} s")

    def memory(self, member: Member) -> int:
        """Return a node's memory usage in bytes, excluding mapped files such as Python itself.

        On Linux this counts anonymous and swapped pages, so that other processes cannot affect the
        result. The unique set size would depend on which processes share a page at that moment.

        Raises:
            Unsupported: If the node has no process of its own, or the system denies access.
            NodeFault: If its process has died.
        """
        if member.handle is None or member.handle.pid is None:
            raise Unsupported("measuring a node's memory requires --host process")
        import psutil  # unavailable in a browser

        try:
            process = psutil.Process(member.handle.pid)
            if not psutil.LINUX:
                return int(process.memory_full_info().uss)
            if regions := process.memory_maps():  # a dying process has none
                return sum(region.anonymous + region.swap for region in regions)
        except psutil.AccessDenied:  # as on macOS, or for a dead process
            if not psutil.LINUX or psutil.Process(member.handle.pid).memory_info().vms:
                raise Unsupported(
                    "on this system, only root can measure a process's memory"
                ) from None
        except psutil.NoSuchProcess:
            pass
        member.handle.note_death()
        raise NodeFault(member.id, "its process died before its memory was measured")

    async def call(
        self, dest: str | Member, body: Request[Any] | dict[str, Any], timeout: float = 5.0
    ) -> Any:
        """Send a request from the test's own client, whose ID is `test`, and wait for the reply.

        The request and the reply pass through the network, so its faults apply. The request is not
        retried.

        Args:
            dest: The node, or its ID.
            body: The request, as a message such as `Echo("hi")`, or in wire format, such as
                `{"type": "echo", "echo": "hi"}`.
            timeout: The number of seconds to wait.

        Returns:
            The body of the reply, as a dictionary.

        Raises:
            CallTimeout: If no reply arrives in time.
            RPCError: If the node replies with an error.
        """
        return await self.client.call(id_of(dest), body, timeout)

    async def ask(
        self, member: Member, name: str, *args: Any, type: type[ResultT] | Any = Any
    ) -> Any:
        """Call an async method of a node directly, bypassing the network and its faults.

        The call is not recorded in `history`.

        Args:
            member: The node.
            name: The name of the method.
            *args: The method's arguments, which must be serializable as JSON.
            type: The expected type of the result.

        Returns:
            The method's result.

        Raises:
            RPCError: If the method raises one.
            SessionLost: If the node is down, or crashes before the method returns.
            NodeFault: If the result is not of the expected type.
        """
        call, answer, now = MethodCall(name, args), Answer(), self.engine.now
        self.trace.record(Event(now, "ask", member.id, detail=str(call), call=call, answer=answer))
        value, returned = await self.invocations.ask(member, name, args)
        result = decode_result(member.id, name, value, type, returned.type_name)
        if isinstance(result, tuple):
            answer.values, answer.position = result, len(self.trace.events)
        return result

    async def ended(self, member: Member, within: float) -> None:
        """Wait until a node has exited or crashed.

        Raises:
            AssertionError: If it is still running after `within` seconds.
        """
        await self.until(lambda: not member.running, within, f"{member.id} exits")

    def rounds(self, number: int) -> Iterator[int]:
        """Iterate like `range(number)`, but allow a minimized run to skip any or all rounds.

        A correct program must pass the test whichever rounds are skipped. See `count_rounds`.
        """
        loop = self.loop()
        return (index for index in range(number) if loop.next())

    def loop(self) -> Loop:
        """Return a `Loop` whose `next()` tells the test whether to run or skip each iteration.

        As with `rounds`, a minimized run may skip iterations. Use this if their number is not known.
        """
        return Loop(None) if self.replay is None else self.replay.loop()

    def count_rounds(self) -> None:
        """Declare that the following checks are valid only if no iteration of `rounds` was skipped.

        If one of them fails, the minimized run keeps every iteration.
        """
        if self.replay is not None:
            self.replay.counted = True

    def allow(self, seconds: float) -> None:
        """Raise this run's limit on virtual time to `seconds`. The limit is never lowered."""
        self.engine.allow(seconds)

    def on_file(self, rule: FileRule) -> None:
        """Install a rule that decides, before each file operation, whether the node crashes.

        The rule receives a `FileAccess` for each operation in the shared directory or on a node's
        disk, and returns `GO`, `DIE` or `tear(size)`. The thread and command hosts never call the rule.
        """
        self.scheduler.file_rules.append(rule)


def id_of(node: str | Member) -> str:
    """Return the ID of a node that is given as a `Member` or as an ID."""
    return node if isinstance(node, str) else node.id
