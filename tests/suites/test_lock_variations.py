"""Unusual but correct locks pass the tests that are most likely to reject them."""

from pathlib import Path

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
