"""Grading of a solution directory: pytest runs the suites, and a plugin collects the verdicts."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY, Lab
from autograder.base.project import metadata_path
from autograder.base.shell import display_path
from autograder.base.verdict import (
    AFTER_LOOP,
    NEEDS_PROCESSES,
    PROPERTY,
    SANDBOX,
    TROUBLE,
    Grade,
    RunStatus,
    TestVerdict,
    Verdict,
)
from autograder.cluster.hosts.machine import trouble_behind
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.machine_trouble import describe_trouble
from autograder.cluster.sandbox import BEST
from autograder.grading import instructor_tests
from autograder.grading.advice import advice_of
from autograder.grading.infinite_loops import STUCK_PROPERTY
from autograder.grading.provenance import provenance
from autograder.grading.tests import Listing, NotRun, pytest_targets, skip_reason
from autograder.grading.validation import find_problems

Progress = Callable[[TestVerdict], None]
Advice = dict[str, list[str]]  # by lab


@dataclass(frozen=True)
class GradingRequest:
    """The solution directory and labs to grade, and the options for their tests.

    A request never contains the course secret, which is passed in the environment.
    """

    root: Path
    labs: Sequence[Lab]
    seed: int | None = None
    seeds: int | None = None
    clock: str = "virtual"
    jobs: int = 1
    figures: Path | None = None  # a directory for the failures' figures, which a report embeds
    sandbox: str = BEST
    display_name: str | None = None  # the name of `root` in reports, if not its path
    minimize: int = 0  # the number of searches for a smaller failing run
    stops_at_loop: bool = False  # whether to skip the tests after an infinite loop
    verbose: bool = False  # whether to replay a failure of every problem
    by_step: bool = False  # whether the report explains the first unfinished step
    # The user's own labs, of which `root` may be a copy. Their cache has the last pass, and gets pages.
    own_root: Path | None = None

    def to_json(self) -> str:
        """Serialize the request for another process."""
        # Unlike msgspec, the json module preserves paths that are not valid UTF-8.
        return json.dumps(asdict(self), default=os.fspath)

    @classmethod
    def from_json(cls, text: str) -> GradingRequest:
        """Parse the output of `to_json`."""
        return msgspec.convert(json.loads(text), cls, dec_hook=lambda _, path: Path(path))

    def arguments(self) -> list[str]:
        """Return the arguments for `pytest.main`."""
        options = ["-c", str(metadata_path("pyproject.toml")), "--rootdir", str(REPOSITORY)]
        options += ["--disable-plugin-autoload", "-p", "no:terminal", "-p", "no:cacheprovider"]
        # A failed run can leave garbage, about which Python warns during a later test.
        options += ["-p", "no:unraisableexception"]
        options += ["--root", str(self.root), f"--own-root={self.own_root or ''}"]
        options += ["--host", "process"] if CAN_FORK else []  # overrides PYTEST_ADDOPTS
        options += ["--clock", self.clock, "--sandbox", self.sandbox]
        options += ["--minimize", str(self.minimize)]
        options += [] if self.stops_at_loop else ["--maxfail=0"]
        options += ["--every-problem"] if self.verbose else []
        if self.by_step:
            options += ["--by-step", *(f"--milestone={lab.milestone}" for lab in self.labs[:1])]
        options += [] if self.seed is None else ["--seed", str(self.seed)]
        options += [] if self.seeds is None else ["--seeds", str(self.seeds)]
        options += [] if self.figures is None else ["--figures", str(self.figures)]
        options += [] if self.display_name is None else ["--display-name", self.display_name]
        if self.jobs > 1 and CAN_FORK:
            options += ["--forked-workers", str(self.jobs)]
        elif self.jobs > 1:
            options += ["-p", "xdist.plugin", "-n", str(self.jobs), "--dist", "worksteal"]
        for lab in self.labs:
            options += [f"--counted={name}" for name, points in lab.weights if points]
            options += [f"--instructor-tests={path}" for path in instructor_tests.directories(lab)]
            options += [f"--lab-definition={lab.directory}"] if lab.directory else []
            options += [f"--hidden-tests={lab.hidden_tests}"] if lab.hidden_tests else []
        return options + [target for lab in self.labs for target in pytest_targets(lab)]


class VerdictCollector:
    """A pytest plugin that collects verdicts, and the errors of tests that produced none.

    It calls `progress` once per verdict, and `revised` if it is explained or charged later.
    """

    def __init__(self, progress: Progress, revised: Progress = lambda verdict: None) -> None:
        self._revised = revised
        self._progress = progress
        self.verdicts: dict[tuple[str, str], TestVerdict] = {}
        self.errors: dict[str, str] = {}
        self.troubles: dict[str, str] = {}  # the machine's, by test, or under "" for the whole run
        self.unavailable: set[str] = set()  # tests that this system cannot run
        self.after_loop: set[str] = set()  # tests that were skipped after an infinite loop
        self.stuck = ""  # a test that failed with an infinite loop or a blocking call
        self.sandbox_levels: set[str] = set()
        self.is_interrupted = False
        self.advice: Advice = {}

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        properties = dict(report.user_properties)
        data = properties.get(PROPERTY)
        lab, name = _lab_and_test(report)
        if data is not None and report.when == "call":
            verdict = msgspec.convert(data, TestVerdict)
            notify = self._revised if (lab, name) in self.verdicts else self._progress
            self.verdicts[lab, name] = verdict
            self.advice.setdefault(lab, []).extend(advice_of(report))
            if report.failed and STUCK_PROPERTY in properties:
                self.stuck = name
            if SANDBOX in properties:
                self.sandbox_levels.add(str(properties[SANDBOX]))
            notify(verdict)
        elif skip_reason(report) == NEEDS_PROCESSES:
            self.unavailable.add(name)
        elif skip_reason(report) == AFTER_LOOP:
            self.after_loop.add(name)
        elif TROUBLE in properties:
            self.troubles[name] = str(properties[TROUBLE])
        elif report.failed:
            self.errors[name] = str(report.longrepr)

    def pytest_minimized_report(self, report: pytest.TestReport) -> None:
        verdict = msgspec.convert(dict(report.user_properties)[PROPERTY], TestVerdict)
        self.verdicts[_lab_and_test(report)] = verdict
        self._revised(verdict)

    def decided(self, lab: str) -> dict[str, TestVerdict]:
        """Return one lab's verdicts by test name."""
        return {name: verdict for (owner, name), verdict in self.verdicts.items() if owner == lab}

    def why(self, name: str) -> str | NotRun:
        """Explain why a test produced no verdict."""
        if name in self.unavailable:
            return NotRun(RunStatus.UNAVAILABLE, NEEDS_PROCESSES)
        if cause := self.troubles.get(name) or self.troubles.get(""):
            return NotRun(RunStatus.DISTURBED, describe_trouble(cause))
        if self.is_interrupted and name not in self.errors:
            return NotRun(RunStatus.STOPPED, "grading was interrupted")
        error = self.errors.get(name) or "\n".join(self.errors.values())
        return f"the test produced no verdict\n{error}".rstrip()

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        self.is_interrupted = excinfo.type is KeyboardInterrupt

    def pytest_internalerror(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        self.troubles[""] = trouble_behind(excinfo.value)

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            self.errors[report.nodeid] = str(report.longrepr)


def _lab_and_test(report: pytest.TestReport) -> tuple[str, str]:
    return Path(report.nodeid.partition("::")[0]).parent.name, report.nodeid.rpartition("::")[2]


def grade(order: GradingRequest, progress: Progress = lambda verdict: None) -> Grade:
    """Run the requested suites, and call `progress` with each verdict as it arrives.

    A test that produces no verdict is reported as `UNKNOWN`, because that is an internal error.
    """
    return grade_with_advice(order, progress)[0]


def grade_with_advice(order: GradingRequest, progress: Progress) -> tuple[Grade, Advice]:
    """Return the result of `grade`, and the warnings about lines of the student's code."""
    collector = VerdictCollector(progress)
    pytest.main(order.arguments(), plugins=[collector])
    problems = [problem for lab in order.labs for problem in find_problems(order.root, lab)]
    labs = [
        Listing.of(lab).verdict(collector.decided(lab.name), collector.why) for lab in order.labs
    ]
    inputs = provenance(order.root, order.labs, collector.sandbox_levels)
    return Grade(
        order.display_name or _display_path(order.root), labs, problems, inputs
    ), collector.advice


def append_to_journal(journal: Path, verdict: TestVerdict) -> None:
    """Append a verdict to a JSON Lines file, so that it survives if this process is killed."""
    with journal.open("ab") as file:
        file.write(msgspec.json.encode(verdict) + b"\n")


def _display_path(root: Path) -> str:
    return str(display_path(root))


def exit_code(grade: Grade) -> int:
    """Return 0 for full points, 1 for lost points, 2 for an unusable submission, 3 if undecided."""
    tests = [test for lab in grade.labs for test in lab.tests]
    if any(test.verdict is Verdict.UNKNOWN for test in tests):
        return 3
    if grade.problems:
        return 2
    return int(any(test.verdict is not Verdict.PASS for test in tests))
