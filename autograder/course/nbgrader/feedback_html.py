"""The HTML in a graded notebook, which runs no scripts and makes no network requests.

This includes the escaping of student text for places where nbgrader renders Markdown or HTML.
"""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping

from autograder.base.sanitize import MAX_SENTENCE, attributes, block, escaped, line
from autograder.base.verdict import LabVerdict, TestVerdict, Verdict
from autograder.cluster.runner.secret import NO_SECRET
from autograder.course.runner.grade_one import GradingResult, GradingStatus
from autograder.grading.tests import sum_up
from autograder.report.hardening import describe_hardening
from autograder.report.page import (
    NAME,
    failures,
    notices,
    render_details,
    table,
    tests_to_illustrate,
)
from autograder.report.render.html import CSS, render_heading
from autograder.report.rule_status import finding_lines
from autograder.report.summary import confinement, describe_total, list_problems

# nbgrader's pages have a fixed header, a 10-pixel `rem`, no padding in tables and no marker on a summary.
_STYLE = f"""<style>{CSS}
th + th, td + td {{ padding-left: 1em }}
.run-page .run-table :is(th, td) {{ text-align: start; padding: 4px 12px 4px 0 }}
.run-page section {{ scroll-margin-top: 100px }}
.run-page h2, .run-picture .run-title {{ font-size: 16px; font-weight: 600 }}
.text_cell img {{ max-width: 100% }}
details > blockquote {{ font-size: inherit }}
summary {{ display: list-item; cursor: pointer }}
.run-page code, .run-picture code {{ color: inherit; background: var(--panel) }}
.run-table .run-verdict.fail {{ color: var(--paper); background: var(--lost); border-color: var(--lost) }}
.run-folded {{ border-left: 3px solid var(--lost); margin: 6px 0; padding-left: 8px }}
</style>"""
_MAX_TEXT_LENGTH = 50_000  # about as much as a syntax highlighter processes in a second
_TAB = "&#32;" * 4


def render_results(name: str, tests: list[TestVerdict], drawings: Mapping[str, str]) -> str:
    """Render a graded cell's output: a table of its tests, and the details of each failure.

    `drawings` has SVG diagrams by test name. They are embedded as images, which cannot run scripts.
    The `tex2jax_ignore` class keeps MathJax from searching the text for formulas.
    """
    part = sum_up(name, [t for t in tests if t.counts], [t for t in tests if not t.counts])
    illustrated = {
        (name, test.name): _render_illustrated_failure(test, drawings)
        for test in tests_to_illustrate(part.reported, drawings)
    }
    return (
        f'{_STYLE}<div class="tex2jax_ignore run-page" data-theme="light">{table(part)}'
        f"{_undecided_note(tests)}{notices(part)}{failures(part, illustrated, folded=True)}</div>"
    )


def _render_illustrated_failure(test: TestVerdict, drawings: Mapping[str, str]) -> str:
    """Render one failure with its diagram."""
    image = attributes(
        src=image_address(drawings[test.name]),
        alt=f"Diagram of {line(test.name, NAME)}",
        style="max-width: 100%",
    )
    heading = render_heading(test.verdict, line(test.name, NAME))
    return f'<div class="run-picture">{heading}{render_details(test)}<img{image}></div>'


def image_address(svg: str) -> str:
    """Return the URL that embeds an SVG."""
    return f"data:image/svg+xml;base64,{base64.b64encode(svg.encode()).decode()}"


def _undecided_note(tests: list[TestVerdict]) -> str:
    """Render a note about undecided tests, or return "" if there are none."""
    points = sum(test.max_points for test in tests if test.verdict is Verdict.UNKNOWN)
    if not points:
        return ""
    return (
        f"<p><b>{points} points are undecided.</b> That is not your fault, and your instructor "
        "will review them.</p>"
    )


def render_manual_cell(id: str) -> str:
    """Render the output of a graded cell that has no test module."""
    return (
        f"<p><code>{escaped(line(id, NAME))}</code> is not part of the lab's test suite. "
        "An instructor grades it manually, because notebooks are not executed.</p>"
    )


def render_summary(result: GradingResult, scored: LabVerdict | None = None) -> str:
    """Render the Markdown cell that lists the graded files, the warnings and the grading environment.

    It begins with the total and problems in `scored`, which has the course's weights.
    It omits the student's name, because the formgrader supports anonymous grading.
    """
    provenance = result.grade.provenance
    files = [f"{file}, SHA-256 {digest}" for file, digest in sorted(provenance.files.items())]
    environment = [confinement(provenance.sandbox), _describe_versions(result)]
    sections = [
        ("Notes on your submission", result.findings),
        ("Problems", [*result.grade.problems, *_status_messages(result)]),
        ("Graded files", files),
        ("Grading environment", list(filter(None, environment))),
    ]
    body = "".join(_render_section(title, items) for title, items in sections if items)
    overview = f"{_render_overview(scored)}\n\n" if scored else ""
    return f"{overview}<div><h2>Your submission</h2>{body}</div>"


def _render_overview(lab: LabVerdict) -> str:
    """Render a lab's total and problems on one line. The graded cells have the failures."""
    problems = [
        heading + (f"; see {line(first.name, NAME)}" if first.failure else "")
        for heading, (first, *_) in list_problems(lab.lab, lab.reported)
    ]
    items = [*problems, *finding_lines(lab.reported)]
    if hardening := describe_hardening(lab.lab, lab.reported, in_terminal=False):
        items.append(hardening)
    return f"<div>{_render_section(f'Tests: {describe_total(lab)}', items)}</div>"


def _render_section(title: str, items: Iterable[str]) -> str:
    """Render a titled list. Items are escaped, because they contain names that a student chose."""
    rows = "".join(f"<li>{escape_all(line(item, MAX_SENTENCE))}</li>" for item in items)
    return f"<h3>{escape_all(title)}</h3><ul>{rows}</ul>"


def _status_messages(result: GradingResult) -> list[str]:
    """Tell the student if grading did not finish. The details are only for the instructor."""
    if result.status is GradingStatus.TIMED_OUT:
        return ["Grading took too long and was stopped. Your instructor has been notified."]
    if result.status is GradingStatus.INTERNAL_ERROR:
        return ["Grading failed, which is not your fault. Your instructor has been notified."]
    return []


def _describe_versions(result: GradingResult) -> str:
    """Describe the suite version, the Python version and the seeds."""
    provenance = result.grade.provenance
    public = result.secret == NO_SECRET
    seeds = "public seeds" if public else f"seeds from the secret {result.secret}"
    version = f"autograder {provenance.version}, " if provenance.version else ""
    inputs = f"suite {provenance.suite}, Python {provenance.python}, {seeds}"
    return version + inputs if provenance.suite else ""


def clean_text(text: str, limit: int = _MAX_TEXT_LENGTH) -> str:
    """Prepare text for a code cell: normalize line endings, sanitize it, and truncate it to `limit`."""
    return block(text.replace("\r\n", "\n").replace("\r", "\n"), limit)


def escape_all(text: str) -> str:
    """Replace every character except ASCII letters and digits with a numeric character reference.

    Ordinary HTML escaping is not enough, because Markdown also has links, formulas and attachments.
    """
    return "".join(
        character
        if character.isascii() and character.isalnum()
        else _TAB
        if character == "\t"
        else f"&#{ord(character)};"
        for character in text
    )


def preformatted(text: str, limit: int = _MAX_TEXT_LENGTH) -> str:
    """Return the source of a Markdown cell that displays `text` literally."""
    return f"<pre>{escape_all(clean_text(text, limit))}</pre>"
