"""Running one workload outside of a test suite, for `autograder gossip test`."""

from __future__ import annotations

import asyncio
import traceback
from collections.abc import Callable
from dataclasses import dataclass, field

from autograder.base.catalog import GIVEN
from autograder.base.verdict import Verdict
from autograder.checkers.finding import Finding, Judgement
from autograder.checkers.history import Operation
from autograder.cluster import Cluster
from autograder.cluster.errors import HarnessFault, NodeFault, Unfinished, Unsupported
from autograder.cluster.hosts.command import CannotStart, InitTimeout, OutputLimit
from autograder.cluster.runner.cpu_affinity import CpuReservation
from autograder.cluster.runner.ending import (
    INTERNAL_ERROR,
    Ending,
    failure_message,
    with_output,
)
from autograder.cluster.runner.machine_trouble import describe_trouble, voiding_cause
from autograder.cluster.runner.runs import Runner, trouble_of
from autograder.cluster.runner.settings import Settings
from autograder.cluster.sandbox import scratch_directory
from autograder.maelstrom.driver import Run, run_load, set_up
from autograder.maelstrom.nemesis import FAULTS
from autograder.maelstrom.options import WITHOUT_FINAL_READS, RunConfig
from autograder.maelstrom.overload import Monitor
from labs.node.errors import CallTimeout, NodeError

_STARTUP_ALLOWANCE = 60.0  # seconds for the nodes to start
_COMPLETION_ALLOWANCE = 120.0  # seconds for late operations
_MAX_EVENTS = 1 << 40  # effectively unlimited, because the time limit bounds a run
NEVER = 1 << 62  # as the end of the recovery time, it means that no read is a final read
STARVED = 2.5  # seconds without a processor that excuse a slow start

Watch = Callable[[Cluster], None]


@dataclass
class Trial:
    """The record of one run of a workload.

    Attributes:
        ending: A pass if the nodes ran to the end, or else the error that stopped them.
        judgement: The checker's result on the history.
        run: The workload's state, or None if the nodes did not start.
        timed_out: Whether `ending` is a missed deadline.
        only_final_reads: Whether the checker failed only because of the final reads.
        monitor: The monitor of overload, in real time only.
    """

    config: RunConfig
    ending: Ending
    judgement: Judgement = field(default_factory=lambda: Judgement(Finding(Verdict.PASS)))
    run: Run | None = None
    cluster: Cluster | None = None
    sandbox: str = ""
    interrupted: bool = False
    timed_out: bool = False
    only_final_reads: bool = False
    monitor: Monitor | None = None

    @property
    def evidence(self) -> tuple[Operation, ...]:
        """The operations that demonstrate the violation."""
        return self.ending.evidence or self.judgement.finding.evidence


def _runner_settings(config: RunConfig) -> Settings:
    load, program = config.load, config.program
    limit = load.time_limit + load.calm + load.timeout + _STARTUP_ALLOWANCE + _COMPLETION_ALLOWANCE
    return Settings(
        program.root, GIVEN, program.host, program.clock, limit=limit, events=_MAX_EVENTS
    )


def run_workload(config: RunConfig, watch: Watch | None = None) -> Trial:
    """Run a workload until it ends or Ctrl-C is pressed.

    `watch` is called with the cluster every 0.1 s of cluster time, and once more at the end.
    """
    trial = Trial(config, Ending(Verdict.PASS))
    cpu = CpuReservation()
    runner = Runner(_runner_settings(config), cpu.number)
    try:
        with scratch_directory(runner.folder()) as directory:
            cluster = trial.cluster = runner.cluster(config.seed, directory)
            try:
                trial.ending = _unless_disturbed(_run_to_end(trial, cluster, watch), cluster)
            except KeyboardInterrupt:
                trial.interrupted = True
            finally:
                cluster.close()
        if watch is not None:
            watch(cluster)
        trial.sandbox = runner.sandbox()
    finally:
        runner.close()
        cpu.close()
    if trial.run is not None:
        trial.judgement = _check_history(trial, trial.run)
    return trial


def _unless_disturbed(ending: Ending, cluster: Cluster) -> Ending:
    """Leave a run undecided if the machine's trouble, such as a lack of memory, may have stopped it."""
    if ending.verdict is Verdict.PASS:
        return ending
    trouble = trouble_of(cluster.host, ending)
    cause = voiding_cause(trouble, has_passed=False, is_own=trouble.may_be_own)
    return Ending(Verdict.UNKNOWN, describe_trouble(cause)) if cause else ending


def _run_to_end(trial: Trial, cluster: Cluster, watch: Watch | None) -> Ending:
    """Run the workload. An exception counts against the program only if the program caused it."""
    try:
        cluster.run(_run_test(trial, cluster, watch))
    except Unsupported:
        raise
    except CannotStart as error:
        return Ending(Verdict.UNKNOWN, str(error))
    except (NodeFault, Unfinished, NodeError) as error:
        message = failure_message(error)
        if isinstance(error, OutputLimit) or (trial.run and trial.run.validator.exhausted):
            return Ending(Verdict.UNKNOWN, f"{message}: lower --rate or --time-limit")
        if isinstance(error, InitTimeout) and error.starved >= STARVED:
            waited = f"it waited {error.starved:.1f} s for a processor"
            return Ending(
                Verdict.UNKNOWN, f"{error.node} did not answer init in time, but {waited}"
            )
        trial.timed_out = isinstance(error, InitTimeout | Unfinished | CallTimeout)
        if isinstance(error, NodeFault):
            message = f"{error}\n{error.traceback}".rstrip()
        hint = "read node-logs/ in the directory of --out"
        return Ending(Verdict.FAIL, with_output(cluster, message, hint))
    except Exception:
        return Ending(Verdict.UNKNOWN, INTERNAL_ERROR + traceback.format_exc())
    return Ending(Verdict.PASS)


async def _run_test(trial: Trial, cluster: Cluster, watch: Watch | None) -> None:
    config = trial.config
    program = config.program
    tasks = (
        [asyncio.ensure_future(_watch_periodically(cluster, watch))] if watch is not None else []
    )
    if program.clock == "wall":
        trial.monitor = Monitor(cluster, config.load)
        tasks.append(asyncio.ensure_future(trial.monitor.watch()))
    try:
        workload = config.make()
        trial.run = await set_up(
            cluster, workload, program.name, config.load, foreign=program.foreign
        )
        await run_load(trial.run, [FAULTS[name] for name in config.faults])
    finally:
        for task in tasks:
            task.cancel()


async def _watch_periodically(cluster: Cluster, watch: Watch) -> None:
    while True:
        await asyncio.sleep(0.1)
        watch(cluster)


def _check_history(trial: Trial, run: Run) -> Judgement:
    """Run the checker. Its exceptions are ignored if the run already failed or was interrupted."""
    if run.quiet == 0:  # the run ended before the final reads
        run.quiet = run.cluster.engine.now + 1
    try:
        return _prefer_safety(trial, run, run.judge())
    except Exception as error:
        if trial.ending.verdict is Verdict.FAIL or trial.interrupted:
            return Judgement(Finding(Verdict.PASS))
        raise HarnessFault(
            f"the {trial.config.workload} history could not be checked: {error!r}"
        ) from None


def _prefer_safety(trial: Trial, run: Run, judgement: Judgement) -> Judgement:
    """Check a failed history again without its final reads, and prefer any violation that remains.

    For example, a counter whose last read is stale may only need more time to converge. One that
    returned a sum that never existed is wrong, however long it runs.
    """
    has_final_reads = trial.config.workload not in WITHOUT_FINAL_READS
    if judgement.finding.verdict is not Verdict.FAIL or not has_final_reads:
        return judgement
    safety = run.workload.judge(run.cluster.history, NEVER).finding
    if safety.verdict is Verdict.FAIL:
        return judgement._replace(finding=safety)
    trial.only_final_reads = True
    return judgement
