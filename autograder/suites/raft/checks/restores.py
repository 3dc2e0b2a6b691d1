"""The checks that a restarted server has restored its snapshot."""

from __future__ import annotations

import asyncio

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.exchanges import exchanges
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.timing import REPLY_LIMIT
from autograder.suites.raft.harness.wire import InstallSnapshot


def restored_indexes(harness: Harness) -> list[int]:
    """Return the last index of each snapshot that the server has restored since it last started."""
    return [report[1] for report in harness.reports() if report[0] == "restored"]


async def must_have_restored(harness: Harness, index: int, event: str) -> None:
    """Check that the server has restored only the snapshot that ends at `index` in term 1."""
    restored = restored_indexes(harness)
    if set(restored) == {index}:
        return
    unmet, moment = req.RESTORES_AT_START, harness.cluster.engine.now
    restore = harness.last_restore
    if max(restored, default=0) > index:
        unmet = req.TRUE_SNAPSHOT
    elif index == harness.log.installed and await _is_gone(harness, index):
        received = exchanges(harness.cluster, dest="n1")
        installed = (
            e.replied for e in received if e.reply and isinstance(e.request, InstallSnapshot)
        )
        unmet, moment = req.KEEPS_SNAPSHOT, max(installed, default=moment)
    calls = (
        f"called `restore` with the indexes {restored}" if restored else "did not call `restore`"
    )
    raise unmet.broken(
        f"{event}; at its restart, it {calls}; expected a call with the index {index}",
        details={"index": index, "action": "restored"},
        moment=moment,
        rejected=[restore, harness.last_start],
    )


async def must_have_taken_a_snapshot(harness: Harness) -> None:
    """Restart the server and require any snapshot, because without one a scenario has tested nothing."""
    await harness.settle()
    await harness.restart()
    req.COMPACTS.check(
        restored_indexes(harness), no_snapshot(harness.server.id), rejected=harness.last_start
    )


def no_snapshot(server: str) -> str:
    """Describe a server on which `compact` has had no lasting effect."""
    return (
        f"{server}'s state machine called `compact`, but after a restart {server} did not call "
        "`restore`; expected a snapshot on its disk"
    )


async def _is_gone(harness: Harness, index: int) -> bool:
    """Return whether the server neither restores a snapshot late nor knows its last entry."""
    await asyncio.sleep(REPLY_LIMIT)
    return index not in restored_indexes(harness) and await harness.has_entry((index, 1)) is False
