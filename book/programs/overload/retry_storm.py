"""A simulation of one server with a queue, and of clients that time out and retry.

Time advances in ticks, and the server handles one attempt per tick. Messages take no time.
"""

from collections import defaultdict, deque
from dataclasses import dataclass
from math import inf, log
from random import Random

CAPACITY = 100  # ticks per second
STALL_START = 10  # seconds
MAX_TOKENS = 10


@dataclass
class Attempt:
    """One transmission of a request. The first has number 1."""

    number: int
    sent: int
    answered: bool = False


@dataclass
class RetryBudget:
    """Tokens that new requests earn and retries spend."""

    ratio: float
    tokens: float = 0

    def on_new_request(self) -> None:
        self.tokens = min(self.tokens + self.ratio, MAX_TOKENS)

    def allow_retry(self) -> bool:
        if self.tokens < 1:
            return False
        self.tokens -= 1
        return True


@dataclass
class Simulation:
    """The settings of a run, in seconds, and its measurements once `run` has returned."""

    rate: float = 70  # new requests per second
    stall: float = 3
    timeout: float = 1
    attempts: int = 3
    backoff: float = 0  # the longest pause before the first retry
    budget: float | None = None  # retries per new request, shared by all clients
    queue_limit: float = inf
    deadlines: bool = False  # whether the server skips attempts that it can't finish in time
    seconds: int = 60
    seed: int = 1

    def __post_init__(self) -> None:
        self.requests = [0] * self.seconds  # new requests in each second
        self.load = [0] * self.seconds  # attempts sent in each second
        self.goodput = [0] * self.seconds  # timely replies in each second
        self.latencies: list[float] = []  # of all handled attempts
        self.queue: deque[Attempt] = deque()
        self._now = 0
        self._timeout_ticks = round(self.timeout * CAPACITY)
        self._timeouts: defaultdict[int, list[Attempt]] = defaultdict(list)
        self._retries: defaultdict[int, list[int]] = defaultdict(list)
        self._budget = None if self.budget is None else RetryBudget(self.budget)
        self._jitter = Random(f"jitter {self.seed}")

    def run(self) -> "Simulation":
        """Run to the end. The arrivals depend only on the rate and the seed."""
        random, arrival = Random(self.seed), 0.0
        for now in range(self.seconds * CAPACITY):
            self._now = now
            while arrival <= now:
                self._start_request()
                arrival -= log(1 - random.random()) * CAPACITY / self.rate
            for attempt in self._timeouts.pop(now, []):
                if not attempt.answered:
                    self._retry(attempt)
            for number in self._retries.pop(now, []):
                self._send(number)
            if not STALL_START <= now / CAPACITY < STALL_START + self.stall:
                self._serve_next()
        return self

    def _start_request(self) -> None:
        self.requests[self._now // CAPACITY] += 1
        if self._budget:
            self._budget.on_new_request()
        self._send(1)

    def _send(self, number: int) -> None:
        attempt = Attempt(number, self._now)
        self.load[self._now // CAPACITY] += 1
        if len(self.queue) >= self.queue_limit:
            self._retry(attempt)
        else:
            self.queue.append(attempt)
            self._timeouts[self._now + self._timeout_ticks].append(attempt)

    def _retry(self, failed: Attempt) -> None:
        if failed.number >= self.attempts or (self._budget and not self._budget.allow_retry()):
            return
        pause = self._jitter.random() * self.backoff * 2 ** (failed.number - 1)
        self._retries[self._now + 1 + int(pause * CAPACITY)].append(failed.number + 1)

    def _serve_next(self) -> None:
        while self.queue:
            attempt = self.queue.popleft()
            if not self.deadlines or self._now + 1 <= attempt.sent + self._timeout_ticks:
                self._serve(attempt)
                return

    def _serve(self, attempt: Attempt) -> None:
        ticks = self._now + 1 - attempt.sent
        self.latencies.append(ticks / CAPACITY)
        if ticks <= self._timeout_ticks:
            attempt.answered = True
            self.goodput[self._now // CAPACITY] += 1
