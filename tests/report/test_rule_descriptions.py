"""Every fault rule that a suite installs has a description that diagrams can show."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

from autograder.base.catalog import SUITES
from autograder.cluster import rules
from autograder.cluster.plan_keys import replay_key
from autograder.cluster.rules import Rule, describe
from autograder.suites.mapreduce.harness.job import Job
from autograder.testing import First, is_reply, is_request

# Factories of rules with descriptions, by the name that suites call. A test below checks each.
MADE: dict[str, list[Rule]] = {
    "delay": [rules.delay(0.0, 0.1)],
    "duplicate": [rules.duplicate(0.3, within=3)],
    "lose_final_messages": [Job.lose_final_messages(object.__new__(Job), 2.0)],
    "First": [First(1, is_request), First(2, is_reply)],
}
OF_FIRST = {
    "is_request",
    "is_reply",
    "fits",
}  # the predicates that `First` can describe


def installations() -> Iterator[tuple[str, ast.Call, dict[str, ast.expr]]]:
    """Yield the location, the call and the function's assignments for each `network.rule` in the suites."""
    for path in sorted(SUITES.rglob("*.py")):
        source = path.read_text()
        if ".rule(" not in source:
            continue
        for function in ast.walk(ast.parse(source)):
            if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
                yield from installed_by(path, function)


def installed_by(
    path: Path, function: ast.FunctionDef | ast.AsyncFunctionDef
) -> Iterator[tuple[str, ast.Call, dict[str, ast.expr]]]:
    assigned = {
        target.id: node.value
        for node in ast.walk(function)
        if isinstance(node, ast.Assign)
        for target in node.targets
        if isinstance(target, ast.Name)
    }
    for node in ast.walk(function):
        if isinstance(node, ast.Call) and ast.unparse(node.func).endswith("network.rule"):
            yield f"{path.parent.name}/{path.name}:{node.lineno}", node, assigned


def has_description(call: ast.Call, assigned: dict[str, ast.expr]) -> bool:
    """Return whether the call or the rule's factory provides a description."""
    if len(call.args) == 3 or any(keyword.arg == "what" for keyword in call.keywords):
        return True  # `what` is the third parameter
    rule = call.args[0]
    made = assigned.get(rule.id) if isinstance(rule, ast.Name) else rule
    if not isinstance(made, ast.Call):
        return False
    name = ast.unparse(made.func).rpartition(".")[2]
    if name == "First":
        return len(made.args) == 2 and ast.unparse(made.args[1]) in OF_FIRST
    return name in MADE


def test_every_rule_of_every_suite_has_description() -> None:
    found = list(installations())
    assert len(found) > 25
    assert [where for where, call, assigned in found if not has_description(call, assigned)] == []


@pytest.mark.parametrize("name", MADE)
def test_rule_factories_provide_descriptions(name: str) -> None:
    for rule in MADE[name]:
        assert describe(rule) not in ("", rules.UNNAMED)


def test_missing_description_is_detected() -> None:
    for code in ("cluster.network.rule(lambda m, r: ())", "cluster.network.rule(First(1, odd))"):
        tree = ast.parse(f"def test():\n    {code}").body[0]
        assert isinstance(tree, ast.FunctionDef)
        ((_, call, assigned),) = installed_by(SUITES / "test.py", tree)
        assert not has_description(call, assigned), code


def test_description_may_be_positional() -> None:
    tree = ast.parse("def test():\n    cluster.network.rule(odd, servers, 'it is odd')").body[0]
    assert isinstance(tree, ast.FunctionDef)
    ((_, call, assigned),) = installed_by(SUITES / "test.py", tree)
    assert has_description(call, assigned)


def test_rule_descriptions() -> None:
    expected: dict[Rule, str] = {
        rules.unreliable(): "10 % of messages are lost; messages are 0 to 26 ms late",
        rules.reorder_replies(): "67 % of replies are 200 to 2400 ms late",
        rules.duplicate(0.2): "20 % of messages arrive twice",
        rules.cut({"n2", "n1"}, {"n3"}): "n1, n2 cannot reach n3",
        rules.partition({"n1"}, {"n3", "n2"}): "n1 is partitioned from n2, n3",
        rules.only(rules.lose(0.5), {"n1"}): "on the links of n1: 50 % of messages are lost",
        First(1, is_request): "the next request is lost",
        First(7, is_reply): "the next 7 replies are lost",
        First(1, is_reply, delays=(2.0,)): rules.UNNAMED,
        First(1, lambda message: message.src == "n1"): rules.UNNAMED,
    }
    assert [describe(rule) for rule in expected] == list(expected.values())


def test_a_fixed_delay_has_one_number_and_keeps_its_replay_key() -> None:
    description = rules.describe(rules.delay(10, 10))
    assert description == "messages are 10000 ms late"
    assert replay_key(description) == "messages are 10000 to 10000 ms late"
