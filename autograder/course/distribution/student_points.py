"""The part of `course.toml` that students receive: the points of the tests, and the visible tests.

The files are built from a list of allowed facts, so no secret, student or hidden test can be in them.
"""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import msgspec

from autograder.base.catalog import DEFAULT_CAP, LABS, Lab
from autograder.course.settings.course_toml import CourseSettings
from autograder.grading.course_points import POINTS_FILE, AssignmentPoints, CoursePoints
from autograder.grading.instructor_tests import STUDENT_DIR, read_sources
from autograder.grading.tests import all_tests, hidden_test_names, list_tests


def student_files(settings: CourseSettings, lab: Lab) -> dict[Path, bytes]:
    """Return the files to add to a lab's directory, or none if the lab is graded as it comes.

    The files for a milestone describe only that milestone.
    """
    own = settings.assignment(lab.assignment)
    changes = settings.of(lab.name)
    has_other_tests = own.hidden_tests or own != LABS[lab.name]
    if not (changes.weights or changes.left_out or changes.cap() != DEFAULT_CAP or has_other_tests):
        return {}
    names = [] if lab.milestone else [f"{lab.name}-{name}" for name in own.milestones]
    assignments = [own, *filter(settings.total_points, map(settings.assignment, names))]
    points = CoursePoints([_points(settings, each) for each in assignments])
    sources = read_sources(own.visible_tests)
    return {
        Path(POINTS_FILE): msgspec.json.format(msgspec.json.encode(points)) + b"\n",
        **{Path(STUDENT_DIR, name): data for name, data in sources.items()},
    }


def _points(settings: CourseSettings, lab: Lab) -> AssignmentPoints:
    scored = settings.as_scored(lab)
    points = {test.name: test.points for test in list_tests(scored)}
    hidden = sum(points.pop(name, 0) for name in hidden_test_names(lab))
    visible = replace(scored, hidden_tests="")
    optional = {
        t.name: False for t in all_tests(visible) if not t.counts and t.name in scored.left_out
    }
    optional |= {t.name: True for t in list_tests(visible, optional=True) if not t.counts}
    return AssignmentPoints(lab.milestone, points, hidden, optional, scored.safety_cap)


def is_student_file(path: Path) -> bool:
    """Return whether a path in a handout is one of the files from `student_files`."""
    return path.parts[:1] == ("labs",) and path.parts[2:3] in ((POINTS_FILE,), (STUDENT_DIR,))
