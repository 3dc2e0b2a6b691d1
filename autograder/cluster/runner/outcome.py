"""The outcome of one run, and the choice of the run to report."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from autograder.base.failure import Failure, Kind
from autograder.base.verdict import AuditFinding, Verdict
from autograder.checkers.finding import Dependency
from autograder.checkers.history import History, Operation
from autograder.cluster.runner.machine_trouble import describe_trouble
from autograder.cluster.states import States
from autograder.cluster.trace import Trace
from autograder.cluster.transcript import Transcript

_BYTES_PER_EVENT = 10_000  # of messages, which take about as long to process as one event


@dataclass(frozen=True)
class Outcome:
    """The result of running a test with one seed.

    Attributes:
        seed: The seed that reproduces the run.
        verdict: The verdict.
        seen: The failure message with the nodes' tasks and last output, or "" if the test passed.
        events: The number of events processed.
        virtual_seconds: The duration on the cluster's clock.
        real_seconds: The duration in real time.
        trace: The messages and faults.
        history: The clients' operations.
        evidence: The operations that demonstrate a `Violation`.
        cycle: The dependency cycle of a `Violation`, if it has one.
        place: The location in the test at which it failed.
        is_usual: Whether the run used only the usual `NetworkProfile`.
        infinite_loop: Whether a node exceeded a limit on CPU time.
        transcripts: The transcript of each cluster of the run, if `Settings.transcripts` is set.
            Otherwise a replay that records `states` adds the last cluster's.
        warning: The exceptions of background tasks that went unnoticed in a run that passed.
        check_failed: Whether an assertion of the test failed, as opposed to a node or a limit.
        variant: The index of the variant that ran last.
        used_fallback: Whether the test's fallback ran.
        states: The nodes' state after each step, if the run was replayed to record it.
        has_diverged: Whether that replay ran differently, or None if there was none.
        failure: The rule that a failed run broke, and the node at fault.
        is_stuck: Whether a node looped or blocked without end, which takes seconds to detect.
        findings: The broken requirements of rules that a suite's test does not declare.
        is_excused: Whether the failure is only one of `findings`, so that the test keeps its points.
        advice: The warnings about lines of the student's files.
        loaded_files: The student's lab files that the nodes imported.
        is_disturbed: Whether the run is undecided because of the machine's trouble, which `seen` names.
    """

    seed: int
    verdict: Verdict
    seen: str
    events: int
    virtual_seconds: float
    real_seconds: float
    trace: Trace = field(default_factory=Trace, repr=False, compare=False)
    history: History = field(default_factory=History, repr=False, compare=False)
    evidence: tuple[Operation, ...] = field(default=(), repr=False, compare=False)
    cycle: tuple[Dependency, ...] = field(default=(), repr=False, compare=False)
    place: str = field(default="", repr=False, compare=False)
    is_usual: bool = True
    infinite_loop: bool = False
    transcripts: tuple[Transcript, ...] = field(default=(), repr=False, compare=False)
    warning: str = field(default="", repr=False, compare=False)
    check_failed: bool = field(default=False, repr=False, compare=False)
    variant: int = field(default=0, repr=False, compare=False)
    used_fallback: bool = field(default=False, repr=False, compare=False)
    states: States | None = field(default=None, repr=False, compare=False)
    has_diverged: bool | None = field(default=None, repr=False, compare=False)
    failure: Failure | None = field(default=None, repr=False, compare=False)
    is_stuck: bool = field(default=False, repr=False, compare=False)
    findings: tuple[AuditFinding, ...] = field(default=(), repr=False, compare=False)
    is_excused: bool = field(default=False, repr=False, compare=False)
    advice: tuple[str, ...] = field(default=(), repr=False, compare=False)
    loaded_files: frozenset[str] = field(default=frozenset(), repr=False, compare=False)
    is_disturbed: bool = field(default=False, repr=False, compare=False)

    @property
    def digest(self) -> str:
        """The hash of the run's trace."""
        return self.trace.digest()

    @property
    def is_unsafe(self) -> bool:
        """Whether the run broke a safety rule."""
        return self.failure is not None and self.failure.kind is Kind.SAFETY

    @property
    def length(self) -> int:
        """The number of events, in which a large message of the trace counts several times."""
        return self.events + self.trace.sent_bytes() // _BYTES_PER_EVENT

    def without_trace(self) -> Outcome:
        """Return a copy without the trace, history and evidence, to save memory."""
        return replace(
            self,
            trace=Trace(),
            history=History(),
            evidence=(),
            cycle=(),
            transcripts=(),
            states=None,
        )


def disturbed(seed: int, cause: str) -> Outcome:
    """Return the outcome of a run that the machine's trouble has voided. It blames no program."""
    return Outcome(seed, Verdict.UNKNOWN, describe_trouble(cause), 0, 0.0, 0.0, is_disturbed=True)


def shortest_failure(outcomes: list[Outcome]) -> Outcome:
    """Return the run to report: the failure with the fewest events, or the first run if all passed.

    A safety failure takes precedence over any other, and an excused failure only over a pass.
    """
    failed = (outcome for outcome in outcomes if outcome.verdict is not Verdict.PASS)
    return max(failed, key=lambda each: (gravity(each), -each.events), default=outcomes[0])


def gravity(outcome: Outcome) -> tuple[bool, bool, bool]:
    """Return a key by which the more serious of two outcomes is the greater."""
    decides = outcome.verdict is not Verdict.PASS and not outcome.is_excused
    return decides, outcome.verdict is Verdict.FAIL, outcome.is_unsafe
