"""The grade report as one self-contained HTML page."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

from autograder.checkers.labels import counted
from autograder.report.render.html import document, render_failure, render_heading, render_prose
from autograder.report.summary import (
    confinement,
    describe_optional,
    describe_total,
    describe_unavailable,
    group_failures,
    has_failure,
)
from autograder.sanitize import MAX_EVIDENCE, MAX_SENTENCE, attributes, escaped, line
from autograder.verdict import Grade, LabVerdict, TestVerdict, Verdict

MAX_EMBEDDED_EVENTS = 3_000  # the `limit` for a diagram on a page that has many
_MAX_DIAGRAMS = 6  # in a size-limited report; each takes up to about 200 KB
_FOLDED_MESSAGE = 160  # characters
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
        + f'<ul class="run-summary">{"".join(map(_summary, grade.labs))}</ul>'
        + "".join(map(notices, grade.labs))
        + "".join(failures(lab, pictures) for lab in grade.labs)
        + "".join(map(table, grade.labs))
        + f"<p>{escaped(confinement(grade.provenance.sandbox))}</p>"
        + (f"<p>Graded by autograder {escaped(version)}.</p>" if version else ""),
    )


def _problem(message: str) -> str:
    """Render the reason why a file cannot be run."""
    return f'<p class="run-problem"><b>problem</b> {escaped(line(message, MAX_SENTENCE))}</p>'


def _summary(lab: LabVerdict) -> str:
    points = escaped(describe_total(lab))
    return f"<li><b>{escaped(lab.lab)}</b>: {points}</li>"


def notices(lab: LabVerdict) -> str:
    """Render the remarks on a lab's tests that could not run or are optional."""
    texts = filter(None, (describe_unavailable(lab), describe_optional(lab)))
    return "".join(f"<p>{escaped(line(text, MAX_EVIDENCE))}</p>" for text in texts)


def failures(lab: LabVerdict, pictures: Pictures, folded: bool = False) -> str:
    """Render the tests of a lab that did not pass, collapsing those with the same message.

    If `folded`, each message takes one line until the reader opens it.
    """
    render = _folded_group if folded else _failure_group
    sections = "".join(render(lab.lab, group, pictures) for group in group_failures(lab.reported))
    return f"<h2>{escaped(lab.lab)}: tests that did not pass</h2>{sections}" if sections else ""


def tests_to_illustrate(tests: list[TestVerdict], drawn: Container[str]) -> list[TestVerdict]:
    """Choose the failed tests whose diagrams a report includes, at most `_MAX_DIAGRAMS`.

    Of tests with the same failure message, only the first is chosen, and only if its name is in
    `drawn`.
    """
    firsts = [group[0] for group in group_failures(tests)]
    return [test for test in firsts if test.name in drawn][:_MAX_DIAGRAMS]


def _failure_group(lab: str, group: list[TestVerdict], pictures: Pictures) -> str:
    first, *others = (_failure(lab, test, pictures) for test in group)
    if not others:
        return first
    more = f"the same failure in {counted(len(others), 'more test')}"
    return f'{first}<details class="run-alike"><summary>{more}</summary>{"".join(others)}</details>'


def _folded_group(lab: str, group: list[TestVerdict], pictures: Pictures) -> str:
    name = line(group[0].name, NAME) + (f" and {len(group) - 1} more" if group[1:] else "")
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
    """Render the text of a failure."""
    return render_failure(
        test.promise, test.evidence, test.command, test.smaller, test.rule, test.state
    )


def _anchor(lab: str, test: TestVerdict) -> str:
    return line(f"{lab}.{test.name}", NAME)


def table(lab: LabVerdict) -> str:
    """Render a table with the points, verdict and guarantee of each test in a lab."""
    rows = "".join(_table_row(lab.lab, test) for test in lab.reported)
    head = "".join(
        f'<th scope="col">{name}</th>' for name in ("test", "points", "verdict", "guarantee")
    )
    return (
        f"<h2>{escaped(lab.lab)}: {lab.points} of {lab.max_points} points</h2>"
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
