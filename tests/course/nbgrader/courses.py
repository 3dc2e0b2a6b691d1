"""Small nbgrader courses that the lock lab has joined. All submissions are model-written."""

import csv
import os
import sys

from autograder.base.catalog import LABS
from autograder.grading.tests import list_tests
from tests.course.classes import SOLVED
from tests.course.clone import Clone
from tests.helpers import write_root

TEST = "test_acquire_and_release"
# One quick test has all the points.
QUICK = f"""[labs.lock]
seeds = 1
weights.{TEST} = 100
left_out = {[test.name for test in list_tests(LABS["lock"]) if test.name != TEST]}
"""
DUE, TWO_DAYS_LATE = "2020-11-02 23:59:00 UTC", "2020-11-04 12:00:00 UTC"
# Without our configuration, nbgrader creates a gradebook only if `alembic` is on the path.
ACTIVATED = {"PATH": os.pathsep.join([os.path.dirname(sys.executable), os.environ["PATH"]])}


def join(directory, config="", settings=""):
    """Add the lock lab to a course, which is created with `config` unless it exists."""
    if not (directory / "nbgrader_config.py").exists():
        write_root(directory, {"nbgrader_config.py": config})
    write_root(directory, {"course.toml": settings + QUICK, "home/.keep": ""})
    course = Clone(directory, ACTIVATED)
    course.run("-m", "autograder", "add-lab", "lock")
    return course


def append(file, text):
    file.write_text(f"{file.read_text()}\n{text}\n")


def submit(course, student, time=TWO_DAYS_LATE, code=SOLVED):
    write_root(
        course.folder / "submitted" / student / "lock", {"lock.py": code, "timestamp.txt": time}
    )


def scores(course, file="grades.csv"):
    rows = csv.DictReader((course.folder / file).read_text().splitlines())
    return {(row["assignment"], row["student_id"]): row["score"] for row in rows}


def contents(directory):
    files = filter(lambda path: path.is_file() and path.suffix != ".pyc", directory.rglob("*"))
    return {str(path.relative_to(directory)): path.read_bytes() for path in files}


def open_page(context, address):
    """Return a page that loads nothing from elsewhere, since nbgrader's pages ask for MathJax."""
    context.set_default_timeout(120_000)
    context.route(lambda url: not url.startswith(address), lambda route: route.abort())
    return context.new_page()
