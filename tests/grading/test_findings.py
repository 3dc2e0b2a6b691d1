"""An audit's finding appears in every report, and a safety violation is never free."""

import json
import subprocess
import sys
import tomllib
from html import unescape

import msgspec
import pytest
from msgspec.structs import replace

from autograder.base.catalog import REPOSITORY
from autograder.base.failure import Failure, Kind
from autograder.base.verdict import AuditFinding, Grade, Verdict
from autograder.course.gradescope.results import build_results
from autograder.course.nbgrader.feedback_html import _render_overview
from autograder.course.settings.course_toml import apply_weights, parse_settings
from autograder.grading.course_points import with_cap
from autograder.grading.findings import charge_findings
from autograder.grading.notebook.display import ResultsTable
from autograder.grading.tests import Listing
from autograder.report.page import grade_page
from autograder.report.summary import describe_total
from tests.course.classes import LOCK, result
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.warm import run_pytest

UNSAFE = Failure(Kind.SAFETY, LOCK.rules[0], guarantee="mutual exclusion")
HARMLESS = Failure(Kind.COST, LOCK.rules[1])
PASSED = [replace(test, enforces=("3",)) for test in result(Verdict.PASS).grade.labs[0].tests]
FIRST, CHEAPEST = PASSED[0], min(PASSED, key=lambda test: (test.points, test.name))


def graded(found, failure=None):
    """Return a lab in which every test has a finding, and the first test may have failed."""
    findings = (AuditFinding(found, "c1 erred", 7, "pytest --seed 7"),)
    tests = {test.name: replace(test, findings=findings) for test in PASSED}
    if failure:
        tests[FIRST.name] = replace(FIRST, verdict=Verdict.FAIL, points=0, failure=failure)
    return Listing.of(LOCK).verdict(tests, str)


def failed(tests):
    return {test.name for test in tests if test.verdict is Verdict.FAIL}


@pytest.mark.parametrize(
    ("found", "failure", "paying"),
    [
        (HARMLESS, None, []),
        (UNSAFE, None, [CHEAPEST]),
        (UNSAFE, UNSAFE, [FIRST]),
        (UNSAFE, HARMLESS, [FIRST, CHEAPEST]),
    ],
)
def test_a_safety_finding_costs_one_test_unless_it_is_paid_for(found, failure, paying):
    lab = graded(found, failure)
    assert failed(lab.tests) == {test.name for test in paying}
    assert lab.points == 100 - sum(test.points for test in paying)
    assert charge_findings(lab.tests) == lab.tests


def test_a_finding_alone_gives_the_label_and_the_cap():
    lab = graded(UNSAFE, Failure(Kind.PROGRESS, UNSAFE.rule))
    assert failed(lab.tests) == {FIRST.name}
    assert with_cap(lab, 70).total == 70
    assert describe_total(lab).endswith("breaks mutual exclusion")


@pytest.mark.parametrize("setting", ["left_out = ['{}']", "weights.{} = 0"])
def test_another_test_pays_if_the_course_drops_the_one_that_failed(setting):
    settings = parse_settings(tomllib.loads(f"labs.lock.{setting.format(FIRST.name)}"), ".")
    [lab] = apply_weights(settings, Grade("labs", [graded(UNSAFE, UNSAFE)])).labs
    assert lab.max_points - lab.points == CHEAPEST.points


@pytest.mark.parametrize("weight", [0, 30])
def test_the_charge_moves_to_the_cheapest_test_by_the_courses_weights(weight):
    settings = parse_settings({"labs": {"lock": {"weights": {CHEAPEST.name: weight}}}}, ".")
    stored = json.loads(msgspec.json.encode(Grade("labs", [graded(UNSAFE)])))
    [lab] = apply_weights(settings, msgspec.convert(stored, Grade)).labs
    others = [test for test in PASSED if test is not CHEAPEST]
    payer = min(others, key=lambda test: (test.points, test.name))
    assert failed(lab.tests) == {payer.name}
    assert lab.max_points - lab.points == payer.points


def test_an_optional_test_pays_only_if_it_can_fail_pytest():
    test = replace(graded(UNSAFE).tests[0], optional=True, points=0, max_points=0)
    assert failed(charge_findings([test])) == set()
    assert failed(charge_findings([test], [test.name])) == {test.name}


def test_every_report_quotes_a_harmless_finding_once():
    lab = graded(HARMLESS)
    grade, verdicts = Grade("labs", [lab]), {test.name: test for test in lab.tests}
    table = ResultsTable("lock", [], dict.fromkeys(verdicts, 1), verdicts, "done")
    made = replace(result(Verdict.PASS), grade=grade)
    gradescope = build_results(made, parse_settings({}, "."), "uid", 1)
    reports = grade_page(grade, {}), _render_overview(lab), table, table._repr_html_(), gradescope
    assert [unescape(str(report)).count("c1 erred") for report in reports] == [1] * len(reports)


# ---- a MapReduce worker that writes its intermediate files without a rename ------------------------

OTHERS = ["test_killed_while_idle", "test_workers_share_nothing"]
OWN = "test_killed_while_writing_late"
WORKSPACE = """
import pathlib, sys
from book.browser.testing import run_tests
sent = []
run_tests(sys.argv[1], {}, pathlib.Path(sys.argv[2]), lambda *message: sent.append(message))
print(*(text for kind, text in sent if kind == "result"), sep="\\n")
"""


@pytest.fixture
def root(tmp_path):
    mutant = read(HERE / "mapreduce" / "intermediates_written_in_place.toml")
    return apply(mutant, SOLUTIONS, tmp_path / "root")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "options", "paying"),
    [([*OTHERS, OWN], [], OWN), (OTHERS, ["-n", 1], OTHERS[0]), (OTHERS[:1], [], OTHERS[0])],
)
def test_pytest_fails_one_test_of_any_selection(root, names, options, paying):
    targets = (f"{root}/mapreduce::{name}" for name in names)
    common = "--host=inline", "--seed=1", "--minimize=0"
    done = run_pytest(*targets, *common, *options)
    lines = done.stdout.splitlines()
    assert done.returncode == 1, done.stdout + done.stderr
    assert [paying in line for line in lines if line.startswith("FAILED")] == [True]
    assert "breaks atomic output" in done.stdout
    assert f"{len(names) - 1} passed" in lines[-1] or not names[1:]
    assert "\ncode " in done.stdout or "-n" in options


@pytest.mark.slow
def test_the_workspace_gets_a_second_result_for_the_test_that_pays(root):
    request = json.dumps({"lab": "mapreduce", "names": OTHERS, "seed": "1"})
    command = [sys.executable, "-c", WORKSPACE, request, root]
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, timeout=300)
    results = [*map(json.loads, done.stdout.splitlines())]
    assert [each["verdict"] for each in results] == ["PASS", "PASS", "FAIL", "FAIL"], done.stderr
    assert results[-1]["name"] == OTHERS[0]
    assert results[-1]["breaks"] == ["atomic output"]
    assert results[-1]["cap"] == 80
