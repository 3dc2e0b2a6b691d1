"""The rule and the hints that a notebook shows with a failure."""

from __future__ import annotations

import re

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.failure import INVARIANTS, Failure, Kind, Rule
from autograder.base.verdict import TestVerdict as Result
from autograder.base.verdict import Verdict
from autograder.grading.notebook.check_run import CheckRun
from autograder.grading.notebook.display import TextScreen
from autograder.grading.notebook.events import Checks
from autograder.grading.notebook.rule_help import find_help
from autograder.grading.tests import tests_of as listed_in
from autograder.report.failure_text import failure_fields


@pytest.mark.parametrize("lab", LABS)
def test_every_rule_has_its_text(lab):
    for rule in LABS[lab].rules:
        assert find_help(lab, "", rule).text


@pytest.mark.parametrize(
    ("module", "rule", "step"),
    [
        ("test_killed.py", Rule("mapreduce", "Order", 4), "Step 4"),
        ("test_end.py", Rule("mapreduce", "Order", 4), "Step 2a"),
        ("test_end.py", Rule("mapreduce", "Any", section=INVARIANTS), ""),
        ("test_end.py", Rule("kv", "Maybe", 4), ""),
    ],
)
def test_hints_follow_the_cited_rule(module, rule, step):
    test = listed_in(LABS["mapreduce"], module.removesuffix(".py"))[-1].name
    assert find_help("mapreduce", test, rule).step.partition(":")[0] == step


def test_failure_with_a_clause_cites_and_shows_only_that_clause():
    rule = Rule("raft", "Persistence", 6)
    failure = Failure(Kind.ERROR, rule=rule, expected="It is saved.", clause="Own vote")
    verdict = Result("test_a", 0, 1, Verdict.FAIL, "", "", 1, "", 0, 0, failure=failure)
    cited = 'rule 6 (Persistence), "Own vote", in labs/raft/README.md'
    assert failure_fields(verdict)["handout"] == cited
    whole, text = (find_help("raft", "", rule, clause).text for clause in ("", "Own vote"))
    assert text.startswith(whole.partition("\n")[0])
    assert re.findall(r"(?m)^- \*\*(.*?)\.\*\*", text) == ["Own vote"]
    assert whole.count("\n- **") > 1


def test_a_hardening_clause_is_shown_alone_and_leads_to_its_step():
    help = find_help("raft", "test_full_disk", Rule("raft", "Persistence", 6), "Full disk")

    assert help.text.startswith("- **Full disk** (rule 6).")
    assert help.text.count("- **") == 1
    assert help.step == "Optional: hardening"


def test_a_missing_handout_gives_no_help():
    assert find_help("kv", "", Rule("absent", "Rule", 1)) is None


@pytest.mark.slow
def test_a_failed_check_shows_its_rule():
    root, name = REPOSITORY / "book/programs/first", "test_clients_race_on_one_key"
    run = CheckRun(Checks(str(root), "kv", "", "", "labs", 1, (name,), 1))
    run.execute(TextScreen(run.table))
    rule = run.table.verdicts[name].failure.rule
    assert f"<strong>{rule.title}" in run.details(name)._repr_html_()
