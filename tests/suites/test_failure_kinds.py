"""A late or unfinished program is never unsafe, and a harmless mistake never hides an unsafe one."""

import asyncio

import pytest

from autograder.checkers import Operation
from autograder.suites.kv.harness import store as kv
from autograder.suites.shards.harness.deployment import STORE_SYMPTOMS
from autograder.suites.support.operations.requests import MISSING
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom, declare_symptoms
from autograder.testing import Kind, suite_of
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply
from tests.suites.support.test_own_layers import stored

RESTORE = "machine.restore(self._log.snapshot_index"
LATE = "asyncio.get_running_loop().call_later(0.01, machine.restore, self._log.snapshot_index"
LATE_RESTORE = [Edit("raft/raft.py", f" {RESTORE}", f" {LATE}")]
TOTAL = "sum(await asyncio.gather(*map(self._count_of, nodes)))"
CACHED = f"vars(self).setdefault(str(asyncio.get_running_loop().time() // 30), {TOTAL})"
CACHED_READS = [Edit("gossip/counter.py", TOTAL, CACHED)]
READS_ZERO = [Edit("gossip/counter.py", TOTAL, "0")]
NO_STEPS = [Edit("mapreduce/worker.py", f"self._{s}(task)", "pass") for s in ("map", "reduce")]
WRITE = "self._entries[request.key] = GetOk("
OTHER_ERROR = [Edit("kv/server.py", "raise PreconditionFailed(f", "raise KeyDoesNotExist(f")]
GROUP_ERROR = [Edit("replicated/server.py", OTHER_ERROR[0].old, OTHER_ERROR[0].new)]
SHARD_ERROR = [Edit("shards/server.py", "PreconditionFailed.code if key in self.entries else ", "")]
RACE = [Edit("kv/server.py", WRITE, f"await __import__('asyncio').sleep(0.01); {WRITE}")]
NO_HOLDER_ID = [
    Edit("lock/lock.py", "uuid4().hex", "'locked'"),
    Edit("lock/lock.py", "holder == self._holder_id", "vars(self).pop('won', False)"),
    Edit("lock/lock.py", "name, holder, version)", "name, holder, version); self.won = holder"),
]
GET = "Get(key, self._client_id, self._"
GET_SHARES_NUMBER = [Edit("exactly_once/clerk.py", f"{GET}next_number()", f"{GET}number + 1")]
NO_MAYBE = stored("kv/retry_without_maybe").recipe.edits
TRUSTS_VALUE = stored("kv/doubt_is_settled_by_the_value").recipe.edits
SHARED_PUT = stored("kv/pending_put_in_a_field").recipe.edits
NO_EMPTY_VALUE = stored("exactly_once/absent_key_is_an_error").recipe.edits
NUMBER_ZERO = stored("twopc/numbers_begin_at_zero").recipe.edits
BROADCAST = "    async def broadcast(self, request: Broadcast) -> BroadcastOk:\n"
HANG = "        await __import__('asyncio').Event().wait()\n"
HANGS = [Edit("gossip/broadcast_few.py", BROADCAST, BROADCAST + HANG)]
PROOF = "(seen := await self.get(key))[1] == version + 1 and seen[0] != value"
PROVES_REJECTION = [Edit("kv/clerk.py", "if retried:", f"if retried and not ({PROOF}):")]


def kind_of(edits, test, folder):
    lab = edits[0].file.partition("/")[0]
    root = apply(Mutant(lab, "edited", Recipe("", [], edits)), SOLUTIONS, folder / "root")
    test = suite_of(lab, optional=True)[f"test_{test}"] if isinstance(test, str) else test
    return run_on(root, test, USUAL_SEED, host="inline").failure.kind


@pytest.mark.parametrize(
    ("edits", "test", "kind"),
    [
        (LATE_RESTORE, "follower_installs", Kind.DEVIATION),
        (CACHED_READS, "no_read_is_old", Kind.PROGRESS),
        (READS_ZERO, "additions_at_once", Kind.PROGRESS),
        (stored("gossip/counter_blind_write").recipe.edits, "additions_at_once", Kind.SAFETY),
        (GROUP_ERROR, "deposed_server_does_not_know", Kind.DEVIATION),
        (GROUP_ERROR, "all_are_killed", Kind.DEVIATION),
        (SHARD_ERROR, "any_text_travels", Kind.DEVIATION),
        (NO_HOLDER_ID, "the_store_says_who_holds_a_lock", Kind.DEVIATION),
        (NO_MAYBE, "lost_refusal", Kind.DEVIATION),
        (NO_MAYBE, "lost_reply", Kind.SAFETY),
        (TRUSTS_VALUE, "lost_reply", Kind.DEVIATION),
        (TRUSTS_VALUE, "overtaken_put", Kind.SAFETY),
        pytest.param(SHARED_PUT, "shared_clerk", Kind.SAFETY, marks=pytest.mark.slow),
        (PROVES_REJECTION, "lost_refusal", Kind.DEVIATION),
        pytest.param(GET_SHARES_NUMBER, "given_up", Kind.DEVIATION, marks=pytest.mark.slow),
        (NO_STEPS, "each_task_runs_once", Kind.PROGRESS),
        (NO_EMPTY_VALUE, "copies_after_later_operations", Kind.ERROR),
        pytest.param(NUMBER_ZERO, "blocking", Kind.PROGRESS, marks=pytest.mark.slow),
        pytest.param(HANGS, "broadcast_with_few_messages", Kind.PROGRESS, marks=pytest.mark.slow),
    ],
)
def test_only_a_proven_loss_is_unsafe(edits, test, kind, tmp_path):
    assert kind_of(edits, test, tmp_path) is kind


@pytest.mark.parametrize(("race", "kind"), [([], Kind.DEVIATION), (RACE, Kind.SAFETY)])
def test_a_wrong_rejection_hides_no_race(race, kind, tmp_path):
    async def test(cluster):
        store = await kv.start(cluster, 2)
        for value in "ab":
            await store.clerks[0].put("x", value, 0)
        await asyncio.gather(*(clerk.put("x", clerk.id, 1) for clerk in store.clerks))
        store.check()

    assert kind_of(OTHER_ERROR + race, test, tmp_path) is kind


def test_a_wrong_rejection_is_a_deviation_in_the_sharded_store():
    async def test(cluster):
        put = Operation("c1", "put", ("x", "a", 0), 0, 1, None, MISSING)
        declare_symptoms(cluster, STORE_SYMPTOMS)
        raise OperationFailed(Symptom.WRONG_REJECTION, "wrong", [put])

    assert run_on(SOLUTIONS, test, host="inline").failure.kind is Kind.DEVIATION
