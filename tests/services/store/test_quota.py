"""A full store refuses to grow, and otherwise keeps working."""

from __future__ import annotations

import asyncio
import shutil
from contextlib import suppress

import pytest

from autograder.services.store.client import find_leader
from autograder.services.store.demo import NAMES
from autograder.services.store.limits import FULL
from autograder.services.store.refusals import MAYBE, attempt, unless_full
from labs.node import Aborted, CallTimeout, PreconditionFailed, RPCError, Unavailable
from tests.services.store.test_commands import LONG, command
from tests.services.store.test_faults import SOLUTIONS, Group, Put, alone
from tests.services.store.test_faults import group as group

VALUE = '"' * 2_500  # 10,000 bytes in a message with a snapshot


def accepted(servers, *puts):
    """Send puts concurrently, and return the keys of those that the store has room for."""

    async def send(node, put):
        with suppress(Aborted):
            with suppress(PreconditionFailed):  # an earlier attempt was executed
                await servers.send(node, put)
            return put.key

    keys = servers.run(lambda node: asyncio.gather(*(send(node, put) for put in puts)))
    return [key for key in keys if key]


@pytest.mark.slow
def test_concurrent_puts_and_a_new_leader_keep_to_the_limit(group):
    group.start(NAMES, "--max-data", 55_000)
    keys = accepted(group, *(Put(f"k{n}", VALUE) for n in range(20)))
    assert len(keys) == 5
    group.kill(group.wait_until(find_leader))
    assert not accepted(group, Put("new", VALUE), Put(VALUE, ""), Put(keys[0], 2 * VALUE, 1))
    with pytest.raises(PreconditionFailed):
        group.run(lambda node: group.send(node, Put(keys[0], VALUE)))
    assert accepted(group, Put(keys[0], "", 1))
    assert accepted(group, Put("new", VALUE))


@pytest.mark.slow
@alone
def test_oversized_data_opens_and_can_shrink(group):
    group.start(("n1",), "--max-log", 8_000)
    group.put(dict.fromkeys("abc", VALUE))
    group.kill("n1")
    group.start(("n1",), "--max-data", 15_000)
    assert group.get("c") == VALUE
    for words in ("status",), ("put", "d", "x", "--version", "0"):
        done = command("store", *words, "--peers", group.peers)
        assert done.returncode
        assert FULL in done.stderr
    assert accepted(group, Put("a", "", 1), Put("b", "", 1), Put("c", VALUE, 1)) == [*"abc"]
    assert accepted(group, Put("d", "x"))


@pytest.mark.slow
@alone
def test_a_server_may_raise_errors_by_code(group, tmp_path):
    server = shutil.copytree(SOLUTIONS, tmp_path / "root") / "replicated/server.py"
    with server.open("a") as file:
        file.write("from labs.node import RPCError\n")
        file.write("def KeyDoesNotExist(text, code=KeyDoesNotExist.code):\n")
        file.write("    return RPCError(text, code)\n")
    group.start(("n1",), "--root", tmp_path / "root")
    group.wait_until(find_leader)
    group.run(lambda node: node.call("n1", Put("key", "value"), LONG))


@pytest.mark.slow
@alone
def test_shards_move_only_to_a_group_with_room(group, tmp_path, request):
    def store(*words):
        return command("store", *words, "--peers", group.peers)

    group.start(("n1",))
    large, small = Group(tmp_path, ("A1",)), Group(tmp_path, ("B1",))
    for servers, limit in (large, 15_000), (small, 5_000):
        request.addfinalizer(lambda servers=servers: servers.kill(*servers.processes))
        servers.start((*servers.addresses,), "--sharded", "--max-data", limit)
        servers.wait_until(find_leader)
    store("join", "A", large.peers).check_returncode()
    store("put", "--sharded", "--version=0", "f", VALUE).check_returncode()
    assert FULL in store("put", "--sharded", "--version=0", "more", VALUE).stderr
    assert FULL in store("join", "B", small.peers).stderr
    assert "no room" in store("leave", "A").stderr
    small.kill("B1")
    small.start(("B1",), "--sharded")
    small.wait_until(find_leader)
    store("leave", "A").check_returncode()
    assert store("get", "--sharded", "f").stdout.strip() == VALUE


@pytest.mark.parametrize(("first", "code"), [(Unavailable(), Aborted.code), (CallTimeout(), MAYBE)])
def test_a_refusal_stops_any_clerk_and_keeps_its_doubt(first, code):
    async def retry_everything():
        for error in first, Aborted(FULL), Aborted(FULL):
            with suppress(Exception), attempt(Put("key", "")):
                raise error
            await asyncio.sleep(0.001)

    with pytest.raises(RPCError, match=FULL) as raised:
        asyncio.run(unless_full(retry_everything()))
    assert raised.value.code == code
