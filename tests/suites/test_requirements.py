"""The rules that reports list are those of the handouts."""

import re

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.cluster.runner.decorators import citations_of
from autograder.testing import suite_of

by_lab = pytest.mark.parametrize("lab", LABS)


@by_lab
def test_each_rule_is_in_the_handout(lab):
    handout = (REPOSITORY / "solutions" / lab / "README.md").read_text(encoding="utf-8")
    parts = re.split(r"^## (?:\d+\. )?(.*)\n", handout, flags=re.MULTILINE)
    sections = dict(zip(parts[1::2], parts[2::2], strict=True))
    rules = LABS[lab].rules
    assert len({rule.key for rule in rules}) == len(rules) > 0
    for rule in rules:
        start = f"\n{rule.number}. " if rule.number else ""
        assert f"{start}**{rule.title}" in sections[rule.section] or rule.title == rule.section


@by_lab
def test_each_rule_has_a_test(lab):
    cited = [each for test in suite_of(lab, optional=True).values() for each in citations_of(test)]
    for rule in LABS[lab].rules:
        in_section = [each for each in cited if each.section == rule.section]
        assert any(not each.rules or rule.number in each.rules for each in in_section), rule
