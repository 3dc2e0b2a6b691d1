"""`nbgrader export`, which gives every exporter the labs' current grades and none that is held."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Iterator
from logging import WARNING, Logger
from pathlib import Path

from nbgrader.api import Assignment, Gradebook, SubmittedAssignment
from nbgrader.coursedir import CourseDirectory
from nbgrader.plugins import CsvExportPlugin, ExportPlugin
from sqlalchemy import event
from sqlalchemy.orm import ORMExecuteState, with_loader_criteria

from autograder.base.catalog import LABS
from autograder.course.errors import CourseError
from autograder.course.files import make_private
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.policy import Statement
from autograder.course.grades.review import review_rows
from autograder.course.grades.term import Term
from autograder.course.nbgrader.assignments import CHECK_PREFIX, course_settings, is_lab
from autograder.course.nbgrader.edited_export import record_export, require_unedited
from autograder.course.nbgrader.policy import open_term, refresh_policy
from autograder.course.nbgrader.sharing import group_access

Scores = dict[str, dict[str, float | None]]  # by assignment and student; None if the grade is held
_Key = tuple[str, str]  # the assignment of an exported row, and the cells that name its student
# nbgrader quotes no cell, so the student's name may contain commas.
_ROW = re.compile(
    r"(?P<assignment>[^,]*)(,[^,]*){2},(?P<student>.*)(,[^,]*){2},(?P<score>[^,]*),[^,]*"
)


def with_current_grades(plugin: ExportPlugin) -> ExportPlugin:
    """Return the exporter to run in place of the configured one."""
    if isinstance(plugin, _LabExport):
        return plugin
    if type(plugin) is CsvExportPlugin:
        return ExportWithPolicy(parent=plugin.parent)
    wrapper = _OwnExport(parent=plugin.parent, student=plugin.student, assignment=plugin.assignment)
    wrapper.plugin = plugin
    return wrapper


class _LabExport(ExportPlugin):  # type: ignore[misc]  # nbgrader has no types
    """An exporter that first updates the penalties. A lab whose policy fails does not stop the rest."""

    def export(self, gradebook: Gradebook) -> None:
        course, scores, failed = CourseDirectory(parent=self), Scores(), []
        known = {*course_settings(course).policies(), *LABS}
        wanted = known.intersection(self.assignment or known)
        for name in [
            each.name
            for each in gradebook.assignments
            if each.name in wanted and not _is_homework(each)
        ]:
            try:
                if is_lab(course, name):
                    with group_access(course):
                        scores[name] = self._scores(course, name, gradebook)
            except CourseError as error:
                self.log.error("%s: %s", name, error)
                scores[name] = dict.fromkeys(student.id for student in gradebook.students)
                failed.append(name)
        gradebook.db.expire_all()
        try:
            with group_access(course):
                self.write(gradebook, scores)
        except CourseError as error:
            raise SystemExit(str(error)) from None
        if failed:
            raise SystemExit(
                f"The export has no scores for {', '.join(failed)}; the rest was written."
            )

    def write(self, gradebook: Gradebook, scores: Scores) -> None:
        raise NotImplementedError

    def _scores(
        self, course: CourseDirectory, name: str, gradebook: Gradebook
    ) -> dict[str, float | None]:
        logged = (refresh_policy(self, course, name) or Ledger()).statements
        term = open_term(course, name, gradebook)
        grades = {student.id: term.grade(student.id) for student in gradebook.students}
        for problem in Ledger({id: grades[id] for id in grades if id not in logged}).problems():
            self.log.warning("%s: %s", name, problem)
        for id in sorted(grades) if logged else ():
            for row in () if grades[id].pending else _review(term, id, grades[id]):
                self.log.info("%s: %s", name, row)
        return {id: None if grade.pending else float(grade.points) for id, grade in grades.items()}


class ExportWithPolicy(_LabExport, CsvExportPlugin):  # type: ignore[misc]
    """nbgrader's CSV export, in which a grade that is held back has no `score`."""

    def write(self, gradebook: Gradebook, scores: Scores) -> None:
        texts = dict[_Key, str]()
        for student in gradebook.students:
            cells = student.id, student.last_name, student.first_name, student.email
            for name, by_student in scores.items():
                score = by_student[student.id]
                texts[name, ",".join(cell or "" for cell in cells)] = (
                    "" if score is None else str(score)
                )
        destination = Path(self.to or "grades.csv")
        with tempfile.NamedTemporaryFile("r") as draft:
            CsvExportPlugin(
                to=draft.name,
                student=self.student,
                assignment=self.assignment,
                log=Logger("draft", WARNING),
            ).export(gradebook)
            self.log.info("Exporting grades to %s", destination)
            text = "".join(_with_score(row, texts) for row in draft)
        course = CourseDirectory(parent=self)
        require_unedited(course, destination, text)
        if not destination.exists():
            destination.touch()
        make_private(destination, course.groupshared)
        destination.write_text(text)
        record_export(course, destination, text, scores)


class _OwnExport(_LabExport):
    """A wrapper of the course's own exporter, which does not see a lab while one of its grades is held.

    Hiding only that student's submission would not do, because exporters write 0 for a missing one.
    """

    plugin: ExportPlugin

    def write(self, gradebook: Gradebook, scores: Scores) -> None:
        selected, hidden = set(map(str, self.student)), []
        excluded = set(CourseDirectory(parent=self).student_id_exclude.split(","))
        for name, by_student in scores.items():
            held = {student for student, score in by_student.items() if score is None} - excluded
            if held & (selected or held):
                self.log.warning(
                    "%s is left out, because this exporter cannot mark a grade as held. For its other "
                    "grades, use --student or --exporter=nbgrader.plugins.CsvExportPlugin.",
                    name,
                )
                hidden.append(gradebook.find_assignment(name).id)

        def hide(state: ORMExecuteState) -> None:
            if state.is_select:
                state.statement = state.statement.options(
                    with_loader_criteria(Assignment, Assignment.id.not_in(hidden)),
                    with_loader_criteria(
                        SubmittedAssignment, SubmittedAssignment.assignment_id.not_in(hidden)
                    ),
                )

        if hidden:
            gradebook.db.expunge_all()
            event.listen(gradebook.db(), "do_orm_execute", hide)
        self.plugin.export(gradebook)
        if self.plugin.to:
            make_private(Path(self.plugin.to), CourseDirectory(parent=self).groupshared)


def _review(term: Term, student: str, grade: Statement) -> Iterator[str]:
    """Describe the zeros, penalties and exceptions in a final grade, as `marks` does."""
    for row in review_rows(term, student, grade, term.reported.times.get(student, {})):
        details = "; ".join(filter(None, [row.time, row.source]))
        yield f"{student} gets {grade.points:g}: {row.what} ({details})"


def _is_homework(assignment: Assignment) -> bool:
    """Return whether the gradebook shows that an assignment is no lab. Its source may be gone."""
    names = [cell.name for notebook in assignment.notebooks for cell in notebook.grade_cells]
    return bool(names) and not any(name.startswith(CHECK_PREFIX) for name in names)


def _with_score(row: str, scores: dict[_Key, str]) -> str:
    if (match := _ROW.fullmatch(row)) is None:
        return row
    score = scores.get((match["assignment"], match["student"]), match["score"])
    return row[: match.start("score")] + score + row[match.end("score") :]
