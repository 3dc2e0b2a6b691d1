"""Checks of whether a report from an earlier release, which has no stamp, shows the current grade."""

from __future__ import annotations

import html
import json
import re
from collections.abc import Sequence
from pathlib import Path

from autograder.base.verdict import Grade, Verdict
from autograder.course.grades.page_stamps import Cell
from autograder.course.runner.grade_one import GradingResult

_CELL_SCORE = re.compile(r'<a href="#([^"]*)">[^<]*</a> \(Score: (\S+ / [^)]+)\)')


def shows_verdicts(
    page: str, result: GradingResult, grade: Grade, explanation: Sequence[str]
) -> bool:
    """Return whether a page of `grade-class` has this explanation, these points and these failures."""
    opening = re.split('<h2|<ul class="run-summary">', page.partition("</h1>")[2])[0]
    remarks = map(html.unescape, re.findall("<p>(?!Milestone: )(.*?)</p>", opening))
    tests, text = grade.labs[0].tests, _text(page)
    failures = [test for test in tests if test.verdict is Verdict.FAIL]
    expected = [grade.provenance.version, *result.findings, *(test.command for test in failures)]
    expected += [test.evidence.partition("\n")[0] for test in failures]
    return (
        [each for each in remarks if each not in result.findings] == list(explanation)
        and re.findall(r"</th><td>(\d+/\d+)</td>", page) == [test.score for test in tests]
        and all(_words(each) in text for each in expected)
    )


def shows_notebook(
    page: str,
    notebook: Path,
    cells: Sequence[Cell],
    total: tuple[float, float],
    explanation: Sequence[str],
) -> bool:
    """Return whether a page of nbgrader has these scores and comments, and the notebook's contents."""
    scores = {c.name: _score(c.score, c.max_score) for c in cells if c.max_score is not None}
    comments = sorted(map(_text, re.findall(r"(?s)<b>Comments:</b>(.*?)</div>", page)))
    explained = re.findall(r"(?s)<div><p>(?:Grade|Provisional)\b.*?</div>", page)
    expected, text = [], _text(page)
    for cell in json.loads(notebook.read_bytes())["cells"]:
        if cell["metadata"].get("nbgrader", {}).get("solution"):
            source = "".join(cell["source"])
            expected.append(_words(source) if cell["cell_type"] == "code" else _text(source))
        outputs = (each.get("data", {}).get("text/html", "") for each in cell.get("outputs", []))
        expected += (_text("".join(output)) for output in outputs)
    return (
        f"(Score: {_score(*total)})</h4>" in page
        and dict(_CELL_SCORE.findall(page)) == scores
        and comments == sorted(_words(cell.comment) for cell in cells if cell.comment)
        and _text("".join(explained)) == _words("".join(explanation))
        and all(each in text for each in expected)
    )


def _score(points: float, most: float) -> str:
    return f"{round(float(points), 2)} / {round(float(most), 2)}"


def _text(markup: str) -> str:
    return _words(html.unescape(re.sub(r"<[^<>]*>", "", markup)))


def _words(text: str) -> str:
    """Return only the letters and digits, which rendering leaves unchanged."""
    return re.sub(r"[\W_]+", "", text)
