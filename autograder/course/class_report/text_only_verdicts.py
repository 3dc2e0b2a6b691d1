"""Attribution of failures to rules, for stored verdicts that have no `Failure` record.

A test can fail for a reason other than the rules that it enforces, so the failure message narrows
down the *suspects*, and a rule counts as broken only if it is the single suspect. These verdicts
record the cause only as text, so the patterns include the wording of earlier releases.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from autograder.base.verdict import TestVerdict
from autograder.cluster.runner.decorators import RULES, Citation, single_rules
from autograder.cluster.runner.task_report import FAILED_HEADING

# The rules that require progress. An operation that does not complete can break only these.
LIVENESS: dict[str, dict[str, tuple[int, ...]]] = {
    "mapreduce": {RULES: (5, 6, 7)},
    "kv": {RULES: (3,)},
    "lock": {RULES: (2,)},
    "lease": {RULES: (2,)},
    "exactly_once": {RULES: (4,)},
    "gossip": {"Unique ids": (2,), "Broadcast": (3, 6, 7, 8), "Logs": (5,), "Transactions": (5,)},
    "quorum": {RULES: (6, 7)},
    "raft": {RULES: (1, 2, 3, 4)},
    "replicated": {RULES: (4, 7, 9)},
    "shards": {RULES: (6, 7, 8)},
    "twopc": {RULES: (8, 9, 10, 12)},
}
# Checks that run in all tests of a lab and cite no rule. Each shows that the first rule is broken,
# except in a test of only one of the others, which are its special cases.
_SHARED_CHECKS: dict[str, dict[str, tuple[int, ...]]] = {
    "lock": {r"has (held|had) it since": (1, 4, 5), r"of the lock .* raised ": (3,)},
    "lease": {r"of the lease .* raised ": (4,), "held it only since": (1,), "a higher token": (3,)},
    "exactly_once": {"was applied twice": (2,)},
}
# A node's fault starts with its ID. Some checks do too, but they state an expected value.
_ABORTED = re.compile(r"\S+: (?!.*; expected)|the run did not end|nothing is left")
_INCOMPLETE = re.compile(
    r"timed out|still wait|\b(within|after|for) [\d.]+ m?s\b|no (reply|answer)"
    r"|\bnot (reply|answer|return|finish)|raised \w+ \("
)
_WRONG_RESULT = re.compile(r"\) returned|not linearizable|raised \w+;")
_CITED = re.compile(r"\(rules? (\d\d?(?:(?:, | and )\d\d?)*)\)")
_VALUE = re.compile(r"(?<!\w)'[^']*'|\d+(?:\.\d+)?")


def attribute_by_message(
    lab: str, failed: Iterable[TestVerdict], citations: Mapping[str, Sequence[Citation]]
) -> dict[Citation | None, list[TestVerdict]]:
    """Group failures, given in the suite's order, by broken rule, or under None if it is unknown.

    Failures whose messages differ only in their values are taken for one bug. The first of them
    decides, because later tests rely on the rules that earlier tests check.
    """
    symptoms = defaultdict(list)
    for test in failed:
        message = re.sub(r"^\[.*?\] ", "", test.evidence.partition("\n")[0])  # the case's label
        suspects = _suspects(lab, test, message, single_rules(citations[test.name]))
        symptoms[_VALUE.sub("", message), *_CITED.findall(message)].append((test, suspects))
    found: dict[Citation | None, list[TestVerdict]] = defaultdict(list)
    unclear = []
    for alike in symptoms.values():
        _, suspects = alike[0]
        if len(suspects) == 1:
            found[min(suspects)] += [test for test, own in alike if suspects <= own]
        else:
            unclear.append(([test for test, _ in alike], suspects))
    for tests, suspects in unclear:
        if suspects.isdisjoint(found):  # otherwise, a rule that is already counted explains them
            found[None] += tests
    return dict(found)


def _suspects(lab: str, test: TestVerdict, message: str, enforced: set[Citation]) -> set[Citation]:
    if test.infinite_loop or _ABORTED.match(message):
        return set()
    for pattern, numbers in _SHARED_CHECKS.get(lab, {}).items():
        if re.search(pattern, message):
            is_special = len(enforced) == 1 and enforced <= single_rules([(RULES, numbers)])
            return enforced if is_special else {Citation(RULES, numbers[:1])}
    if FAILED_HEADING in test.evidence or "\nTraceback (" in test.evidence:
        return set()
    if cited := _CITED.findall(message):
        named = single_rules([(RULES, [int(n) for n in re.findall(r"\d+", cited[-1])])])
        return enforced if enforced and enforced <= named else named
    liveness = single_rules(LIVENESS.get(lab, {}).items())
    if _INCOMPLETE.search(message):
        return enforced & liveness
    return set() if enforced <= liveness and _WRONG_RESULT.search(message) else enforced
