"""A class's scores, and the handout rules that its submissions broke."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import Verdict
from autograder.cluster.runner.decorators import Citation, citations_of, original_name
from autograder.course.class_report.anonymize import Anonymizer, read_drawing, vocabulary
from autograder.course.class_report.attribution import attribute
from autograder.course.files import EMPTY_SUBMISSION_HASH
from autograder.course.grades.graded_class import GradedClass
from autograder.course.grades.tables import Tables
from autograder.course.settings.course_toml import CourseSettings
from autograder.grading.tests import all_tests, hidden_test_names
from autograder.report.render.diagram_data import Drawing

MAX_EXAMPLES = 5  # rules that get a diagram


class Example(NamedTuple):
    """An anonymized failure of a test."""

    test: str
    expected: str
    observed: str
    drawing: Drawing


@dataclass
class BrokenRule:
    """A rule, and the number of submissions that broke it."""

    citation: Citation
    submissions: int
    example: Example | None = None


@dataclass
class Statistics:
    """The content of a class report.

    Attributes:
        scores: The test points of each submission that has code and a current, decided verdict.
        omitted: The number of other submissions.
        rules: The broken rules, starting with the most frequent. Submissions with 0 points are not
            counted, because code that does not run at all fails the tests of every rule.
        unattributed: By test, the number of submissions whose failure points to no single rule.
    """

    scores: list[int] = field(default_factory=list)
    max_points: int = 0
    omitted: int = 0
    rules: list[BrokenRule] = field(default_factory=list)
    unattributed: Counter[str] = field(default_factory=Counter)


class _Failure(NamedTuple):
    test: str
    expected: str
    observed: str
    figure: Path
    score: int


def summarize(
    graded: GradedClass, lab: Lab, settings: CourseSettings, held: Collection[str] = ()
) -> Statistics:
    """Compute the statistics of a graded class, with the weights in `settings`.

    The students in `held` are omitted, because their verdicts are out of date.
    """
    result, tables = Statistics(), Tables([], lab, settings, graded.store)
    hidden = hidden_test_names(lab)
    tests = [test for test in all_tests(lab) if test.name not in hidden]  # see `GradeMigration`
    # A test on the student's own layers may have failed because of another lab.
    citations = {
        t.name: citations_of(t.function) * (original_name(t.name) == t.name) for t in tests
    }
    counts: Counter[Citation] = Counter()
    failures: dict[Citation, list[_Failure]] = defaultdict(list)
    students = []
    for owner, record in graded.records():
        students.append(record.student)
        row, grade = tables.row(record)
        result.max_points = row.max_points
        if record.student in held or row.undecided_points or row.hand_in == EMPTY_SUBMISSION_HASH:
            result.omitted += 1
            continue
        result.scores.append(row.points)
        failed = [t for t in grade.labs[0].tests if t.verdict is Verdict.FAIL and row.points]
        by_rule = attribute(lab.name, (t for t in failed if t.name in citations), citations)
        for rule, verdicts in by_rule.items():
            if rule is None:
                result.unattributed.update(test.name for test in verdicts)
                continue
            counts[rule] += 1
            for test in verdicts:
                figure = graded.store.pictures(owner) / f"{record.result.lab}.{test.name}.html"
                observed = line(test.evidence.partition("\n")[0], MAX_SENTENCE)
                failures[rule].append(
                    _Failure(test.name, test.expected, observed, figure, row.points)
                )
    ranked = sorted(counts, key=lambda rule: (-counts[rule], rule))
    result.rules = [BrokenRule(rule, counts[rule]) for rule in ranked]
    words = vocabulary(lab, students) if ranked else frozenset()
    for broken in result.rules[:MAX_EXAMPLES]:
        broken.example = _choose_example(failures[broken.citation], words)
    return result


def _choose_example(failures: Sequence[_Failure], words: frozenset[str]) -> Example | None:
    """Anonymize a failure of the most often failed test.

    The submission with the highest score is chosen, because it is the least likely to have other
    bugs.
    """
    frequency = Counter(failure.test for failure in failures)
    for failure in sorted(failures, key=lambda f: (-frequency[f.test], -f.score)):
        if drawing := read_drawing(failure.figure):
            anonymizer = Anonymizer(words)
            observed = anonymizer.text(failure.observed)
            drawing = anonymizer.drawing(drawing)
            return Example(failure.test, failure.expected, observed, drawing)
    return None
