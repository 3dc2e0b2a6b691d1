"""The grade report as one self-contained HTML page."""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Mapping

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, attributes, escaped, line
from autograder.base.verdict import Grade, LabVerdict, TestVerdict, Verdict
from autograder.base.wording import counted
from autograder.report.code_text import excerpt_of, fit_excerpt
from autograder.report.failure_text import split_fields
from autograder.report.hardening import describe_hardening
from autograder.report.render.html import render_heading, render_prose
from autograder.report.rule_status import Status, cited_rule, describe_rules
from autograder.report.short_report import advice_lines, cut_fields, shown_failure
from autograder.report.summary import (
    confinement,
    describe_optional,
    describe_points,
    describe_total,
    describe_unavailable,
    group_failures,
    is_stub,
    list_problems,
    problem_lines,
    problem_title,
)
from autograder.report.wrapping import format_fields

_MAX_DIAGRAMS = 6  # in a size-limited report; each takes up to about 300 KB
_FOLDED_MESSAGE = 160  # characters
_FINDING = '<dl class="run-finding">'
_ROWS, _COLUMNS = 29, 104  # the room for a failure's fields on a laptop's screen
_MARKED_LINE = re.compile(r"^&gt;.*", re.MULTILINE)
_EDITED_LINE = re.compile(r"^([-+]).*", re.MULTILINE)
# These styles are inline, because a notebook has no style sheet of ours.
_MARK = r'<mark style="color: inherit; background-color: rgba(255, 170, 0, 0.22)">\g<0></mark>'
_EDIT_COLORS = {"-": "rgba(255, 60, 60, 0.18)", "+": "rgba(0, 180, 60, 0.18)"}
_ONE_LINE = "white-space: nowrap; overflow: hidden; text-overflow: ellipsis; contain: inline-size"
_WITHOUT_TEXT = ".run-header, .run-title, .run-finding { display: none !important; }"
_FRAME_HEIGHT = 620  # pixels
NAME = 120  # maximum characters in the name of a test or student
Pictures = Mapping[tuple[str, str], str]


def grade_page(
    grade: Grade,
    pictures: Pictures,
    student: str = "",
    remarks: Iterable[str] = (),
    *,
    advice: Mapping[str, Iterable[str]] | None = None,
    is_local: bool = False,
) -> str:
    """Render a grade as a page.

    Args:
        grade: The grade.
        pictures: The figures that `diagram_files.save_figure` wrote, by lab and test.
        student: The name for the title, which defaults to the solution directory.
        remarks: Warnings about the submission.
        advice: Advice on lines of the student's code, by lab.
        is_local: Whether the reader uses this machine, and can therefore open the tests' files.
    """
    from autograder.report.viewer.pages import figures_page  # slow to import

    title = f"Grade of {line(student or grade.root, NAME)}"
    version = line(grade.provenance.version, NAME)
    return figures_page(
        title,
        f"<h1>{escaped(title)}</h1>"
        + "".join(f"<p>{escaped(line(text, MAX_SENTENCE))}</p>" for text in remarks)
        + "".join(_problem(text) for text in grade.problems)
        + "".join(_summary(lab, (advice or {}).get(lab.lab, ())) for lab in grade.labs)
        + "".join(map(notices, grade.labs))
        + "".join(
            failures(lab, pictures, False, len(grade.labs) > 1, is_local) for lab in grade.labs
        )
        + "".join(
            fold(
                f"All tests and rules of {escaped(lab.lab)}",
                table(lab) + render_rules(lab.lab, lab.reported),
            )
            for lab in grade.labs
        )
        + f"<p>{escaped(confinement(grade.provenance.sandbox))}</p>"
        + (f"<p>Graded by autograder {escaped(version)}.</p>" if version else ""),
    )


def _problem(message: str) -> str:
    """Render the reason why a file cannot be run."""
    return f'<p class="run-problem"><b>problem</b> {escaped(line(message, MAX_SENTENCE))}</p>'


def _summary(lab: LabVerdict, advice: Iterable[str] = ()) -> str:
    total = escaped(f"{lab.lab}: {describe_total(lab)}")
    html = f'<h2 class="run-summary">{total}</h2>{render_problems(lab.lab, lab.reported, advice)}'
    if hardening := describe_hardening(lab.lab, lab.reported):
        html += f"<div>{render_prose(hardening)}</div>"
    return html


def render_problems(lab: str, tests: list[TestVerdict], advice: Iterable[str]) -> str:
    """Render a line for each problem and piece of advice, without repeating the shown failure."""
    shown = shown_failure(tests)
    quoted = "".join(split_fields(shown)[0].values()) if shown else ""
    lines = [list_problems(lab, tests)[0][0]] if shown else []
    lines += problem_lines(lab, tests, skip=len(lines))
    lines += advice_lines(text for text in advice if text not in quoted)
    return "".join(
        f'<div style="{_ONE_LINE * text.startswith("Problem")}">{render_prose(text)}</div>'
        for text in lines
    )


def render_rules(lab: str, tests: list[TestVerdict]) -> str:
    """Render the status of the rules that the tests reached."""
    items = "".join(
        f"<li><b>{status.value}:</b> {escaped(rules)}</li>"
        for status, rules in describe_rules(lab, tests).items()
        if status not in (Status.NOT_REACHED, Status.BROKEN_IN_AUDITS)  # the latter are problems
    )
    return items and f'<ul style="margin-block: 0.4em">{items}</ul>'


def fold(title: str, html: str, is_open: bool = False) -> str:
    """Fold HTML under a title, which is HTML too. Return "" if there is nothing to fold."""
    summary = f'<summary style="cursor: pointer">{title}</summary>'
    return html and f"<details{' open' * is_open}>{summary}{html}</details>"


def fold_debugger(test: str, figure: str) -> str:
    """Fold a failure's figure below its text, in a frame with only its own scripts and no network."""
    from autograder.report.viewer.pages import figures_page  # slow to import

    frame = attributes(
        srcdoc=figures_page(test, figure, _WITHOUT_TEXT),
        sandbox="allow-scripts",
        title=f"Debugger for {line(test, NAME)}",
        style=f"width: 100%; height: {_FRAME_HEIGHT}px; border: 0; resize: vertical;",
    )
    return fold("<b>Step through this run</b>", f"<iframe{frame}></iframe>")


def notices(lab: LabVerdict) -> str:
    """Render the remarks on a lab's tests that could not run or are optional."""
    texts = filter(None, (describe_unavailable(lab), describe_optional(lab)))
    return "".join(f"<p>{escaped(line(text, MAX_EVIDENCE))}</p>" for text in texts)


def failures(
    lab: LabVerdict,
    pictures: Pictures,
    folded: bool = False,
    names_lab: bool = False,
    is_local: bool = False,
) -> str:
    """Render a lab's clearest failure, and fold the others by problem. `folded` folds all of them."""
    if folded:
        groups = group_failures(lab.reported)
        return "".join(_folded_group(lab.lab, group, pictures) for group in groups)
    parts: list[str] = []
    for heading, group in list_problems(lab.lab, lab.reported):
        html = _failure_group(lab.lab, group, pictures, is_local)
        parts.append(fold(escaped(heading), html) if parts or is_stub(group[0]) else html)
    return f"<h2>{escaped(lab.lab)}</h2>" * (names_lab and bool(parts)) + "".join(parts)


def tests_to_illustrate(tests: list[TestVerdict], drawn: Container[str]) -> list[TestVerdict]:
    """Choose the failures whose diagrams a report includes: those that it shows in full, if `drawn`.

    A program can fail in any number of ways, so only broken rules may exceed `_MAX_DIAGRAMS`.
    """
    firsts = [first for first, *_ in group_failures(tests) if first.name in drawn]
    return [
        test for number, test in enumerate(firsts) if number < _MAX_DIAGRAMS or cited_rule(test)
    ]


def _failure_group(
    lab: str, group: list[TestVerdict], pictures: Pictures, is_local: bool = False
) -> str:
    first, *others = (_failure(lab, test, pictures, is_local) for test in group)
    return first + fold(f"Also in {counted(len(others), 'more test')}", "".join(others))


def _folded_group(lab: str, group: list[TestVerdict], pictures: Pictures) -> str:
    name = line(group[0].name, NAME) + (f" and {len(group) - 1} more" if group[1:] else "")
    name = f"{problem_title('', group[0])}, in {name}" if group[0].failure else name
    message = line(group[0].evidence.partition("\n")[0], _FOLDED_MESSAGE)
    return (
        f'<details class="run-folded"><summary><b>{escaped(name)}:</b> {render_prose(message)}</summary>'
        f"{_failure_group(lab, group, pictures)}</details>"
    )


def _failure(lab: str, test: TestVerdict, pictures: Pictures, is_local: bool = False) -> str:
    """Render a failure with its diagram, or as text if it has none."""
    content = pictures.get((lab, test.name)) or (
        f'<div class="run-picture">{render_heading(test.verdict, line(test.name, NAME))}'
        f"{render_details(test)}</div>"
    )
    content = with_details(content, test, lab) if is_local else content
    note = "" if test.counts else "<p><b>This test is optional, and costs no points.</b></p>"
    return f"<section{attributes(id=_anchor(lab, test))}>{note}{content}</section>"


def render_details(test: TestVerdict, lab: str = "") -> str:
    """Render the text of a failure, to follow a heading with the test's name. See `split_fields`."""
    shown, folded = split_fields(test, lab)
    if shown["test"] == test.name:
        del shown["test"]
    return render_fields(test, shown, folded)


def render_fields(
    test: TestVerdict,
    shown: dict[str, str],
    folded: dict[str, str],
    rule: str = "",
    rows_above: int = 3,
) -> str:
    """Render a failure's fields, cut to fit a screen below `rows_above` rows. The rest is folded.

    `rule` is the HTML of the cited rule's text, which opens from the citation.
    """
    whole, cut = dict(shown), cut_fields(test, shown, _ROWS - rows_above, _COLUMNS)
    if "code" in whole:  # the small font of code allows longer lines than a terminal does
        whole["code"] = fit_excerpt(excerpt_of(test), MAX_EVIDENCE, _COLUMNS)
    if "code" in cut:
        cut["code"] = fit_excerpt(excerpt_of(test), cut["code"].count("\n") + 1, _COLUMNS)
    uncut = {label: text for label, text in whole.items() if text != cut.get(label)}
    rows = {label: _render_field(label, text) for label, text in cut.items()}
    if rule and "handout" in rows:
        rows["handout"] = fold(rows["handout"], rule)
    if more := format_fields(*uncut.items(), *folded.items()):
        title = ", ".join(["full text", *folded] if uncut else folded)
        rows["more"] = fold(title, f"<pre>{escaped(more)}</pre>")
    return _FINDING + "".join(f"<dt>{label}</dt><dd>{rows[label]}</dd>" for label in rows) + "</dl>"


def _render_field(label: str, text: str) -> str:
    match label:
        case "traceback":
            return f"<pre>{escaped(text)}</pre>"
        case "edit":
            return f"<pre>{_EDITED_LINE.sub(_tinted, escaped(text))}</pre>"
        case "observed" | "task":
            first, _, rest = escaped(text).partition("\n")
            return f'<span class="reason">{first}</span>' + (rest and f"<pre>{rest}</pre>")
        case "code":
            return f"<pre>{_MARKED_LINE.sub(_MARK, escaped(text))}</pre>"
        case "repeat":
            return f"<code>{escaped(text)}</code>"
    return render_prose(text) if label in ("expected", "handout", "warning") else escaped(text)


def _tinted(edited: re.Match[str]) -> str:
    return f'<span style="background-color: {_EDIT_COLORS[edited[1]]}">{edited[0]}</span>'


def with_details(diagram: str, test: TestVerdict, lab: str = "") -> str:
    """Replace the short description in a diagram's HTML with `render_details`."""
    before, _, rest = diagram.partition(_FINDING)
    return before + render_details(test, lab) + rest.partition("</dl>")[2]


def _anchor(lab: str, test: TestVerdict) -> str:
    return line(f"{lab}.{test.name}", NAME)


def table(lab: LabVerdict) -> str:
    """Render a table with the points, verdict and guarantee of each test in a lab."""
    failed = {test.name for group in group_failures(lab.reported) for test in group}
    rows = "".join(_table_row(lab.lab, test, test.name in failed) for test in lab.reported)
    head = "".join(
        f'<th scope="col">{name}</th>' for name in ("test", "points", "verdict", "guarantee")
    )
    return (
        f"<h2>{escaped(lab.lab)}: {describe_points(lab)}</h2>"
        f'<table class="run-table"><thead><tr>{head}</tr></thead><tbody>{rows}</tbody></table>'
    )


def _table_row(lab: str, test: TestVerdict, has_section: bool) -> str:
    """Render a test's row. If the page shows its failure, its name links to that section."""
    name = escaped(line(test.name.removeprefix("test_").replace("_", " "), NAME))
    if has_section:
        name = f"<a{attributes(href=f'#{_anchor(lab, test)}')}>{name}</a>"
    look = (test.verdict if test.is_attempted else Verdict.UNKNOWN).value.lower()
    return (
        f'<tr><th scope="row">{name}</th><td>{test.score}</td>'
        f'<td><span class="run-verdict {look}">{test.status}</span></td>'
        f"<td>{render_prose(line(test.promise, MAX_SENTENCE))}</td></tr>"
    )
