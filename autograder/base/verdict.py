"""Verdicts and grades: the data from which every report is built.

The structs are stored as JSON, so their field names must not change. docs/verdict.md describes the
format.
"""

from __future__ import annotations

import enum

import msgspec

from autograder.base.failure import Failure, Frame, Kind

FORMAT = 1  # the version of the JSON format; a file without `format` has this version
# The starts of the evidence for a `RunStatus`. Older verdicts have only these, so they must not change.
NOT_RUN = "not run:"
NOT_ATTEMPTED = "not attempted:"
_NO_PROCESSES = "this test needs a process for each node"  # in older verdicts
NEEDS_PROCESSES = "this test needs a process for each node: run it on Linux, macOS or WSL2"
_DIVERGED = "The replay that records state ran differently."  # the start of an older `state`
AFTER_LOOP = f"{NOT_RUN} fix the infinite loop or blocking call first"
PROPERTY = "verdict"  # the pytest user property that carries a test's verdict
TROUBLE = (
    "trouble"  # the pytest user property for the machine's trouble in a test without a verdict
)
SANDBOX = "sandbox"  # the pytest user property that carries the nodes' sandbox level


class Verdict(enum.Enum):
    """The outcome of a test or a check: `PASS`, `FAIL` or `UNKNOWN`.

    `UNKNOWN` means undecided: the autograder reached no verdict, so the points are neither awarded
    nor lost.
    """

    PASS = "PASS"
    FAIL = "FAIL"
    UNKNOWN = "UNKNOWN"


class RunStatus(enum.Enum):
    """Whether a test ran. An `UNKNOWN` verdict with the status `RAN` is an internal error.

    Attributes:
        RAN: The test ran, or should have.
        NOT_ATTEMPTED: It is optional, and its code is missing or a stub.
        UNAVAILABLE: This system cannot give each node a process.
        STOPPED: Grading was interrupted before it, or infinite loops used up the time limit.
        DISTURBED: The grading machine had trouble, such as a full disk, which the evidence names.
    """

    RAN = "ran"
    NOT_ATTEMPTED = "not attempted"
    UNAVAILABLE = "unavailable"
    STOPPED = "stopped"
    DISTURBED = "disturbed"


class Line(msgspec.Struct, frozen=True, omit_defaults=True):
    """A quoted line of code. In an older verdict, it is a cut if `number` is 0.

    Attributes:
        values: Its effects, as in "n = 2 (was 1)".
        is_notable: In an older verdict, whether it changed a field, raised an exception or waited.
        rank: Its place in the order in which lines get the rows of a report, from 0.
    """

    number: int
    text: str
    ran: bool
    values: str = ""
    is_notable: bool = False
    rank: int = 0


class Assignment(msgspec.Struct, frozen=True):
    """The statement that last assigned a field, such as `self.version`, at `time` microseconds."""

    field: str
    time: int
    frame: Frame


class Function(msgspec.Struct, frozen=True, omit_defaults=True):
    """One quoted call of a function.

    Attributes:
        heading: The call in words, as in "at 0.100 s, c1 ran put in kv/clerk.py".
        focus: The line around which the function is cut, or 0 in an older verdict.
        is_earlier: In an older verdict, whether the call had ended before the first one ran.
        is_helper: In an older verdict, whether it is quoted only because the first call made it.
        assignment: In an older verdict, the origin of a field that the line in focus read.
        remark: A fact about the call, such as how often a stall repeated one of its lines.
    """

    file: str
    heading: str
    lines: tuple[Line, ...]
    focus: int = 0
    is_earlier: bool = False
    is_helper: bool = False
    assignment: Assignment | None = None
    remark: str = ""


class AuditFinding(msgspec.Struct, frozen=True):
    """A broken rule that an audit found in a test of other rules. The fields are as in `TestVerdict`."""

    failure: Failure
    evidence: str
    seed: int = 0
    command: str = ""


class TestVerdict(msgspec.Struct, frozen=True):
    """The result of one test over all of its seeds.

    Attributes:
        promise: The guarantee that the test checks, in one sentence.
        evidence: The observed behavior, if the test did not pass.
        seed: The seed of the shortest failing run.
        command: A command that repeats that run.
        virtual_seconds: The virtual time of all runs together.
        real_seconds: The real time of all runs together.
        smaller: A description of how the reported run was minimized, if it was.
        rule: The handout rules that the test enforces.
        infinite_loop: Whether the test failed because a node exceeded a limit on CPU time, or None
            if that was not recorded.
        state: A summary of the final state of the nodes that the failure involves, if it was recorded.
        optional: Whether the test is `@optional`. It counts only if a course has given it points.
        failure: The record of the reported run, or None if it did not fail or the verdict is older.
        events: The length of the reported run, if it did not pass.
        enforces: The keys of the lab's rules that the test enforces.
        code: Some lines that the student's program ran before the failure, if they were recorded.
        findings: The broken requirements of rules that the test does not enforce, even if it passed.
        charged: Whether the test failed only to pay for a safety violation among its `findings`.
        excerpt: The contents of `code` as data, unless the verdict is older.
        run: Whether the test ran, or None if the verdict is older. See `run_status`.
        plan: The value of `--plan` in `command`, if it has one.
        diverged: Whether the replay for `state` and `code` differed from the run, or None if there was
            none or the verdict is older. See `has_diverged`.
        hardening: Whether the test is `@hardening`, which also makes it optional.
    """

    __test__ = False

    name: str
    points: int
    max_points: int
    verdict: Verdict
    promise: str
    evidence: str
    seed: int
    command: str
    virtual_seconds: float
    real_seconds: float
    smaller: str = ""
    rule: str = ""
    infinite_loop: bool | None = None
    state: str = ""
    optional: bool = False
    failure: Failure | None = None
    events: int = 0
    enforces: tuple[str, ...] = ()
    code: str = ""
    findings: tuple[AuditFinding, ...] = ()
    charged: bool = False
    excerpt: tuple[Function, ...] = ()
    run: RunStatus | None = None
    plan: str = ""
    diverged: bool | None = None
    hardening: bool = False

    @property
    def has_diverged(self) -> bool:
        """Whether `state` only explains that the replay differed. An older verdict has just that text."""
        return self.state.startswith(_DIVERGED) if self.diverged is None else self.diverged

    @property
    def run_status(self) -> RunStatus:
        """Whether the test ran. An older verdict has recorded that only in its evidence."""
        if self.run is not None:
            return self.run
        if self.optional and self.evidence.startswith(NOT_ATTEMPTED):
            return RunStatus.NOT_ATTEMPTED
        if self.verdict is not Verdict.UNKNOWN or not self.evidence.startswith(NOT_RUN):
            return RunStatus.RAN
        return RunStatus.UNAVAILABLE if _NO_PROCESSES in self.evidence else RunStatus.STOPPED

    @property
    def expected(self) -> str:
        """The requirement of the check that failed, or else the guarantee of the whole test."""
        return (self.failure and self.failure.expected) or self.promise

    @property
    def citation(self) -> str:
        """The rule and the clause that the failed check cites, or else the test's rules."""
        if self.failure is None or not self.failure.expected:
            return self.rule
        return self.failure.rule.cite(self.failure.clause) if self.failure.rule else ""

    @property
    def counts(self) -> bool:
        """Whether the verdict affects the grade and the exit code."""
        return not self.optional or self.max_points > 0

    @property
    def is_attempted(self) -> bool:
        """Whether the code that the test needs has been written."""
        return self.run_status is not RunStatus.NOT_ATTEMPTED

    @property
    def status(self) -> str:
        """The verdict as reports show it."""
        return self.verdict.value if self.is_attempted else "NOT ATTEMPTED"

    @property
    def score(self) -> str:
        """The points as reports show them."""
        return f"{self.points}/{self.max_points}" if self.counts else "optional"


class LabVerdict(msgspec.Struct, frozen=True):
    """The verdicts of one lab's tests, and their total points.

    Attributes:
        tests: The verdicts that count. Grades are derived from these alone.
        optional: The verdicts of the optional tests that ran and have no points.
        capped_points: The total that replaces `points`, if a course's safety cap lowers it.
    """

    lab: str
    points: int
    max_points: int
    tests: list[TestVerdict]
    optional: list[TestVerdict] = []
    capped_points: float | None = None

    @property
    def total(self) -> float:
        """The points after any safety cap."""
        return self.points if self.capped_points is None else self.capped_points

    @property
    def reported(self) -> list[TestVerdict]:
        """All verdicts, with the optional ones last."""
        return [*self.tests, *self.optional]

    @property
    def broken_guarantees(self) -> list[str]:
        """The safety guarantees that were broken in tests with points, such as "mutual exclusion"."""
        tests = [test for test in self.tests if test.max_points]
        failures = [test.failure for test in tests if test.failure]
        failures += [finding.failure for test in tests for finding in test.findings]
        return list(dict.fromkeys(f.guarantee for f in failures if f.kind is Kind.SAFETY))


class Provenance(msgspec.Struct, frozen=True):
    """The inputs that determine a grade. The same files, suite and seeds give the same grade.

    Attributes:
        suite: The project's release series, with a hash of its source files.
        python: The Python version.
        sandbox: The weakest sandbox level that any node ran at, or "" if no node ran.
        files: The SHA-256 hash of each of the student's files.
        secret: The fingerprint of the course secret (see `autograder secret show`).
        version: The output of `autograder --version`. Unlike `suite`, it changes with every commit.
    """

    suite: str
    python: str
    sandbox: str
    files: dict[str, str]
    secret: str = ""
    version: str = ""


class Grade(msgspec.Struct, frozen=True):
    """The result of grading a solution directory, as written by `autograder grade --json`."""

    root: str
    labs: list[LabVerdict]
    problems: list[str] = []
    provenance: Provenance = Provenance("", "", "", {})
    format: int = FORMAT
