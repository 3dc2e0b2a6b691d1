"""The points, test selections and rule numbers in the handouts agree with the suites."""

from __future__ import annotations

import random
import re
from importlib import import_module

import pytest

from autograder.base.catalog import GIVEN, LABS
from autograder.base.main_path import MAIN_LABS
from autograder.cluster.runner.decorators import RULES, citations_of
from autograder.grading import tests
from autograder.grading.handout_rules import hardening_clauses, rules_in, with_budgets
from autograder.testing import Requirement, suite_of

ROW = re.compile(r"^\| `(test_\w+)\.py`: .+ \| (\d+) \|$", re.MULTILINE)
LABS_WITH_TABLE = [lab for lab in LABS if lab != "mapreduce"]  # its handout has no table of points
SELECTION = re.compile(r"^    pytest labs/\w+ -k (\w+)", re.MULTILINE)


def module_points(lab: str, module: str) -> int:
    found = tests.tests_in(tests.module_of(LABS[lab], module))
    return sum(test.points for test in found)


def handout(lab: str) -> str:
    return (GIVEN / lab / "README.md").read_text(encoding="utf-8")


@pytest.mark.parametrize("lab", LABS_WITH_TABLE)
def test_a_handout_lists_the_points_of_the_suite(lab: str) -> None:
    modules = [path.stem for path in LABS[lab].suite]
    assert ROW.findall(handout(lab)) == [(name, str(module_points(lab, name))) for name in modules]


@pytest.mark.parametrize("lab", LABS)
def test_a_handouts_k_options_select_existing_tests(lab: str) -> None:
    words = SELECTION.findall(handout(lab))
    names = [test.name for test in tests.list_tests(LABS[lab])]
    names += [path.stem for path in LABS[lab].suite]
    assert words
    assert [word for word in words if not any(word in name for name in names)] == []


@pytest.mark.parametrize("lab", LABS)
def test_a_handout_leaves_the_hints_to_the_steps_which_fold_them(lab: str) -> None:
    assert "Hints" not in numbered_rules(lab)


def numbered_rules(lab: str) -> dict[str, set[int]]:
    """Return the rule numbers in each section of a handout, by heading."""
    _, *parts = re.split(r"^#+ (?:\d+\. )?(.+)$", handout(lab), flags=re.MULTILINE)
    return {
        heading: {int(number) for number in re.findall(r"^(\d+)\. ", body, re.MULTILINE)}
        for heading, body in zip(parts[::2], parts[1::2], strict=True)
    }


@pytest.mark.parametrize("lab", LABS)
def test_every_test_cites_rules_that_exist(lab: str) -> None:
    sections = numbered_rules(lab)
    for name, test in suite_of(lab, optional=True).items():
        assert citations_of(test), f"{name} needs @enforces"
        for citation in citations_of(test):
            assert citation.section in sections, f"{name} cites {citation}"
            assert set(citation.rules) <= sections[citation.section], f"{name} cites {citation}"
            assert citation.rules or citation.section != RULES, f"{name} must name a rule"


@pytest.mark.parametrize("lab", ["mapreduce", "kv", "lock", "raft", "replicated", "shards"])
def test_a_quoted_rule_has_exactly_its_own_budgets(lab: str) -> None:
    parts = list(rules_in(handout(lab)))
    [table] = (part.text for part in parts if part.section == "Budgets")
    quoted = []
    for rule in (part for part in parts if part.section == RULES and part.number):
        words, _, rows = rule.text.partition("| budget | limit |")
        assert ("budget" in words) == bool(rows), rule.label
        quoted += [f"| {rule.number} {row.strip()}" for row in rows.splitlines()[2:]]
    rows = [
        re.sub(r"^(\| \d+) \(.*?\)", r"\1", row) for row in table.splitlines() if row[:1] == "|"
    ]
    assert quoted == rows[2:] != []


CLAUSES = """
## Rules

1. **Pace.** Meet the budget.
   - **Slow store.** Wait longer,
     but not forever.
   - **Order.** You may serve clients in order.
2. **Plain.** One sentence.

## Budgets

| rule | budget | limit |
|---|---|---|
| 1 | Time | 5 s |
| 1 (Slow store) | Extra time | 30 replies |
"""
HEADER = "\n\n| budget | limit |\n|---|---|\n"


def test_a_rule_splits_into_its_opening_with_some_clauses_and_the_rest() -> None:
    pace, plain = (rule for rule in rules_in(CLAUSES) if rule.number)
    opening, (slow, order) = "**Pace.** Meet the budget.", pace.clauses.values()
    assert slow == "- **Slow store.** Wait longer,\n  but not forever."
    time, extra = "| Time | 5 s |", "| Extra time | 30 replies |"
    assert pace.split() == (f"{opening}{HEADER}{time}", f"{slow}\n{order}{HEADER}{extra}")
    assert pace.split(["Slow store"]) == (f"{opening}\n\n{slow}{HEADER}{time}\n{extra}", order)
    assert plain.split() == ("**Plain.** One sentence.", "")


@pytest.mark.parametrize("lab", MAIN_LABS)
def test_requirements_and_budgets_name_clauses_of_their_rules(lab: str) -> None:
    rules = {rule.number: rule for rule in rules_in(handout(lab)) if rule.section == RULES}
    for rule in rules.values():
        assert {title for title, _ in rule.budgets} <= {"", *rule.clauses}, rule.label
    for name, each in vars(import_module(f"autograder.suites.{lab}.requirements")).items():
        if isinstance(each, Requirement) and each.clause and each.rule and each.rule.lab == lab:
            is_hardening = (each.rule.number, each.clause) in hardening_clauses(handout(lab))
            assert is_hardening or each.clause in rules[each.rule.number].clauses, name


def test_budgets_only_add_lines_to_a_random_handout() -> None:
    pieces = ["## Rules", "## Budgets", "1. a", "2. b", "   - c", "| 1 | d | e |", "| 2 |", "|", ""]
    chance = random.Random(1)
    for _ in range(1000):
        lines = chance.choices(pieces, k=chance.randrange(20))
        extended = iter(with_budgets("\n".join(lines)).split("\n"))
        assert all(line in extended for line in lines)
