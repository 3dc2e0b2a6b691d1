"""Correct variations of the reference solutions pass the tests that are most likely to reject them."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster.runner.variants import Test
from autograder.suites.exactly_once import test_losses as once_losses
from autograder.suites.exactly_once import test_memory as once_memory
from autograder.suites.exactly_once import test_sessions as once_sessions
from autograder.suites.gossip import test_log, test_unique_ids
from autograder.suites.gossip.harness.outages import OUTAGE, extend_message_limit
from autograder.suites.kv import test_losses as kv_losses
from autograder.suites.lease import test_leases
from autograder.suites.lock import test_holders
from autograder.suites.replicated import test_clerk as replicated_clerk
from autograder.suites.replicated import test_once, test_snapshots, test_submit
from autograder.suites.shards import test_mover, test_movers
from autograder.suites.twopc import test_clerk as twopc_clerk
from tests.helpers import USUAL_SEED, run_on, write_root

# Many requests queue on this server's lock at once, and their tasks leave garbage behind.
LOCKED_SERVER = """
import asyncio

from exactly_once.messages import Append, AppendOk, Get, GetOk, OldRequest, Put, PutOk
from labs.node import Node, handler


class Server(Node):
    def __init__(self):
        self.values, self.last, self.lock = {}, {}, asyncio.Lock()

    @handler
    async def get(self, request: Get) -> GetOk:
        async with self.lock:
            number, _ = self.last.get(request.client, (0, None))
            if number and request.number > number:
                self.last[request.client] = (request.number, None)
            return GetOk(self.values.get(request.key, ""))

    @handler
    async def put(self, request: Put) -> PutOk:
        return await self.once(request, lambda old: (request.value, PutOk()))

    @handler
    async def append(self, request: Append) -> AppendOk:
        return await self.once(request, lambda old: (old + request.value, AppendOk(old)))

    async def once(self, request, change):
        async with self.lock:
            number, reply = self.last.get(request.client, (0, None))
            if request.number == number and reply:
                return reply
            if request.number <= number:
                raise OldRequest("it is answered")
            await asyncio.sleep(0)
            value, reply = change(self.values.get(request.key, ""))
            self.values[request.key] = value
            self.last[request.client] = (request.number, reply)
            return reply
"""


def solution(file: str) -> str:
    return (REPOSITORY / "solutions" / file).read_text(encoding="utf-8")


def replaced(text: str, *edits: tuple[str, str]) -> str:
    for old, new in edits:
        assert text.count(old) == 1
        text = text.replace(old, new)
    return text


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """A solution directory whose clerks use the longest timeouts that the handouts allow."""
    patient = replaced(
        solution("kv/clerk.py"),
        ("FIRST_TIMEOUT = 0.1", "FIRST_TIMEOUT = 5.0"),
        ("LONGEST_TIMEOUT = 1.6", "LONGEST_TIMEOUT = 5.0"),
    )
    once = solution("exactly_once/clerk.py")
    files = {
        "kv/clerk.py": patient,
        "kv/server.py": solution("kv/server.py"),
        "exactly_once/clerk.py": replaced(once, ("FIRST_TIMEOUT = 0.1", "FIRST_TIMEOUT = 5.0")),
        "exactly_once/server.py": LOCKED_SERVER,
    }
    return write_root(tmp_path, files)


@pytest.mark.parametrize(
    "test",
    [
        kv_losses.test_lost_request,
        kv_losses.test_lost_reply,
        kv_losses.test_two_hundred_losses,
        once_losses.test_lost_request,
        once_losses.test_two_hundred_losses,
        once_memory.test_memory_of_many_operations,
    ],
    ids=lambda test: f"{test.__module__.split('.')[-2]}-{test.__name__}",
)
def test_slow_clerks_and_a_locking_server_pass(test: Test, root: Path) -> None:
    outcome = run_on(root, test, USUAL_SEED)
    assert outcome.verdict is Verdict.PASS, outcome.seen


BUFFERS = """
class Buffers(dict):
    def get(self, key, default):
        return self[key].decode().rstrip("\\0") if key in self else default

    def __setitem__(self, key, value):
        has_grown = key in self and len(value) > len(self.get(key, ""))
        super().__setitem__(key, value.encode() + bytes(len(value) * has_grown))
"""


def test_values_may_have_spare_capacity_after_an_append(tmp_path: Path) -> None:
    server = replaced(solution("exactly_once/server.py"), (": dict[str, str] = {}", " = Buffers()"))
    root = write_root(tmp_path, {"exactly_once/server.py": server + BUFFERS})
    outcome = run_on(root, once_memory.test_memory_of_many_operations)
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_clerk_may_free_a_reply_with_a_get(tmp_path: Path) -> None:
    edit = "return reply.old", 'await self.get("")\n        return reply.old'
    files = {"exactly_once/clerk.py": replaced(solution("exactly_once/clerk.py"), edit)}
    outcome = run_on(write_root(tmp_path, files), once_losses.test_two_hundred_losses)
    assert outcome.verdict is Verdict.PASS, outcome.seen


FINISHES_CANCELED_CALL = """
class Clerk(Clerk):
    unfinished = None

    async def _call(self, request):
        if self.unfinished:
            await super()._call(self.unfinished)
        self.unfinished = request
        reply = await super()._call(request)
        self.unfinished = None
        return reply
"""


def test_clerk_may_finish_a_canceled_call_first(tmp_path: Path) -> None:
    files = {"exactly_once/clerk.py": solution("exactly_once/clerk.py") + FINISHES_CANCELED_CALL}
    outcome = run_on(write_root(tmp_path, files), once_sessions.test_given_up)
    assert outcome.verdict is Verdict.PASS, outcome.seen


PUT_ONCE = """
        with contextlib.suppress(KeyDoesNotExist, PreconditionFailed, Maybe):
            await self._store.put(KEY, config.text(), version)
            return True
        return False
"""
PUT_UNTIL_ANSWERED = """
        while True:
            try:
                await self._store.put(KEY, config.text(), version)
            except Maybe:
                await asyncio.sleep(0.05)
                continue
            except (KeyDoesNotExist, PreconditionFailed):
                return False
            return True
"""


@pytest.mark.parametrize(
    "test", [test_movers.test_who_writes_first, test_mover.test_configuration_in_doubt]
)
def test_a_shard_controller_may_retry_a_put_after_maybe(test: Test, tmp_path: Path) -> None:
    mover = replaced(solution("shards/mover.py"), (PUT_ONCE, PUT_UNTIL_ANSWERED))
    files = {"shards/mover.py": mover, "shards/spread.py": solution("shards/spread.py")}
    outcome = run_on(write_root(tmp_path, files), test, USUAL_SEED)
    assert outcome.verdict is Verdict.PASS, outcome.seen


def assert_passes(test: Test, folder: Path, files: dict[str, str]) -> None:
    outcome = run_on(write_root(folder, files), test, USUAL_SEED, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


LOG_THAT_REJECTS_CONFLICTS = """
import asyncio

from gossip.plain_log import CommitOffsets, CommitOffsetsOk, LogNode as PlainLog, Send, SendOk
from labs.node import Unavailable, handler


class LogNode(PlainLog):
    busy = frozenset()

    async def claim(self, keys):
        if keys & self.busy:
            raise Unavailable("another request is changing this key")
        self.busy |= keys
        await asyncio.sleep(0.0001)
        self.busy -= keys

    @handler
    async def append_message(self, request: Send) -> SendOk:
        if request.key == "race 0":  # so that both commits race for the other keys
            await self.claim({request.key})
        return await super().append_message(request)

    @handler
    async def commit_offsets(self, request: CommitOffsets) -> CommitOffsetsOk:
        await self.claim({*request.offsets})
        return await super().commit_offsets(request)
"""


def test_a_log_may_reject_one_of_two_racing_updates(tmp_path: Path) -> None:
    files = {
        "gossip/log.py": LOG_THAT_REJECTS_CONFLICTS,
        "gossip/plain_log.py": solution("gossip/log.py"),
    }
    assert_passes(test_log.test_log_committed_offsets, tmp_path, files)


def test_an_id_generator_may_define_its_messages_in_another_file(tmp_path: Path) -> None:
    # A permuted counter looks like short random ids, which the test requests in bulk.
    permuted = ("{self._count}", "{self._count * 2654435761 % 2**32:08x}")
    files = {
        "gossip/unique_ids.py": "from gossip.shared import UniqueIds\n",
        "gossip/shared.py": replaced(solution("gossip/unique_ids.py"), permuted),
    }
    assert_passes(test_unique_ids.test_ids_after_a_crash, tmp_path, files)


def test_one_process_of_a_slow_id_generator_is_not_asked_for_all_ids(tmp_path: Path) -> None:
    generator = replaced(
        solution("gossip/unique_ids.py"),
        ("{self._count}", "{self._count * 2654435761 % 2**32:08x}"),
        # The assertion takes the place of the limit on CPU time.
        ("self._count += 1", "self._count += 1; assert self._count < 6_000"),
    )
    files = {"gossip/unique_ids.py": generator}
    assert_passes(test_unique_ids.test_ids_after_a_crash, tmp_path, files)


def test_a_long_outage_does_not_lower_the_allowed_message_rate() -> None:
    run = Mock()
    run.cluster.now, run.validator.limit = 10.0, 50_000
    extend_message_limit(run)
    assert run.validator.limit / (10.0 + OUTAGE) == 5_000


def test_a_holder_may_regard_its_lease_as_expired_a_little_early(tmp_path: Path) -> None:
    acquired = "self._token = version"
    lease = replaced(
        solution("lease/lease.py"),
        (acquired, f"{acquired}; self._end = _now() + 0.85 * self._seconds"),
        ("if version:", "if version and _now() < self._end:"),
    )
    assert_passes(test_leases.test_acquire_and_release, tmp_path, {"lease/lease.py": lease})


RSM_WITH_A_BARRIER = """
from replicated.plain_rsm import Rsm as PlainRsm


class Rsm(PlainRsm):
    ready = 0  # the last term in which a no-op was applied

    async def submit(self, command):
        if self.ready != (term := self._raft.term):
            await super().submit(None)
            self.ready = term
        return await super().submit(command)
"""
RSM_THAT_NOTICES_A_TERM_LATE = """
import asyncio

from replicated.plain_rsm import Rsm as PlainRsm
from replicated.state import Deposed


class Rsm(PlainRsm):
    ready = 0  # the last term that it has noticed

    async def submit(self, command):
        await asyncio.sleep(0.001)
        if self._raft.leads and self.ready != (term := self._raft.term):
            await asyncio.sleep(0.9 - asyncio.get_running_loop().time() % 0.9)
            if not self._raft.leads or self._raft.term != term:
                raise Deposed("leadership was lost")
            self.ready = term
        return await super().submit(command)
"""


@pytest.mark.parametrize(
    ("rsm", "test"),
    [
        (RSM_WITH_A_BARRIER, test_snapshots.test_snapshot_is_the_whole_store),
        (RSM_THAT_NOTICES_A_TERM_LATE, test_submit.test_deposed_server_does_not_know),
    ],
    ids=["after a no-op", "at its next poll"],
)
def test_a_new_leader_may_submit_late(rsm: str, test: Test, tmp_path: Path) -> None:
    no_op = ("self._machine.do(command)", "None if command is None else self._machine.do(command)")
    files = {
        "replicated/rsm.py": rsm,
        "replicated/plain_rsm.py": replaced(solution("replicated/rsm.py"), no_op),
        "replicated/server.py": solution("replicated/server.py"),
    }
    assert_passes(test, tmp_path, files)


def test_an_rsm_may_depend_on_the_format_of_the_stores_commands(tmp_path: Path) -> None:
    rsm = replaced(
        solution("replicated/rsm.py"),
        ("self._raft.submit(command)", "self._raft.submit(['request', *command])"),
        ("self._machine.do(command)", "self._machine.do(command[1:])"),
    )
    files = {"replicated/rsm.py": rsm, "replicated/server.py": solution("replicated/server.py")}
    assert_passes(test_snapshots.test_snapshot_is_the_whole_store, tmp_path, files)


def test_a_timeout_of_one_second_suffices_for_far_servers(tmp_path: Path) -> None:
    clerk = replaced(
        solution("replicated/clerk.py"),
        ("FIRST_TIMEOUT = 0.2", "FIRST_TIMEOUT = 1.0"),
        ("doubts.append(error)", "raise"),
    )
    assert_passes(replicated_clerk.test_far_servers, tmp_path, {"replicated/clerk.py": clerk})


def test_a_canceled_write_may_never_reach_the_leader(tmp_path: Path) -> None:
    """The clerk forgets the leader, which only `test_whoever_leads_is_found` should report."""
    clerk = replaced(
        solution("replicated/clerk.py"),
        ("timeout = FIRST_TIMEOUT\n", "timeout, self._current = 1.0, 0\n"),
    )
    files = {file: solution(file) for file in LABS["replicated"].files}
    root = write_root(tmp_path, files | {"replicated/clerk.py": clerk})
    for seed in range(3):  # in some runs, the first server is the leader
        outcome = run_on(root, test_once.test_given_up, seed, host="inline")
        assert outcome.verdict is Verdict.PASS, outcome.seen


def test_a_twopc_clerk_may_retry_on_a_fixed_schedule(tmp_path: Path) -> None:
    now = "asyncio.get_running_loop().time()"
    clerk = replaced(
        solution("twopc/clerk.py"),
        ("servers = self._config", f"due = {now}; servers = self._config"),
        ("await asyncio.sleep(_PAUSE)", f"due += 2.5; await asyncio.sleep(due - {now})"),
    )
    assert_passes(twopc_clerk.test_get_is_retried, tmp_path, {"twopc/clerk.py": clerk})


def test_a_twopc_clerk_may_insist_on_reading_its_own_writes(tmp_path: Path) -> None:
    remember = "self._stale |= {key: checks.get(key, 0) for key in writes}"
    clerk = replaced(
        solution("twopc/clerk.py"),
        ("self._number = 0", "self._number = 0; self._stale = {}"),
        (
            "return entry.value",
            "assert entry.version > self._stale.get(key, -1); return entry.value",
        ),
        ("if outcome.committed:", f"if outcome.committed:\n                {remember}"),
    )
    assert_passes(twopc_clerk.test_get_and_commit, tmp_path, {"twopc/clerk.py": clerk})


def test_a_release_may_end_while_a_waiters_get_is_delayed(tmp_path: Path) -> None:
    pause = "await asyncio.sleep(0.05); version = self._held"
    lock = replaced(solution("lock/lock.py"), ("version = self._held", pause))
    assert_passes(test_holders.test_far_away_from_the_store, tmp_path, {"lock/lock.py": lock})
