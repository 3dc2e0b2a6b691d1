"""The messages between a notebook's kernel and the process that runs the tests."""

from __future__ import annotations

import msgspec

from autograder.base.catalog import NO_CAP
from autograder.base.verdict import TestVerdict


class Checks(msgspec.Struct, frozen=True):
    """A request to run tests. `root` is the solution directory, and `shown` is its display path."""

    root: str
    lab: str
    part: str
    figures: str
    shown: str
    jobs: int
    tests: tuple[str, ...] = ()  # full test names, as an alternative to `part`
    seed: int | None = None  # of the first run
    pictures: str | None = None  # the directory for a full page about each failure
    seeds: int | None = None  # the number of runs per test; by default only one if `seed` is given
    output: bool = False  # whether to report the lines that the nodes print
    files: str = ""  # a directory with the code to test, if that is not `root`
    remembers: bool = False  # whether to use and update the lab's `Memory`


class Planned(msgspec.Struct, frozen=True, tag=True):
    """The test runner's first message to the notebook, with the points of each selected test.

    `left_out` lists the tests that are skipped because this platform cannot start processes, and
    `optional` lists those that do not count. `is_whole` is true if every test that counts is selected.
    """

    tests: dict[str, int]
    left_out: list[str] = []
    optional: list[str] = []
    safety_cap: float = NO_CAP
    is_whole: bool = False


class Refused(msgspec.Struct, frozen=True, tag=True):
    """The test runner's only message if no test can run. `why` is the error message."""

    why: str


class Help(msgspec.Struct, frozen=True):
    """The label and the Markdown of a broken rule, and the title of a step with hints about it."""

    label: str
    text: str
    step: str = ""


class Decided(msgspec.Struct, frozen=True, tag=True):
    """The test runner's message that a test finished. `said` is the failure message, or "" for a pass.

    It is sent again if the failure is minimized later, and never for a test after an infinite loop.
    """

    verdict: TestVerdict
    said: str
    output: str = ""  # the lines that the nodes printed in the reported run
    help: Help | None = None
    place: str = ""  # the file and line of a failed test
    advice: list[str] = []
    edit: dict[str, str] = {}  # the fields about the changes since the last pass


class StepReport(msgspec.Struct, frozen=True):
    """The progress that a check of unfinished code shows; see `report/progress.py`."""

    lines: list[str]
    shown: list[str]  # the tests whose failures are shown
    is_written: bool  # whether those failures may be called broken guarantees


class Ended(msgspec.Struct, frozen=True, tag=True):
    """The test runner's last message, sent when all tests have finished."""

    stuck: str = ""  # the test whose infinite loop or blocking call stopped the run
    progress: StepReport | None = None


Event = Planned | Refused | Decided | Ended
