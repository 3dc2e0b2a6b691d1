"""Unusual but correct locks and leases pass the tests that are most likely to reject them.

Wrong ones lose points and get labels only for their own mistake.
"""

from pathlib import Path

import pytest

from autograder.suites.lease import test_doubts, test_leases, test_lost_leases
from autograder.suites.lock import test_holders, test_locks, test_maybe, test_pace
from autograder.testing import lock as harness
from autograder.testing import run_test, suite_of
from tests.helpers import run_on, write_root
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.steps.programs import write_program
from tests.suites.test_allowed_variations import assert_passes, replaced, solution

QUEUED_CLERK = """
import functools


@functools.cache
class Queued:
    def __init__(self, clerk):
        self.queue = asyncio.Queue()
        self.get = functools.partial(self.submit, clerk.get)
        self.put = functools.partial(self.submit, clerk.put)
        self.worker = asyncio.create_task(self.work())

    async def submit(self, method, *arguments):
        self.queue.put_nowait((started := asyncio.Queue(), method, arguments))
        return await (await started.get())

    async def work(self):
        while True:
            started, method, arguments = await self.queue.get()
            started.put_nowait(call := asyncio.create_task(method(*arguments)))
            await asyncio.wait([call])
"""


UNTIL_DEFINITE = "if current != version:", "if False:"


@pytest.mark.parametrize(
    ("file", "test"),
    [
        ("lock/lock.py", test_maybe.test_acquire_was_done),
        ("lock/lock.py", test_maybe.test_release_was_done),
        pytest.param("lock/lock.py", test_holders.test_release_twice, marks=pytest.mark.slow),
        ("lease/lease.py", test_lost_leases.test_lost_and_acquired_again),
    ],
)
def test_a_put_may_be_repeated_until_its_outcome_is_definite(file, test, tmp_path: Path) -> None:
    assert_passes(test, tmp_path, {file: replaced(solution(file), UNTIL_DEFINITE)})


SLEEPS_AFTER_EVERY_ATTEMPT = """
import random


class {name}({name}):
    async def _try_put(self, holder, version):
        try:
            await self._clerk.put(self._name, holder, version)
        except (PreconditionFailed, Maybe):
            pass
        await asyncio.sleep(POLL)

    async def release(self):
        holder, version = await self._read()
        if holder == self._holder_id:
            await self._try_put(_FREE, version)
"""


@pytest.mark.nightly
@pytest.mark.parametrize("lab", ["lock", "lease"])
@pytest.mark.parametrize("poll", [0.001, 1.0])
def test_the_core_accepts_any_usual_sleep(lab: str, poll: float, tmp_path: Path) -> None:
    file = f"{lab}/{lab}.py"
    program = solution(file) + SLEEPS_AFTER_EVERY_ATTEMPT.format(name=lab.title())
    program = program.replace("holder_id = uuid4().hex", "holder_id = self._holder_id = ID()")
    program += f"POLL = {poll}\nID = lambda: str(random.randrange(10**6))\n"
    root = write_root(tmp_path, {file: program})

    outcomes = {name: run_on(root, test, host="inline") for name, test in suite_of(lab).items()}

    assert {name: each.seen for name, each in outcomes.items() if each.failure} == {}


@pytest.mark.parametrize("test", [test_locks.test_nested, test_locks.test_many_clients])
def test_every_turn_may_take_four_seconds(test, tmp_path: Path) -> None:
    lock = replaced(solution("lock/lock.py"), ("POLL = 0.02", "POLL = 4"))
    assert_passes(test, tmp_path, {"lock/lock.py": lock})


def test_an_explicit_deadline_is_not_extended(tmp_path: Path) -> None:
    async def test(cluster):
        sections = await harness.start(cluster, harness.FakeStore(cluster), clients=10)
        await sections.all_visit("a", 0.05, end=6)

    lock = replaced(solution("lock/lock.py"), ("POLL = 0.02", "POLL = 1"))
    outcome = run_on(write_root(tmp_path, {"lock/lock.py": lock}), test, host="inline")
    assert "still changing hands" in outcome.seen
    assert outcome.failure.rule is None


def test_the_public_store_reports_maybe_forever(tmp_path: Path) -> None:
    async def test(cluster):
        sections = await harness.start(cluster, harness.FakeStore(cluster, harness.always_maybe))
        await sections.must_enter(sections.clients[0], "a")

    lock = replaced(solution("lock/lock.py"), UNTIL_DEFINITE, ("POLL = 0.02", "POLL = 0.2"))
    outcome = run_on(write_root(tmp_path, {"lock/lock.py": lock}), test, host="inline")
    assert "timed out after 5 s" in outcome.seen


def test_one_task_may_send_the_requests_of_several_locks(tmp_path: Path) -> None:
    lock = replaced(
        solution("lock/lock.py"),
        ("POLL = 0.02", "POLL = 0.008"),
        ("_clerk = clerk", "_clerk = Queued(clerk)"),
        ("version = self._held", "await asyncio.sleep(0.1); version = self._held"),
    )
    assert_passes(test_pace.test_quick_turns, tmp_path, {"lock/lock.py": lock + QUEUED_CLERK})


def test_a_slow_reply_does_not_count_as_a_pause_between_polls(tmp_path: Path) -> None:
    lock = replaced(
        solution("lock/lock.py"),
        ("import asyncio", "import asyncio, random"),
        ("else:\n", "else:\n                POLL = random.uniform(0.01, 4.99)\n"),
    )
    assert_passes(test_holders.test_long_hold, tmp_path, {"lock/lock.py": lock})


@pytest.mark.slow
def test_a_waiter_may_send_a_seconds_requests_in_one_burst(tmp_path: Path) -> None:
    lease = replaced(
        solution("lease/lease.py"),
        ("seen_at = None, 0.0", "seen_at, polls = None, 0.0, 0"),
        ("else:\n", "else:\n                POLL = 0 if (polls := polls + 1) % 80 else 1\n"),
    )
    assert_passes(test_leases.test_few_requests, tmp_path, {"lease/lease.py": lease})


def test_a_lease_may_sleep_before_its_first_request(tmp_path: Path) -> None:
    lease = replaced(
        solution("lease/lease.py"),
        ("holder_id = uuid4()", "await asyncio.sleep(1.3); holder_id = uuid4()"),
    )
    assert_passes(test_leases.test_names_are_independent, tmp_path, {"lease/lease.py": lease})


@pytest.mark.slow
def test_repeated_releases_do_not_require_a_canceled_acquire_to_end(tmp_path: Path) -> None:
    lock = replaced(
        solution("lock/lock.py"),
        ("import asyncio", "import asyncio, contextlib"),
        ("else:\n", "else:\n              with contextlib.suppress(asyncio.CancelledError):\n"),
        ("version = self._held", "await self._read(); version = self._held"),
    )
    assert_passes(test_holders.test_release_twice, tmp_path, {"lock/lock.py": lock})


SHIELDS_ITS_RELEASE = """
class Lock(Lock):
    releasing = None

    async def release(self):
        if self.releasing is None or self.releasing.done():
            self.releasing = asyncio.create_task(super().release())
        await asyncio.shield(self.releasing)
"""
DELAYS_THE_CANCELLATION = """
class Lock(Lock):
    async def release(self):
        try:
            await super().release()
        except asyncio.CancelledError:
            await super().release()
            raise
"""
CLEANS_UP_SLOWLY = """
class Lock(Lock):
    async def acquire(self):
        assert not self._held or (await self._read())[1] > self._held, "it may still hold the lock"
        await super().acquire()

    async def release(self):
        try:
            await asyncio.sleep(0.1)
            await super().release()
        except asyncio.CancelledError:
            await asyncio.sleep(1)
            raise
"""
ASKS_THE_STORE = """
class Lock(Lock):
    async def release(self):
        holder, version = await self._read()
        if holder == self._holder_id:
            await self._try_put(_FREE, version)
"""


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    "design",
    [SHIELDS_ITS_RELEASE, DELAYS_THE_CANCELLATION, CLEANS_UP_SLOWLY, ASKS_THE_STORE],
    ids=["shield", "delayed cancellation", "slow cleanup", "no memory"],
)
def test_a_canceled_release_may_stop_or_continue(design: str, tmp_path: Path) -> None:
    lock = solution("lock/lock.py") + design
    assert_passes(test_holders.test_release_given_up, tmp_path, {"lock/lock.py": lock})


@pytest.mark.parametrize(
    "mutant", ["acquire_trusts_its_flag", "canceled_release_frees_next_holder"]
)
def test_two_holders_after_a_canceled_release_are_unsafe(mutant: str, tmp_path: Path) -> None:
    root = apply(read(HERE / f"lock/{mutant}.toml"), SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, test_holders.test_release_given_up, host="inline")
    assert not outcome.is_excused
    assert outcome.failure.guarantee == "mutual exclusion"


def test_release_may_assume_that_its_put_is_never_rejected(tmp_path: Path) -> None:
    put = "with contextlib.suppress(Maybe): await self._clerk.put(self._name, _FREE, version)"
    lock = replaced(
        solution("lock/lock.py"),
        ("import asyncio", "import asyncio, contextlib"),
        ("await self._try_put(_FREE, version)", put),
    )
    assert_passes(test_holders.test_release_twice, tmp_path, {"lock/lock.py": lock})


@pytest.mark.slow
def test_a_lease_with_a_slow_release_is_never_canceled_in_it(tmp_path: Path) -> None:
    slow = "version = self._token", "await asyncio.sleep(2); version = self._token"
    lease = replaced(solution("lease/lease.py"), slow)
    assert_passes(test_leases.test_acquire_given_up, tmp_path, {"lease/lease.py": lease})


def test_a_slow_store_extends_the_deadline_of_a_leases_release(tmp_path: Path) -> None:
    slow = "version = self._token", "await asyncio.sleep(4.5); version = self._token"
    lease = replaced(solution("lease/lease.py"), slow)
    assert_passes(test_doubts.test_release_is_late, tmp_path, {"lease/lease.py": lease})


@pytest.mark.slow
def test_a_trusted_maybe_passes_the_test_of_the_request_rate(tmp_path: Path) -> None:
    root = apply(read(HERE / "lock/maybe_taken_for_acquired.toml"), SOLUTIONS, tmp_path / "root")
    assert run_on(root, test_pace.test_waiting_costs_little, host="inline").seen == ""


def test_equal_tokens_are_not_labeled_as_a_short_lease(tmp_path: Path) -> None:
    root = apply(read(HERE / "lease/maybe_taken_for_acquired.toml"), SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, test_doubts.test_every_put_is_a_maybe, host="inline")
    assert "expected a higher token" in outcome.seen
    assert outcome.failure.guarantee == "the order of fencing tokens"
    assert "raised Maybe. It then returned" in outcome.seen


def test_an_escaping_rejection_is_not_blamed_on_maybe(tmp_path: Path) -> None:
    file = write_program("lock", "1", tmp_path) / "lock/lock.py"
    file.write_text(file.read_text().replace("version + 1", "version"))
    outcome = run_test(test_locks.test_acquire_and_release, tmp_path, host="inline")
    assert "raised PreconditionFailed" in outcome.seen
    assert outcome.failure.rule is None
