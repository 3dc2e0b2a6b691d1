"""The `state` and `code` of a failed run's verdict."""

from __future__ import annotations

import os

from msgspec import structs

from autograder.catalog import GIVEN, own_files
from autograder.cluster.runner.runs import Outcome
from autograder.failure import Kind
from autograder.report.states import text
from autograder.report.states.code_excerpt import code_excerpt
from autograder.verdict import Verdict


def summarize_state(outcome: Outcome) -> str:
    """Describe the final state of the nodes that a failure involves, or return "" if none is recorded."""
    if outcome.states is None or outcome.verdict is not Verdict.FAIL:
        return ""
    from autograder.report.events.blame import relevant_nodes  # slow to import

    failure = outcome.failure
    relevant = relevant_nodes(outcome.seen, outcome.trace.events, [*outcome.history], failure)
    return text.summary(outcome.states, relevant, failure)


def quote_code(outcome: Outcome) -> str:
    """Quote the student's code that ran before a failure, or return "" if none is recorded."""
    if outcome.states is None or (failure := outcome.failure) is None:
        return ""

    files = failure.files or own_files()

    def is_students(file: str) -> bool:
        return file in files or not os.path.exists(GIVEN / file)

    ends = [each.returned for each in outcome.evidence if each.returned is not None]
    if failure.moment is None and failure.kind is Kind.SAFETY and ends:
        failure = structs.replace(failure, moment=max(ends))  # a history is checked much later
    return code_excerpt(outcome.states, failure, [*outcome.history], is_students)
