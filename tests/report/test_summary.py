"""The total, the rules and the grouped failures with which every report begins."""

from __future__ import annotations

import io
import random
from typing import Any

import pytest
from msgspec.structs import replace
from rich.console import Console

from autograder.base.catalog import LABS
from autograder.base.failure import Failure, Kind, Rule
from autograder.base.verdict import Grade, LabVerdict, TestVerdict, Verdict
from autograder.cluster.runner.task_report import FAILED_HEADING, WAITING_HEADING
from autograder.course.gradescope.results import _build_overview
from autograder.course.nbgrader.feedback_html import _render_overview
from autograder.grading.notebook.display import ResultsTable
from autograder.grading.tests import enforced_rules, list_tests, sum_up
from autograder.report import terminal
from autograder.report.failure_text import failure_fields
from autograder.report.page import grade_page
from autograder.report.page import tests_to_illustrate as illustrated
from autograder.report.rule_status import Status, rule_statuses
from autograder.report.summary import describe_total, group_failures

ONE, TWO, THREE = LABS["lock"].rules[:3]
UNSAFE = Failure(Kind.SAFETY, ONE, "One holder.", "mutual exclusion", faults=("n1 crashes",))
STALLED = Failure(Kind.PROGRESS, TWO, "It returns.")
STUB = Failure(Kind.ERROR, stub="Lock.release")


def verdict(name: str, failure: Failure | None = None, **fields: Any) -> TestVerdict:
    found, points = (Verdict.FAIL, 0) if failure else (Verdict.PASS, 1)
    test = TestVerdict(name, points, 1, found, "A promise.", f"saw {name}", 1, "pytest", 0, 0)
    return replace(test, failure=failure, **fields)


def printed(lab: LabVerdict) -> str:
    output = io.StringIO()
    terminal.show(Grade("labs", [lab]), Console(file=output, width=100))
    return output.getvalue()


@pytest.mark.parametrize(
    ("other", "status"),
    [
        (verdict("b", STALLED), Status.PARTLY_REACHED),
        (verdict("b"), Status.NOT_BROKEN),
        (verdict("b", UNSAFE), Status.BROKEN),
        (verdict("b", replace(UNSAFE, rule=TWO)), Status.BROKEN),
        (verdict("b", UNSAFE, optional=True, max_points=0), Status.BROKEN_IF_OPTIONAL),
        (verdict("b", replace(UNSAFE, rule=replace(ONE, lab="kv"))), Status.PARTLY_REACHED),
        (verdict("b", Failure(Kind.UNCLASSIFIED)), Status.PARTLY_REACHED),
        (verdict("b", replace(UNSAFE, rule=None)), Status.BROKEN),
        (verdict("b", STUB), Status.PARTLY_REACHED),
        (verdict("b", verdict=Verdict.UNKNOWN), Status.PARTLY_REACHED),
    ],
)
def test_status_of_a_rule_with_one_passing_test(other: TestVerdict, status: Status) -> None:
    tests = [replace(test, enforces=(ONE.key,)) for test in (other, verdict("a"))]
    statuses = rule_statuses("lock", tests)
    assert (statuses[ONE], statuses[THREE]) == (status, Status.NOT_REACHED)


def test_every_other_problem_takes_one_line() -> None:
    tests = [verdict("a", Failure(Kind.ERROR)), verdict("b", UNSAFE), verdict("c", STUB)]
    text = printed(sum_up("lock", [*tests, verdict("unnamed", UNSAFE, events=9)], []))
    assert "\nProblem 2: An error in the program: saw a\nNot written yet: Lock.release\n" in text
    assert text.count("observed") == 1
    assert "unnamed" not in text


def test_printed_lines_precede_the_report() -> None:
    evidence = "saw a\nthe nodes printed:\n  0.1 s  n1  hello"
    text = printed(sum_up("lock", [verdict("a", UNSAFE, evidence=evidence)], []))
    assert text.index("n1  hello") < text.index("lock: 0 of 1")


def test_a_failure_without_faults_comes_first() -> None:
    plain = replace(UNSAFE, rule=TWO, faults=())
    tests = [verdict("a", UNSAFE), verdict("b", replace(UNSAFE, rule=TWO))]
    groups = group_failures([*tests, verdict("c", plain, events=99)])
    assert [[test.name for test in group] for group in groups] == [["c", "b"], ["a"]]


def test_a_problem_that_names_a_program_comes_first() -> None:
    named = replace(STALLED, rule=THREE, files=("lock/lock.py",), faults=("n1 crashes",))
    assert group_failures([verdict("a", STALLED), verdict("b", named)])[0][0].name == "b"


def test_a_long_chain_of_exceptions_stays_together() -> None:
    chain = "CancelledError\n\nThe above exception was the cause:\n\nTraceback " + "line\n" * 9
    fields = failure_fields(verdict("a", STALLED, evidence=f"TimeoutError\n{chain}"))
    assert (fields["observed"], fields["details"]) == ("TimeoutError", chain)


def test_older_verdicts_list_no_rules() -> None:
    assert rule_statuses("lock", [verdict("a"), verdict("b", verdict=Verdict.FAIL)]) == {}


def test_a_test_enforces_only_the_rules_that_it_cites() -> None:
    assert enforced_rules(list_tests(LABS["lock"])[0].function, "lock") == ("2",)


def test_the_gravest_problem_leads_with_its_clearest_failure() -> None:
    named = replace(UNSAFE, files=("lock/lock.py",))
    tests = [
        verdict("stub", STUB),
        verdict("stall", STALLED, events=9),
        verdict("later", replace(STALLED, rule=THREE)),
        verdict("mild", replace(named, kind=Kind.COST, guarantee="")),
        verdict("anonymous", UNSAFE),
        verdict("long", named, events=9),
        verdict("short", named, events=5),
        verdict("hidden", named, command=""),
    ]
    firsts = [group[0].name for group in group_failures(tests)]
    assert firsts == ["short", "later", "stall", "stub"]


def test_every_broken_rule_keeps_its_diagram() -> None:
    tests = [verdict(rule.key, replace(STALLED, rule=rule)) for rule in LABS["gossip"].rules]
    assert illustrated(tests, {test.name for test in tests}) == tests


def test_the_total_names_two_guarantees_of_tests_that_count() -> None:
    tests = [verdict(name, replace(UNSAFE, guarantee=name)) for name in "abc"]
    assert describe_total(sum_up("lock", tests, [])).endswith("breaks a, b and 1 more guarantee")
    assert describe_total(sum_up("lock", [verdict("d")], tests)) == "1 of 1 points"
    assert describe_total(sum_up("lock", [verdict("e", STUB)], [])).endswith("; not written yet")


@pytest.mark.parametrize("seed", range(10))
def test_the_total_and_the_cause_fit_one_screen(seed: int) -> None:
    size, rules = random.Random(seed).randrange, LABS["raft"].rules
    faults, script = ("a fault " * 12,) * size(4), tuple(f"step {n}" for n in range(size(40)))
    failure = replace(UNSAFE, rule=rules[0], at_fault="n2", faults=faults, script=script)
    tasks = f"\n{FAILED_HEADING}\n  n2: KeyError\n{WAITING_HEADING}" + "\n  a task" * 50
    evidence = "\n".join("word " * size(1, 60) for _ in range(size(1, 20))) + tasks
    code = "n2 ran f in raft/raft.py:59" + "".join(f"\n{n}| x = {n}" for n in range(1, 60))
    tests = [verdict(r.key, Failure(Kind.COST, r)) for r in rules[1 : size(len(rules))]]
    tests.append(verdict("b", failure, evidence=evidence, code=code))
    report = printed(sum_up("raft", tests, []))
    assert len(report.splitlines()) <= 38
    assert all(text in report for text in ("KeyError", "at fault  n2", "handout", "x = 59"))


def test_a_hidden_test_reveals_nothing_in_gradescopes_overview() -> None:
    def overview(hidden: TestVerdict) -> object:
        lab = sum_up("lock", [verdict("a", STALLED), hidden], [])
        [entry] = _build_overview(lab, [], {"b"}, "after_due_date")
        assert (entry.name, entry.visibility) == ("visible tests: 0 of 1 points", "after_due_date")
        return entry

    assert overview(verdict("b", UNSAFE)) == overview(verdict("b", enforces=(ONE.key,)))
    assert "faults" not in failure_fields(verdict("b", UNSAFE, command=""))


def test_the_text_of_a_record_is_sanitized() -> None:
    text = "<blink>\x1b[2J\u202e[/bold]"
    unsafe = Failure(Kind.SAFETY, Rule("lock", text), text, text, (), text, (text,), (text,))
    failures = unsafe, Failure(Kind.ERROR, stub=text), Failure(Kind.ERROR, exception=text)
    tests = {name: verdict(name, each) for name, each in zip("abc", failures, strict=True)}
    lab = sum_up("lock", list(tests.values()), [])
    table = ResultsTable("lock", [], dict.fromkeys(tests, 1), tests, "done")
    html = grade_page(Grade("labs", [lab]), {}) + table._repr_html_() + _render_overview(lab)
    assert "<blink>" not in html
    assert not {"\x1b", "\u202e"} & {*html, *printed(lab), *repr(table)}


def test_a_short_failure_with_faults_is_shown_instead_of_a_huge_one_without() -> None:
    huge = verdict("huge", replace(UNSAFE, faults=()), events=40_000)
    assert group_failures([huge, verdict("short", UNSAFE, events=30)])[0][0].name == "short"


@pytest.mark.parametrize("scripted", [UNSAFE, STALLED])
def test_a_short_scripted_failure_precedes_a_generated_one(scripted) -> None:
    generated = verdict("generated", replace(UNSAFE, script=("a", "b")), events=9, smaller="less")
    assert group_failures([generated, verdict("plain", scripted, events=300)])[0][0].name == "plain"
