"""Hardening tests without points get one line in every report, and are never a problem."""

from html import unescape

import pytest
from msgspec.structs import replace

from autograder.base.verdict import AuditFinding, Grade
from autograder.course.gradescope.results import _build_hardening_entry
from autograder.course.nbgrader.feedback_html import _render_overview
from autograder.grading.notebook.display import ResultsTable
from autograder.grading.tests import sum_up, with_weight
from autograder.report.page import grade_page
from autograder.report.summary import describe_total
from tests.report.test_summary import STALLED, UNSAFE, printed, verdict

FREE = {"optional": True, "hardening": True, "points": 0, "max_points": 0}
CORE = verdict("test_core")
FAILED = verdict("test_failed", UNSAFE, **FREE)
AUDITED = verdict("test_audited", findings=(AuditFinding(UNSAFE, "saw two holders"),), **FREE)
LINE = "Hardening (optional): 1 of 2 tests passed."


def notebook_table(lab):
    points = {test.name: test.max_points for test in lab.reported}
    verdicts = {test.name: test for test in lab.reported}
    optional = [test.name for test in lab.optional]
    return ResultsTable(lab.lab, [], points, verdicts, "done", optional=optional)


def notebook(lab):
    return notebook_table(lab)._repr_html_()


def page(lab):
    return grade_page(Grade("labs", [lab]), {})


by_report = pytest.mark.parametrize("render", [printed, page, notebook, _render_overview])


@by_report
def test_one_line_replaces_the_failures(render):
    text = unescape(render(sum_up("lock", [CORE], [FAILED, AUDITED])))

    assert text.count(LINE) == 1
    for claim in ("Problem 1", "saw test_failed", "Also broken", "Broken only", "; breaks"):
        assert claim not in text


@by_report
def test_a_core_failure_is_the_only_problem(render):
    text = unescape(render(sum_up("lock", [verdict("test_core", STALLED)], [FAILED, AUDITED])))

    assert "Problem 1" in text
    assert "Problem 2" not in text


@pytest.mark.parametrize("render", [printed, notebook])
def test_a_run_of_only_hardening_explains_its_failure_but_breaks_no_guarantee(render):
    text = render(sum_up("lock", [], [FAILED, AUDITED]))

    assert "Problem 1" in text
    assert "Hardening (optional)" not in text
    assert "breaks mutual exclusion" not in text


def test_with_points_it_counts_like_any_other_test():
    text = printed(sum_up("lock", [CORE, with_weight(FAILED, 2)], []))

    assert "1 of 3 points; breaks mutual exclusion" in text
    assert "saw test_failed" in text
    assert "Hardening (optional)" not in text


def test_a_test_with_the_weight_zero_breaks_no_guarantee():
    unweighted = replace(verdict("test_unweighted", UNSAFE), max_points=0)

    assert describe_total(sum_up("lock", [CORE, unweighted], [])) == "1 of 1 points"


def test_a_notebook_counts_no_hardening_test_as_failed():
    table = notebook_table(sum_up("lock", [CORE], [FAILED, AUDITED]))

    assert table.failed == []
    assert table.summary() == "lock: 1 of 1 tests passed, 1 of 1 points"


def test_gradescope_has_one_entry_without_the_hidden_tests():
    lab = sum_up("lock", [CORE], [FAILED, AUDITED])

    [whole] = _build_hardening_entry(lab, (), 2, "visible")
    [visible] = _build_hardening_entry(lab, ["test_failed"], 2, "visible")

    assert whole.output.startswith(LINE)
    assert visible.output == "Hardening (optional): 1 of 1 test passed."


def test_no_row_of_a_page_links_to_a_missing_failure():
    html = page(sum_up("lock", [CORE], [FAILED]))

    assert 'href="#lock.test_failed"' not in html
