"""Random scripts of a term. A script is a list of calls, so a failing one can be shortened."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import redirect_stdout
from io import StringIO
from random import Random
from typing import Any

from tests.course.journeys.whole_term.instructor import SECRETS, STAMPS, Instructor, new_course
from tests.course.journeys.whole_term.model import (
    CORRECT,
    COURSE,
    DAY,
    DUE,
    HOUR,
    POINTS,
    STUB,
    STUDENTS,
    lab_of,
)
from tests.course.journeys.whole_term.platforms import PLATFORMS
from tests.course.journeys.whole_term.routine import finish, recover

*_UNRELIABLE, _PUNCTUAL = STUDENTS
_PENALTIES = ["10% per day", "2 points per hour", "50%"]
_COURSE_SETTINGS: dict[str, list[Any]] = {
    "timezone": ["UTC", "America/New_York", "Europe/Berlin"],
    "late_penalty": _PENALTIES,
    "grace_hours": [None, 2],
    "grace_hours_per_term": [None, 24, 48],
    "secret_file": [*SECRETS, None],
    "seeds": [None, 1],
}
# A student's days of extension, and uploads as hours after the due date with a version or a note.
_HABITS: dict[str, tuple[int, list[tuple[float, int | None]]]] = {
    "absent": (0, []),
    "in the last minute": (0, [(-30, 1), (0, 2)]),
    "a minute late": (0, [(1 / 60, CORRECT)]),
    "uses some grace hours": (0, [(10, 1)]),
    "late after a stub": (0, [(-30, STUB), (24.5, 2)]),
    "improves late": (0, [(-30, 1), (48.5, CORRECT)]),
    "repeats late": (0, [(-0.5, 1), (30, 1), (60, None)]),
    "changes back": (0, [(-30, 1), (3, 2), (60, 1)]),
    "uses an extension": (4, [(90, 1)]),
    "has a stub during an extension": (4, [(-30, STUB), (90, CORRECT)]),
    "improves during an extension": (4, [(-30, 1), (90, CORRECT)]),
    "overruns an extension": (2, [(75, 2)]),
}
_EARLIER_HABITS = ["uses some grace hours", "uses an extension"] * 6 + [*_HABITS]


class Step:
    """A call whose first argument is the instructor. It prints as a line of a scripted test."""

    def __init__(self, action: Callable[..., object], *args: Any, **options: Any) -> None:
        self.action, self.args, self.options = action, args, options

    def __str__(self) -> str:
        name = self.action.__name__
        words = [*map(repr, self.args), *(f"{k}={v!r}" for k, v in self.options.items())]
        start = f"term.{name}(" if hasattr(Instructor, name) else f"{name}(term, "
        return f"{start}{', '.join(words)})"


def play(script: Sequence[Step]) -> None:
    with new_course() as term:
        for step in script:
            print(step)
            step.action(term, *step.args, **step.options)


def failure(script: Sequence[Step]) -> AssertionError | None:
    try:
        with redirect_stdout(StringIO()):
            play(script)
    except AssertionError as error:
        return error
    return None


def shorten(script: list[Step]) -> list[Step]:
    """Remove steps from a failing script, as long as it fails with the same message."""
    message = str(failure(script))
    for size in (16, 4, 1):
        for start in reversed(range(0, len(script), size)):
            shorter = script[:start] + script[start + size :]
            if str(failure(shorter)) == message:
                script = shorter
    return script


def term_without_mishaps(seed: int) -> Iterator[Step]:
    """Grade each assignment just after its due date, some days later, and after the last deadline."""
    random = Random(f"without mishaps {seed}")
    yield from _course(random, PLATFORMS[seed % len(PLATFORMS)])
    for name in DUE:
        yield from _students(random, name, [*_HABITS])
    for name in DUE:
        yield Step(Instructor.collect, name, 0.5)
        yield Step(Instructor.regrade, name, expect=[_PUNCTUAL])
        yield Step(Instructor.collect, name, 80)
        yield Step(Instructor.marks, name)
        yield Step(Instructor.regrade, name, expect=[_PUNCTUAL])
        yield Step(finish, name)
        yield _suite_edit(random, name)
        yield Step(Instructor.regrade, name, expect=STUDENTS)


def term_with_mishaps(seed: int) -> Iterator[Step]:
    """Start with earlier work, make mistakes while the students upload, and then recover."""
    random, platform = Random(seed), PLATFORMS[seed % len(PLATFORMS)]
    *earlier, name = list(DUE)[: random.choice([2, 2, 3])]
    yield from _course(random, platform)
    if random.random() < 0.25:
        yield Step(Instructor.use, random.choice(PLATFORMS), earlier[0])
    for each in earlier:
        yield from _students(random, each, _EARLIER_HABITS)
    yield from _students(random, name, [*_HABITS], forget=platform == "moodle")
    yield from (Step(finish, each) for each in earlier[:-1])
    hours, damaged = random.choice([1, 30]), random.choice([None, *_UNRELIABLE])
    hasty = Step(Instructor.collect, earlier[-1], hours, damaged=damaged)
    yield hasty if random.random() < 0.25 else Step(finish, earlier[-1])
    for hours in (random.choice([-20, 1]), random.choice([5, 55, 80]), random.choice([92, 150])):
        yield Step(Instructor.download, name)
        yield Step(Instructor.wait, name, hours)
        for step in (_collection(random, name, earlier[-1]), _change(random, name, earlier[-1])):
            yield from step
            yield Step(Instructor.marks, name)
            yield Step(Instructor.regrade, name)
    yield Step(recover, name)
    student = random.choice(_UNRELIABLE)
    yield Step(Instructor.enter_time, student, name, random.choice([-1, 5, 50]))
    yield Step(Instructor.regrade, name, expect=[_PUNCTUAL])
    again = random.choice([name, name, earlier[-1]])  # a resubmission after the grades are final
    yield Step(Instructor.upload, student, again, 0, 3)
    yield Step(Instructor.wait, name, 500)
    yield Step(Instructor.collect, again, damaged=random.choice([student, None]))
    yield Step(Instructor.marks, name)
    yield Step(recover, name)


def _course(random: Random, platform: str) -> Iterator[Step]:
    yield Step(Instructor.use, platform)
    for key, values in _COURSE_SETTINGS.items():
        yield Step(Instructor.edit, COURSE, key, random.choice(values))


def _students(random: Random, name: str, habits: list[str], forget: bool = False) -> Iterator[Step]:
    yield Step(Instructor.upload, _PUNCTUAL, name, -40)
    for student in _UNRELIABLE:
        days, uploads = _HABITS[random.choice(habits)]
        with_other_lab = random.random() < 0.15
        if days:
            yield Step(
                Instructor.extend, student, name, days * DAY, forget and random.random() < 0.6
            )
        for hours, version in uploads:
            yield Step(Instructor.upload, student, name, hours, version, with_other_lab)


def _collection(random: Random, name: str, previous: str) -> list[Step]:
    student, collect = random.choice(_UNRELIABLE), Step(Instructor.collect, name)
    return random.choice(
        [
            [collect],
            [Step(Instructor.download, name, all_attempts=False), Step(Instructor.import_, name)],
            [Step(Instructor.collect, name, unpacked=True)],
            [Step(Instructor.collect, name, only=[student])],
            [Step(Instructor.collect, name, only=[student, _PUNCTUAL])],
            [Step(Instructor.collect, name, only=[student], batch="late")],
            [Step(Instructor.collect, name, damaged=student)],
            [Step(Instructor.import_, name, unpacked=random.random() < 0.5)],
            [Step(Instructor.download, name), Step(Instructor.import_, name, -2, roster=-1)],
            [Step(Instructor.collect, name, roster=-2)],
            [collect, Step(Instructor.import_, name, -2)],
            [Step(Instructor.import_other, name, previous)],
        ]
    )


def _change(random: Random, name: str, previous: str) -> list[Step]:
    student, scope = random.choice(_UNRELIABLE), random.choice([name, name, previous])
    course = _COURSE_SETTINGS | {"assume_on_time": [False], "late_penalty": [*_PENALTIES, None]}
    policy: dict[str, list[Any]] = {
        "due": [DUE[scope] + days * DAY for days in (-1, 2, 8 if scope == previous else 1)],
        "late_penalty": _PENALTIES,
        "grace_hours": [0, 24],
        f"adjustments.{student}": [1.5, -30],
    }
    extension = random.choice([2 * DAY, DUE[scope] + 204 * HOUR, None])
    return random.choice(
        [
            [_edit(random, COURSE, course)],
            [_edit(random, scope, policy)],
            [_suite_edit(random, name)],
            [Step(Instructor.edit, COURSE, "secret_file", random.choice(SECRETS))],
            [Step(Instructor.extend, student, scope, extension)],
            [
                Step(Instructor.check_off, student, name, random.choice([0, 70, 100])),
                Step(Instructor.edit, name, "checkoff_weight", 20),
            ],
            [Step(Instructor.stamp, student, name, random.choice([*STAMPS]))],
            [Step(Instructor.delete_results)],
            [Step(Instructor.delete_ledgers, name)],
            [Step(Instructor.copy_course, name)],
        ]
    )


def _suite_edit(random: Random, name: str) -> Step:
    tests = list(POINTS[lab_of(name)])
    if name != lab_of(name):
        return _edit(random, name, {"tests": [tests[:3], tests[2:8]]})
    left_out = [tests[:1], [tests[1], tests[3]]]
    return _edit(random, name, {"left_out": left_out, f"weights.{tests[2]}": [20, 0], "seeds": [2]})


def _edit(random: Random, scope: str, choices: dict[str, list[Any]]) -> Step:
    key = random.choice([*choices])
    return Step(Instructor.edit, scope, key, random.choice(choices[key]))
