"""The first unfinished step of a checklist, and whether the student has written it."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.base.steps import Step, steps_named
from autograder.base.verdict import TestVerdict
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.unwritten import may_use
from autograder.grading.sources import read_source, syntax_error
from autograder.report.progress import Progress, Stage
from autograder.report.summary import has_failure, is_stub


def progress_of_run(
    lab: Lab, root: Path, tests: Iterable[TestVerdict], files: Path | None = None, part: str = ""
) -> Progress | None:
    """Return the progress that a run shows, or None unless the student is in the middle of the lab.

    They are while stubs remain, while `autograder next` is at one of its steps, and between the two
    stages of a step. The result is also None if the run skipped the tests that would decide it.

    Args:
        lab: The lab, with the course's tests.
        root: The student's solution directory.
        tests: The run's verdicts.
        files: The copy of `root` that was tested, if there is one.
        part: The value of `--step`, if the run had one.
    """
    verdicts = {test.name: test for test in tests}
    if not any(map(has_failure, verdicts.values())):
        return None
    checklist = checklist_of(lab)
    memory = Memory(checklist, root, files)
    has_stubs = any(stub in memory.stubs for step in checklist.steps for stub in step.stubs)
    steps = steps_named(checklist.steps, part) if part else checklist.steps
    is_midway = len(steps) > 1 and (has_stubs or memory.stop)
    for index, step in enumerate(steps):
        if found := progress_at(memory, step, verdicts):
            is_shown = is_midway or (step.first_stage and _lacks_names(memory.files, step))
            return replace(found, steps=steps, index=index) if is_shown else None
        if not checklist.required.intersection(step.tests) <= verdicts.keys():
            break
    return None


def progress_at(memory: Memory, step: Step, verdicts: Mapping[str, TestVerdict]) -> Progress | None:
    """Return the progress with a step as the first unfinished one, or None if no test of it failed."""
    checklist = memory.checklist
    names = (name for name in step.tests if name in checklist.required and name in verdicts)
    tests = [verdicts[name] for name in names]
    if not (failed := list(filter(has_failure, tests))):
        return None
    stage, steps = _stage(memory, step, failed), checklist.steps
    premature = [test for test in failed if _is_premature(memory, test)]
    if any(not is_stub(test) and test not in premature for test in failed):
        tests = [test for test in tests if test not in premature]
    elif premature and stage is Stage.WRITTEN:
        stage = Stage.UNKNOWN
    stubs = {stub: line for stub, line in memory.stubs.items() if stub in step.stubs}
    files = () if any(map(is_load_error, failed)) else checklist.files
    errors = [each for file in files if (each := syntax_error(file, memory.program.get(file, "")))]
    return Progress(checklist.name, steps, steps.index(step), stage, tests, stubs, errors)


def _stage(memory: Memory, step: Step, failed: Sequence[TestVerdict]) -> Stage:
    if all(map(is_stub, failed)):
        return Stage.UNWRITTEN
    is_undecided = not all(test.failure for test in failed)
    is_missing = memory.lacks_files_of(step)
    has_passed = any(test.name in memory.record.passes and not is_stub(test) for test in failed)
    if (
        step.is_review
        or is_undecided
        or is_missing
        or has_passed
        or any(map(is_load_error, failed))
    ):
        return Stage.WRITTEN
    if visit := memory.record.visits.get(step.name):
        if memory.stop != step.name or visit.code == memory.code or visit.stage is Stage.WRITTEN:
            return visit.stage
        # An edit of another file may belong to an earlier step.
        return Stage.UNKNOWN if visit.step_code == memory.code_of(step) else Stage.WRITTEN
    steps = memory.checklist.steps
    stage = _stage_on_arrival(steps, steps.index(step), memory.stubs, memory.stop)
    if stage is not Stage.UNKNOWN:
        return stage
    has_python_error = any(map(_is_python_error, failed))
    if _lacks_names(memory.files, step):
        return Stage.UNKNOWN if has_python_error else Stage.UNWRITTEN
    return Stage.WRITTEN if has_python_error else Stage.UNKNOWN


def is_premature(test: TestVerdict, steps: Sequence[Step], root: Path) -> bool:
    """Return whether a test has failed before the student has written the code that it checks.

    For example, the approach of `kv` begins with a server that accepts every put. Two racing puts both
    succeed there, but that server is unfinished and not broken, because nothing in it reads
    `PreconditionFailed`. A stub, a Python error and an infinite loop explain themselves.
    """
    step = next((step for step in steps if test.name in step.tests), None)
    if not (step and test.failure) or is_stub(test) or _is_python_error(test) or test.infinite_loop:
        return False
    return test.name not in step.first_stage and _lacks_names(root, step)


def _is_premature(memory: Memory, test: TestVerdict) -> bool:
    has_passed = test.name in memory.record.passes
    return not has_passed and is_premature(test, memory.checklist.steps, memory.files)


def _lacks_names(root: Path, step: Step) -> bool:
    """Return whether a step's files exist, and use none of the names that its code needs."""
    is_present = all(read_source(root, file) for file in step.files)
    return bool(step.uses) and is_present and not may_use(root, step.files, step.uses)


def is_load_error(test: TestVerdict) -> bool:
    """Return whether a test failed while Python imported a file, as it does at a syntax error."""
    stack = test.failure and not test.failure.stub and test.failure.traceback
    return bool(stack and any(frame.function == "<module>" for frame in stack.raised.frames))


def _is_python_error(test: TestVerdict) -> bool:
    """Return whether code that exists raised an exception or hung. A missing retry gives an `RPCError`."""
    failure = test.failure
    return bool(
        failure and not failure.stub and failure.traceback and not failure.traceback.is_routine
    )


def _stage_on_arrival(
    steps: Sequence[Step], index: int, stubs: Collection[str], stop: str | None
) -> Stage:
    """Return the stage of a step at which `autograder next` has never stopped."""
    was_just_before = bool(index and stop == steps[index - 1].name)
    if own := steps[index].stubs:
        if all(stub in stubs for stub in own):
            return Stage.UNWRITTEN
        # During the step before, they may have filled in a short method ahead of time.
        return Stage.UNKNOWN if was_just_before else Stage.WRITTEN
    following = next((step.stubs for step in steps[index:] if step.stubs), ())
    if following and not any(stub in stubs for stub in following):  # they have gone further
        return Stage.UNKNOWN if was_just_before else Stage.WRITTEN
    return Stage.UNWRITTEN if was_just_before else Stage.UNKNOWN
