"""Parts of a grade report that the terminal, HTML and notebook versions share."""

from __future__ import annotations

from autograder.cluster.sandbox import SANDBOX_LEVELS
from autograder.verdict import (
    NEEDS_PROCESSES,
    NOT_ATTEMPTED,
    NOT_RUN,
    LabVerdict,
    TestVerdict,
    Verdict,
)


def confinement(level: str) -> str:
    """Describe the sandbox level of a run, or return "" if no node ran."""
    if level == "none":
        return "NOT CONFINED: this code could read and write what the grader can"
    return f"confined by {SANDBOX_LEVELS[level].what}" if level in SANDBOX_LEVELS else ""


def group_failures(tests: list[TestVerdict]) -> list[list[TestVerdict]]:
    """Group the tests that did not pass by the first line of their failure message.

    Tests that this system cannot run are omitted; see `describe_unavailable`. So are optional tests
    that were not attempted; see `describe_optional`.
    """
    groups: dict[str, list[TestVerdict]] = {}
    for test in tests:
        if has_failure(test):
            groups.setdefault(test.evidence.partition("\n")[0], []).append(test)
    return list(groups.values())


def has_failure(test: TestVerdict) -> bool:
    """Return whether a report describes a test's failure in full."""
    is_relevant = test.counts or test.is_attempted
    return test.verdict is not Verdict.PASS and is_relevant and not is_unavailable(test)


def describe_optional(lab: LabVerdict) -> str:
    """Summarize the optional tests of a lab that did not pass, or return "" if there are none."""
    failed = sum(map(has_failure, lab.optional))
    stubs = dict.fromkeys(
        test.evidence.partition("\n")[0].removeprefix(NOT_ATTEMPTED)
        for test in lab.optional
        if not test.is_attempted
    )
    parts = [f"{failed} did not pass."] * bool(failed) + [
        f"Not attempted:{each}." for each in stubs
    ]
    return f"The optional tests of {lab.lab} cost no points. {' '.join(parts)}" if parts else ""


def is_unavailable(test: TestVerdict) -> bool:
    """Return whether a test did not run because this system cannot run nodes as processes."""
    return test.verdict is Verdict.UNKNOWN and test.evidence == f"{NOT_RUN} {NEEDS_PROCESSES}"


def describe_unavailable(lab: LabVerdict) -> str:
    """Describe the tests of a lab that this system cannot run, or return "" if there are none."""
    names = [test.name for test in lab.tests if is_unavailable(test)]
    if not names:
        return ""
    return (
        f"Not run in {lab.lab}: {', '.join(names)}. This system cannot give each node a process, so "
        "these points are undecided, not lost. Use Linux, macOS or WSL2 to run every test."
    )


def undecided_suffix(lab: LabVerdict) -> str:
    """Return the text about undecided points that follows a lab's total, or "" if there are none."""
    tests = [test for test in lab.tests if test.verdict is Verdict.UNKNOWN]
    points = sum(test.max_points for test in tests)
    is_internal_error = any(not test.evidence.startswith(NOT_RUN) for test in tests)
    reason = ": internal error, please report it" if is_internal_error else ""
    return f", {points} undecided{reason}" if points else ""
