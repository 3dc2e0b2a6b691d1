"""Short tests that an instructor writes with the public harnesses accept and reject the right programs.

The tests and the programs are model-written.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.cluster.runner.variants import Test
from autograder.testing import (
    Cluster,
    First,
    Verdict,
    is_reply,
    kv,
    mapreduce,
    raft,
    replicated,
    run_test,
    twopc,
)
from tests.mutants.mutants import HERE, SOLUTIONS, Edit, Mutant, Recipe, apply, read

pytestmark = pytest.mark.slow


async def lost_reply_has_any_outcome(cluster: Cluster) -> None:
    """A put whose reply is lost ends, whatever it reports."""
    [clerk] = (await kv.start(cluster)).clerks
    with cluster.network.rule(First(1, is_reply)):
        await clerk.must_put("x", "a", 0, *kv.Result)


def test_the_kv_harness_adds_no_check_to_a_test(tmp_path: Path) -> None:
    root = apply(read(HERE / "kv/retry_without_maybe.toml"), SOLUTIONS, tmp_path / "root")

    outcome = run_test(lost_reply_has_any_outcome, root, host="inline")

    assert outcome.verdict is Verdict.PASS, outcome.seen


async def job_is_finished(cluster: Cluster) -> None:
    """A job leaves one sorted file for each reduce task, and no stray files."""
    job = mapreduce.Job(cluster, {"a.txt": "zebra yam plum pear lime fig"}, n_reduce=8)
    await job.start(2)
    await job.finish()
    await job.wait_for_all_exits()


async def job_is_done(cluster: Cluster) -> None:
    """A job with another application writes every output file."""
    app = {"$load": "mapreduce/apps/inverted_index.py:InvertedIndex"}
    job = mapreduce.Job(cluster, {"a.txt": "whale"}, app=app)
    await job.start(1)
    await job.done()


async def transactions_commit(cluster: Cluster) -> None:
    """Transactions on one group and on two follow the protocol."""
    store = await twopc.deploy(cluster)
    for keys in ["alice"], ["alice", "bob"]:
        assert await store.end(store.begin(store.clients[0], store.append(*keys)), "an append")
    await store.check()


async def servers_agree(cluster: Cluster) -> None:
    """Three servers apply a command."""
    group = await raft.start(cluster, 3)
    await group.agree()


async def store_rejects_a_put(cluster: Cluster) -> None:
    """A put with a wrong version is rejected for certain if no message is lost."""
    [clerk] = (await kv.start(cluster)).clerks
    await clerk.must_put("x", "a", 1, kv.Result.MISSING)


async def group_rejects_a_put(cluster: Cluster) -> None:
    """A group with a stable leader rejects a put with a wrong version for certain."""
    group = await replicated.start_own(cluster, 3)
    [session] = await cluster.clients(1, "replicated/clerk.py:Clerk", servers=group.names)
    clerk = group.clerk(session)
    await clerk.must_miss("x")
    await clerk.must_put("x", "a", 1, kv.Result.MISSING)


_WORKER = "mapreduce/worker.py"
_OUTPUT = 'self._commit(f"mr-out-'
_NO_EMPTY_OUTPUT = Edit(_WORKER, _OUTPUT, f"groups and {_OUTPUT}")
_OVER = "await self._job_is_over.wait()"
_COORDINATOR = "twopc/coordinator.py"
_DELIVERY = "acknowledged(group, request) for group in"

# For each mistake: the test, the edit of the reference, and a part of the failure message.
MISTAKES = {
    "unsorted_output": (
        job_is_finished,
        Edit(_WORKER, "sorted(groups)", "groups"),
        "sorted by key",
    ),
    "no_empty_output": (job_is_finished, _NO_EMPTY_OUTPUT, "mr-out-"),
    "no_empty_index": (job_is_done, _NO_EMPTY_OUTPUT, "mr-out-"),
    "stray_name": (
        job_is_finished,
        Edit(_WORKER, _OUTPUT, f'self._commit("mr-log", []); {_OUTPUT}'),
        "unexpected file 'mr-log'",
    ),
    "late_exit": (
        job_is_finished,
        Edit("mapreduce/coordinator.py", _OVER, f"{_OVER}; await asyncio.sleep(35)"),
        "still running 30 s after",
    ),
    "needless_writes": (
        transactions_commit,
        Edit(_COORDINATOR, "self._config.share(group, request.writes)", "request.writes"),
        "expected that group's share",
    ),
    "needless_decision": (
        transactions_commit,
        Edit(_COORDINATOR, f"{_DELIVERY} groups", f"{_DELIVERY} self._config.groups"),
        "expected messages only to the groups",
    ),
    "number_zero": (
        transactions_commit,
        Edit("twopc/clerk.py", "self._number = 0", "self._number = -1"),
        "with the number 0",
    ),
    "needless_maybe": (
        store_rejects_a_put,
        Edit("kv/clerk.py", "if retried:", "if True:"),
        "raised Maybe",
    ),
    "old_term": (
        servers_agree,
        Edit("raft/raft.py", "Appended(self.term, True)", "Appended(self.term - 1, True)"),
        "adopts a later term",
    ),
    "needless_maybe_in_a_group": (
        group_rejects_a_put,
        Edit("replicated/clerk.py", "if doubts:", "if True:"),
        "raised Maybe",
    ),
}


@pytest.mark.parametrize("test", [*dict.fromkeys(test for test, _, _ in MISTAKES.values())])
def test_the_reference_is_accepted(test: Test) -> None:
    outcome = run_test(test, SOLUTIONS, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_is_rejected(mistake: str, tmp_path: Path) -> None:
    test, edit, message = MISTAKES[mistake]
    mutant = Mutant(Path(edit.file).parent.name, mistake, Recipe("", [test.__name__], [edit]))
    outcome = run_test(test, apply(mutant, SOLUTIONS, tmp_path / "root"), host="inline")
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    assert message in outcome.seen
