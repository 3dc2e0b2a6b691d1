"""A student's `Standing` in a checklist: the facts that the screens of `autograder next` show."""

from __future__ import annotations

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from autograder.base.steps import Step
from autograder.base.verdict import TestVerdict
from autograder.grading.progress.changes import Edit
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.stages import is_load_error
from autograder.report.progress import Progress


class State(enum.Enum):
    """The state of a step. `OLD` means that it passed, but with other code or other tests."""

    PASSED = enum.auto()
    OLD = enum.auto()
    OPEN = enum.auto()


class Task(enum.Enum):
    """The reason why tests are running."""

    REPEAT = enum.auto()
    EXPLAIN = enum.auto()
    STEP = enum.auto()
    REST = enum.auto()
    RECHECK = enum.auto()
    SEARCH = enum.auto()


@dataclass(frozen=True)
class Activity:
    """The tests that are running: `done` of a `total`, or one `test` that is repeated."""

    task: Task
    step: Step
    done: int = 0
    total: int = 1
    test: str = ""


@dataclass(frozen=True)
class Standing:
    """The state of a checklist, which is settled unless it has an `activity`.

    Attributes:
        states: The state of each step.
        passed: The steps that were open before this version of the code, and have passed.
        verdicts: The verdicts on the present code, by test.
        advice: Their warnings about lines of the student's code.
        rounds: The number of rounds of fresh seeds that have passed.
        progress: The first unfinished step, or None if that is not known yet or all are finished.
        lessons: The steps that passed without new code, and that the student has yet to see.
        edit: The changes since the shown test, or else the step before it, passed.
        recent_edit: The same or, if there is none, the changes since an earlier moment.
        is_on_kept_seed: Whether the shown failure was found on a fresh seed, and not caused by `edit`.
        page: The shown failure's page, if it has one.
    """

    checklist: Checklist
    states: Sequence[State]
    passed: Sequence[Step]
    verdicts: Mapping[str, TestVerdict]
    advice: Sequence[str]
    rounds: int
    progress: Progress | None = None
    lessons: Sequence[Step] = ()
    edit: Edit | None = None
    recent_edit: Edit | None = None
    is_on_kept_seed: bool = False
    page: Path | None = None
    activity: Activity | None = None

    @property
    def shown(self) -> TestVerdict | None:
        """The failure to show."""
        return self.verdicts[self.progress.first] if self.progress else None

    def steps_in(self, *states: State) -> list[Step]:
        """Return the steps that are in one of these states."""
        pairs = zip(self.checklist.steps, self.states, strict=True)
        return [step for step, state in pairs if state in states]


def standing_of(
    memory: Memory,
    passed: Sequence[Step] = (),
    progress: Progress | None = None,
    lessons: Sequence[Step] = (),
) -> Standing:
    """Return the standing that a lab's memory implies."""
    states = [
        State.OPEN
        if memory.is_open(step)
        else State.PASSED
        if memory.passes_now(step)
        else State.OLD
        for step in memory.checklist.steps
    ]
    verdicts = memory.verdicts()
    tests = (name for step in memory.checklist.steps for name in step.tests if name in verdicts)
    advice = [text for name in tests for text in memory.record.results[name].advice]
    standing = Standing(memory.checklist, states, passed, verdicts, advice, memory.rounds())
    if progress is None:
        return replace(standing, lessons=lessons, recent_edit=memory.whole_edit())
    shown = verdicts[progress.first]
    edit = memory.edit_before(shown)
    is_plain = is_load_error(shown) or memory.lacks_files_of(progress.step)
    is_kept = memory.record.seeds.get(shown.name) == shown.seed and not is_plain
    return replace(
        standing,
        progress=progress,
        lessons=lessons,
        edit=edit,
        recent_edit=edit or memory.edit_in(progress.step) or memory.whole_edit(),
        is_on_kept_seed=is_kept and not (edit and edit.is_regression),
        page=memory.pages.find(shown),
    )
