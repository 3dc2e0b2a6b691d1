"""Failures of the checks that the store labs share.

A shared check knows what it observed, but not the calling lab's rules. So it raises
`OperationFailed` with a `Symptom`. The lab's harness declares the requirement for each symptom with
`declare_symptoms`, when it starts the nodes.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager

from autograder.checkers import Operation
from autograder.cluster.runner.violation import cite_symptom
from autograder.testkit import Cluster, Requirement, Violation


class Symptom(enum.Enum):
    """The observation of a shared check."""

    OVERDUE = "an operation missed its deadline"
    NO_REPLY = "a server did not reply to a fake clerk"
    GAVE_UP = "an operation raised CallTimeout"
    UNDOCUMENTED_ERROR = "an operation raised an error that it may not raise"
    TOO_MANY_REQUESTS = "a pending operation exceeded the limit on the request rate"
    NEEDLESS_MAYBE = "a put raised Maybe although its outcome was certain"
    MISSING_MAYBE = "a put reported a rejection where only Maybe or success was allowed"
    WRONG_OUTCOME = "a put succeeded in place of a rejection, or the reverse"
    WRONG_REJECTION = "a put was rightly rejected, but with the other error"
    WRONG_VALUE = "a get returned a wrong value or version, or was wrong about a key's existence"
    APPLIED_TWICE = "an append appears twice in the value"
    LOST_APPEND = "an append returned, but is missing from the value"
    PREMATURE_RESULT = "a request got a result although it had to wait or to fail"
    REORDERED = "a client's appends are out of order"
    WRONG_OLD_VALUE = "an append returned something other than the value before it"


class OperationFailed(Violation):
    """A failure of a shared check. Its evidence holds the operations that show the symptom."""

    symptom: Symptom

    def __init__(self, symptom: Symptom, sentence: str, evidence: Iterable[Operation] = ()) -> None:
        super().__init__(sentence, evidence)
        self.symptom = symptom
        self.is_overdue = symptom in (Symptom.OVERDUE, Symptom.NO_REPLY, Symptom.GAVE_UP)


def declare_symptoms(cluster: Cluster, requirements: Mapping[Symptom, Requirement]) -> None:
    """Set the requirement that each symptom breaks, unless the failed check cites its own."""
    for symptom, requirement in requirements.items():
        cluster.trace.symptoms[symptom] = requirement.record({})


@contextmanager
def citing(requirements: Mapping[Symptom, Requirement]) -> Iterator[None]:
    """Cite these requirements, instead of the declared ones, for the symptoms in a `with` block.

    Unlike `Requirement.checking`, this distinguishes a wrong result from an error reply.
    """
    try:
        yield
    except OperationFailed as error:
        cite_symptom(error, {symptom: each.record({}) for symptom, each in requirements.items()})
        raise
