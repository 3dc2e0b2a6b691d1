"""A MapReduce job under test: its inputs, its nodes and the checks of its output."""

from __future__ import annotations

import asyncio
import math
import os
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from random import Random
from typing import Any

from autograder.base.wording import join_names
from autograder.cluster.trace import Reason
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.checks.atomic_files import OutputWatcher
from autograder.suites.mapreduce.checks.claims import Claims
from autograder.suites.mapreduce.checks.invariants import Invariants
from autograder.suites.mapreduce.checks.livelocks import LivelockWatcher
from autograder.suites.mapreduce.checks.output import (
    WrongOutput,
    check_contents,
    check_names,
    check_outputs_exist,
    check_sorted,
    invalid_names,
    missing_outputs,
)
from autograder.suites.mapreduce.explanations.causes import find_cause
from autograder.suites.mapreduce.harness.inputs import Pair, count_words, word_pairs
from autograder.suites.mapreduce.harness.observations import (
    Observations,
    Snapshots,
    exit_time,
    file_changes,
)
from autograder.suites.mapreduce.harness.workers import (
    GIVE_UP_LIMIT,
    HANDOVER,
    REASSIGN_LIMIT,
    Workers,
)
from autograder.testkit import (
    Cluster,
    Event,
    Member,
    Message,
    NodeFault,
    Requirement,
    rules,
    verify_at_end,
)

COORDINATOR = "mapreduce/coordinator.py:Coordinator"
END_LIMIT = 30.0  # seconds for the coordinator to exit after the job is complete
_RECOVERY_TIME = 90.0  # seconds for the rest of a job, once the network has healed
_SETTLING_TIME = 20.0  # seconds for late workers to finish their tasks and exit
_POLL_INTERVAL = 0.05  # seconds


class Job(Workers):
    """One job on a cluster.

    Args:
        cluster: The cluster that runs the job.
        files: The inputs by file name. They are written to the shared directory.
        n_reduce: The number of reduce tasks.
        app: The application (see `make_app`), or None for a word count that logs its calls.
        folder: The shared directory, relative to that of the cluster.
        lenient: Whether to accept unsorted output, stray `mr-` names and missing empty output files.
            A lenient job also extends its default time limit of 60 s by 15 s per task.
    """

    def __init__(
        self,
        cluster: Cluster,
        files: Mapping[str, str | bytes],
        n_reduce: int = 3,
        app: dict[str, Any] | None = None,
        folder: str = ".",
        *,
        lenient: bool = False,
    ) -> None:
        super().__init__(cluster, cluster.folder / folder, app)
        self.files = files
        self.inputs = list(files)  # the names that the coordinator receives
        self.n_reduce = n_reduce
        self._lenient = lenient
        self.may_stall = False  # whether a lack of progress is no failure
        if lenient:
            self.time_limit += (len(files) + n_reduce) * REASSIGN_LIMIT
        self.pairs: list[list[Pair]] = []  # emitted by `app` for each input; only for diagnoses
        cluster.shares_folder = True
        cluster.trace.faults_since = cluster.engine.now  # earlier faults hit another job
        self.watch = OutputWatcher(cluster, self.folder, n_reduce)
        self.done_at = math.inf  # when all output files were first seen
        self.expected: Mapping[str, str] | None = None  # None stands for the word counts
        self._snapshots = Snapshots(cluster.folder, self.folder, n_reduce)
        self.invariants = Invariants(self, len(files), n_reduce, self.is_complete)
        self._claims = Claims(self, self._snapshots, self.is_complete, self.observations)
        self._livelocks = LivelockWatcher(self, n_reduce, self.is_complete, self.observations)
        self.folder.mkdir(exist_ok=True)
        for name, content in files.items():
            path = self.folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content.encode() if isinstance(content, str) else content)

    async def start(self, workers: int, wild: float = 0.0, **naps: float) -> None:
        """Start the coordinator and some workers.

        Args:
            workers: The number of workers.
            wild: The maximum extra sleep in seconds, which is added to a third of the calls at random.
            **naps: The seconds that every call of a kind sleeps, as in `map=1`.
        """
        self.coordinator = await self.cluster.start(
            COORDINATOR,
            self._name("coordinator", 1 if self.is_numbered else None),
            files=self.inputs,
            n_reduce=self.n_reduce,
        )
        if number := self.coordinator.id.removeprefix("coordinator"):
            meaning = (
                f"the coordinator of this test's job {number}, begun at {self.cluster.now:.1f} s"
            )
            self.cluster.trace.glossary[self.coordinator.id] = meaning
        self._ids.add(self.coordinator.id)
        self.cluster.trace.watchers.append(self._observe)
        verify_at_end(self.cluster, self.close, is_audit=False)
        self.cluster.trace.diagnoses.append(self._find_cause)
        for _ in range(workers):
            await self.add_worker(wild, **naps)

    def _observe(self, event: Event) -> None:
        if event.node in self._ids:
            self._snapshots(event)
            self.invariants(event)
            if self.is_audited:
                self._claims(event)
            if not self.may_stall:
                self._livelocks(event)

    async def close(self) -> None:
        """Let late workers finish, check the files once more, and stop the remaining nodes."""
        trace = self.cluster.trace
        if self._observe not in trace.watchers:
            return
        if self.cluster.engine.virtual:
            await self.wait_until(self.is_settled, _SETTLING_TIME)
        # This job may not be the test's last one. If a check fails, its diagnosis stays in place.
        diagnoses = trace.diagnoses
        trace.diagnoses = [lambda error: find_cause(self.observations(), error)]
        if self.done_at < math.inf:
            self._check_contents()
        if (
            self.has_faults()
        ):  # students make their files atomic in the step that introduces crashes
            self.invariants.check_files()
        trace.diagnoses = diagnoses
        trace.watchers.remove(self._observe)
        for member in self.running():
            self.cluster.terminate(member, "exit", Reason.TEST_OVER)

    def is_settled(self) -> bool:
        """Return whether every worker has exited, is paused, or only polls a completed job."""
        return all(worker.id in self._livelocks.undismissed for worker in self.active_workers())

    def is_idling(self) -> bool:
        """Return whether the job is settled although workers are left, whose polling costs CPU time."""
        return bool(self.active_workers()) and self.is_settled()

    def observations(self) -> Observations:
        """Return the observations of this job so far."""
        is_word_count = self.app is None and self.inputs == list(self.files)
        pairs = word_pairs(self.files) if is_word_count else self.pairs
        return Observations(self, self.inputs, self.files, self.n_reduce, self._snapshots, pairs)

    def _find_cause(self, error: Exception) -> Exception | None:
        """Diagnose an error of this job. A test's checks concern the job that it started last."""
        members = self.cluster.members
        if isinstance(error, NodeFault):
            is_own = members.get(error.node) in (self.coordinator, *self.workers)
        else:
            coordinators = [m for m in members.values() if m.program.path == COORDINATOR]
            is_own = coordinators[-1] is self.coordinator
        return find_cause(self.observations(), error) if is_own else None

    async def start_overlapping(self, kind: str) -> None:
        """Start three workers so that one task completes twice while another is still running.

        `kind` is "map" or "reduce". The first worker's task takes eleven seconds, so it is
        reassigned after ten.
        """
        await self.start(1, **{f"first_{kind}": 11})
        await self.begun(kind)
        await asyncio.sleep(4)
        await self.begun_on(await self.add_worker(**{f"first_{kind}": 9.5}))
        await asyncio.sleep(5)
        await self.add_worker()

    def lose_final_messages(self, seconds: float) -> rules.Rule:
        """Return a rule that drops the coordinator's messages for `seconds` after the last output.

        Workers may spend that time on their last reports. The first message of each type to each
        worker is therefore dropped even if it is later, so that the first notification is always lost.
        """
        dropped: set[tuple[str, str]] = set()

        def rule(message: Message, random: Random) -> Sequence[float]:
            if message.src != self.coordinator.id or self.missing():
                return rules.PASS
            is_first = (message.dest, message.type) not in dropped
            dropped.add((message.dest, message.type))
            return (
                rules.LOST if is_first or self.cluster.now < self.done_at + seconds else rules.PASS
            )

        what = f"for {seconds:g} s after the last output, the coordinator's messages are lost"
        return rules.described(what, rule)

    @asynccontextmanager
    async def watched(self) -> AsyncIterator[None]:
        """Watch the output files, and raise `AssertionError` on exit if one of them ever changed."""
        polling = asyncio.ensure_future(self.watch.poll())
        try:
            yield
        finally:
            polling.cancel()
        self.watch.check()

    async def kill_at_random(self, seconds: float, workers: int, wild: float) -> None:
        """Kill workers at random times for `seconds`, replacing each one a second later."""
        choose, end = self.cluster.random, self.cluster.now + seconds
        while self.cluster.now < end and self.missing():
            await asyncio.sleep(choose.uniform(0.2, 3.0))
            await self.cluster.crash(choose.choice(self.workers))
            await asyncio.sleep(1.0)
            await self.replenish(workers, wild)

    def words(self) -> list[str]:
        """Return the distinct words of the inputs, sorted."""
        return sorted(count_words(self.files))

    def missing(self) -> list[str]:
        """Return the names of the output files that do not exist yet."""
        missing = missing_outputs(self.folder, self.n_reduce)
        if not missing:
            self.done_at = min(self.done_at, self.cluster.now)
        return missing

    def leftovers(self) -> list[str]:
        """Return the names of the files that are not inputs and do not begin with `mr-`."""
        inputs = {self.folder / name for name in self.files}
        found = (path for path in self.folder.rglob("*") if path.is_file() and path not in inputs)
        return sorted(path.name for path in found if not path.name.startswith("mr-"))

    def running(self) -> list[Member]:
        """Return the nodes that have not exited."""
        return [member for member in (self.coordinator, *self.workers) if member.running]

    async def poll_until(self, condition: Callable[[], bool], within: float) -> bool:
        """Return whether `condition` becomes true within the time limit and before all nodes exit."""
        end = self.cluster.now + within
        while not condition():
            if self.cluster.now >= end or not self.running():
                return condition()
            await asyncio.sleep(_POLL_INTERVAL)
        return True

    async def done(self, within: float | None = None) -> None:
        """Wait until all output files exist, by default for up to the job's time limit."""
        within = self.time_limit if within is None else within
        last = str(self.folder / f"mr-out-{self.n_reduce - 1}")  # spares most polls the other files
        await self.poll_until(lambda: os.access(last, os.F_OK) and not self.missing(), within)
        self.check_done(within)
        if not self._lenient:
            self.check_empty_outputs()

    def check_done(self, within: float) -> None:
        """Raise `AssertionError` if the output is incomplete after a wait of up to `within` seconds."""
        if not self.is_complete():
            when = f"within {within:g} s" if self.running() else "before all nodes had stopped"
            raise self.progress_requirement().broken(
                f"{join_names(self.missing())} did not appear {when}",
                involved=(self.coordinator.id,),
            )
        self.done_at = min(self.done_at, self.cluster.now)

    def progress_requirement(self, usual: Requirement | None = None) -> Requirement:
        """Return the requirement that a stall breaks. No job can finish once its nodes have left."""
        if exit_time(self.coordinator) < math.inf and not self.is_complete():
            run = self.observations()
            if run.steps and not run.unreported("reduce"):
                return req.WRITES_FILES if self._expected_output() else req.EMPTY_OUTPUTS
            return req.STAYS if run.steps or self._expected_output() else req.EMPTY_OUTPUTS
        return self.invariants.broken_by_exits() or super().progress_requirement(usual)

    def is_complete(self) -> bool:
        """Return whether all output files exist, or some exist and contain the whole output."""
        if not (missing := self.missing()):
            return True
        try:
            check_contents(self.folder, self.n_reduce, self._expected_output())
        except WrongOutput:
            return False
        return len(missing) < self.n_reduce

    def _expected_output(self) -> Mapping[str, str]:
        return count_words(self.files) if self.expected is None else self.expected

    async def finish(
        self, expected: Mapping[str, str] | None = None, within: float | None = None
    ) -> None:
        """Wait for the job to complete, and check its output as `check` does."""
        self.expected = expected
        await self.done(within)
        await self.wait_until(lambda: not self.coordinator.running or self.is_idling(), END_LIMIT)
        self.check(expected)

    async def finish_under_random_faults(self, within: float) -> None:
        """Wait as `finish` does, but heal the network before bad luck can fail a correct program.

        Random faults can hit any number of attempts in a row. They can therefore use up any time limit,
        or make every worker give up after 15 s, in which case a new worker finishes the job.
        """

        async def replace_workers() -> None:
            gone = await self.poll_until(lambda: all(map(_may_have_given_up, self.workers)), within)
            if gone and self.missing():
                self.cluster.network.heal()
                await self.add_worker()

        loop = asyncio.get_running_loop()
        healing = loop.call_later(within - _RECOVERY_TIME, self.cluster.network.heal)
        replacing = loop.create_task(replace_workers())
        try:
            await self.finish(within=within + max(0, self.time_limit - _RECOVERY_TIME))
        finally:
            healing.cancel()
            replacing.cancel()

    def check(self, expected: Mapping[str, str] | None = None) -> None:
        """Raise `AssertionError` unless the output matches `expected`, by default the word counts.

        Every output file must exist and be sorted, and every `mr-` name must belong to a task.
        """
        self.expected = expected
        self._check_contents()
        if not self._lenient:
            self.check_empty_outputs()
            self.check_names()
            check_sorted(self.folder, self.n_reduce)

    def _check_contents(self) -> None:
        if not self.is_complete():
            check_outputs_exist(self.folder, self.n_reduce)
        check_contents(self.folder, self.n_reduce, self._expected_output())

    def check_empty_outputs(self) -> None:
        """Raise `AssertionError` if a finished job lacks the file of a reduce task without keys."""
        check_outputs_exist(self.folder, self.n_reduce, req.EMPTY_OUTPUTS)

    def check_names(self) -> None:
        """Raise `AssertionError` unless every name that begins with `mr-` belongs to a task."""
        check_names(self.folder, len(self.inputs), self.n_reduce)

    def check_temporary_names(self) -> None:
        """Raise `AssertionError` if a killed worker's unfinished file has a name beginning with `mr-`."""
        invalid = invalid_names(self.folder, len(self.inputs), self.n_reduce)
        changes = [
            change for change in file_changes(self.cluster.trace.events) if not change.is_final
        ]
        killed = {w.id for w in self.workers if not w.running and exit_time(w) == math.inf}
        for change in changes:
            if change.node in killed and change.path.name in invalid:
                raise req.TEMPORARY_NAMES.broken(
                    f"{change.node} was killed and left the file {change.path.name!a} behind; "
                    "expected a temporary name that does not begin with mr-",
                    at_fault=change.node,
                    rejected=change.event,
                )

    async def wait_for_all_exits(self, busy: float = 0.0) -> None:
        """Wait for all nodes of a completed job to exit. Workers may be busy for `busy` more seconds."""
        await self.wait_for_coordinator_exit()
        await self.wait_for_worker_exits(self.cluster.now + busy)

    async def wait_for_coordinator_exit(self) -> None:
        """Wait for the coordinator of a completed job to exit."""
        left = max(0.0, self.done_at + END_LIMIT - self.cluster.now)
        if not await self.wait_until(lambda: not self.coordinator.running, left + _POLL_INTERVAL):
            raise req.COORDINATOR_EXITS.broken(
                f"the coordinator was still running {END_LIMIT:g} s after the last output file appeared "
                f"at {self.done_at:.1f} s; expected it to exit by then",
                involved=(self.coordinator.id,),
            )

    async def wait_for_worker_exits(self, since: float) -> None:
        """Wait for all workers to exit, given that they cannot reach the coordinator from `since` on."""
        # An idle worker notices the silence only at its next request.
        left = max(0.0, since + HANDOVER + GIVE_UP_LIMIT - self.cluster.now)
        if not await self.wait_until(lambda: not self.running(), left + _POLL_INTERVAL):
            names = [member.id for member in self.running()]
            ended = (self.coordinator.ended_at or 0) / 1e6
            raise req.WORKER_EXITS.broken(
                f"{join_names(names)} {'was' if len(names) == 1 else 'were'} still running at "
                f"{self.cluster.now:.1f} s, and the coordinator had been down since {ended:.1f} s; "
                f"expected every worker to exit within {GIVE_UP_LIMIT:g} s",
                at_fault="" if self.coordinator.running else names[0],
                involved=names,
            )


def new_job(
    cluster: Cluster,
    files: Mapping[str, str | bytes],
    n_reduce: int = 3,
    app: dict[str, Any] | None = None,
    folder: str = ".",
    *,
    unreliable: bool = False,
) -> Job:
    """Return a lenient job with all of the suite's audits.

    A hardening test passes `unreliable` if it keeps workers from reaching the coordinator.
    """
    job = Job(cluster, files, n_reduce, app, folder, lenient=True)
    job.is_audited = True
    job.is_unreliable = unreliable
    return job


def _may_have_given_up(worker: Member) -> bool:
    """Return whether a worker was killed, or exited late enough in the run to have tried for 15 s."""
    return not worker.running and exit_time(worker) >= req.EARLIEST_GIVE_UP
