"""The status of each of a lab's rules, for the full form of a report."""

from __future__ import annotations

import enum
from collections.abc import Iterator, Sequence
from itertools import groupby

from autograder.base.catalog import LABS
from autograder.base.failure import RULES, Rule
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import TestVerdict, Verdict
from autograder.report.hardening import explained_tests

_MAX_LABEL = 120  # characters


class Status(enum.Enum):
    """The conclusion about a rule. A pass is no proof, so no status claims that the rule holds."""

    BROKEN = "Broken"
    BROKEN_IF_OPTIONAL = "Broken only in optional tests"
    BROKEN_IN_AUDITS = "Broken in tests of other rules"
    NOT_BROKEN = "Not broken in these runs"
    PARTLY_REACHED = "Partly reached (some tests stopped early)"
    NOT_REACHED = "Not reached"


def rule_statuses(lab: str, tests: Sequence[TestVerdict]) -> dict[Rule, Status]:
    """Return the status of a lab's rules in the handout's order, or {} if no verdict records any.

    A rule is not broken only if all of its tests that ran have passed, because a run that fails on
    another rule may have broken both. A safety failure also breaks the rule that states its guarantee.
    """
    if lab not in LABS or not LABS[lab].has_suite:
        return {}
    if not any(test.enforces or cited_rule(test) for test in tests):
        return {}
    tests = explained_tests(tests)
    rules = {rule.key: rule for rule in LABS[lab].rules}
    statuses: dict[str, Status] = {}
    for test in sorted(tests, key=lambda test: test.verdict is not Verdict.PASS):
        if test.verdict is Verdict.PASS:
            statuses |= dict.fromkeys(test.enforces, Status.NOT_BROKEN)
        elif test.counts or test.is_attempted:
            statuses |= dict.fromkeys(statuses.keys() & test.enforces, Status.PARTLY_REACHED)
    statuses |= dict.fromkeys(describe_findings(tests), Status.BROKEN_IN_AUDITS)
    for test in sorted(tests, key=lambda test: test.counts):
        cited = cited_rule(test)
        if test.failure is None or (cited and cited.lab != lab):
            continue
        broken = [rule for rule in rules.values() if rule.states(test.failure.guarantee)]
        for rule in [cited, *broken] if cited else broken:
            rules.setdefault(rule.key, rule)
            statuses[rule.key] = Status.BROKEN if test.counts else Status.BROKEN_IF_OPTIONAL
    return {rule: statuses.get(key, Status.NOT_REACHED) for key, rule in rules.items()}


def describe_rules(lab: str, tests: Sequence[TestVerdict]) -> dict[Status, str]:
    """Return a short, sanitized list of the rules for each status that occurs."""
    statuses = rule_statuses(lab, tests)
    has_passed = all(test.verdict is Verdict.PASS for test in tests if test.counts)
    lists: dict[Status, str] = {}
    for status in Status:
        rules = [rule for rule in statuses if statuses[rule] is status]
        if rules and status is Status.BROKEN_IN_AUDITS:
            found = describe_findings(tests)
            lists[status] = "; ".join(found[rule.key] for rule in rules)
        elif len(rules) == len(statuses) > 1:
            lists[status] = f"all {len(rules)} tested rules"
        elif len(rules) > 1 and has_passed and status is Status.NOT_REACHED:
            lists[status] = f"the other {len(rules)} rules"
        elif rules:
            is_broken = status in (Status.BROKEN, Status.BROKEN_IF_OPTIONAL)
            labels = map(rule_label, rules) if is_broken else _short_labels(rules)
            lists[status] = line("; ".join(labels), 2 * MAX_SENTENCE)
    return lists


def rule_lines(lab: str, tests: Sequence[TestVerdict]) -> list[str]:
    """Return `describe_rules` as lines of plain text."""
    return [f"{status.value}: {rules}" for status, rules in describe_rules(lab, tests).items()]


def finding_lines(tests: Sequence[TestVerdict]) -> list[str]:
    """Return a line for each rule that is broken although no test has failed for it."""
    return [f"Also broken: rule {text}" for text in describe_findings(tests).values()]


def cited_rule(test: TestVerdict) -> Rule | None:
    """Return the rule that a test's failed check cites, if there is one."""
    return test.failure.rule if test.failure and test.verdict is Verdict.FAIL else None


def rule_label(rule: Rule) -> str:
    """Return a name such as "3 (Retries)", "Broadcast 2 (Reads)" or "Log Matching"."""
    return line(f"{rule.key} ({rule.title})" if rule.number else rule.title, _MAX_LABEL)


def describe_findings(tests: Sequence[TestVerdict]) -> dict[str, str]:
    """Return one line about each rule that only an audit found broken, by the rule's key."""
    lines: dict[str, str] = {}
    tests = explained_tests(tests)
    cited = {*map(cited_rule, tests)}
    for test in tests:
        for finding in test.findings:
            if (rule := finding.failure.rule) and rule not in cited:
                guarantee = finding.failure.guarantee
                label = rule_label(rule)
                if test.max_points and guarantee.lower() not in ("", rule.title.lower()):
                    label += f", which breaks {guarantee},"
                observed = finding.evidence.partition("\n")[0]
                text = f"{label} in {test.name}: {observed}"
                lines.setdefault(rule.key, line(text, MAX_SENTENCE))
    return lines


def _short_labels(rules: list[Rule]) -> Iterator[str]:
    """Yield the rules' labels. A handout with several lists of rules has too many for their titles."""
    for section, group in groupby(rules, lambda rule: rule.section if rule.number else RULES):
        if section == RULES:
            yield from map(rule_label, group)
        else:
            yield f"{section} {', '.join(str(rule.number) for rule in group)}"
