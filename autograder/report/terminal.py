"""The grade report for a terminal: the total, the rules, the failures and a table of verdicts."""

from __future__ import annotations

from collections import Counter

from rich import box
from rich.console import Console
from rich.table import Table
from rich.text import Text

from autograder.report.failure_text import failure_fields
from autograder.report.rule_status import Status, describe_rules
from autograder.report.summary import (
    confinement,
    describe_optional,
    describe_others,
    describe_total,
    describe_unavailable,
    has_failure,
    is_stub,
    later_exception,
    list_problems,
)
from autograder.report.wrapping import format_fields, wrap, wrap_fields
from autograder.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.verdict import Grade, LabVerdict, TestVerdict, Verdict

_STYLES = {Verdict.PASS: "green", Verdict.FAIL: "bold red", Verdict.UNKNOWN: "bold yellow"}
_RULE_STYLES = {Status.BROKEN: "bold red", Status.NOT_BROKEN: "green"}


def show(grade: Grade, console: Console, real: bool = True, verbose: bool = False) -> None:
    """Print a grade: every test of a single lab, or one line per lab if there are several.

    Args:
        grade: The grade to print.
        console: The console to print on.
        real: Whether to include the wall-clock time of each test.
        verbose: Whether to list every test even if there are several labs.
    """
    for problem in grade.problems:
        console.print(Text.assemble(("problem", "bold red"), f"  {line(problem, MAX_SENTENCE)}"))
    if len(grade.labs) == 1:
        _show_lab(grade.labs[0], grade.root, console, real)
    else:
        console.print(summary(_total(grade)))
        for lab in grade.labs:
            if verbose:
                console.print()
                _show_lab(lab, grade.root, console, real)
            elif any(test.verdict is not Verdict.PASS or test.findings for test in lab.reported):
                console.print()
                _show_findings(lab, console)
        if not verbose:
            console.print("", _overview(grade), "")
        console.print(summary(_total(grade)))
    if version := grade.provenance.version:
        console.print(Text(f"autograder {line(version, MAX_SENTENCE)}", "dim"))
    if sandbox := confinement(grade.provenance.sandbox):
        console.print(sandbox, style="bold yellow" if grade.provenance.sandbox == "none" else "dim")


def _overview(grade: Grade) -> Table:
    overview = Table(box=box.SIMPLE_HEAD, pad_edge=False, show_edge=False)
    overview.add_column("lab")
    for heading in ("points", "passed", "failed", "undecided"):
        overview.add_column(heading, justify="right")
    for lab in grade.labs:
        counts = Counter(test.verdict for test in lab.tests)
        overview.add_row(
            Text(line(lab.lab, MAX_SENTENCE)),
            f"{lab.total:g}/{lab.max_points}",
            *(
                Text(str(counts[kind]), _STYLES[kind] if counts[kind] else "dim")
                for kind in Verdict
            ),
        )
    return overview


def _total(grade: Grade) -> LabVerdict:
    return LabVerdict(
        "total",
        sum(lab.points for lab in grade.labs),
        sum(lab.max_points for lab in grade.labs),
        [test for lab in grade.labs for test in lab.tests],
        capped_points=sum(lab.total for lab in grade.labs),
    )


def _show_lab(lab: LabVerdict, root: str, console: Console, real: bool = True) -> None:
    _show_findings(lab, console)
    console.print("", table(lab, root, real))
    console.print(summary(lab))  # again, because the start may have scrolled out of view
    if any(map(has_failure, lab.tests)):
        console.print("The failures are explained above the table.")


def _show_findings(lab: LabVerdict, console: Console) -> None:
    console.print(summary(lab))
    for status, rules in describe_rules(lab.lab, lab.reported).items():
        text = Text(wrap(f"  {status.value}: {rules}", console.width))
        text.highlight_words([f"{status.value}:"], _RULE_STYLES.get(status, "yellow"))
        console.print(text)
    if exception := later_exception(lab.reported):
        console.print(Text(wrap(f"  {exception}", console.width)))
    for heading, group in list_problems(lab.lab, lab.reported):
        _show_failure(group, console, heading)
    for notice in filter(None, (describe_unavailable(lab), describe_optional(lab))):
        console.print(Text(f"\n{line(notice, MAX_EVIDENCE)}", "yellow"))


def table(lab: LabVerdict, root: str, real: bool = True) -> Table:
    """Build a table with the points, verdict and duration of each test in a lab."""
    result = Table(
        title=Text(line(f"{lab.lab} of {root}", MAX_SENTENCE), "bold"),
        title_justify="left",
        box=box.SIMPLE_HEAD,
        pad_edge=False,
    )
    result.add_column("test", overflow="fold")
    for heading in ("points", "verdict", "virtual s", *(["real s"] if real else [])):
        result.add_column(heading, justify="right" if heading != "verdict" else "left")
    for test in lab.reported:
        result.add_row(
            Text(line(test.name.removeprefix("test_").replace("_", " "), MAX_SENTENCE)),
            test.score,
            Text(test.status, _STYLES[test.verdict] if test.is_attempted else "yellow"),
            f"{test.virtual_seconds:.1f}",
            *([f"{test.real_seconds:.2f}"] if real else []),
        )
    return result


def _show_failure(group: list[TestVerdict], console: Console, heading: str = "") -> None:
    """Print the first failure of a group, and the names of the other tests."""
    test = group[0]
    console.print(Text(f"\n{heading}", "bold yellow" if is_stub(test) else _STYLES[test.verdict]))
    fields = format_fields(*failure_fields(test).items(), ("also", describe_others(group)))
    text = Text("  " + wrap_fields(fields, console.width - 2).replace("\n", "\n  "))
    text.highlight_regex(r"(?m)^  \S.{8}", "dim")  # the labels
    console.print(text, soft_wrap=True)  # keeps a command on one line, so that it can be copied


def summary(lab: LabVerdict) -> Text:
    """Return a lab's total, with its undecided points and broken guarantees."""
    style = "bold green" if lab.points == lab.max_points else "bold"
    text = Text(f"{line(lab.lab, MAX_SENTENCE)}: {describe_total(lab)}", style)
    text.highlight_regex(r"\d+ undecided[^;]*", "yellow")
    text.highlight_regex(r"(?<=; )breaks .*", "red")
    return text
