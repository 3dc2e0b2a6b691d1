"""A script that runs several nbgrader steps in one process, because each command is slow to start.

    python instructor.py '[["generate_assignment", "lock"], ["autograde", "lock"], ["grades", "FILE"]]'

A step is an nbgrader command, or a function of this module that uses the gradebook.
"""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path
from typing import Any

from nbgrader import apps
from nbgrader.api import Gradebook

COMMANDS = {
    "generate_assignment": apps.GenerateAssignmentApp,
    "release_assignment": apps.ReleaseAssignmentApp,
    "fetch_assignment": apps.FetchAssignmentApp,
    "submit": apps.SubmitApp,
    "collect": apps.CollectApp,
    "autograde": apps.AutogradeApp,
    "generate_feedback": apps.GenerateFeedbackApp,
    "release_feedback": apps.ReleaseFeedbackApp,
    "fetch_feedback": apps.FetchFeedbackApp,
    "validate": apps.ValidateApp,
    "export": apps.ExportApp,
}
DATABASE = f"sqlite:///{Path.cwd() / 'gradebook.db'}"
COURSE = "distributed-systems"


def command(name: str, *arguments: str) -> None:
    """Run one of nbgrader's commands."""
    app = COMMANDS[name]()
    app.initialize(list(arguments))
    app.start()


def refused(name: str, *arguments: str) -> None:
    """Run a command that must fail, and print its message."""
    try:
        command(name, *arguments)
    except SystemExit as stop:
        code = stop.code
    else:
        code = 0
    assert code, f"{name} succeeded"
    print("REFUSED", code, file=sys.stderr)


def become(user: str, group: str) -> None:
    """Continue as another account, which has its own primary group and the usual umask."""
    os.setgroups([int(group)])
    os.setgid(int(user))
    os.setuid(int(user))
    os.umask(0o022)


def forget(lab: str) -> None:
    """Remove an assignment from the gradebook."""
    with Gradebook(DATABASE, COURSE) as gradebook:
        gradebook.remove_assignment(lab)


def extend(lab: str, student: str, days: str) -> None:
    """Grant an extension in nbgrader."""
    with Gradebook(DATABASE, COURSE) as gradebook:
        gradebook.grant_extension(lab, student, days=int(days))


def due(lab: str, moment: str) -> None:
    """Set a lab's due date."""
    with Gradebook(DATABASE, COURSE) as gradebook:
        gradebook.update_or_create_assignment(lab, duedate=moment)


def enroll(student: str) -> None:
    """Add a student to the gradebook."""
    with Gradebook(DATABASE, COURSE) as gradebook:
        gradebook.add_student(student)


def write(file: str, text: str) -> None:
    """Replace a file between two steps."""
    Path(file).write_text(text, encoding="utf-8")


def override(lab: str, student: str, cell: str, points: str, notebook: str = "") -> None:
    """Give a cell a manual score, as the formgrader does."""
    with Gradebook(DATABASE, COURSE) as gradebook:
        grade = gradebook.find_grade(cell, notebook or lab, lab, student)
        grade.manual_score, grade.needs_manual_grade = float(points), False
        gradebook.db.commit()


def by_hand(lab: str, student: str, cell: str, points: str, comment: str) -> None:
    """Give a cell a manual score and a comment, as the formgrader does."""
    override(lab, student, cell, points)
    with Gradebook(DATABASE, COURSE) as gradebook:
        gradebook.find_comment(cell, lab, lab, student).manual_comment = comment
        gradebook.db.commit()


def grades(file: str, assignment: str = "lock") -> None:
    """Write an assignment's gradebook entries to a JSON file."""
    with Gradebook(DATABASE, COURSE) as gradebook:
        found = {
            each.student.id: submission(each)
            for each in gradebook.assignment_submissions(assignment)
        }
    Path(file).write_text(json.dumps(found), encoding="utf-8")


def submission(found: Any) -> dict[str, Any]:
    """Return the gradebook's data for one submission."""
    (notebook,) = found.notebooks
    return {
        "id": notebook.id,
        "score": found.score,
        "most": found.max_score,
        "penalty": notebook.late_submission_penalty,
        "cells": {
            each.cell.name: [each.score, each.max_score, each.needs_manual_grade]
            for each in notebook.grades
        },
        "comments": {each.cell.name: each.comment for each in notebook.comments},
    }


def main() -> None:
    """Run the steps in order."""
    for name, *arguments in json.loads(sys.argv[1]):
        if name in COMMANDS:
            command(name, *arguments)
        else:
            globals()[name](*arguments)


if __name__ == "__main__":
    main()
