"""The run of a checklist's steps, one after another, up to the first unfinished one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

import pytest

from autograder.base.shell import relative_path
from autograder.base.steps import Step
from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.grading.grade import GradingRequest, VerdictCollector
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.position import (
    Position,
    code_digest,
    read_position,
    write_position,
)
from autograder.grading.progress.stages import progress_at
from autograder.grading.progress.unwritten import find_stubs
from autograder.grading.tests import all_tests, undecided, weighted
from autograder.report.progress import Progress, Stage

_TESTS_PER_WORKER = 4  # fewer would not repay a worker's start


@dataclass
class Walk:
    """One run of a checklist.

    Attributes:
        root: The student's solution directory.
        files: The directory to test, which is a copy of `root` if a notebook's cell counts.
        verdicts: The verdicts so far, by test.
        advice: The warnings about lines of the student's code.
        skipped: The number of steps that count as finished without having run again.
    """

    checklist: Checklist
    root: Path
    files: Path
    verdicts: dict[str, TestVerdict] = field(default_factory=dict)
    advice: list[str] = field(default_factory=list)
    skipped: int = 0

    def run(self, on_step: Callable[[Step], None]) -> Progress | None:
        """Run the steps, and return the progress at the first unfinished one, or None if all pass.

        It begins with the step that failed last. The steps before that one run at the very end.
        """
        steps = self.checklist.steps
        position = read_position(self.root, self.checklist, self.files)
        code = code_digest(self.files, self.checklist)
        stubs = frozenset(find_stubs(self.files, self.checklist.lab.files))
        names = [step.name for step in steps]
        start = self.skipped = names.index(position.step) if position and position.step else 0
        passed = position.passed if position else 0
        for index in (*range(start, len(steps)), *range(start)):
            on_step(steps[index])
            self._run_tests([name for name in steps[index].tests if name not in self.verdicts])
            self.skipped *= index >= start
            if progress := progress_at(self.checklist, index, self.verdicts, self.files, position):
                stopped = Position(names[index], progress.stage, passed, code, stubs)
                write_position(self.root, self.checklist, stopped)
                return progress
            passed = max(passed, index + 1)
        write_position(self.root, self.checklist, Position("", Stage.WRITTEN, passed, code, stubs))
        return None

    def _run_tests(self, names: Sequence[str]) -> None:
        if not names:
            return
        lab = self.checklist.lab
        tests = {test.name: test for test in all_tests(lab)}
        request = GradingRequest(
            self.files,
            [replace(lab, selected=tuple(names), left_out=tuple(tests.keys() - {*names}))],
            jobs=max(1, min(default_jobs(), len(names) // _TESTS_PER_WORKER)),
            display_name=relative_path(self.root),
            minimize=1,
            stops_at_loop=True,
        )
        collector = VerdictCollector(lambda verdict: None)
        pytest.main(request.arguments(), plugins=[collector])
        if collector.is_interrupted:
            raise KeyboardInterrupt
        decided = collector.decided(lab.name)
        for name in (name for name in names if name not in collector.after_loop):
            verdict = decided.get(name) or undecided(tests[name], collector.why(name))
            self.verdicts[name] = weighted(lab, verdict)
        self.advice += collector.advice.get(lab.name, [])
