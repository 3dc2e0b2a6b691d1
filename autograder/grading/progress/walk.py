"""The order in which `autograder next` runs a checklist's tests, so that a student waits least.

1. The failure on the screen runs first, on its seed. If it still fails, that is the answer.
2. The open steps follow, up to the first failure. Steps that passed with older code are skipped.
3. When no step is open, every test runs on fresh seeds, because grading uses other seeds than pytest.
   That also rechecks the skipped steps, so a finished lab has passed all tests with its present code.

Watch mode has time to spare after the answer, and uses it in `look_further`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import takewhile

from autograder.base.shell import relative_path
from autograder.base.steps import Step
from autograder.base.verdict import TestVerdict
from autograder.cluster import seeds
from autograder.cluster.network_profile import seed_for_run
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.grading.grade import GradingRequest
from autograder.grading.overlay import overlay
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.stages import is_load_error, progress_at
from autograder.grading.progress.standing import Activity, Standing, Task, standing_of
from autograder.grading.progress.tester import Job, Receiver, RunsJobs
from autograder.report.progress import Progress, Stage
from autograder.report.summary import has_failure, is_stub, preference
from autograder.suites.seeds import SEEDS

MAX_ROUNDS = 10  # of fresh seeds, for one version of the code
_ROUNDS_TO_FINISH, _TESTS_TO_FINISH = 3, 80  # limits on the search before a lab is called finished
_TESTS_PER_WORKER = 4  # fewer would not repay a worker's start


class Edited(Exception):
    """The student's files changed while the tests ran, so a new walk must begin."""


def job_for(memory: Memory, batches: Sequence[Sequence[str]]) -> Job:
    """Return the job that runs tests on the usual seeds, one at a time."""
    lab, name = memory.checklist.lab, relative_path(memory.root)
    request = GradingRequest(memory.files, [lab], display_name=name, minimize=1, stops_at_loop=True)
    return Job(replace(request, own_root=memory.root), batches)


def repeat_job(memory: Memory, name: str, seed: int, plan: str = "") -> Job:
    """Return the job that repeats one run, as a failure's `repeat` command does."""
    job = job_for(memory, [[name]])
    return Job(replace(job.request, seed=seed), job.batches, [f"--plan={plan}"] if plan else [])


class Walk:
    """The runs of a checklist on one version of the code. Each method raises `Edited` if that changes.

    It calls `notify` with an unsettled `Standing` whenever a test starts or ends.
    """

    def __init__(
        self, memory: Memory, tester: RunsJobs, notify: Callable[[Standing], None]
    ) -> None:
        self._memory, self._tester, self._notify = memory, tester, notify
        self._steps, self._record = memory.checklist.steps, memory.record
        self._was_open = [step for step in self._steps if memory.is_open(step)]
        self._is_idle = False

    def run(self) -> Standing:
        """Run tests until a step fails or the checklist is finished."""
        try:
            # A program that arrives without stubs is probably complete, and needs only fresh seeds.
            if self._memory.stubs or self._record.results:
                self._run_open_steps()
            if not self._failing_step() and not self._memory.rounds():
                self._finish()
            return self._settle()
        finally:
            self._memory.save()

    def look_further(self, standing: Standing) -> Iterator[Standing]:
        """Use idle time after `run`, and yield the standing whenever it may have changed.

        At a failure, the rest of its step runs, and then the earlier steps. After the last step, the
        search on fresh seeds goes on.
        """
        self._is_idle = True
        try:
            if standing.progress is None:
                for _ in range(self._memory.rounds(), MAX_ROUNDS):
                    self._run_round()
                    yield (standing := self._settle())
                    if standing.progress:
                        break
            elif not self._fails_everywhere(standing.progress):
                step, index = standing.progress.step, standing.progress.index
                if self._run(Task.REST, [(step, self._untested(step))]):
                    yield self._settle()
                earlier = ((each, self._untested(each)) for each in self._steps[:index])
                if self._run(Task.RECHECK, earlier):
                    yield self._settle()
        finally:
            self._memory.save()

    def _fails_everywhere(self, progress: Progress) -> bool:
        """Return whether other tests would only show the same failure, or take seconds each to do so."""
        failed = filter(has_failure, progress.tests)
        is_broken = any(is_load_error(t) or t.infinite_loop or not t.failure for t in failed)
        return is_broken or bool(progress.errors) or self._memory.lacks_files_of(progress.step)

    def _run_open_steps(self) -> None:
        """Run the first two open steps one by one, because one of them usually fails, and then the rest."""
        waiting = self._was_open
        while waiting and not self._still_fails(waiting[0]):
            later = waiting[1:] if len(self._was_open) - len(waiting) >= 2 else []
            steps = [waiting[0], *takewhile(lambda step: not self._kept_runs(step), later)]
            self._run(Task.STEP, ((each, b) for each in steps for b in self._batches_of(each)))
            self._memory.note_finished_steps()
            if any(map(self._memory.is_open, steps)):
                break
            waiting = waiting[len(steps) :]

    def _still_fails(self, step: Step) -> bool:
        """Repeat the step's failure that was shown last, and then its kept seeds, until one fails."""
        visit = self._record.visits.get(step.name)
        runs = self._kept_runs(step)
        if (
            visit
            and (result := self._record.results.get(visit.test))
            and self._memory.has_failed(visit.test)
        ):
            shown = result.verdict
            others = (run for run in runs if run[:2] != (shown.name, shown.seed))
            runs = [(shown.name, shown.seed, shown.plan), *others] if _repeats(shown) else runs
        for name, seed, plan in runs:
            is_kept = self._record.seeds.get(name) == seed
            failure = self._repeat(step, name, seed, plan)
            if failure and (
                is_kept or not is_stub(failure)
            ):  # a stub leaves other tests to explain
                return True
            if is_kept:
                del self._record.seeds[name]
        return False

    def _kept_runs(self, step: Step) -> list[tuple[str, int, str]]:
        """Return the test, the seed and the empty plan for each of a step's kept seeds."""
        kept = self._record.seeds
        return [(n, kept[n], "") for n in step.tests if n in kept and self._memory.has_failed(n)]

    def _batches_of(self, step: Step) -> list[list[str]]:
        """Return a step's tests that failed last time, and then the others that have yet to run."""
        failed = list(filter(self._memory.has_failed, step.tests))
        return [failed, [name for name in self._untested(step) if name not in failed]]

    def _untested(self, step: Step) -> list[str]:
        return [name for name in step.tests if not self._memory.current(name)]

    def _finish(self) -> None:
        """Run a round of fresh seeds, and a few more if the lab is small."""
        affordable = _TESTS_TO_FINISH // len(self._memory.checklist.required)
        for _ in range(max(min(affordable, _ROUNDS_TO_FINISH), 1)):
            self._run_round()
            if self._failing_step():
                break

    def _run_round(self) -> None:
        """Run each test on seeds that depend on the code, so that every version meets new ones."""
        number = self._memory.rounds() + 1

        def is_due(name: str) -> bool:
            result = self._memory.current(name)
            return not result or result.round < number

        batches = ((step, [*filter(is_due, step.tests)]) for step in self._steps)
        self._run(Task.SEARCH, batches, number)

    def _run(
        self, task: Task, batches: Iterable[tuple[Step, Sequence[str]]], round: int = 0
    ) -> bool:
        """Run batches up to the first with a failure, and record them. Return whether any test ran."""
        pending: dict[str, Step] = {}  # each test, in order, and the step for which it runs
        distinct = []
        for step, batch in batches:  # a test may belong to several steps
            distinct.append([name for name in batch if name not in pending])
            pending |= dict.fromkeys(distinct[-1], step)
        sizes = Counter(pending.values())
        failing: set[Step] = set()  # no later step will run
        if not (total := len(pending)):
            return False
        job = job_for(self._memory, [*filter(None, distinct)])
        jobs = 1 if self._is_idle else max(1, min(default_jobs(), total // _TESTS_PER_WORKER))
        request = replace(job.request, jobs=jobs)
        if round:
            seed = seed_for_run(seeds.derive(self._memory.code, "round", round), 0)
            request = replace(request, seed=seed, seeds=SEEDS)

        def announce() -> None:
            if (step := next(iter(pending.values()), None)) and failing <= {step}:
                left, size = len(pending), total
                if task is Task.STEP:  # the job may have all later steps, but rarely gets far
                    left, size = [*pending.values()].count(step), sizes[step]
                self._announce(Activity(task, step, size - left, size))

        def receive(verdict: TestVerdict, advice: Sequence[str], loaded: Sequence[str]) -> None:
            if (step := pending.pop(verdict.name, None)) and has_failure(verdict):
                failing.add(step)
            # An earlier test may reach a stub of the step that the student is in the middle of.
            if not (task is Task.RECHECK and is_stub(verdict)) and not self._memory.is_edited():
                self._memory.add(verdict, advice, loaded, round)
            announce()

        announce()
        self._execute(replace(job, request=request), receive)
        return True

    def _repeat(self, step: Step, name: str, seed: int, plan: str = "") -> TestVerdict | None:
        """Run a test on one seed. Record and return its verdict only if it fails, with its explanation."""
        memory, failures = self._memory, []

        def receive(verdict: TestVerdict, advice: Sequence[str], loaded: Sequence[str]) -> None:
            if has_failure(verdict) and not memory.is_edited():
                memory.add(verdict, advice, loaded)
                failures.append(verdict)
                progress = progress_at(memory, step, memory.verdicts())
                if progress and _repeats(verdict) and not self._lessons():
                    activity = Activity(Task.EXPLAIN, step)
                    self._announce(activity, replace(progress, first=name))

        self._announce(Activity(Task.REPEAT, step, test=name))
        self._execute(repeat_job(memory, name, seed, plan), receive)
        return failures[-1] if failures else None

    def _execute(self, job: Job, receive: Receiver) -> None:
        self._memory.save()  # a failure's page marks the changes since the passes that it finds there
        self._tester.run(job, receive)
        if self._memory.is_edited():
            raise Edited

    def _failing_step(self) -> Step | None:
        """Return the first step with a failure on the present code."""
        failed = filter(has_failure, self._memory.verdicts().values())
        names = {test.name for test in failed} & self._memory.checklist.required
        return next((step for step in self._steps if names.intersection(step.tests)), None)

    def _settle(self) -> Standing:
        """Choose and explain the failure to show, and record the stop."""
        memory, step = self._memory, self._failing_step()
        progress = self._progress_at(step) if step else None
        lessons = self._lessons()
        self._record.seen.update(each.name for each in lessons)
        if progress:
            memory.stop_at(progress.step, progress.stage, progress.first)
        else:
            self._record.stops[memory.checklist.name] = ""
        memory.save()
        return standing_of(memory, self._passed(), progress, lessons)

    def _progress_at(self, step: Step) -> Progress | None:
        memory, visit = self._memory, self._record.visits.get(step.name)
        shown = visit.test if visit and memory.stop == step.name else ""
        if (progress := progress_at(memory, step, memory.verdicts())) is None:
            return None
        failed = sorted(filter(has_failure, progress.tests), key=preference)
        failed.sort(key=lambda test: test.name != shown or is_stub(test))
        broken = (test for test in failed if self._was_broken_by_edit(test, test.name == shown))
        test = next(broken, failed[0])
        is_explained = test.excerpt or test.state or progress.stage is Stage.UNWRITTEN
        if _repeats(test) and not (is_explained or test.infinite_loop or is_load_error(test)):
            self._repeat(step, test.name, test.seed)
        progress = progress_at(memory, step, memory.verdicts())
        return progress and replace(progress, first=test.name)

    def _was_broken_by_edit(self, test: TestVerdict, is_confirmed: bool) -> bool:
        """Return whether the code that last passed a test also passes the run that has now failed.

        If it does not, the bug is older than the edit, and that pass was luck.
        """
        edit = self._memory.edit_before(test)
        if not (edit and edit.is_regression):
            return False
        if is_confirmed or not _repeats(test):
            return True
        old = {file: text.encode() for file, text in edit.old.items() if text != edit.new.get(file)}
        with overlay(self._memory.files, old) as files:
            request = repeat_job(self._memory, test.name, test.seed).request
            job = Job(replace(request, root=files, minimize=0, own_root=None), [[test.name]])
            verdicts: list[TestVerdict] = []
            self._execute(job, lambda verdict, *_: verdicts.append(verdict))
        if is_older := any(map(has_failure, verdicts)):
            del self._record.passes[test.name]
        return not is_older

    def _passed(self) -> list[Step]:
        """Return the steps that were open when this walk began, and have passed."""
        return [step for step in self._was_open if not self._memory.is_open(step)]

    def _lessons(self) -> list[Step]:
        """Return the steps after the last shown one that have passed although they have no stubs.

        They wait while an earlier step fails.
        """
        seen = [n for n, step in enumerate(self._steps) if step.name in self._record.seen]
        passed = [*takewhile(lambda step: not self._memory.is_open(step), self._steps)]
        return [*takewhile(lambda step: not step.stubs, passed[seen[-1] + 1 :])] if seen else []

    def _announce(self, activity: Activity, progress: Progress | None = None) -> None:
        standing = standing_of(self._memory, self._passed(), progress)
        self._notify(replace(standing, activity=activity))


def _repeats(test: TestVerdict) -> bool:
    """Return whether a test has a failed run that is worth repeating."""
    return bool(test.failure and test.command) and not is_stub(test)
