"""Requirements of a handout, and the exception with which a check reports a broken one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from enum import Enum
from itertools import count
from typing import Self, TypedDict, TypeVar, Unpack

from msgspec.structs import astuple, replace

from autograder.base.failure import Failure, Kind, Rule
from autograder.base.verdict import Verdict
from autograder.checkers import Model, Operation, check
from autograder.checkers.finding import Dependency
from autograder.cluster.errors import HarnessFault, Unfinished
from autograder.cluster.runner.rejected import Rejectable, Rejectables, as_tuple
from labs.node.errors import CallTimeout, NodeError

ErrorT = TypeVar("ErrorT", bound=BaseException)
_RECORD = "failure_record"  # the attribute of an exception that holds its `Failure`


class Facts(TypedDict, total=False):
    """The fields of a `Failure` that a check supplies."""

    at_fault: str
    involved: Iterable[str]
    files: Iterable[str]
    details: Mapping[str, int | str]
    moment: int | None
    subjects: Iterable[str]
    rejected: Rejectables
    missed_reset: tuple[str, int] | None


class Violation(AssertionError):
    """A failed check, with the operations that the diagram should highlight.

    `Requirement.broken` creates one that also cites a rule and names the node at fault.

    Args:
        sentence: The failure message: the observed behavior, then the expected one.
        evidence: The operations from `Cluster.history` that contradict each other.
        cycle: The dependency cycle between transactions, if the violation is one.
    """

    is_overdue = False  # whether an operation missed its deadline
    symptom: Enum | None = None  # the observation of a shared check; see `Trace.symptoms`

    def __init__(
        self, sentence: str, evidence: Iterable[Operation] = (), cycle: Iterable[Dependency] = ()
    ) -> None:
        super().__init__(sentence)
        self.evidence = tuple(evidence)
        self.cycle = tuple(cycle)

    def with_record(self, record: Failure | None) -> Self:
        """Attach a record and return `self`, as when restating a failure with a longer message."""
        if record:
            attach_record(self, record)
        return self


@dataclass(frozen=True)
class Requirement:
    """One demand of a handout's rule. A rule may make several demands of different kinds.

    Each method takes the fields `at_fault`, `involved`, `files`, `details`, `moment`, `subjects`,
    `rejected` and `missed_reset` of `Failure` as keyword arguments.

    `rejected` is the event that the message describes, from which the debugger starts: an `Event`
    of the trace, a `Message`, an `Operation`, or a list of them with the most important first. A
    message to the student's node from one of the test's own counts as an input that it mishandled.
    The default comes from the `evidence`, or from a request that has failed. Unless it is an input,
    the first event also supplies the default `moment`.

    Pass `at_fault` only if no bug in another program could have caused
    the observation. If only one node runs the student's code, it is at fault by default.

    Attributes:
        rule: The rule, or None if the check cannot distinguish between several.
        kind: The kind of a failure to meet the requirement.
        expected: The requirement in one sentence, which a report shows as "expected".
        guarantee: For a safety requirement, a phrase that follows "breaks" next to the score.
        clause: The bold title of the rule's special case that states the requirement, if one does.
        identity: A number that tells requirements apart. A copy from `dataclasses.replace` keeps it.
    """

    rule: Rule | None
    kind: Kind
    expected: str
    guarantee: str = ""
    clause: str = field(default="", kw_only=True)
    identity: int = field(default_factory=count().__next__, repr=False, kw_only=True)

    def __post_init__(self) -> None:
        if (self.kind is Kind.SAFETY) != bool(self.guarantee):
            raise ValueError("a requirement has a guarantee if and only if its kind is SAFETY")

    def broken(
        self,
        sentence: str,
        evidence: Iterable[Operation] = (),
        cycle: Iterable[Dependency] = (),
        **facts: Unpack[Facts],
    ) -> Violation:
        """Return the `Violation` for a check to raise."""
        return Violation(sentence, evidence, cycle).with_record(self.record(facts))

    def check(self, condition: object, sentence: str, **facts: Unpack[Facts]) -> None:
        """Raise a `Violation` unless the condition is true."""
        if not condition:
            raise self.broken(sentence, **facts)

    @contextmanager
    def checking(self, **facts: Unpack[Facts]) -> Iterator[None]:
        """Cite this requirement for any failed `assert`, deadline or request in a `with` block.

        A failure that already has a requirement keeps it. A safety requirement applies only to
        assertions, and never to a timeout or an error reply.
        """
        try:
            yield
        except (AssertionError, NodeError, ExceptionGroup) as raised:
            error = first_exception(raised)
            is_wrong_result = isinstance(error, AssertionError) and not is_late(error)
            if record_of(error) is None and (is_wrong_result or self.kind is not Kind.SAFETY):
                attach_record(error, self.record(facts))
            raise

    def record(self, facts: Facts) -> Failure:
        """Return the record of a failure to meet this requirement, for an exception of another class."""
        return _Citation(
            self.kind,
            self.rule,
            self.expected,
            self.guarantee,
            involved=tuple(facts.get("involved", ())),
            at_fault=facts.get("at_fault", ""),
            files=tuple(facts.get("files", ())),
            details=dict(facts.get("details", {})),
            moment=facts.get("moment"),
            subjects=tuple(facts.get("subjects", ())),
            missed_reset=facts.get("missed_reset"),
            clause=self.clause if self.rule else "",
            requirement=self,
            events=as_tuple(facts.get("rejected")),
        )


class _Citation(Failure, frozen=True, kw_only=True):
    """A record with the check's own objects, for the diagnoses of a run. A verdict stores the rest.

    Attributes:
        requirement: The broken requirement.
        events: The objects from which `diagnose` derives `rejected`.
    """

    requirement: Requirement
    events: tuple[Rejectable, ...]


def cited_requirement(error: BaseException) -> Requirement | None:
    """Return the requirement that a failed check has cited, even if its failure was restated."""
    return record.requirement if isinstance(record := record_of(error), _Citation) else None


def cited_events(record: Failure | None) -> tuple[Rejectable, ...]:
    """Return the objects that a failed check has passed as `rejected`."""
    return record.events if isinstance(record, _Citation) else ()


def with_rejected(record: Failure, rejected: Rejectables) -> Failure:
    """Return a check's record with further rejected events, which follow the check's own."""
    if not isinstance(record, _Citation):
        return record
    return replace(record, events=(*record.events, *as_tuple(rejected)))


def add_rejected(error: ErrorT, rejected: Rejectables) -> ErrorT:
    """Add rejected events to the record of a failed check, and return its exception."""
    if record := record_of(error):
        attach_record(error, with_rejected(record, rejected))
    return error


def stored_form(record: Failure) -> Failure:
    """Return a record without the objects that `cited_requirement` and `cited_events` read."""
    return Failure(*astuple(record)[:-2]) if isinstance(record, _Citation) else record


def attach_record(error: BaseException, failure: Failure) -> None:
    """Store a failure's record in the exception that reports it."""
    vars(error)[_RECORD] = failure


def record_of(error: BaseException) -> Failure | None:
    """Return the record that a check attached to an exception, if it attached one."""
    return vars(error).get(_RECORD)


def cite_symptom(error: Exception, records: Mapping[Enum, Failure]) -> None:
    """Give a shared check's failure the requirement that the lab has declared for its symptom."""
    symptom = error.symptom if isinstance(error, Violation) else None
    if symptom and symptom in records and record_of(error) is None:
        attach_record(error, records[symptom])


def explained(
    error: Exception,
    sentence: str,
    evidence: Iterable[Operation] | None = None,
    **facts: Unpack[Facts],
) -> Violation:
    """Return a failure with an explanation's message, blame and events, for `Trace.diagnoses`.

    The facts replace those of the check. Its rule and its kind stay, and so does its `evidence` by default.
    """
    original = error if isinstance(error, Violation) else Violation("")
    requirement = cited_requirement(error) or Requirement(None, Kind.UNCLASSIFIED, "")
    evidence = original.evidence if evidence is None else evidence
    return requirement.broken(sentence, evidence, original.cycle, **facts)


def mistake_then_symptom(mistake: str, symptom: Exception | str) -> str:
    """Return the message for an earlier mistake, followed by the failure that it explains."""
    return f"{mistake}\nThe test then failed: {symptom}"


def timed_out(error: BaseException) -> bool:
    """Return whether an exception is a timeout, or was raised in response to one."""
    causes = error, error.__context__
    return any(isinstance(cause, Unfinished | TimeoutError | CallTimeout) for cause in causes)


def is_late(error: BaseException) -> bool:
    """Return whether an exception reports a timeout, or an operation that missed its deadline."""
    return timed_out(error) or (isinstance(error, Violation) and error.is_overdue)


def first_exception(error: Exception) -> Exception:
    """Return the first exception in a possibly nested exception group."""
    while isinstance(error, ExceptionGroup):
        error = error.exceptions[0]
    return error


def assert_linearizable(history: Iterable[Operation], model: Model) -> None:
    """Check that a history is linearizable (Herlihy and Wing, TOPLAS 1990).

    Args:
        history: The operations, usually `Cluster.history`.
        model: The sequential specification.

    Raises:
        Violation: If the history is not linearizable.
        HarnessFault: If the checker cannot decide, so that the test costs no points.
    """
    finding = check(history, model)
    if finding.verdict is Verdict.FAIL:
        raise Violation(finding.sentence, finding.evidence)
    if finding.verdict is Verdict.UNKNOWN:
        raise HarnessFault(f"the linearizability check is undecided: {finding.sentence}")
