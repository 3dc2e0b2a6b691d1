"""The check that a restarted server has restored its snapshot."""

from __future__ import annotations

import asyncio

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness import Harness
from autograder.suites.raft.timing import REPLY_LIMIT


def restored_indexes(harness: Harness) -> list[int]:
    """Return the last index of each snapshot that the server has restored since it last started."""
    return [report[1] for report in harness.reports() if report[0] == "restored"]


async def must_have_restored(harness: Harness, index: int, event: str) -> None:
    """Check that the server has restored one snapshot, which ends at `index` in term 1."""
    if (restored := restored_indexes(harness)) == [index]:
        return
    unmet, restarted = req.RESTORES_AT_START, harness.cluster.engine.now
    if max(restored, default=0) > index:
        unmet = req.TRUE_SNAPSHOT
    elif index == harness.log.installed and await _is_gone(harness, index):
        unmet = req.KEEPS_SNAPSHOT
    calls = (
        f"called `restore` with the indexes {restored}" if restored else "did not call `restore`"
    )
    raise unmet.broken(
        f"{event}; at its restart, it {calls}; expected one call with the index {index}",
        details={"index": index, "action": "restored"},
        moment=None if unmet is req.KEEPS_SNAPSHOT else restarted,
    )


async def _is_gone(harness: Harness, index: int) -> bool:
    """Return whether the server neither restores a snapshot late nor knows its last entry."""
    await asyncio.sleep(REPLY_LIMIT)
    return index not in restored_indexes(harness) and await harness.has_entry((index, 1)) is False
