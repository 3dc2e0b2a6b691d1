"""Failures of the checks that the store labs share, and their mapping to each lab's requirements.

A shared check knows what it observed, but not the calling lab's rules. So it raises
`OperationFailed` with a `Symptom`, and the lab's harness calls `cite_symptoms` once per cluster.
To name the program at fault, a harness adds its own function to `cluster.trace.diagnoses`.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Mapping

from autograder.checkers import Operation
from autograder.testing import Cluster, Requirement, Violation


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
    REORDERED = "a client's appends are out of order"
    WRONG_OLD_VALUE = "an append returned something other than the value before it"


class OperationFailed(Violation):
    """A failure of a shared check. Its evidence holds the operations that show the symptom."""

    def __init__(self, symptom: Symptom, sentence: str, evidence: Iterable[Operation] = ()) -> None:
        super().__init__(sentence, evidence)
        self.symptom = symptom


def cite_symptoms(cluster: Cluster, requirements: Mapping[Symptom, Requirement]) -> None:
    """Cite the requirement for its symptom if an `OperationFailed` ends the run.

    The mapping is read at that time, and takes precedence over `Requirement.checking`.
    """

    def cite(error: Exception) -> Violation | None:
        if isinstance(error, OperationFailed) and error.symptom in requirements:
            return requirements[error.symptom].broken(str(error), error.evidence)
        return None

    cluster.trace.diagnoses.append(cite)
