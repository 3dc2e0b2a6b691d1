"""The grade report as one self-contained HTML page."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

from autograder.cluster.runner.task_report import without_tasks
from autograder.report.failure_text import failure_fields
from autograder.report.render.html import document, render_heading, render_prose
from autograder.report.rule_status import cited_rule, describe_rules
from autograder.report.summary import (
    confinement,
    describe_optional,
    describe_others,
    describe_points,
    describe_total,
    describe_unavailable,
    group_failures,
    has_failure,
    list_problems,
    problem_title,
)
from autograder.sanitize import MAX_EVIDENCE, MAX_SENTENCE, attributes, escaped, line
from autograder.verdict import Grade, LabVerdict, TestVerdict, Verdict

MAX_EMBEDDED_EVENTS = 3_000  # the `limit` for a diagram on a page that has many
_MAX_DIAGRAMS = 6  # in a size-limited report; each takes up to about 200 KB
_FOLDED_MESSAGE = 160  # characters
_FINDING = '<dl class="run-finding">'
NAME = 120  # maximum characters in the name of a test or student
Pictures = Mapping[tuple[str, str], str]


def grade_page(
    grade: Grade, pictures: Pictures, student: str = "", remarks: Iterable[str] = ()
) -> str:
    """Render a grade as a page.

    Args:
        grade: The grade.
        pictures: The output of `Diagram.figure` for failed tests, by lab and test.
        student: The name for the title, which defaults to the solution directory.
        remarks: Warnings about the submission.
    """
    title = f"Grade of {line(student or grade.root, NAME)}"
    version = line(grade.provenance.version, NAME)
    return document(
        title,
        f"<h1>{escaped(title)}</h1>"
        + "".join(f"<p>{escaped(line(text, MAX_SENTENCE))}</p>" for text in remarks)
        + "".join(_problem(text) for text in grade.problems)
        + "".join(map(_summary, grade.labs))
        + "".join(map(notices, grade.labs))
        + "".join(failures(lab, pictures, names_lab=len(grade.labs) > 1) for lab in grade.labs)
        + "".join(map(table, grade.labs))
        + f"<p>{escaped(confinement(grade.provenance.sandbox))}</p>"
        + (f"<p>Graded by autograder {escaped(version)}.</p>" if version else ""),
    )


def _problem(message: str) -> str:
    """Render the reason why a file cannot be run."""
    return f'<p class="run-problem"><b>problem</b> {escaped(line(message, MAX_SENTENCE))}</p>'


def _summary(lab: LabVerdict) -> str:
    total = escaped(f"{lab.lab}: {describe_total(lab)}")
    return f'<h2 class="run-summary">{total}</h2>{render_rules(lab.lab, lab.reported)}'


def render_rules(lab: str, tests: list[TestVerdict]) -> str:
    """Render the status of a lab's rules. It needs no style sheet, because notebooks have none."""
    items = "".join(
        f"<li><b>{status.value}:</b> {escaped(rules)}</li>"
        for status, rules in describe_rules(lab, tests).items()
    )
    return items and f'<ul style="margin-block: 0.4em">{items}</ul>'


def notices(lab: LabVerdict) -> str:
    """Render the remarks on a lab's tests that could not run or are optional."""
    texts = filter(None, (describe_unavailable(lab), describe_optional(lab)))
    return "".join(f"<p>{escaped(line(text, MAX_EVIDENCE))}</p>" for text in texts)


def failures(
    lab: LabVerdict, pictures: Pictures, folded: bool = False, names_lab: bool = False
) -> str:
    """Render one failure for each of a lab's problems, and collapse the others.

    If `folded`, each problem takes one line until the reader opens it.
    """
    if folded:
        groups = group_failures(lab.reported)
        return "".join(_folded_group(lab.lab, group, pictures) for group in groups)
    prefix = f"{lab.lab}: " if names_lab else ""
    return "".join(
        f"<h2>{escaped(prefix + heading)}</h2>{_failure_group(lab.lab, group, pictures)}"
        for heading, group in list_problems(lab.lab, lab.reported)
    )


def tests_to_illustrate(tests: list[TestVerdict], drawn: Container[str]) -> list[TestVerdict]:
    """Choose the failures whose diagrams a report includes: those that it shows in full, if `drawn`.

    A program can fail in any number of ways, so only broken rules may exceed `_MAX_DIAGRAMS`.
    """
    firsts = [first for first, *_ in group_failures(tests) if first.name in drawn]
    return [
        test for number, test in enumerate(firsts) if number < _MAX_DIAGRAMS or cited_rule(test)
    ]


def _failure_group(lab: str, group: list[TestVerdict], pictures: Pictures) -> str:
    first, *others = (_failure(lab, test, pictures) for test in group)
    if not others:
        return first
    more = escaped(f"Also {describe_others(group) or 'in other tests'}")
    summary = f'<summary style="overflow-wrap: anywhere">{more}</summary>'
    return f'{first}<details class="run-alike">{summary}{"".join(others)}</details>'


def _folded_group(lab: str, group: list[TestVerdict], pictures: Pictures) -> str:
    name = line(group[0].name, NAME) + (f" and {len(group) - 1} more" if group[1:] else "")
    name = f"{problem_title('', group[0])}, in {name}" if group[0].failure else name
    message = line(group[0].evidence.partition("\n")[0], _FOLDED_MESSAGE)
    return (
        f'<details class="run-folded"><summary><b>{escaped(name)}:</b> {render_prose(message)}</summary>'
        f"{_failure_group(lab, group, pictures)}</details>"
    )


def _failure(lab: str, test: TestVerdict, pictures: Pictures) -> str:
    """Render a failure with its diagram, or as text if it has none."""
    content = pictures.get((lab, test.name)) or (
        f'<div class="run-picture">{render_heading(test.verdict, line(test.name, NAME))}'
        f"{render_details(test)}</div>"
    )
    note = "" if test.counts else "<p><b>This test is optional, and costs no points.</b></p>"
    return f"<section{attributes(id=_anchor(lab, test))}>{note}{content}</section>"


def render_details(test: TestVerdict) -> str:
    """Render the text of a failure, to follow a heading with the test's name."""
    rows = []
    for label, text in failure_fields(test).items():
        html = render_prose(text) if label in ("expected", "handout", "test") else escaped(text)
        if label == "observed":
            first, _, rest = html.partition("\n")
            html = f'<span class="reason">{first}</span>' + (rest and f"<pre>{rest}</pre>")
        elif label == "details":
            opened = " open" * (without_tasks(test.evidence) != test.evidence)
            html = f"<details{opened}><summary>rest of the message</summary><pre>{html}</pre></details>"
        elif label == "code":
            html = f"<details><summary>lines that your program ran</summary><pre>{html}</pre></details>"
        elif tag := {"state": "pre", "repeat": "code"}.get(label):
            html = f"<{tag}>{html}</{tag}>"
        if (label, text) != ("test", test.name):
            rows.append(f"<dt>{label}</dt><dd>{html}</dd>")
    return f"{_FINDING}{''.join(rows)}</dl>"


def with_details(diagram: str, test: TestVerdict) -> str:
    """Replace the short description in a diagram's HTML with `render_details`."""
    before, _, rest = diagram.partition(_FINDING)
    return before + render_details(test) + rest.partition("</dl>")[2]


def _anchor(lab: str, test: TestVerdict) -> str:
    return line(f"{lab}.{test.name}", NAME)


def table(lab: LabVerdict) -> str:
    """Render a table with the points, verdict and guarantee of each test in a lab."""
    rows = "".join(_table_row(lab.lab, test) for test in lab.reported)
    head = "".join(
        f'<th scope="col">{name}</th>' for name in ("test", "points", "verdict", "guarantee")
    )
    return (
        f"<h2>{escaped(lab.lab)}: {describe_points(lab)}</h2>"
        f'<table class="run-table"><thead><tr>{head}</tr></thead><tbody>{rows}</tbody></table>'
    )


def _table_row(lab: str, test: TestVerdict) -> str:
    """Render a test's row. If the test did not pass, its name links to the failure."""
    name = escaped(line(test.name.removeprefix("test_").replace("_", " "), NAME))
    if has_failure(test):
        name = f"<a{attributes(href=f'#{_anchor(lab, test)}')}>{name}</a>"
    look = (test.verdict if test.is_attempted else Verdict.UNKNOWN).value.lower()
    return (
        f'<tr><th scope="row">{name}</th><td>{test.score}</td>'
        f'<td><span class="run-verdict {look}">{test.status}</span></td>'
        f"<td>{render_prose(line(test.promise, MAX_SENTENCE))}</td></tr>"
    )
