"""Running a workload on a cluster.

A run starts the nodes and services, generates operations while the nemesis injects faults, lets
the cluster recover, and ends with the workload's final reads.
"""

from __future__ import annotations

import asyncio
import traceback
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from random import Random
from typing import Any

from autograder.base.verdict import Verdict
from autograder.checkers.finding import Judgement
from autograder.checkers.history import Operation, no_answer
from autograder.cluster import Cluster, seeds
from autograder.cluster.errors import ClusterError, HarnessFault
from autograder.cluster.member import Member
from autograder.cluster.runner.violation import Violation
from autograder.maelstrom import net_stats
from autograder.maelstrom.compatibility import decode_message
from autograder.maelstrom.latency import latency
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.nemesis import Fault, FaultPeriod, Targets, run_nemesis
from autograder.maelstrom.services import Services
from autograder.maelstrom.validation import MessageValidator
from autograder.maelstrom.workload import Client, ClientNames, Workload

Scenario = Callable[[], Coroutine[Any, Any, None]]  # runs concurrently with the load


@dataclass
class Run:
    """The state and results of a workload on a cluster.

    Attributes:
        fault_counts: The number of times that each kind of fault was injected.
        fault_periods: The periods during which faults were active.
        quiet: The end of the recovery time, in microseconds. Later operations are final reads.
        loads: The number of loads completed so far.
        foreign: Whether messages are checked leniently, for programs written for Maelstrom itself.
    """

    cluster: Cluster
    workload: Workload
    load: Load
    nodes: list[Member]
    services: Services
    names: ClientNames
    validator: MessageValidator
    fault_counts: dict[str, int] = field(default_factory=dict)
    fault_periods: list[FaultPeriod] = field(default_factory=list)
    quiet: int = 0
    loads: int = 0
    foreign: bool = False

    @property
    def operations(self) -> list[Operation]:
        """The operations of this run's clients."""
        own = set(self.names.given)
        return [operation for operation in self.cluster.history if operation.client in own]

    def judge(self) -> Judgement:
        """Run the workload's checker on the history."""
        return self.workload.judge(self.cluster.history, self.quiet)

    def check(self) -> dict[str, Any]:
        """Check the history, and return the statistics of the workload and the network.

        Raises:
            Violation: If the history violates the workload's guarantees.
            HarnessFault: If the checker is undecided, or a requested fault was never injected.
        """
        finding, figures = self.judge()
        if finding.verdict is Verdict.FAIL:
            raise Violation(finding.sentence, finding.evidence, finding.cycle)
        if finding.verdict is Verdict.UNKNOWN:
            raise HarnessFault(finding.sentence)
        if never := [name for name, times in self.fault_counts.items() if not times]:
            raise HarnessFault(f"these faults were never injected: {', '.join(never)}")
        return {**figures, "net": self.net()}

    def check_all_succeeded(self) -> None:
        """Raise `Violation` if any operation failed or got no reply."""
        for op in self.operations:
            if op.returned is None or op.error is not None:
                request = f"{op.client}'s {op} (sent at {op.invoked / 1e6:.3f} s)"
                raise Violation(
                    f"{op.node} {no_answer(op, request)}; expected every request to succeed", [op]
                )

    def net(self) -> dict[str, dict[str, Any]]:
        """Return the run's message counts."""
        return net_stats.count_messages(self.cluster.trace, len(self.operations))

    def available(self) -> float:
        """Return the fraction of operations that succeeded."""
        operations = self.operations
        succeeded = sum(op.returned is not None and op.error is None for op in operations)
        return succeeded / len(operations) if operations else 1.0


async def _do_nothing() -> None:
    pass


async def drive(
    cluster: Cluster,
    workload: Workload,
    program: str,
    load: Load,
    faults: Sequence[Fault] = (),
    meanwhile: Scenario = _do_nothing,
    **options: Any,
) -> Run:
    """Start the services and the nodes, run a workload under faults, and perform the final reads.

    Args:
        cluster: The test's cluster.
        workload: A new workload, such as `Broadcast()`.
        program: The nodes' class, as in `"gossip/echo.py:EchoNode"`.
        load: The number of nodes, and the rate and duration of the operations.
        faults: The faults to inject repeatedly during the load, such as `[FAULTS["kill"]]`.
        meanwhile: A coroutine function that runs concurrently with the load, for scripted faults.
        **options: Keyword arguments for the class's `__init__`.

    Returns:
        The finished run. Call its `check` method to check the history.
    """
    run = await set_up(cluster, workload, program, load, **options)
    await run_load(run, faults, meanwhile)
    return run


async def set_up(
    cluster: Cluster,
    workload: Workload,
    program: str,
    load: Load,
    *,
    foreign: bool = False,
    **options: Any,
) -> Run:
    """Start the services, and then the nodes, which may call a service while they start."""
    names = ClientNames()
    services, validator = Services(cluster, foreign), MessageValidator(cluster, names, foreign)
    run = Run(cluster, workload, load, [], services, names, validator, foreign=foreign)
    cluster.network.validate = run.validator.validate
    cluster.network.may_forward = names.asked.__contains__
    if foreign:
        cluster.network.decode = decode_message
        cluster.network.may_forward = lambda src: src in names.asked or src in load.node_names
    cluster.must_stay_up = True
    starts = (cluster.start(program, name, load.node_names, **options) for name in load.node_names)
    run.nodes = await asyncio.gather(*starts)
    return run


async def run_load(
    run: Run, faults: Sequence[Fault] = (), meanwhile: Scenario = _do_nothing
) -> None:
    """Run the load under the given faults, wait for recovery, and perform the final reads.

    The recovery time begins when both the load and `meanwhile` have finished.
    """
    cluster, workload, load = run.cluster, run.workload, run.load
    run.validator.allow(load.rate * load.time_limit, load.nodes)
    with ExitStack() as stack:
        if load.latency:
            stack.enter_context(cluster.network.rule(latency(load.latency, load.latency_dist)))
        clients = [new_client(run, number) for number in range(load.clients)]
        extra = [new_client(run, number) for number in range(len(clients), load.nodes)]
        await workload.prepare([*clients, *extra][: load.nodes], load)
        targets = Targets(cluster, run.nodes, run.services, run.fault_counts, run.fault_periods)
        async with run_nemesis(targets, faults, load.interval):
            await asyncio.gather(Generator(run, clients).offer(), meanwhile())
        await asyncio.sleep(load.calm)
        run.quiet = cluster.engine.now
        run.loads += 1
        await _run_final_operations(run, clients)


def new_client(run: Run, number: int) -> Client:
    """Create a client that sends its requests to node `number`, modulo the number of nodes."""
    node = run.nodes[number % len(run.nodes)]
    return Client(run.cluster, run.names, node.id, run.load.timeout, run.foreign)


class Generator:
    """A scheduler that hands operations to idle clients at the load's rate."""

    def __init__(self, run: Run, clients: Sequence[Client]) -> None:
        self._run = run
        self._random = seeds.stream(run.cluster.seed, "load", *([run.loads] if run.loads else []))
        self._free = list(clients)
        self._freed = asyncio.Event()
        self._loop = run.cluster.loop()

    async def offer(self) -> None:
        """Generate operations until the time limit, and wait for all of them to finish."""
        cluster, end = self._run.cluster, self._run.cluster.now + self._run.load.time_limit
        pending: set[asyncio.Task[None]] = set()
        if not self._run.load.rate:
            await asyncio.sleep(self._run.load.time_limit)
            return
        for when in _start_times(self._random, self._run.load.rate, cluster.now, end):
            await asyncio.sleep(max(0.0, when - cluster.now))
            while not self._free:
                self._freed.clear()
                await self._freed.wait()
            if cluster.now >= end:
                break
            free = self._free.pop(self._random.randrange(len(self._free)))
            task = asyncio.ensure_future(self._do(free))
            pending.add(task)
            task.add_done_callback(pending.discard)
        await asyncio.gather(*pending)

    async def _do(self, client: Client) -> None:
        try:
            workload = self._run.workload
            request = workload.next(client, self._random)
            if self._loop.next():
                await client.do(workload, request)
        except Exception as error:  # nothing awaits this task, so fail the run directly
            self._run.cluster.engine.fail(
                error if isinstance(error, ClusterError) else _internal_error()
            )
        finally:
            self._free.append(client)
            self._freed.set()


def _internal_error() -> HarnessFault:
    """Wrap the exception being handled as an internal error."""
    return HarnessFault(traceback.format_exc())


def _start_times(random: Random, rate: float, begin: float, end: float) -> Iterator[float]:
    """Yield random start times for operations, `rate` per second on average."""
    when = begin
    while (when := when + random.uniform(0, 2 / rate)) < end:
        yield when


async def _run_final_operations(run: Run, clients: Sequence[Client]) -> None:
    async def ask(client: Client) -> None:
        for request in run.workload.last(client):
            await client.do(run.workload, request)

    await asyncio.gather(*map(ask, clients))
