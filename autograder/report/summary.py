"""Parts of a grade report that the terminal, HTML and notebook versions share."""

from __future__ import annotations

from autograder.base.failure import Kind, case_prefix
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.base.verdict import NOT_ATTEMPTED, LabVerdict, RunStatus, TestVerdict, Verdict
from autograder.base.wording import counted
from autograder.cluster.runner.failure_parts import stub_place
from autograder.cluster.sandbox import SANDBOX_LEVELS
from autograder.report.hardening import explained_tests
from autograder.report.rule_status import finding_lines, rule_label

ONLY_STUBS = "; not written yet"  # follows a total
_MAX_GUARANTEES = 2  # named next to a total
_HUGE = 2_000  # events; such a run is hard to read and slow to minimize, even without faults
_MAX_NAME = 120  # characters in the name of a guarantee, a method or a test
_TITLES = {  # of the failures that cite no rule
    Kind.SAFETY: "A safety guarantee is broken",
    Kind.ERROR: "An error in the program",
    Kind.PROGRESS: "An expected event did not happen in time",
    Kind.COST: "Too many messages, or too much time or space",
    Kind.DEVIATION: "A deviation from the handout",
    Kind.UNCLASSIFIED: "A failed check that cites no rule",
}


def describe_total(lab: LabVerdict) -> str:
    """Return a lab's total, such as "92 of 100 points; breaks mutual exclusion"."""
    return f"{describe_points(lab)}{undecided_suffix(lab)}{cause_suffix(lab)}"


def describe_points(lab: LabVerdict) -> str:
    """Return a lab's points, such as "70 of 100 points (92 before the safety cap)"."""
    origin = f" ({lab.points} before the safety cap)" if lab.total < lab.points else ""
    return f"{lab.total:g} of {lab.max_points} points{origin}"


def cause_suffix(lab: LabVerdict) -> str:
    """Return the broken guarantees that follow a total, or the remark that only stubs ran, or ""."""
    decided = [test for test in lab.tests if test.verdict is not Verdict.UNKNOWN]
    if decided and all(map(is_stub, decided)):
        return ONLY_STUBS
    scored = [test for test in lab.tests if test.max_points]
    shown = [first.failure.guarantee for first, *_ in group_failures(scored) if first.failure]
    broken = dict.fromkeys(filter(None, [*shown, *lab.broken_guarantees]))
    names = [line(name, _MAX_NAME) for name in broken][:_MAX_GUARANTEES]
    if more := len(broken) - len(names):
        return f"; breaks {', '.join(names)} and {counted(more, 'more guarantee')}"
    return f"; breaks {' and '.join(names)}" if names else ""


def confinement(level: str) -> str:
    """Describe the sandbox level of a run, or return "" if no node ran."""
    if level == "none":
        return "NOT CONFINED: this code could read and write what the grader can"
    return f"confined by {SANDBOX_LEVELS[level].what}" if level in SANDBOX_LEVELS else ""


def group_failures(tests: list[TestVerdict], first: str = "") -> list[list[TestVerdict]]:
    """Group the tests that did not pass by their problem, with the clearest problem first.

    Each group starts with its clearest failure, according to `preference`. Equally clear groups keep
    the order of `tests`. If the test named `first` has failed, it counts as the clearest.

    Tests that this system cannot run are omitted; see `describe_unavailable`. So are optional tests
    that were not attempted, and hardening tests; see `describe_optional` and `describe_hardening`.
    """
    groups: dict[object, list[TestVerdict]] = {}
    for test in filter(has_failure, explained_tests(tests)):
        groups.setdefault(problem_of(test), []).append(test)

    def rank(test: TestVerdict) -> tuple[int, ...]:
        return test.name != first, *preference(test)

    for group in groups.values():
        group.insert(0, group.pop(group.index(min(group, key=rank))))
    return sorted(groups.values(), key=lambda group: rank(group[0]))


def problem_of(test: TestVerdict) -> object:
    """Return a value that is equal for the failures of one group."""
    if (failure := test.failure) is None:
        return None, test.evidence.partition("\n")[0]
    exception = failure.exception if failure.kind is Kind.ERROR else ""
    return failure.stub or failure.rule or (failure.kind, exception)


def preference(test: TestVerdict) -> tuple[int, ...]:
    """Return the key that sorts failures from the clearest to the least clear.

    Stubs come late, so that they hide no bug, and so do mere costs and deviations. Otherwise a short
    scripted run precedes a long or generated one, whatever their kinds. Faults could distract.
    """
    if (failure := test.failure) is None or failure.stub:
        return not test.counts, is_stub(test), True
    is_hidden = not test.command  # students cannot repeat it
    is_mild = failure.kind in (Kind.COST, Kind.DEVIATION)
    is_long = len(failure.script) > 1 or test.events > _HUGE
    is_anonymous = not (failure.at_fault or failure.files)
    size = test.events > _HUGE, len(failure.faults) + len(failure.script), test.events
    clarity = is_hidden, is_mild, is_long, failure.kind.rank, is_anonymous, *size
    return not test.counts, False, False, *clarity


def is_stub(test: TestVerdict) -> bool:
    """Return whether a test failed because it reached a method that is not written yet."""
    return bool(test.failure and test.failure.stub)


def problem_title(lab: str, test: TestVerdict) -> str:
    """Name the problem of the group that starts with this test, as in "Rule 3 (Retries)".

    If `lab` is given, a rule of another lab is marked as such.
    """
    if (failure := test.failure) is None:
        return line(test.name, _MAX_NAME)
    if failure.stub:
        return f"{line(failure.stub, _MAX_NAME)} is not written yet"
    if rule := failure.rule:
        other_lab = "" if lab in ("", rule.lab) else f" of {line(rule.lab, _MAX_NAME)}"
        label = rule_label(rule) if rule.number else f'"{rule_label(rule)}"'
        return f"Rule {label}{other_lab}"
    if failure.kind is Kind.ERROR and failure.exception:
        return f"An unexpected {line(failure.exception, _MAX_NAME)}"
    if failure.kind is Kind.SAFETY and not test.counts:
        return "A wrong result"
    return _TITLES[failure.kind]


def list_problems(
    lab: str, tests: list[TestVerdict], first: str = ""
) -> list[tuple[str, list[TestVerdict]]]:
    """Return the groups of `group_failures`, each after its heading."""
    titled = []
    for number, group in enumerate(group_failures(tests, first), 1):
        test = group[0]
        title = problem_title(lab, test) + ("" if test.counts else " (optional)")
        title += _size_suffix(group)
        label = "Undecided" if test.verdict is Verdict.UNKNOWN else f"Problem {number}"
        titled.append((title if is_stub(test) else f"{label}: {title}", group))
    return titled


def _size_suffix(group: list[TestVerdict]) -> str:
    return f", in {counted(len(group), 'test')}" if group[0].failure else ""


def problem_lines(lab: str, tests: list[TestVerdict], skip: int = 0, first: str = "") -> list[str]:
    """Return a line for each problem after the first `skip`. All unfinished stubs share one line."""
    lines, stubs = [], []
    for heading, group in list_problems(lab, tests, first)[skip:]:
        test = group[0]
        if test.failure and test.failure.stub:
            place = stub_place(test.evidence, test.failure)
            stubs.append(test.failure.stub + (f" ({place})" if place else ""))
        else:
            cases = case_prefix(test.failure.cases if test.failure else ())
            message = test.evidence.partition("\n")[0].removeprefix(cases)
            lines.append(f"{heading.removesuffix(_size_suffix(group))}: {message}")
    lines += finding_lines(tests)
    lines += [f"Not written yet: {', '.join(stubs)}"] if stubs else []
    return [line(text, MAX_SENTENCE) for text in lines]


def describe_others(group: list[TestVerdict]) -> str:
    """Name the tests of a group that are not shown in full, unless they merely reached a stub."""
    first, *others = group
    if not others or is_stub(first):
        return ""
    names = ", ".join(test.name for test in others)
    return line(f"in {counted(len(others), 'more test')}: {names}", MAX_EVIDENCE)


def has_failure(test: TestVerdict) -> bool:
    """Return whether a report lists a test among the failures."""
    is_relevant = test.counts or test.is_attempted
    return test.verdict is not Verdict.PASS and is_relevant and not is_unavailable(test)


def describe_optional(lab: LabVerdict) -> str:
    """Summarize the optional tests of a lab that did not pass, or return "" if there are none."""
    optional = [test for test in explained_tests(lab.reported) if not test.counts]
    failed = sum(map(has_failure, optional))
    stubs = dict.fromkeys(_lacking(test) for test in optional if not test.is_attempted)
    parts = [f"{failed} did not pass."] if failed else []
    parts += [f"Not attempted: {each}." for each in stubs]
    return f"The optional tests of {lab.lab} cost no points. {' '.join(parts)}" if parts else ""


def _lacking(test: TestVerdict) -> str:
    """Name the code that a test needs and that is not written. An older verdict has only its text."""
    if test.failure and test.failure.missing_file:
        return f"{test.failure.missing_file} is missing"
    if test.failure and test.failure.stub:
        return f"{test.failure.stub} is still a stub"
    return test.evidence.partition("\n")[0].removeprefix(NOT_ATTEMPTED).strip()


def is_unavailable(test: TestVerdict) -> bool:
    """Return whether a test did not run because this system cannot run nodes as processes."""
    return test.run_status is RunStatus.UNAVAILABLE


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
    is_internal_error = any(test.run_status is RunStatus.RAN for test in tests)
    reason = ": internal error, please report it" if is_internal_error else ""
    if any(test.run_status is RunStatus.DISTURBED for test in tests):
        reason = ": the grading machine had trouble"
    return f", {points} undecided{reason}" if points else ""
