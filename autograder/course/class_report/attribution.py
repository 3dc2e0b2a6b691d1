"""Attribution of one submission's failed tests to the handout's rules."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from autograder.base.failure import Failure, Kind
from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.decorators import Citation, original_name, single_rules
from autograder.course.class_report.text_only_verdicts import attribute_by_message


def attribute(
    lab: str, failed: Iterable[TestVerdict], citations: Mapping[str, Sequence[Citation]]
) -> dict[Citation | None, list[TestVerdict]]:
    """Group failures, given in the suite's order, by broken rule, or under None if it is unknown."""
    tests = list(failed)
    found = attribute_by_message(lab, (test for test in tests if not test.failure), citations)
    for test in tests:
        if test.failure:
            rule = _broken_rule(lab, test.failure, citations[test.name])
            # A test on the student's own layers may have failed because of another lab.
            is_original = original_name(test.name) == test.name
            found.setdefault(rule if is_original else None, []).append(test)
    return found


def _broken_rule(lab: str, failure: Failure, enforced: Sequence[Citation]) -> Citation | None:
    """Return the rule that a check cites or, for a plain `assert`, the only rule of its test."""
    if (rule := failure.rule) and rule.lab == lab:
        return Citation(rule.section, (rule.number,)) if rule.number else Citation(rule.title, ())
    rules = single_rules(enforced)
    is_plain = failure.kind is Kind.UNCLASSIFIED and not failure.exception
    return rules.pop() if is_plain and len(rules) == 1 else None
