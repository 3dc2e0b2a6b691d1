"""The rules and the file of the member lists."""

from __future__ import annotations

import asyncio
from itertools import combinations
from pathlib import Path

import pytest

from autograder.services.store import members
from autograder.services.store.admission import GreetPeer
from autograder.services.store.errors import DirectoryRejected
from autograder.services.store.host import DiskFailed, ReplicaHost
from autograder.services.store.identity import Identity
from autograder.services.store.members import Member, Members, is_first_start, is_replaced
from autograder.services.store.recovery import RecoveryFailed, safe_source
from autograder.services.store.status import StatusOk
from labs.node import Node, handler, messages
from labs.node.hosts.tcp import TcpHost
from labs.node.node import create
from tests.services.store.test_journal import changed_bytes

A, B, C, OTHER = map(Member, ("a", "b", "c", "other"))
GROUP = {"n1": A, "n2": B, "n3": C}


@pytest.mark.parametrize(
    ("ours", "theirs", "expected"),
    [
        ({}, GROUP, True),
        ({}, {"n2": B, "n3": C}, False),
        ({}, members.implied_members(GROUP), True),
        (GROUP, GROUP, False),
        (GROUP, {}, False),
        ({"n1": OTHER, "n3": OTHER}, GROUP, True),
        (GROUP, {"n1": OTHER, "n2": B}, False),  # ours is the older directory
        (GROUP, members.after_recovery(GROUP, "n1"), True),
        (members.after_recovery(GROUP, "n1"), GROUP, False),
        (dict.fromkeys(GROUP, OTHER), GROUP, False),  # n2 is a stray server of another store
    ],
)
def test_when_a_peer_stops_a_server(ours: Members, theirs: Members, expected: bool) -> None:
    assert is_replaced("n1", ours, "n2", theirs) is expected


@pytest.mark.parametrize("size", range(2, 8))
def test_a_late_start_hears_from_every_majority_that_could_know_it(size: int) -> None:
    peers = [f"n{n}" for n in range(2, size + 1)]
    begun = dict.fromkeys(["elsewhere", *peers][-(size // 2 + 1) :], A)
    for count in range(size):
        for heard in combinations(peers, count):
            is_safe = all({*heard} & {*others} for others in combinations(peers, size // 2))
            admitted = is_first_start(peers, dict.fromkeys(heard, begun), waited=True)
            assert is_safe or not admitted
            assert admitted or count < min(size // 2 + 1, size - 1)


def test_a_new_group_starts_without_a_server_only_after_waiting() -> None:
    peers = "n2", "n3"
    assert is_first_start((), {}, waited=False)
    assert is_first_start(peers, {"n2": {}, "n3": {}}, waited=False)
    assert not is_first_start(peers, {"n2": {}}, waited=False)
    assert is_first_start(peers, {"n2": {}}, waited=True)
    assert is_first_start(peers, {"n2": {"n2": B}}, waited=True)
    assert not is_first_start(peers, {}, waited=True)


def test_merging_keeps_the_latest_recovery() -> None:
    recovered = members.after_recovery(GROUP, "n1")
    assert members.merged({"n1": A}, recovered) == members.merged(recovered, GROUP) == recovered


def test_a_directory_without_a_list_is_old_only_if_it_has_data(tmp_path: Path) -> None:
    (tmp_path / "lost+found").mkdir()
    for name in (".DS_Store", f"{members.FILE}.new"):
        (tmp_path / name).touch()
    assert members.read_members(tmp_path, GROUP) == {}
    (tmp_path / "a journal of its own").touch()
    assert members.read_members(tmp_path, GROUP) == members.implied_members(GROUP)


def test_every_flipped_bit_of_the_list_is_rejected(tmp_path: Path) -> None:
    members.write_members(tmp_path, GROUP)
    assert members.read_members(tmp_path, GROUP) == GROUP
    path = tmp_path / members.FILE
    for damaged in changed_bytes(path.read_bytes().strip()):
        path.write_bytes(damaged)
        with pytest.raises(DirectoryRejected):
            members.read_members(tmp_path, GROUP)


def test_a_server_without_data_does_not_count_for_a_recovery() -> None:
    statuses = {"n2": StatusOk(5, True, 0), "n3": StatusOk(0, False, 0, waits_for=("n1",))}
    with pytest.raises(RecoveryFailed, match="a majority must be running"):
        safe_source(statuses, (), 3)


def test_raft_exchanges_messages_only_once_a_majority_lists_the_server(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    five = GROUP | {"n4": Member("d"), "n5": Member("e")}
    members.write_members(tmp_path, {"n1": A})
    host = ReplicaHost(Identity("n1", dict.fromkeys(five, ("127.0.0.1", 0)), False), tmp_path)
    sent: list[bytes] = []
    monkeypatch.setattr(TcpHost, "transmit", lambda self, line: sent.append(line))
    heard: list[str] = []

    class Listener(Node):
        @handler
        async def failed(self, message: DiskFailed) -> None:
            heard.append(message.server)

    async def run() -> None:
        receive = host.attach(create(Listener, host, {}))
        for greeter, theirs, expected in (
            ("n2", GROUP, []),  # two of five
            ("n3", five | {"n5": OTHER, "n2": OTHER}, []),  # of another store
            ("n4", {"n4": five["n4"]}, []),  # has yet to list n1
            ("n4", five, ["n2", "n4"]),
        ):
            receive(messages.encode(greeter, "n1", GreetPeer(greeter, theirs), msg_id=1))
            await asyncio.sleep(0)
            sent.clear()
            for peer in host.peers:
                receive(messages.encode(peer, "n1", DiskFailed(peer, "")))
                host.transmit(messages.encode("n1", peer, DiskFailed("n1", "")))
            assert [messages.decode_envelope(line).dest for line in sent] == expected
            await asyncio.sleep(0)
            assert heard == expected

    asyncio.run(run())
    assert members.read_members(tmp_path, five) == five
