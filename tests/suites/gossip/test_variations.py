"""Correct but slow gossip programs pass the scripts that check a contract at its deadline."""

from __future__ import annotations

from pathlib import Path

from autograder.base.verdict import Verdict
from autograder.suites.gossip.test_log_on_lin_kv import test_lin_kv_log_through_cuts as through_cuts
from tests.helpers import run_on, write_root
from tests.mutants.mutants import SOLUTIONS

# A send waits for the store without a time limit, and polls hide a message for 2.5 s.
PATIENT_LOG = """
import asyncio
import time
from itertools import takewhile

from gossip.plain_log import LogOnLinKV as PlainLog, Send, SendOk
from labs.node import CallTimeout, handler


class LogOnLinKV(PlainLog):
    @handler
    async def append_message(self, request: Send) -> SendOk:
        delay = 0.5
        while True:
            try:
                await self._kv.write("probe", 0)
                break
            except CallTimeout:
                await asyncio.sleep(delay)
                delay = min(2 * delay, 8)
        return await super().append_message(Send(request.key, [time.time(), request.msg]))

    def _messages_from(self, key, offset):
        entries = super()._messages_from(key, offset)
        old = takewhile(lambda entry: entry[1][0] < time.time() - 2.5, entries)
        return [(offset, message) for offset, (_, message) in old]
"""


def test_polls_may_lag_behind_a_late_acknowledgment(tmp_path: Path) -> None:
    files = {
        "gossip/log_on_lin_kv.py": PATIENT_LOG,
        "gossip/plain_log.py": (SOLUTIONS / "gossip/log_on_lin_kv.py").read_text(encoding="utf-8"),
    }
    outcome = run_on(write_root(tmp_path, files), through_cuts, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
