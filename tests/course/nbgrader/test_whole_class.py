"""End-to-end grading of a sample class with nbgrader's commands, in a copy of the project."""

from __future__ import annotations

import csv
import shutil
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from nbgrader.api import Gradebook

from autograder.base.catalog import LABS
from autograder.course.grades.graded_class import open_graded_class
from autograder.course.grades.page_stamps import STAMP_START
from autograder.course.settings.course_toml import read_settings
from autograder.grading.tests import list_tests
from tests.course.classes import build_once, use_tiny_lock_suite
from tests.course.clone import (
    ANSWER,
    HIDDEN,
    LATE,
    OWN,
    REVISED,
    SENDER,
    SENT,
    SETTINGS,
    WEIGHT,
    WHY,
    Clone,
    copy_for,
    grade_class,
)
from tests.course.sample_class import CLASS, LOCK, MARKER, MUTANT, Student, put_files
from tests.helpers import write_root
from tests.report.conftest import Reader, browser, reader, shared_tab

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Route

pytestmark = pytest.mark.usefixtures("tiny_lock_suite")

__all__ = ["browser", "reader", "shared_tab"]  # fixtures


@pytest.fixture(scope="module")
def course(tmp_path_factory: pytest.TempPathFactory) -> Clone:
    """Return a course whose class has been graded. Parallel test workers share one copy."""
    with pytest.MonkeyPatch.context() as patch:
        use_tiny_lock_suite(patch, *MUTANT.recipe.caught_by, "test_own_store")
        return Clone(build_once(tmp_path_factory, "graded-class", grade_class))


def points_of(settings: str) -> Mapping[str, int]:
    """Return each test's points under a course.toml."""
    table = tomllib.loads(settings)["labs"]["lock"]
    known = {test.name: test.points for test in list_tests(LOCK)} | table["weights"]
    return {name: points for name, points in known.items() if name not in table["left_out"]}


def worth() -> Mapping[str, int]:
    """Return each test's points in the sample course."""
    return points_of(SETTINGS)


def points(student: Student) -> int:
    """Return a student's expected score."""
    return sum(points for name, points in worth().items() if name not in student.fails)


# --- grading once ---------------------------------------------------------------------------------


@pytest.mark.parametrize("student", CLASS, ids=lambda student: student.name)
def test_everyone_has_the_expected_points(course: Clone, student: Student) -> None:
    found = course.grades("once.json")[student.name]
    assert found["most"] == sum(worth().values()) + WHY + OWN
    assert found["score"] == points(student)


def test_a_cell_is_worth_the_points_of_its_tests(course: Clone) -> None:
    cells = course.grades("once.json")["hal"]["cells"]
    assert cells["check-test_locks"] == [18, 25, False]
    assert cells["check-test_pace"] == [WEIGHT, WEIGHT, False]
    assert cells["check-test_own_store"] == [7, 7, False]


def test_manually_graded_cells_are_flagged(course: Clone) -> None:
    found = course.grades("once.json")
    waiting = {name for name, each in found.items() if each["cells"]["why"] == [0, WHY, True]}
    assert waiting == {"alice", "eve"}  # the others left the cell as it was
    assert all(each["cells"]["own"] == [0, OWN, True] for each in found.values())


def test_only_graders_see_the_hidden_tests(course: Clone) -> None:
    graded = (course.folder / "autograded" / "cleo" / "lock" / "lock.ipynb").read_text("utf-8")
    assert HIDDEN in graded
    assert ANSWER not in graded  # even where the student gave no answer
    for step in ("release", "exchange", "feedback"):
        pages = [*(course.folder / step).rglob("*.ipynb"), *(course.folder / step).rglob("*.html")]
        texts = [path.read_text("utf-8") for path in pages]
        assert texts
        assert not any(secret in text for text in texts for secret in (ANSWER, "is_fair"))


def test_a_late_submission_is_penalized(course: Clone) -> None:
    found = course.grades("once.json")
    assert {name for name, each in found.items() if each["penalty"]} == {"hal"}
    assert found["hal"]["penalty"] == found["hal"]["score"] > 0


def test_the_csv_export_has_every_student(course: Clone) -> None:
    with (course.folder / "grades.csv").open(encoding="utf-8") as file:
        rows = {row["student_id"]: row for row in csv.DictReader(file)}
    assert {name: float(row["raw_score"]) for name, row in rows.items()} == {
        student.name: points(student) for student in CLASS
    }
    assert {row["score"] for row in rows.values()} == {""}  # the added test cell has no points yet


def test_no_kernel_ran(course: Clone) -> None:
    assert not (course.home / MARKER).exists()


def test_the_staging_directory_is_removed(course: Clone) -> None:
    assert list(course.folder.glob(".autograding-*")) == []


# --- feedback -------------------------------------------------------------------------------------


@pytest.mark.parametrize("student", CLASS, ids=lambda student: student.name)
def test_the_feedback_page_opens_and_shows_the_warnings(
    course: Clone, student: Student, reader: Reader
) -> None:
    with reader.opens(without_network(course.feedback(student.name))) as watched:
        page = watched.page
        text = page.inner_text("body")
        assert [sentence for sentence in student.phrases if sentence not in text] == []
        assert page.evaluate("window.ran") == []
        page.evaluate("for (const each of document.images) if (!each.naturalWidth) throw each.alt")
        repeated = page.locator("dt", has_text="repeat").count()
        assert bool(repeated) == bool(student.fails)
        nothing_ran = any(text.startswith("Nothing ") for text in student.phrases)
        assert page.locator("img[src^='data:image/png']").count() == 1  # the chapter's figure
        diagrams = page.locator("img").count() - 1
        assert bool(diagrams) == (bool(repeated) and not nothing_ran)


def without_network(html: str) -> str:
    """Remove the only external script, MathJax, from a feedback page."""
    before, script, after = html.partition(
        '<script src="https://cdnjs.cloudflare.com/ajax/libs/mathjax'
    )
    assert script
    assert "<script src" not in before + after
    return before + after.partition("</script>")[2].partition("</script>")[2]


def test_feedback_includes_a_command_to_reproduce_a_failure(course: Clone) -> None:
    assert "pytest labs/lock::test_names_are_independent --seed " in course.feedback("hal")


def test_answers_and_evidence_are_shown_literally(course: Clone, reader: Reader) -> None:
    with reader.opens(without_network(course.feedback("eve"))) as watched:
        text = watched.page.inner_text("body")
        assert "<img src=x onerror=hacked(1)>" in text
        assert "<script>hacked('evidence')</script>" in text
        assert watched.page.locator("a[href^='javascript']").count() == 0


def test_feedback_contains_only_staged_files(course: Clone) -> None:
    given = {path.name for path in (course.folder / "labs" / "lock").iterdir()}
    for step in ("autograded", "feedback"):
        kept = {path.name for path in (course.folder / step / "eve" / "lock").iterdir()}
        assert kept - given <= {"lock.html"}
        assert "lock.py" in kept


def test_the_students_file_is_preserved(course: Clone) -> None:
    kept = (course.folder / "autograded" / "hal" / "lock" / "lock.py").read_text("utf-8")
    assert kept == (course.folder / "submitted/hal/lock/lock/lock.py").read_text("utf-8")


def test_feedback_comes_back_through_the_exchange(course: Clone) -> None:
    fetched = course.home / "lock" / "feedback" / SENT / "lock.html"
    assert fetched.read_text("utf-8") == course.feedback(SENDER)
    released = course.folder / "exchange" / "distributed-systems" / "feedback"
    assert [page.read_text("utf-8") for page in released.iterdir()] == [course.feedback(SENDER)]


@pytest.mark.parametrize("is_stamped", [True, False])
def test_a_copied_report_is_current_until_its_inputs_change(
    course: Clone, tmp_path: Path, is_stamped: bool
) -> None:
    def outdated() -> set[str]:
        graded = open_graded_class("lock", tmp_path / "results", None)
        term = graded.term(read_settings(course.folder / "course.toml"))
        return {
            record.student
            for owner, record in graded.records()
            if graded.page_problem(
                owner, record, tmp_path / "feedback", term, term.grade(record.student)
            )
        }

    for step in ("feedback", "autograded"):
        shutil.copytree(course.folder / step, tmp_path / step, copy_function=shutil.copyfile)
    database = shutil.copy(course.folder / "gradebook.db", tmp_path)
    for page in () if is_stamped else tmp_path.glob("feedback/*/lock/lock.html"):
        page.write_text(page.read_text("utf-8").partition(STAMP_START)[0], "utf-8")
    assert outdated() == set()
    with Gradebook(f"sqlite:///{database}", "distributed-systems") as gradebook:
        gradebook.find_comment("why", "lock", "lock", "alice").manual_comment = "Good."
        gradebook.find_grade("why", "lock", "lock", "cleo").manual_score = 1
        gradebook.db.commit()
    shutil.copyfile(*(tmp_path / f"autograded/{name}/lock/lock.ipynb" for name in ("alice", "hal")))
    assert outdated() == {"alice", "cleo", "hal"}


# --- grading again --------------------------------------------------------------------------------


def test_new_weights_rescore_everyone_and_keep_manual_grades(course: Clone, tmp_path: Path) -> None:
    clone = copy_for(course, tmp_path / "clone", ("alice", "hal"))
    write_root(clone.folder, {"course.toml": REVISED})
    runs = clone.verdicts()
    clone.steps(
        ["by_hand", "lock", "alice", "why", "4", "Well seen."],
        ["autograde", "lock", "--student=alice", "--force"],
        ["generate_feedback", "lock"],
        ["grades", "again.json"],
    )
    assert {name for name, text in clone.verdicts().items() if text != runs[name]} == {"alice"}
    regraded, most = clone.grades("again.json"), sum(points_of(REVISED).values())
    assert regraded["alice"]["score"] == most + 4
    assert regraded["alice"]["most"] == regraded["hal"]["most"] == most + WHY + OWN
    assert regraded["alice"]["cells"]["check-test_pace"] == [0, 0, False]  # both are left out
    assert regraded["alice"]["cells"]["why"] == [4, WHY, False]
    assert regraded["alice"]["comments"]["why"] == "Well seen."
    assert (
        regraded["hal"]["penalty"]
        == regraded["hal"]["score"]
        > course.grades("once.json")["hal"]["score"]
    )
    assert "Well seen." in clone.feedback("alice")
    assert f"Score: {most + 4:.1f} / {most + WHY + OWN:.1f}" in clone.feedback("alice")


def test_only_a_resubmission_is_regraded(course: Clone, tmp_path: Path) -> None:
    clone = copy_for(course, tmp_path / "clone", ("alice", "cleo"))
    runs = clone.verdicts()
    put_files(clone.folder / "submitted" / "cleo" / "lock")
    source = clone.folder / "labs" / "lock" / "lock.ipynb"
    source.write_text(source.read_text("utf-8").replace("Why?", "Why not?"), "utf-8")
    clone.steps(
        ["autograde", "lock", LATE],
        ["generate_feedback", "lock"],
        ["grades", "again.json"],
    )
    regraded = clone.grades("again.json")
    assert regraded["cleo"]["score"] == regraded["alice"]["score"]
    assert regraded == {**course.grades("once.json"), "cleo": regraded["cleo"]}
    assert regraded["cleo"]["cells"]["why"] == [0, WHY, False]  # unedited, so there is no answer
    assert {name for name, text in clone.verdicts().items() if text != runs[name]} == {"cleo"}
    assert clone.feedback("cleo") != course.feedback("cleo")


def test_the_log_ends_with_the_submissions_to_review(course: Clone, tmp_path: Path) -> None:
    clone = copy_for(course, tmp_path / "clone", ("alice",))
    write_root(
        clone.folder, {"submitted/dee/lock/lock.pdf": "%PDF", "submitted/flo/lock/a.pdf": ""}
    )
    log = clone.steps(["autograde", "lock"], ["generate_feedback", "lock", "--student=dee"])
    graded, _, _ = log.partition("[GenerateFeedbackApp")
    assert [line.partition("WARNING] ")[2] for line in graded.splitlines()[-3:]] == [
        "Review these 2 submissions before you release grades:",
        "dee: Nothing could be read of lock.pdf",
        "flo: Nothing could be read of a.pdf",
    ]
    assert "No submitted file" not in log
    assert "Feedback for <b>dee</b>" in clone.feedback("dee")


@pytest.mark.nightly
def test_the_formgrader_supports_manual_grading_and_regrading(
    course: Clone, tmp_path: Path, browser: Browser
) -> None:
    clone = copy_for(course, tmp_path / "clone", ("alice",))
    write_root(clone.folder, {"submitted/mallory/lock/timestamp.txt": "whenever it suits me"})
    alice = clone.grades("once.json")["alice"]
    context = browser.new_context()
    context.set_default_timeout(120_000)
    with clone.server() as address, context:
        write_root(clone.folder, {"course.toml": REVISED})
        page = context.new_page()
        page.route("**/*", lambda route: answer(route, address))
        page.goto(address)
        assert page.url == f"{address}formgrader/manage_assignments"
        page.goto(f"{address}formgrader/submissions/{alice['id']}/")
        for field, ready, text in (
            ("#why", "#why_extra_credit", "3"),
            ("#file-lock-comment", "#file-lock-comment", "Seen."),
        ):
            page.locator(f"{ready}[placeholder]").wait_for()  # nbgrader's script has taken over
            page.fill(field, text)
            with page.expect_response(lambda response: response.request.method == "PUT"):
                page.locator(field).blur()
        page.goto(f"{address}formgrader/manage_assignments")
        page.locator("td.name a").first.wait_for()
        assert set(page.locator("td.name").all_inner_texts()) == set(LABS)
        page.goto(f"{address}formgrader/manage_submissions/lock")
        page.locator("tr", has_text="mallory").wait_for()
        with page.expect_response("**/autograde") as response:
            page.locator("tr", has_text="alice").locator(".autograde a").click()
        assert response.value.json()["success"]
    clone.steps(["grades", "again.json"])
    regraded = clone.grades("again.json")["alice"]
    assert set(clone.grades("again.json")) == set(clone.grades("once.json"))  # without mallory
    assert regraded["cells"]["why"] == [3, WHY, False]
    assert regraded["score"] == sum(points_of(REVISED).values()) + 3
    assert regraded["comments"] == {**alice["comments"], "file-lock": "Seen."}


def answer(route: Route, address: str) -> None:
    """Block external requests, since nbgrader's pages load MathJax."""
    if route.request.url.startswith(address):
        route.continue_()
    else:
        route.abort()
