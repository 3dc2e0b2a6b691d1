"""The result of a stress test. The field names are the keys of the `--json` output."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import msgspec

from autograder.base.verdict import Verdict
from autograder.checkers import Operation
from autograder.services.kv.loss import Losses
from autograder.services.kv.stress.client import ClientStats


class Latency(msgspec.Struct):
    """Percentiles of the duration of clerk operations, including retries, in milliseconds."""

    p50: float
    p90: float
    p99: float
    max: float

    @staticmethod
    def of(operations: Iterable[Operation]) -> Latency:
        """Compute the percentiles of the completed operations, or zeros if there are none."""
        durations = sorted(
            (operation.returned - operation.invoked) / 1_000
            for operation in operations
            if operation.returned is not None
        )
        return Latency(*(percentile(durations, percent) for percent in (50, 90, 99, 100)))


def percentile(values: Sequence[float], percent: int) -> float:
    """Return the nearest-rank percentile of sorted values."""
    return values[max(0, -(-len(values) * percent // 100) - 1)] if values else 0.0


class Persistence(msgspec.Struct):
    """The result of the durability check after the server was killed.

    Attributes:
        acknowledged: The number of acknowledged writes.
        lost: The number of those that were missing after the restart.
        promised: Whether the backend is supposed to be durable.
        problem: The reason why the keys could not be read back, or "".
    """

    acknowledged: int
    lost: int
    promised: bool
    problem: str = ""

    @property
    def broken(self) -> bool:
        """Whether a durable backend lost writes or could not be read."""
        return self.promised and (self.lost > 0 or bool(self.problem))


class Concurrency(msgspec.Struct):
    """Puts per second without loss or pauses, for one client and for several concurrent clients."""

    alone: float
    together: float
    clients: int


class Result(msgspec.Struct):
    """The result of one run with one storage backend."""

    storage: str
    seed: int
    seconds: float
    operations: int
    unanswered: int
    sent_again: int
    throughput: float  # completed operations per second
    get_ms: Latency
    put_ms: Latency
    clients: dict[str, ClientStats]
    lost_by_server: Losses
    lost_by_clients: Losses
    persistence: Persistence
    verdict: Verdict
    sentence: str
    evidence: list[str]
    concurrency: Concurrency | None = None

    @property
    def exit_code(self) -> int:
        """0 for a pass, 1 for a linearizability or durability violation, and 3 if undecided."""
        if self.verdict is Verdict.FAIL or self.persistence.broken:
            return 1
        return 3 if self.verdict is Verdict.UNKNOWN else 0
