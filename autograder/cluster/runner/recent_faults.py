"""The faults that a test injected shortly before a failure, in words."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from autograder.base.sanitize import line
from autograder.checkers import Operation
from autograder.cluster import rules
from autograder.cluster.trace import Event, Trace

MAX_FAULTS = 3
_MAX_CHARS = 200
_RECENT = 20_000_000  # microseconds; twice MapReduce's task timeout
_DESCRIPTIONS = {
    "cut": "{detail}",
    "injected": "{detail}",
    "crash": "{node} crashes {detail}",
    "strike": "{node}: {detail}",
    "pause": "{node} is paused",
    "slow": "{node} is delayed by {detail}",
    "jump": "the wall clock of {node} jumps by {detail}",
}
# For each kind of event that ends a lasting fault, the kind that began it.
_ENDS = {"heal": "cut", "start": "crash", "resume": "pause", "slow": "slow"}
_NO_FAULT = (rules.describe(rules.quiet), "up to 0 s per step")


@dataclass
class _Fault:
    event: Event
    end: int | None  # None while it lasts

    @property
    def text(self) -> str:
        text = _DESCRIPTIONS[self.event.kind].format(node=self.event.node, detail=self.event.detail)
        return line(text.strip(), _MAX_CHARS)

    def __str__(self) -> str:
        begin, end = f"{self.event.now / 1e6:.3f}", f"{(self.end or 0) / 1e6:.3f}"
        if self.event.kind == "crash":
            return f"at {begin} s, {self.text}{'' if self.end is None else ', and then restarts'}"
        if self.end is None:
            return f"from {begin} s on, {self.text}"
        return f"{f'at {begin}' if begin == end else f'from {begin} to {end}'} s, {self.text}"


def recent_faults(
    trace: Trace, now: int, evidence: Sequence[Operation], is_stall: bool
) -> tuple[str, ...]:
    """Describe the last few different faults that could have affected a failure, oldest first.

    A fault is omitted if it began after the evidence, or ended long before it or before the current
    test case. A stall is noticed only at a deadline, so its cause may be of any age.
    """
    end = max((operation.returned or now for operation in evidence), default=now)
    begin = min((operation.invoked for operation in evidence), default=now)
    cases = {event.detail: event.now for event in trace.events if event.kind == "case"}
    case = min((cases[label] for label in trace.labels if label in cases), default=0)
    since = max(0 if is_stall and not evidence else begin - _RECENT, min(begin, case))
    latest = {
        fault.text: fault
        for fault in _faults(trace)
        if fault.event.now <= end
        if fault.event.now >= trace.faults_since or (fault.end is None and not fault.event.node)
        if fault.end is None or fault.end > since or fault.event.now >= since
    }
    by_end = sorted(latest.values(), key=lambda f: (min(f.end or end, end), f.event.now))
    return tuple(map(str, sorted(by_end[-MAX_FAULTS:], key=lambda fault: fault.event.now)))


def _faults(trace: Trace) -> list[_Fault]:
    faults: list[_Fault] = []
    lasting: dict[tuple[str, str], list[_Fault]] = {}
    for event in (*trace.events, *trace.injected):
        subject = event.node or event.detail
        if event.kind in _ENDS and (begun := lasting.get((_ENDS[event.kind], subject))):
            begun.pop().end = event.now
        if event.kind == "crash" and (pauses := lasting.get(("pause", subject))):
            pauses.pop().end = event.now
        if event.kind in _DESCRIPTIONS and not event.detail.endswith(_NO_FAULT):
            faults.append(_Fault(event, None if event.kind in _ENDS.values() else event.now))
            lasting.setdefault((event.kind, subject), []).append(faults[-1])
    return faults
