"""The `Tester`, which runs batches of a lab's tests in order, and stops after the first with a failure.

All batches share one pytest session, because starting one for each step would cost more than most steps.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Protocol

import pytest

from autograder.base.failure import Kind
from autograder.base.verdict import TestVerdict
from autograder.grading.advice import advice_of
from autograder.grading.explaining import DeferredExplanations
from autograder.grading.findings import charge_findings
from autograder.grading.grade import GradingRequest, VerdictCollector
from autograder.grading.loaded_files import loaded_files_of
from autograder.grading.suite_session import KEPT_RUNNER, KeptRunner, suite_session
from autograder.grading.tests import all_tests, undecided, weighted
from autograder.report.summary import has_failure

# Of each verdict, with its advice and the files that its nodes loaded.
Receiver = Callable[[TestVerdict, Sequence[str], Sequence[str]], None]


@dataclass(frozen=True)
class Job:
    """The names of some tests of the request's one lab, and more options for pytest.

    A failure is minimized and replayed only if its test is the whole job. That can take seconds, so
    its verdict is then passed on both before and afterward.
    """

    request: GradingRequest
    batches: Sequence[Sequence[str]]
    options: Sequence[str] = ()


class RunsJobs(Protocol):
    """A `Tester`, in this process or in another one."""

    def run(self, job: Job, receive: Receiver) -> None:
        """Run a job, and pass on each verdict once all earlier batches have passed."""


class Tester:
    """The runner of jobs in this process. It keeps its zygotes between jobs, so it must be closed."""

    __test__ = False

    def __init__(self) -> None:
        self._runner = KeptRunner()

    def run(self, job: Job, receive: Receiver) -> None:
        """See `RunsJobs`. With `--collect-only`, it only gets ready for a later job."""
        [lab] = job.request.labs
        names = {name for batch in job.batches for name in batch}
        others = tuple(test.name for test in all_tests(lab) if test.name not in names)
        request = replace(job.request, labs=[replace(lab, selected=(*names,), left_out=others)])
        plugin = _Batches(job, receive, self._runner if request.jobs == 1 else None)
        arguments = [*request.arguments(), "-p", f"no:{DeferredExplanations.NAME}", *job.options]
        pytest.main(arguments, plugins=[plugin, plugin.collector])
        if plugin.collector.is_interrupted:
            raise KeyboardInterrupt
        plugin.finish()

    def close(self) -> None:
        """Stop the zygotes."""
        self._runner.close()


class _Batches:
    """A pytest plugin that orders the tests by batch, passes their verdicts on, and ends the session."""

    def __init__(self, job: Job, receive: Receiver, runner: KeptRunner | None) -> None:
        self.collector = VerdictCollector(lambda verdict: None)
        [self._lab] = job.request.labs
        self._batches = [*job.batches]  # the unfinished ones
        self._receive = receive
        self._runner = runner
        self._session: pytest.Session | None = None
        self._reports: dict[str, pytest.TestReport] = {}  # of each test that has ended
        self._sent: set[str] = set()

    def pytest_sessionstart(self, session: pytest.Session) -> None:
        self._session = session
        if self._runner:
            session.config.stash[KEPT_RUNNER] = self._runner

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(
        self, config: pytest.Config, items: list[pytest.Item]
    ) -> None:
        numbers = {name: number for number, batch in enumerate(self._batches) for name in batch}
        items.sort(key=lambda item: numbers[item.name])
        if config.option.collectonly:
            self._batches = []
            suite_session(config).runner.sandbox()  # waits for the zygotes

    def pytest_before_explaining(self, verdict: TestVerdict) -> None:
        self._receive(weighted(self._lab, verdict), [], [])

    @pytest.hookimpl(trylast=True)  # after the collector
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "setup" and report.passed:
            return
        self._reports.setdefault(report.nodeid.rpartition("::")[2], report)
        while self._batches and self._reports.keys() >= {*self._batches[0]}:
            self._end_batch()
        for test in self._verdicts() if self._batches else ():
            # Only the end of the batch shows whether another test pays for a safety violation.
            if not any(finding.failure.kind is Kind.SAFETY for finding in test.findings):
                self._send(test)

    def finish(self) -> None:
        """End the batches that lack a report, as after an internal error."""
        while self._batches:
            self._end_batch()

    def _verdicts(self) -> list[TestVerdict]:
        decided = self.collector.decided(self._lab.name)
        return [weighted(self._lab, decided[name]) for name in self._batches[0] if name in decided]

    def _end_batch(self) -> None:
        tests = charge_findings(self._verdicts())
        lacking = {*self._batches.pop(0)} - {test.name for test in tests}
        lacking -= self.collector.after_loop if any(map(_fails, tests)) else set()
        for test in all_tests(self._lab) if lacking else ():
            if test.name in lacking:
                tests.append(undecided(test, self.collector.why(test.name)))
        for verdict in tests:
            self._send(verdict)
        if self._batches and any(map(_fails, tests)):
            self._batches = []
            if self._session:
                self._session.shouldstop = "a batch has failed"

    def _send(self, test: TestVerdict) -> None:
        if test.name not in self._sent:
            self._sent.add(test.name)
            if report := self._reports.get(test.name):
                self._receive(test, advice_of(report), loaded_files_of(report))
            else:
                self._receive(test, [], [])


def _fails(test: TestVerdict) -> bool:
    return test.counts and has_failure(test)
