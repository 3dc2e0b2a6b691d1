"""The grade report for a terminal: the short report, or else the rules, failures and table in full."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from rich import box
from rich.console import Console
from rich.table import Table
from rich.text import Text

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.base.verdict import Grade, LabVerdict, TestVerdict, Verdict
from autograder.report.failure_text import LINK, format_failure
from autograder.report.progress import (
    Progress,
    optional_step_lines,
    progress_report,
    progress_total,
)
from autograder.report.rule_status import Status, describe_rules
from autograder.report.short_report import ROWS, advice_lines, short_report, shown_failure
from autograder.report.summary import (
    confinement,
    describe_optional,
    describe_others,
    describe_points,
    describe_total,
    describe_unavailable,
    is_stub,
    list_problems,
)
from autograder.report.wrapping import wrap, wrap_fields

_STYLES = {Verdict.PASS: "green", Verdict.FAIL: "bold red", Verdict.UNKNOWN: "bold yellow"}
_RULE_STYLES = {Status.BROKEN: "bold red", Status.NOT_BROKEN: "green"}


def show(
    grade: Grade,
    console: Console,
    real: bool = True,
    verbose: bool = False,
    advice: Mapping[str, Sequence[str]] | None = None,
    rows: int = ROWS,
    progress: Mapping[str, Progress] | None = None,
    links: Mapping[tuple[str, str], str] | None = None,
) -> None:
    """Print a grade. Labs with a failure to explain come last, so that it stays on the screen.

    Args:
        grade: The grade to print.
        console: The console to print on.
        real: Whether a verbose report includes the wall-clock time of each test.
        verbose: Whether to print every rule, problem and test.
        advice: Warnings about lines of the student's code, by lab.
        rows: The height of a lab's short report.
        progress: The first unfinished step of each lab that the student is in the middle of.
        links: The links to the failures' pages, by lab and test.
    """
    for problem in grade.problems:
        console.print(Text.assemble(("problem", "bold red"), f"  {line(problem, MAX_SENTENCE)}"))
    has_total = len(grade.labs) != 1
    for lab in sorted(grade.labs, key=lambda lab: shown_failure(lab.reported) is not None):
        warnings = (advice or {}).get(lab.lab, ())
        pages = {test: link for (name, test), link in (links or {}).items() if name == lab.lab}
        if verbose:
            _show_lab(lab, grade.root, console, real, pages)
            console.print(Text("".join(f"{text}\n" for text in advice_lines(warnings)), "yellow"))
        else:
            step = (progress or {}).get(lab.lab)
            _show_short(lab, warnings, console, rows - has_total, step, pages)
    if has_total:
        total = _total(grade)
        console.print(
            Text(f"total: {describe_points(total)}", "bold") if progress else summary(total)
        )
    version, sandbox = line(grade.provenance.version, MAX_SENTENCE), grade.provenance.sandbox
    if footer := "; ".join(
        filter(None, [version and f"autograder {version}", confinement(sandbox)])
    ):
        console.print(Text(footer, "bold yellow" if sandbox == "none" else "dim"), soft_wrap=True)


def _show_short(
    lab: LabVerdict,
    advice: Sequence[str],
    console: Console,
    rows: int,
    progress: Progress | None,
    links: Mapping[str, str],
) -> None:
    if notice := describe_unavailable(lab):
        console.print(Text(line(notice, MAX_EVIDENCE), "yellow"))
    total, width = summary(lab), console.width
    shown = shown_failure(progress.shown if progress else lab.reported)
    extra = {LINK: links.get(shown.name, "") if shown else ""}
    if progress:
        total = Text(f"{lab.lab}: {progress_total(lab, progress)}", "bold")
        report = progress_report(lab.lab, total.plain, progress, advice, width, extra, rows)
    else:
        heading = "\n".join([total.plain, *optional_step_lines(lab.lab, lab.reported)])
        report = short_report(lab.lab, heading, lab.reported, advice, width, extra, rows)
    text = Text(report)
    text.highlight_words([wrap(total.plain, width)], total.style)
    console.print(highlight_report(text), soft_wrap=True)


def highlight_report(text: Text) -> Text:
    """Color the headings and labels in the text of a short report, and return it."""
    text.highlight_regex(
        r"(?m)^(Problem 1:.*|Problem \d+:|Failing:.*)|(?<=; )breaks .*", "bold red"
    )
    text.highlight_regex(
        r"(?m)^(Advice|Undecided|Not written yet|Also broken|Warning|Syntax error):", "bold yellow"
    )
    text.highlight_regex(r"(?m)^(Finished( earlier)?:|All \d+ tests passed).*", "green")
    text.highlight_regex(r"(?m)^Next:.*", "bold")
    text.highlight_regex(r"(?m)^([a-z ]{8}  |traceback |Add -v .*)", "dim")
    return text


def _total(grade: Grade) -> LabVerdict:
    return LabVerdict(
        "total",
        sum(lab.points for lab in grade.labs),
        sum(lab.max_points for lab in grade.labs),
        [test for lab in grade.labs for test in lab.tests],
        capped_points=sum(lab.total for lab in grade.labs),
    )


def _show_lab(
    lab: LabVerdict, root: str, console: Console, real: bool, links: Mapping[str, str]
) -> None:
    _show_findings(lab, console, links)
    console.print("", table(lab, root, real))
    console.print(summary(lab))  # again, because the start may have scrolled out of view


def _show_findings(lab: LabVerdict, console: Console, links: Mapping[str, str]) -> None:
    console.print(summary(lab))
    for status, rules in describe_rules(lab.lab, lab.reported).items():
        text = Text(wrap(f"  {status.value}: {rules}", console.width))
        text.highlight_words([f"{status.value}:"], _RULE_STYLES.get(status, "yellow"))
        console.print(text)
    for heading, group in list_problems(lab.lab, lab.reported):
        _show_failure(group, console, heading, links.get(group[0].name))
    notices = [describe_unavailable(lab), describe_optional(lab)]
    notices += optional_step_lines(lab.lab, lab.reported)
    for notice in filter(None, notices):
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


def _show_failure(
    group: list[TestVerdict], console: Console, heading: str, link: str | None
) -> None:
    """Print the first failure of a group, and the names of the other tests."""
    test = group[0]
    console.print(Text(f"\n{heading}", "bold yellow" if is_stub(test) else _STYLES[test.verdict]))
    fields = format_failure(test, link, {"also": describe_others(group)})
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
