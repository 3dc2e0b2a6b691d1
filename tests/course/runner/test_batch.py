"""Grading a class: each submission is graded once, and none blocks the others."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest

from autograder.base.atomic_files import TEMP_PREFIX
from autograder.base.catalog import Lab
from autograder.base.verdict import Verdict
from autograder.course.errors import CourseError
from autograder.course.files import writing_private
from autograder.course.grades.tables import Tables
from autograder.course.runner import batch
from autograder.course.runner.batch import grade_all
from autograder.course.runner.grade_one import GradingResult, GradingStatus
from autograder.course.runner.result_store import Record, ResultStore, cache_key
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.course.submissions.students import Student, collect_submission, list_students
from autograder.report.figure_files import figures_in, save_file
from tests.course.classes import CONFIG, LOCK, SUBMISSION, FakeGrader, make_grade, result, submit

NAMES = [test.name for test in make_grade().labs[0].tests]


@pytest.fixture
def students(tmp_path: Path) -> list[Student]:
    for name in ("ada", "bob", "cyd", "dan", "eve"):
        submit(tmp_path / "submitted", name, f"# by {name}\n")
    return list_students(tmp_path / "submitted")[0]


@pytest.fixture
def store(tmp_path: Path) -> ResultStore:
    return ResultStore(tmp_path / "results")


@pytest.fixture
def fake_grader(monkeypatch: pytest.MonkeyPatch) -> FakeGrader:
    fake = FakeGrader(monkeypatch)
    fake.program = fake.writes("grade.json", msgspec.json.encode(make_grade(Verdict.FAIL)))
    return fake


def grade(
    students: Sequence[Student],
    store: ResultStore,
    config: GradingConfig = CONFIG,
    retry_undecided: bool = False,
) -> dict[str, bool]:
    """Grade the students, and return whether each result was cached. Each must be reported once."""
    reports: list[tuple[str, bool]] = []
    grade_all(
        students,
        LOCK,
        config,
        store,
        2,
        retry_undecided,
        lambda student, old: reports.append((student.name, old)),
    )
    assert len(dict(reports)) == len(reports)
    return dict(reports)


def test_each_student_is_graded_once(
    students: list[Student], store: ResultStore, fake_grader: FakeGrader
) -> None:
    assert grade(students, store) == dict.fromkeys(["ada", "bob", "cyd", "dan", "eve"], False)
    assert fake_grader.starts == 5
    for student in students:
        record = store.read(student)
        assert record is not None
        assert record.student == student.name
        assert record.result.grade == make_grade(Verdict.FAIL)
        assert record.key == cache_key(collect_submission(student.folder, LOCK), LOCK, CONFIG)


def test_only_changed_or_missing_results_are_regraded(
    students: list[Student], store: ResultStore, fake_grader: FakeGrader
) -> None:
    grade(students, store)
    (students[1].folder / "lock" / "lock.py").write_text("# another\n")
    store.file(students[3]).write_text("half a rec")
    store.file(students[4]).unlink()
    assert grade(students, store) == {
        "ada": True, "bob": False, "cyd": True, "dan": False, "eve": False,
    }  # fmt: skip
    assert all(grade(students, store).values())


@pytest.mark.parametrize("other", ["seeds", "sandbox", "secret"])
def test_changed_options_invalidate_results(
    other: str, students: list[Student], store: ResultStore, fake_grader: FakeGrader, tmp_path: Path
) -> None:
    (tmp_path / "secret").write_text("mellon")
    config = {
        "seeds": replace(CONFIG, seeds=7),
        "sandbox": replace(CONFIG, sandbox="landlock"),
        "secret": replace(CONFIG, secret_file=tmp_path / "secret"),
    }
    grade(students, store)
    assert not any(grade(students, store, config[other]).values())


def test_changed_time_limit_keeps_results(
    students: list[Student], store: ResultStore, fake_grader: FakeGrader
) -> None:
    grade(students, store)
    assert all(grade(students, store, replace(CONFIG, time_limit=5)).values())


def test_undecided_results_are_regraded_on_request(
    students: list[Student], store: ResultStore, fake_grader: FakeGrader
) -> None:
    program, fake_grader.program = fake_grader.program, ""
    grade(students[:2], store)
    fake_grader.program = program
    grade(students[2:], store)
    assert all(grade(students, store).values())
    assert grade(students, store, retry_undecided=True) == {
        "ada": False, "bob": False, "cyd": True, "dan": True, "eve": True,
    }  # fmt: skip
    assert all(grade(students, store, retry_undecided=True).values())


def test_internal_error_does_not_stop_other_submissions(
    students: list[Student],
    store: ResultStore,
    fake_grader: FakeGrader,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def fails_for_bob(folder: Path, lab: Lab) -> Submission:
        if "bob" in folder.parts:
            raise RecursionError("too deep for us")
        return collect_submission(folder, lab)

    monkeypatch.setattr(batch, "collect_submission", fails_for_bob)
    grade(students, store)
    records = {student.name: store.read(student) for student in students}
    for name, record in records.items():
        assert record is not None
        expected = GradingStatus.INTERNAL_ERROR if name == "bob" else GradingStatus.GRADED
        assert record.result.status is expected
    monkeypatch.undo()
    second_grader = FakeGrader(monkeypatch, fake_grader.program)
    assert grade(students, store)["bob"] is False
    assert second_grader.starts == 1


def test_unreadable_submission_is_reported(
    store: ResultStore, fake_grader: FakeGrader, tmp_path: Path
) -> None:
    notes = submit(tmp_path / "submitted", "ada", "", "lock/notes.pdf")
    submit(tmp_path / "submitted", "bob", "", "lock/timestamp.txt")
    ada, bob = list_students(tmp_path / "submitted")[0]
    grade([ada, bob], store)
    records = [store.read(student) for student in (ada, bob)]
    troubles = [record.result.trouble for record in records if record]
    assert troubles == ["Nothing could be read of notes.pdf", ""]
    sums = Tables([ada, bob], LOCK, CourseSettings(), store).write()
    assert (sums.unread, sums.absent) == (["ada (notes.pdf)"], ["bob"])
    notes.rename(notes.with_name("better.pdf"))
    assert grade([ada, bob], store) == {"ada": False, "bob": True}


def test_jobs_sets_the_number_of_parallel_submissions(
    students: list[Student], store: ResultStore, monkeypatch: pytest.MonkeyPatch
) -> None:
    running, peak = [0], [0]
    from threading import Barrier, Lock

    barrier, lock = Barrier(2, timeout=60), Lock()

    def grade_files(
        found: Submission, lab: Lab, config: GradingConfig, pictures: Path
    ) -> GradingResult:
        with lock:
            running[0] += 1
            peak[0] = max(peak[0], running[0])
        barrier.wait()
        with lock:
            running[0] -= 1
        return result()

    monkeypatch.setattr(batch, "grade_files", grade_files)
    grade(students[:4], store)
    assert peak[0] == 2


def test_only_the_first_of_similar_failures_keeps_its_diagram(
    students: list[Student], store: ResultStore, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        batch, "grade_files", fake_with_diagrams(Verdict.FAIL, Verdict.PASS, Verdict.FAIL)
    )
    grade(students[:1], store)
    assert figures_in(store.pictures(students[0])) == {("lock", NAMES[0]): "a picture"}
    assert [path.suffix for path in store.pictures(students[0]).iterdir()] == [".html"]


def test_regrading_replaces_the_diagrams(
    students: list[Student], store: ResultStore, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(batch, "grade_files", fake_with_diagrams(Verdict.FAIL))
    grade(students, store)
    monkeypatch.setattr(batch, "grade_files", fake_with_diagrams(Verdict.PASS))
    (students[1].folder / "lock" / "lock.py").write_text("# better\n")
    assert [student for student, before in grade(students, store).items() if not before] == ["bob"]
    kept = {student.name: len(figures_in(store.pictures(student))) for student in students}
    assert kept == {"ada": 1, "bob": 0, "cyd": 1, "dan": 1, "eve": 1}


def fake_with_diagrams(*verdicts: Verdict) -> Callable[..., GradingResult]:
    """Return a fake `grade_files` that gives these verdicts and writes a diagram for each failure."""

    def grade_files(
        found: Submission, lab: Lab, config: GradingConfig, pictures: Path
    ) -> GradingResult:
        fake = result(*verdicts)
        for test in fake.grade.labs[0].tests:
            if test.verdict is Verdict.FAIL:
                save_file(pictures, "lock", test.name, "a picture")
                save_file(pictures, "lock", test.name, "a drawing", "svg")
        return fake

    return grade_files


# --- the store ------------------------------------------------------------------------------------


def test_interrupted_write_keeps_the_previous_file(tmp_path: Path) -> None:
    with writing_private(tmp_path / "a") as file:
        file.write("whole")
    with pytest.raises(KeyboardInterrupt):
        interrupted(tmp_path / "a")
    assert (tmp_path / "a").read_text() == "whole"
    assert [path.name for path in tmp_path.iterdir()] == ["a"]


def interrupted(path: Path) -> None:
    with writing_private(path) as file:
        file.write("ha")
        raise KeyboardInterrupt


def test_locking_removes_leftover_temporary_files(store: ResultStore) -> None:
    left, drawn = (store.folder / "students" / f"{TEMP_PREFIX}{kind}" for kind in ("x", "y"))
    left.write_text("ha")
    (drawn / "deep").mkdir(parents=True)
    with store.locked():
        assert not left.exists()
        assert not drawn.exists()


def test_interrupted_grading_keeps_the_previous_diagrams(
    students: list[Student], store: ResultStore
) -> None:
    with store.replacing_diagrams(students[0]) as pictures:
        (pictures / "whole").touch()
    with pytest.raises(KeyboardInterrupt):
        draw_half(store, students[0])
    assert [path.name for path in store.pictures(students[0]).iterdir()] == ["whole"]
    assert not list(store.folder.rglob("half"))


def draw_half(store: ResultStore, student: Student) -> None:
    with store.replacing_diagrams(student) as pictures:
        (pictures / "half").touch()
        raise KeyboardInterrupt


def test_store_can_be_locked_only_once(store: ResultStore) -> None:
    with (
        store.locked(),
        pytest.raises(CourseError, match="Another grade-class is running"),
        store.locked(),
    ):
        pass
    with store.locked():
        pass


def test_record_round_trips(store: ResultStore, tmp_path: Path) -> None:
    student = Student("ada", tmp_path)
    record = Record("ada", "key", "uid", result(Verdict.UNKNOWN, trouble="\x00\x1b"))
    store.write(student, record)
    assert store.read(student) == record


@pytest.mark.parametrize("findings", [["a", "b"], ["ab"], []])
def test_cache_key_includes_warnings(findings: list[str]) -> None:
    other = Submission(SUBMISSION.files, findings)
    assert cache_key(other, LOCK, CONFIG) != cache_key(SUBMISSION, LOCK, CONFIG)


def test_stating_the_default_seeds_keeps_the_cache_key() -> None:
    unset, default, more = (
        cache_key(SUBMISSION, LOCK, GradingConfig(seeds=seeds)) for seeds in (None, 3, 4)
    )
    assert unset == default != more


def test_cache_key_includes_file_names_and_contents() -> None:
    keys = {
        cache_key(Submission(files, []), LOCK, CONFIG)
        for files in ({"a": b"bc"}, {"ab": b"c"}, {"a": b"b", "c": b""}, {"abc": b""}, {})
    }
    assert len(keys) == 5
