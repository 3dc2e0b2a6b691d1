"""The `Runner`, which runs a test in a new cluster for each seed and reports the outcomes."""

from __future__ import annotations

import gc
import glob
import os
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from autograder.base.catalog import apps, own_files
from autograder.base.failure import Kind
from autograder.base.verdict import AuditFinding, Verdict
from autograder.cluster import seeds
from autograder.cluster.cluster import Cluster
from autograder.cluster.engine import Engine, VirtualEngine, WallEngine
from autograder.cluster.errors import MachineFault
from autograder.cluster.hosts.base import Host
from autograder.cluster.hosts.command import CommandHost
from autograder.cluster.hosts.machine import REMOVED, Trouble, trouble_behind
from autograder.cluster.hosts.process import CodeCaches, ProcessHost
from autograder.cluster.hosts.speculation import SpeculativeHost
from autograder.cluster.hosts.thread import ThreadHost
from autograder.cluster.hosts.zygote import Zygotes
from autograder.cluster.network_profile import seed_for_run
from autograder.cluster.replay import FaultReplay
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.audits import Subject, subject_of
from autograder.cluster.runner.decorators import fallback_of
from autograder.cluster.runner.directory import RunnerDirectory
from autograder.cluster.runner.ending import Ending, judge
from autograder.cluster.runner.excerpt import advice_on
from autograder.cluster.runner.machine_trouble import Attempt, settle
from autograder.cluster.runner.outcome import Outcome, disturbed, gravity, shortest_failure
from autograder.cluster.runner.secret import PUBLIC
from autograder.cluster.runner.settings import TIME_LIMIT, WALL_LIMIT, Settings
from autograder.cluster.runner.variants import Test, Variant, variants_of
from autograder.cluster.sandbox import confinements, scratch_directory
from autograder.cluster.state_log import StateLog
from autograder.cluster.transcript import Transcript
from labs.node.hosts.preload import ProvidedFiles

_SLOW_FAILURE = 2.0  # real seconds
_LONG_FAILURE = 50_000  # events, which take about as long
_LONG_UNSAFE = 10_000  # events; after a safety failure, another seed can only give a shorter report
_GARBAGE_BYTES = 10 << 20  # in the messages of finished runs


_WALL_HOSTS: dict[str, Callable[[WallEngine], Host]] = {
    "thread": ThreadHost,
    "command": CommandHost,
}


def seeds_for(test: str, first: int | None, number: int, secret: str = PUBLIC) -> list[int]:
    """Return `number` seeds for a test, derived from `first` if given, and otherwise the secret."""
    if first is None:
        return [seed_for_run(seeds.derive(secret, test, n), n) for n in range(number)]
    return [
        first,
        *(seed_for_run(seeds.derive(first, test, n), first + n) for n in range(1, number)),
    ]


class Runner:
    """A test runner. It owns the zygotes and a temporary directory, so it must be closed."""

    def __init__(self, settings: Settings, processor: int | None = None) -> None:
        self.settings = settings
        self.observer: Callable[[Outcome], None] | None = None  # called after each `run_once`
        self._zygotes: Zygotes | None = None
        self._submission: object = None
        self._code: CodeCaches = {}  # for that submission
        self._folder = RunnerDirectory()
        self._processor = processor
        self._processors: set[int] | None = None  # the CPU affinity before pinning
        self._garbage = 0  # the bytes that finished runs have sent since the last collection

    def run(self, test: Test, run_seeds: list[int]) -> list[Outcome]:
        """Run a test with each seed, stopping early after a slow failure or at an unfinished stub.

        Only the outcome that will be reported keeps its trace, because a trace can take many megabytes.
        """
        outcomes: list[Outcome] = []
        for seed in run_seeds:
            outcomes.append(self.run_once(test, seed))
            reported = shortest_failure(outcomes)
            outcomes = [other if other is reported else other.without_trace() for other in outcomes]
            if _skips_other_seeds(outcomes[-1]):
                break
        return outcomes

    def run_once(self, test: Test, seed: int, root: Path | None = None) -> Outcome:
        """Run a test with one seed. If it fails and has a fallback, the fallback's run decides.

        `root` selects another solution directory inside `Settings.around`.
        """
        outcome = self._run_once(test, subject_of(test), seed, root)
        other = fallback_of(test)
        if other is not None and outcome.verdict is Verdict.FAIL:
            first = outcome.transcripts
            outcome = self._run_once(other, subject_of(test), seed, root)
            for transcript in outcome.transcripts:
                transcript.title = (
                    f"second attempt, with the suite's fake {transcript.title}".strip()
                )
            outcome = replace(outcome, transcripts=first + outcome.transcripts, used_fallback=True)
        if self.observer is not None:
            self.observer(outcome)
        return outcome

    def run_again(
        self, test: Test, seed: int, chance: FaultReplay, root: Path | None = None
    ) -> Outcome:
        """Repeat a failed run while `chance` records its random faults or replays a plan.

        If the test has a fallback, the fallback is what failed, so it is run instead.
        """
        outcome = self._run_once(fallback_of(test) or test, subject_of(test), seed, root, chance)
        return replace(outcome, used_fallback=fallback_of(test) is not None)

    def replay(self, test: Test, outcome: Outcome, plan: Plan | None, log: StateLog) -> Outcome:
        """Repeat the last cluster of a run, and record the nodes' state in `log`."""
        chance = None if plan is None else FaultReplay(outcome.seed, plan)
        return self.repeat_variant(test, outcome, chance, log)

    def repeat_variant(
        self, test: Test, outcome: Outcome, chance: FaultReplay | None, log: StateLog | None = None
    ) -> Outcome:
        """Repeat the last cluster of a run, without the variants that passed before it."""
        variants = variants_of((outcome.used_fallback and fallback_of(test)) or test)
        seed = _variant_seed(outcome.seed, outcome.variant)
        return self._run_variant(
            variants[outcome.variant], subject_of(test), seed, None, chance, log
        )

    def _run_once(
        self,
        test: Test,
        subject: Subject,
        seed: int,
        root: Path | None,
        chance: FaultReplay | None = None,
    ) -> Outcome:
        """Run the test's variants until one fails. The outcome has one trace and the total cost."""
        events, virtual, real, reported = 0, 0.0, 0.0, None
        transcripts: tuple[Transcript, ...] = ()
        findings: tuple[AuditFinding, ...] = ()
        advice: tuple[str, ...] = ()
        loaded: frozenset[str] = frozenset()
        warning = ""
        for number, variant in enumerate(variants_of(test)):
            last = self._run_variant(variant, subject, _variant_seed(seed, number), root, chance)
            if reported is None or gravity(last) >= gravity(reported):
                reported = replace(last, variant=number)
            findings += last.findings
            advice += last.advice
            loaded |= last.loaded_files
            transcripts += last.transcripts
            warning = warning or last.warning
            events += last.events
            virtual += last.virtual_seconds
            real += last.real_seconds
            if last.verdict is not Verdict.PASS and not last.is_excused:
                break
        assert reported is not None, "a test has at least one variant"
        return replace(
            reported,
            seed=seed,
            events=events,
            virtual_seconds=virtual,
            real_seconds=real,
            transcripts=transcripts,
            warning=warning,
            findings=findings,
            advice=advice,
            loaded_files=loaded,
        )

    def _run_variant(
        self,
        variant: Variant,
        subject: Subject,
        seed: int,
        root: Path | None,
        chance: FaultReplay | None,
        states: StateLog | None = None,
    ) -> Outcome:
        """Run one variant, and again if the machine's trouble requires it."""
        run = partial(self._run_cluster, variant, subject, seed, root, chance, states)
        attempt = partial(self._attempt, seed, run)
        if states is not None:  # it can record only one run, which decides nothing
            return attempt().result
        outcome, cause = settle(attempt)
        return disturbed(seed, cause) if cause else outcome

    def _attempt(self, seed: int, run: Callable[[], tuple[Outcome, Trouble]]) -> Attempt[Outcome]:
        """Try a run once, and note the machine's trouble."""
        try:
            outcome, trouble = run()
        except (MachineFault, OSError, MemoryError) as error:
            if not (cause := REMOVED if self._folder.was_cleaned() else trouble_behind(error)):
                raise
            outcome, trouble = disturbed(seed, cause), Trouble(interruption=cause)
        has_passed = outcome.verdict is Verdict.PASS
        if outcome.verdict is Verdict.UNKNOWN and self._zygotes is not None:
            # Its nodes vanish with a zygote, which can raise any error in the code that watches them.
            trouble.interruption = self._zygotes.fate() or trouble.interruption
        if not has_passed:
            if self._folder.was_cleaned():
                trouble = Trouble(shortage=REMOVED)  # a repeat might lack the program's files
            self._repair()
        events = outcome.events if self.settings.clock == "virtual" else 0
        return Attempt(outcome, has_passed, trouble, events)

    def _repair(self) -> None:
        """Restore the temporary directory, and close the zygotes if the next run needs new ones."""
        zygotes, was_cleaned = self._zygotes, self._folder.was_cleaned()
        if zygotes is not None and (was_cleaned or zygotes.fate() or zygotes.lowered_limit()):
            zygotes.close()
        if was_cleaned:
            self._folder.restore()

    def _run_cluster(
        self,
        variant: Variant,
        subject: Subject,
        seed: int,
        root: Path | None,
        chance: FaultReplay | None,
        states: StateLog | None,
    ) -> tuple[Outcome, Trouble]:
        """Run one variant in a new cluster and a directory that is removed afterwards."""
        self._free_finished_runs()
        started = time.perf_counter()
        if chance is not None:
            chance.reset(seed)
        with scratch_directory(self.folder()) as folder:
            cluster = self.cluster(seed, folder, root, chance)
            cluster.trace.labels += variant.labels
            cluster.log_level = self.settings.log_level
            if self.settings.transcripts or states is not None:
                title = "; ".join(variant.labels)
                cluster.transcript = Transcript(cluster.trace, cluster.history, title)
                cluster.transcript.raises_limit = (
                    self.settings.transcripts and self.settings.raises_output_limit
                )
            if states is not None:
                cluster.states = states
                cluster.trace.watchers.append(states.watch)
            try:
                ending = judge(cluster, variant.test, subject)
                advice = advice_on(cluster.members.values())
                trouble = trouble_of(cluster.host, ending)
            finally:
                cluster.states = None  # the end of the test is not a crash
                cluster.close()
        self._garbage += cluster.trace.sent_bytes()
        engine = cluster.engine
        real = time.perf_counter() - started
        trouble.interruption = trouble.interruption or ending.interruption
        outcome = Outcome(
            seed,
            ending.verdict,
            ending.seen,
            engine.events,
            engine.now / 1e6,
            real,
            cluster.trace,
            cluster.history,
            ending.evidence,
            ending.cycle,
            ending.place,
            cluster.network.is_usual,
            ending.infinite_loop,
            transcripts=() if cluster.transcript is None else (cluster.transcript,),
            warning=ending.warning,
            check_failed=ending.check_failed,
            failure=ending.failure,
            is_stuck=ending.is_stuck,
            findings=ending.findings,
            is_excused=ending.is_excused,
            advice=advice,
            loaded_files=frozenset(cluster.loaded_files.intersection(cluster.own)),
        )
        return outcome, trouble

    def _free_finished_runs(self) -> None:
        """Collect large clusters, which are cycles. Python would wait, because it counts only objects."""
        if self._garbage > _GARBAGE_BYTES:
            gc.collect()
            self._garbage = 0

    def cluster(
        self, seed: int, folder: Path, root: Path | None = None, chance: FaultReplay | None = None
    ) -> Cluster:
        """Create the cluster for one run."""
        settings = self.settings
        root = (root or settings.root).resolve()
        if settings.host == "process" and (submission := _fingerprint(root)) != self._submission:
            self._submission, self._code = submission, {}  # never share a cache between submissions
        if settings.host == "process":
            self._start_zygotes()  # it can fail, and only a run closes an engine
        engine = self._engine(seed)
        host = self._host(engine, seed, folder)
        return Cluster(
            host, engine, seed, root, settings.given, folder.resolve(), own_files(), chance
        )

    def _engine(self, seed: int) -> Engine:
        settings = self.settings
        if settings.clock == "wall":
            return WallEngine(settings.limit or WALL_LIMIT)
        order = seeds.stream(seed, "order")
        return VirtualEngine(order, settings.limit or TIME_LIMIT, settings.events)

    def _host(self, engine: Engine, seed: int, folder: Path) -> Host:
        name = self.settings.host
        if name == "inline":
            return SpeculativeHost(seed, str(folder))
        if isinstance(engine, WallEngine) and name in _WALL_HOSTS:
            return _WALL_HOSTS[name](engine)
        wall = engine if isinstance(engine, WallEngine) else None
        processor = self._pin() if wall is None else -1
        return ProcessHost(self._start_zygotes(), processor, wall, self._code)

    def _start_zygotes(self) -> Zygotes:
        """Return the zygotes, starting them unless they are running."""
        if self._zygotes is None:
            readable = self.settings.around or self.settings.root
            roots = [str(path.resolve()) for path in (readable, self.settings.given, *apps())]
            given = ProvidedFiles(str(self.settings.given), own_files())
            self._zygotes = Zygotes(
                confinements(self.settings.sandbox_levels, roots, self.folder()), given
            )
        self._zygotes.start()
        return self._zygotes

    def start(self) -> None:
        """Create the temporary directory and launch the zygotes now, instead of on first use."""
        self.folder()
        if self.settings.host == "process":
            self._start_zygotes()

    def sandbox(self) -> str:
        """Return the name of the sandbox level in use."""
        if self.settings.host != "process":
            return "none"
        return self.settings.sandbox_levels[self._start_zygotes().chosen()]

    def folder(self) -> str:
        """Return the temporary directory that contains each run's directory."""
        return self._folder.path()

    def _pin(self) -> int:
        """Pin this process and its nodes to one CPU, since only one of them runs at a time."""
        if self._processor is None or not hasattr(os, "sched_setaffinity"):
            return -1
        before = os.sched_getaffinity(0)
        if before != {self._processor}:
            self._processors = before
            os.sched_setaffinity(0, {self._processor})
        return self._processor

    def close(self) -> None:
        """Stop the zygotes, restore the CPU affinity and remove the temporary directory."""
        if self._processors is not None:
            os.sched_setaffinity(0, self._processors)
            self._processors = None
        if self._zygotes is not None:
            self._zygotes.close()
            self._zygotes = None
        self._folder.remove()


def trouble_of(host: Host, ending: Ending) -> Trouble:
    """Return the host's record of the machine's trouble, to which ending the nodes may still add."""
    if not isinstance(host, ProcessHost):
        return Trouble()
    if ending.verdict is not Verdict.PASS:
        host.look_for_shortage()
    return host.trouble


def _skips_other_seeds(outcome: Outcome) -> bool:
    """Return whether a run failed at a stub, was disturbed, or was too expensive to try other seeds.

    Another seed could still reveal a safety failure, which may cap the score. So real time decides
    only if the run has no verdict.
    """
    if outcome.is_excused or outcome.is_disturbed:
        return outcome.is_disturbed
    if (failure := outcome.failure) is None:
        return outcome.verdict is not Verdict.PASS and outcome.real_seconds > _SLOW_FAILURE
    is_at_limit = failure.kind is Kind.ERROR and not (failure.exception or outcome.check_failed)
    is_long = outcome.events > (_LONG_UNSAFE if outcome.is_unsafe else _LONG_FAILURE)
    return bool(failure.stub) or is_at_limit or is_long or outcome.is_stuck


def _variant_seed(seed: int, number: int) -> int:
    return seed_for_run(seeds.derive(seed, "variant", number), seed) if number else seed


def _fingerprint(root: Path) -> object:
    """Return a value that changes when the submission in a solution directory is edited or replaced."""
    changed = {}
    for name in glob.iglob("*/*.py", root_dir=root):
        with suppress(OSError):
            changed[name] = os.lstat(f"{root}/{name}").st_ctime_ns
    return root, changed
