"""`autograder class-report`: its counts, its anonymity, and the rules that it quotes."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from autograder.base.catalog import GIVEN, LABS
from autograder.base.failure import INVARIANTS, Failure, Kind, Rule
from autograder.base.verdict import Verdict
from autograder.cli.feedback import class_report_command
from autograder.cluster.runner.decorators import Citation, citations_of
from autograder.course.class_report.anonymize import Anonymizer, vocabulary
from autograder.course.class_report.attribution import attribute
from autograder.course.class_report.page import describe_rule, render_class_report
from autograder.course.class_report.statistics import summarize
from autograder.course.grades.graded_class import open_graded_class
from autograder.course.runner.result_store import Record, ResultStore, StoredStudent
from autograder.course.settings.course_toml import CourseSettings, parse_settings
from autograder.grading.tests import all_tests, list_tests
from tests.course.classes import LOCK, autograder
from tests.course.classes import result_without_records as result
from tests.course.term import VISIBLE, write
from tests.helpers import write_root
from tests.recordings import unpacked

# A lock that excludes nobody, by a student who signs everything.
SIGNED = """
class Lock:
    def __init__(self, clerk, name):
        self.clerk, self.name = clerk, name

    async def acquire(self):
        try:
            await self.clerk.put("Kowalczyk/" + self.name, "zk@uni.example 20231234", 0)
        except Exception:
            pass

    async def release(self):
        pass
"""
MILESTONE = """
seeds = 1
[labs.lock.milestones.first]
tests = ["test_acquire_and_release", "test_long_hold", "test_names_are_independent"]
"""


def test_the_page_shows_a_real_failure_without_its_author(tmp_path: Path) -> None:
    write_root(tmp_path, {"submitted/zofia/lock-first/lock.py": SIGNED, "course.toml": MILESTONE})
    autograder("grade-class", "submitted", "--lab", "lock-first", cwd=tmp_path)
    results = tmp_path / "results" / "lock-first"
    own = unpacked((results / "students" / "zofia.html").read_text("utf-8"))
    arguments = ["--lab", "lock-first", "--results", str(results.parent)]
    assert CliRunner().invoke(class_report_command, arguments).exit_code == 0
    page = (results / "class-report.html").read_text("utf-8")
    for private in ("zofia", "Kowal", "zk@", "20231234", "--seed"):
        assert private in own
        assert private not in page
    assert "Rule 1: Mutual exclusion (1 of 1)" in page
    assert "acquired the lock" in page
    assert "Rule 2" not in page
    assert "async def" in own
    assert "async def" not in unpacked(page)
    assert re.search(r"<text[^>]*>[^<]*put #1", page)


def test_a_submission_counts_once_for_each_rule(tmp_path: Path) -> None:
    fail, tests = Verdict.FAIL, list_tests(LOCK)
    results = [result(), result(fail), result(*[fail] * 3), result(*[fail] * len(tests))]
    store = ResultStore(tmp_path / "lock")
    for number, graded in enumerate([*results, result(Verdict.UNKNOWN)]):
        store.write(StoredStudent(f"s{number}"), Record(f"s{number}", "", "none", graded))
    found = summarize(open_graded_class("lock", tmp_path, None), LOCK, CourseSettings())
    assert found.scores == [each.grade.labs[0].points for each in results]
    assert found.omitted == 1
    assert [(str(rule.citation), rule.submissions) for rule in found.rules] == [("rule 2", 2)]
    found = summarize(open_graded_class("lock", tmp_path, None), LOCK, CourseSettings(), {"s1"})
    assert (found.omitted, found.rules[0].submissions) == (2, 1)


def test_an_ambiguous_failure_is_listed_by_test(tmp_path: Path) -> None:
    name = "test_acquire_was_refused"
    graded = result(*(Verdict.FAIL if t.name == name else Verdict.PASS for t in list_tests(LOCK)))
    ResultStore(tmp_path / "lock").write(StoredStudent("s"), Record("s", "", "none", graded))
    found = summarize(open_graded_class("lock", tmp_path, None), LOCK, CourseSettings())
    assert not found.rules
    assert name in render_class_report(found, LOCK)


TWO_HOLDERS = "c1 acquired the lock 'a' at 2 s, although c2 has held it since 1 s"


@pytest.mark.parametrize(
    ("lab", "tests", "message", "rule"),
    [
        ("lock", "many_clients", "timed out after 31 s; expected: all finish", None),
        ("lock", "many_clients", "this did not happen within 31 s: all finish", None),
        ("lock", "many_clients", "[a case] p1: lock/lock.py:3: KeyError: 'a' (rule 1)", None),
        ("lock", "killed_holder", "the run did not end within 2000000 events", None),
        ("lock", "long_hold", "timed out after 15 s; expected: all finish", 2),
        ("lock", "pace", TWO_HOLDERS, 1),
        ("lock", "pace", "c1 got the lock 'a' at 2 s, although c2 has had it since 1 s", 1),
        ("lock", "many_clients release_twice", TWO_HOLDERS, 1),
        ("lock", "many_clients", "c1's acquire of the lock 'a' raised Maybe (lost)", 3),
        ("quorum", "concurrent_puts", "get('x') by c1 returned too early (rule 4)", 4),
        ("quorum", "minority_down", "a put was still waiting (rules 6 and 7)", 6),
        ("quorum", "restart", "a put was still waiting (rules 6 and 7)", None),
        ("kv", "pace", "c1: get('x') returned 'a'; expected 'b'", None),
    ],
)
def test_an_older_verdicts_message_decides_the_rule(
    lab: str, tests: str, message: str, rule: int | None
) -> None:
    base = result(Verdict.FAIL).grade.labs[0].tests[0]
    failed = [
        msgspec.structs.replace(base, name=f"test_{n}", evidence=message) for n in tests.split()
    ]
    citations = {test.name: citations_of(test.function) for test in all_tests(LABS[lab])}
    assert [each and each.rules[0] for each in attribute(lab, failed, citations)] == [rule]


@pytest.mark.parametrize(
    ("lab", "message"), [("lock", TWO_HOLDERS), ("kv", "c1: get('x') returned 'a'; expected 'b'")]
)
def test_an_older_verdict_of_a_test_with_one_rule_breaks_that_rule(lab: str, message: str) -> None:
    failed = msgspec.structs.replace(result(Verdict.FAIL).grade.labs[0].tests[0], evidence=message)
    rule = Citation("Rules", (5,))
    assert list(attribute(lab, [failed], {failed.name: [rule]})) == [rule]


@pytest.mark.parametrize(
    ("failure", "rule"),
    [
        (Failure(Kind.COST, Rule("lock", "Pace", 6)), "rule 6"),
        (Failure(Kind.SAFETY, Rule("lock", "Unique IDs", section=INVARIANTS)), '"Unique IDs"'),
        (Failure(Kind.SAFETY, Rule("kv", "Retries", 3)), None),
        (Failure(Kind.PROGRESS), None),
        (Failure(Kind.UNCLASSIFIED), "rule 2"),
        (Failure(Kind.UNCLASSIFIED, exception="KeyError"), None),
    ],
)
def test_the_record_decides_the_rule(failure: Failure, rule: str | None) -> None:
    base = result(Verdict.FAIL).grade.labs[0].tests[0]
    test = msgspec.structs.replace(base, evidence=TWO_HOLDERS, failure=failure)
    [found] = attribute("lock", [test], {test.name: [Citation("Rules", (2,))]})
    assert (found and str(found)) == rule


def test_hidden_tests_are_not_counted(tmp_path: Path) -> None:
    write(tmp_path, {"own/lock/test_waiting.py": VISIBLE})
    failed = msgspec.structs.replace(
        result(Verdict.FAIL).grade.labs[0].tests[0], name="test_second_client_waits"
    )
    graded = result()
    graded.grade.labs[0].tests.append(failed)
    ResultStore(tmp_path / "lock").write(StoredStudent("s"), Record("s", "", "none", graded))
    for key, rules in (("visible_tests", 1), ("hidden_tests", 0)):
        settings = parse_settings({key: "own"}, str(tmp_path))
        lab = settings.assignment("lock")
        found = summarize(open_graded_class("lock", tmp_path, None), lab, settings)
        assert (found.scores, len(found.rules)) == ([100], rules)


def test_only_the_courses_own_words_are_kept() -> None:
    words = vocabulary(LOCK, ["Will Store (wstore)"])
    kept = "c2 acquired the lock 'a' at 25.3742 s → KeyDoesNotExist, ValueError"
    assert Anonymizer(words).text(kept) == kept
    secrets = [
        "Zofia",
        "李雷",
        "/home/will/lock.py",
        r"C:\Users\x",
        "z@u.edu",
        "12-345-678",
        "store",
    ]
    secrets += ["lock_of_zofia", "ZofiasLock", "zk1234", "20231234", "🦊", "w.store"]
    hidden = Anonymizer(words).text(" ".join([*secrets, "Zofia"]))
    assert hidden.split() == [f"#{n}" for n in (*range(1, len(secrets) + 1), 1)]


@pytest.mark.parametrize("name", LABS)
def test_every_cited_rule_is_quoted(name: str) -> None:
    handout = (GIVEN / name / "README.md").read_text("utf-8")
    cited = {each for test in list_tests(LABS[name]) for each in citations_of(test.function)}
    for section, rules in cited:
        for rule in rules:
            title, text = describe_rule(Citation(section, (rule,)), handout)
            assert text or ":" in title, title
    for each in LABS[name].rules:
        if each.section == INVARIANTS != each.title:
            assert describe_rule(Citation(each.title, ()), handout)[1], each.title


def test_quoted_rule_has_its_budget() -> None:
    handout = (GIVEN / "replicated" / "README.md").read_text("utf-8")
    assert describe_rule(Citation("Rules", (9,)), handout)[1].endswith("at least 15 per second.")
