"""The first unfinished step of a checklist, and whether the student has written it."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.base.steps import Step, steps_named
from autograder.base.verdict import TestVerdict
from autograder.grading.progress.checklist import Checklist, checklist_of
from autograder.grading.progress.position import Position, code_digest, read_position
from autograder.grading.progress.unwritten import find_stubs, may_use
from autograder.report.progress import Progress, Stage
from autograder.report.summary import has_failure, is_stub


def progress_of_run(
    lab: Lab, root: Path, tests: Iterable[TestVerdict], files: Path | None = None, part: str = ""
) -> Progress | None:
    """Return the progress that a run shows, or None unless the student is in the middle of the lab.

    They are while stubs remain, and while `autograder next` is at one of its steps. The result is also
    None if the run skipped the tests that would decide it.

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
    checklist, files = checklist_of(lab), files or root
    position, stubs = read_position(root, checklist, files), find_stubs(files, lab.files)
    has_stubs = any(stub in stubs for step in checklist.steps for stub in step.stubs)
    steps = steps_named(checklist.steps, part) if part else checklist.steps
    if len(steps) < 2 or not (has_stubs or (position and position.step)):
        return None
    for index, step in enumerate(steps):
        if found := progress_at(checklist, checklist.steps.index(step), verdicts, files, position):
            return replace(found, steps=steps, index=index)
        if not checklist.required.intersection(step.tests) <= verdicts.keys():
            break
    return None


def progress_at(
    checklist: Checklist,
    index: int,
    verdicts: Mapping[str, TestVerdict],
    root: Path,
    position: Position | None,
) -> Progress | None:
    """Return the progress with a step as the first unfinished one, or None if no test of it failed."""
    step = checklist.steps[index]
    names = (name for name in step.tests if name in checklist.required and name in verdicts)
    tests = [verdicts[name] for name in names]
    if not (failed := list(filter(has_failure, tests))):
        return None
    stubs = find_stubs(root, checklist.lab.files)
    if all(map(is_stub, failed)):
        stage = Stage.UNWRITTEN
    elif step.is_review or not all(test.failure for test in failed):  # or a test is undecided
        stage = Stage.WRITTEN
    elif position and position.step == step.name:
        is_edited = position.code != code_digest(root, checklist)
        stage = Stage.WRITTEN if is_edited else position.stage
    else:
        stage = _stage_on_arrival(checklist.steps, index, stubs, position)
        if stage is Stage.UNKNOWN and step.uses and not may_use(root, step.files, step.uses):
            stage = Stage.UNWRITTEN
        elif stage is Stage.UNKNOWN and any(map(_is_python_error, failed)):
            stage = Stage.WRITTEN
    own = {stub: line for stub, line in stubs.items() if stub in step.stubs}
    return Progress(checklist.name, checklist.steps, index, stage, tests, own)


def _is_python_error(test: TestVerdict) -> bool:
    """Return whether code that exists raised an exception or hung. A missing retry gives an `RPCError`."""
    failure = test.failure
    return bool(
        failure and not failure.stub and failure.traceback and not failure.traceback.is_routine
    )


def _stage_on_arrival(
    steps: Sequence[Step], index: int, stubs: Collection[str], position: Position | None
) -> Stage:
    """Return the stage of a step at which `autograder next` did not stop last time."""
    if position and index < position.passed:  # it has passed before, so an edit broke it
        return Stage.WRITTEN
    was_just_before = bool(position and index and position.step == steps[index - 1].name)
    if own := steps[index].stubs:
        if all(stub in stubs for stub in own):
            return Stage.UNWRITTEN
        # During the step before, they may have filled in a short method ahead of time.
        return Stage.UNKNOWN if was_just_before else Stage.WRITTEN
    following = next((step.stubs for step in steps[index:] if step.stubs), ())
    if following and not any(stub in stubs for stub in following):  # they have gone further
        return Stage.UNKNOWN if was_just_before else Stage.WRITTEN
    return Stage.UNWRITTEN if was_just_before else Stage.UNKNOWN
