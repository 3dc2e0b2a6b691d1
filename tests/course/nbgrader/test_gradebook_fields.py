"""Every field that we read from nbgrader's gradebook, written and cross-checked by nbgrader itself.

The values are from nbgrader 0.9.6, `nbgrader/api.py`:

    Grade.auto_score, manual_score, extra_credit   a number or NULL
    Grade.needs_manual_grade                       true or false
    SubmittedNotebook.late_submission_penalty      a number or NULL
    GradeCell.max_score, TaskCell.max_score        a number
    SubmittedAssignment.extension                  a duration; `grant_extension` stores 0 as NULL
    Assignment.duedate                             UTC without a zone, or NULL
"""

from datetime import UTC, datetime, timedelta
from functools import partial
from itertools import product

import pytest
from nbgrader.api import Gradebook

from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.nbgrader_scores import read_scores
from autograder.course.settings.course_toml import read_settings
from autograder.course.settings.nbgrader_dates import extended_deadlines, query_file

pytestmark = pytest.mark.filterwarnings("ignore:Object of type")  # from `add_submission`

DUE = datetime(2020, 11, 2, 12, tzinfo=UTC)


@pytest.fixture
def gradebook(tmp_path, monkeypatch):
    monkeypatch.setattr("nbgrader.api.get_alembic_version", lambda: "0")  # a slow subprocess
    with Gradebook(f"sqlite:///{tmp_path}/gradebook.db") as gradebook:
        gradebook.add_assignment("lock")
        gradebook.add_notebook("lock", "lock")
        gradebook.add_grade_cell("check-test_a", "lock", "lock", max_score=10, cell_type="code")
        gradebook.add_task_cell("essay", "lock", "lock", max_score=5, cell_type="markdown")
        gradebook.add_student("al")
        gradebook.add_submission("lock", "al")
        yield gradebook


def test_scores(gradebook, tmp_path):
    grade = gradebook.find_grade("check-test_a", "lock", "lock", "al")
    notebook = grade.notebook
    for values in product([None, 0, 7], [None, 0, 4.5], [None, 2], [False, True], [None, 5]):
        grade.auto_score, grade.manual_score, grade.extra_credit = values[:3]
        grade.needs_manual_grade, notebook.late_submission_penalty = values[3:]
        auto, manual, _, is_flagged, penalty = values
        gradebook.db.commit()
        scores = read_scores(tmp_path / "gradebook.db", "lock")
        score = scores.students["al"]
        assert (scores.max_points, scores.max_tests) == (15, 10)
        assert score.final == max(0, notebook.score - (penalty or 0))
        assert score.open_cells == 1 + (manual is None and (is_flagged or auto is None))
        assert score.stale_cells == (manual is not None and is_flagged)


def test_dates(gradebook, tmp_path):
    query, file = partial(query_file, tmp_path / "gradebook.db"), tmp_path / "course.toml"
    for date, own, minutes in product([None, DUE], ["", f"due = {DUE}"], [0, 90, -90, 100_000]):
        gradebook.update_or_create_assignment("lock", duedate=date)
        gradebook.grant_extension("lock", "al", minutes=minutes)
        file.write_text(f'late_penalty = "50%"\n[labs.lock]\n{own}')
        policies = read_settings(file).policies()
        ends = {"al": DUE + timedelta(minutes=minutes)} if minutes and (date or own) else {}
        assert policies["lock"].due == (DUE if own else date)
        assert policies["lock"].extensions == ({} if own else ends)
        assert extended_deadlines(policies, query).get("lock", {}) == ends


def test_an_overridden_extension_holds_a_grade_that_it_would_change(gradebook, tmp_path):
    gradebook.grant_extension("lock", "al", days=2)
    (tmp_path / "course.toml").write_text(f'late_penalty = "50%"\n[labs.lock]\ndue = {DUE}')
    settings = read_settings(tmp_path / "course.toml")
    policy = Arrivals(settings, settings.assignment("lock"), tmp_path / "results").policy
    grades = [policy.apply("al", 10, 10, {"lock": DUE + timedelta(days)}) for days in (0, 1, 3)]
    assert [None if each.pending else each.points for each in grades] == [10, None, 5]
