"""Unusual but correct locks and leases pass the tests that are most likely to reject them."""

from pathlib import Path

from autograder.suites.lease import test_leases
from autograder.suites.lock import test_holders, test_pace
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


def test_one_task_may_send_the_requests_of_several_locks(tmp_path: Path) -> None:
    lock = replaced(
        solution("lock/lock.py"),
        ("POLL = 0.02", "POLL = 0.008"),
        ("_clerk = clerk", "_clerk = Queued(clerk)"),
        ("version = self._held", "await asyncio.sleep(0.1); version = self._held"),
    )
    assert_passes(test_pace.test_pace, tmp_path, {"lock/lock.py": lock + QUEUED_CLERK})


def test_a_slow_reply_does_not_count_as_a_pause_between_polls(tmp_path: Path) -> None:
    lock = replaced(
        solution("lock/lock.py"),
        ("import asyncio", "import asyncio, random"),
        ("else:\n", "else:\n                POLL = random.uniform(0.01, 4.99)\n"),
    )
    assert_passes(test_holders.test_long_hold, tmp_path, {"lock/lock.py": lock})


def test_a_waiter_may_send_a_seconds_requests_in_one_burst(tmp_path: Path) -> None:
    lease = replaced(
        solution("lease/lease.py"),
        ("seen_at = None, 0.0", "seen_at, polls = None, 0.0, 0"),
        ("else:\n", "else:\n                POLL = 0 if (polls := polls + 1) % 80 else 1\n"),
    )
    assert_passes(test_leases.test_waiting_costs_little, tmp_path, {"lease/lease.py": lease})


def test_a_lease_may_sleep_before_its_first_request(tmp_path: Path) -> None:
    lease = replaced(
        solution("lease/lease.py"),
        ("holder_id = uuid4()", "await asyncio.sleep(1.3); holder_id = uuid4()"),
    )
    assert_passes(test_leases.test_names_are_independent, tmp_path, {"lease/lease.py": lease})


def test_repeated_releases_do_not_require_a_canceled_acquire_to_end(tmp_path: Path) -> None:
    lock = replaced(
        solution("lock/lock.py"),
        ("import asyncio", "import asyncio, contextlib"),
        ("else:\n", "else:\n              with contextlib.suppress(asyncio.CancelledError):\n"),
        ("version = self._held", "await self._read(); version = self._held"),
    )
    assert_passes(test_holders.test_release_twice, tmp_path, {"lock/lock.py": lock})


def test_release_may_assume_that_its_put_is_never_rejected(tmp_path: Path) -> None:
    put = "with contextlib.suppress(Maybe): await self._clerk.put(self._name, _FREE, version)"
    lock = replaced(
        solution("lock/lock.py"),
        ("import asyncio", "import asyncio, contextlib"),
        ("await self._try_put(_FREE, version)", put),
    )
    assert_passes(test_holders.test_release_twice, tmp_path, {"lock/lock.py": lock})
