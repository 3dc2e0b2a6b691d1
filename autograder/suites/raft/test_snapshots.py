"""Snapshots: a log that does not grow for ever, and servers that lack what is gone (§7)."""

from __future__ import annotations

import asyncio
import json

from autograder.checkers.history import short
from autograder.cluster import Cluster
from autograder.cluster.files import DIE, GO, Leave, Touch
from autograder.points import points
from autograder.suites.marks import needs_processes
from autograder.suites.raft.group import AGREEMENT
from autograder.suites.raft.stage import ANSWER, Asked, Stage, agree, attempt, silence, start
from autograder.suites.raft.wire import (
    Appended,
    AppendEntries,
    Entry,
    InstallSnapshot,
    Reply,
    RequestVote,
)

EVERY = 10  # commands between two snapshots
SMALL = 2_000  # bytes that a log takes which was just compacted, for commands of ten bytes


def entries(first: int, last: int, term: int = 1) -> tuple[Entry, ...]:
    """Entries whose command is their index."""
    return tuple(Entry(term, n) for n in range(first, last + 1))


@points(2)
async def test_log_stays_small(cluster: Cluster) -> None:
    """§7: `log_size` counts the entries; after `compact` they are gone, from memory and from the disk."""
    many, number = 100, 1_500
    stage = await start(cluster, every=many)
    await stage.append("n2", 1, *[Entry(1, f"{0:010}")] * many)
    size = await cluster.ask(stage.server, "log_size", type=int)
    assert size >= many, f"n1 has {many} entries and no snapshot, and log_size says {size} bytes"
    for n in range(0, number, many):
        new = [Entry(1, f"{n:010}")] * many
        await stage.append("n2", 1, *new, after=(n, min(n, 1)), commit=n + many)
    await stage.settle()
    size = await cluster.ask(stage.server, "log_size", type=int)
    assert size < SMALL, f"all {number} entries are in a snapshot, and log_size says {size} bytes"
    kept = await cluster.ask(stage.server, "remembered", type=int)
    assert kept < 2 * many, (
        f"all {number} entries are in a snapshot, and Raft has {kept} of their commands in memory"
    )
    snapshot = len(json.dumps(json.dumps(stage.commands)))  # as text within JSON
    rest = stage.server.disk.size - 2 * snapshot
    assert rest < SMALL, (
        f"all {number} entries are in a snapshot of {snapshot} bytes, and the disk of n1 holds "
        f"{stage.server.disk.size}"
    )
    await cluster.crash(stage.server)
    await cluster.restart(stage.server)
    again = await cluster.ask(stage.server, "log_size", type=int)
    assert again < SMALL, f"log_size said {size} bytes, and after a restart it says {again}"


@points(2)
async def test_restart_from_a_snapshot(cluster: Cluster) -> None:
    """§7: a server that is started again restores its snapshot first, then applies what follows it."""
    stage = await start(cluster, every=EVERY)
    await stage.append("n2", 1, *entries(1, 25), commit=25)
    await stage.must_apply(*range(1, 26))
    await cluster.ask(stage.server, "compact", 23, json.dumps([*range(1, 24)]))
    await cluster.lose_power(stage.server)
    await cluster.restart(stage.server)
    assert restored(stage) == [23], (
        f"n1 had a snapshot up to entry 23, and restored: {restored(stage)}"
    )
    had = await cluster.ask(stage.server, "began_with", type=int)
    assert had == 23, f"when Raft's __init__ returned, the machine had {had} of 23 commands"
    sent = await stage.append("n2", 1, *entries(26, 26), after=(25, 1), commit=26)
    assert sent.success, (
        "n1 had applied 25 entries, and its snapshot holds 23; after a restart it lacks the last two"
    )
    await stage.must_apply(*range(24, 27))
    await cluster.ask(stage.server, "compact", 26, "")
    await cluster.lose_power(stage.server)
    await cluster.restart(stage.server)
    assert restored(stage) == [26], (
        f"the snapshot up to entry 26 was an empty text, and n1 restored: {restored(stage)}"
    )


@points(1)
async def test_snapshot_changes_no_vote(cluster: Cluster) -> None:
    """§7: after `compact`, a server knows its vote and the term of its last entry, even after a crash."""
    stage = await start(cluster, every=EVERY)
    await stage.vote("n2", 5)
    await stage.append("n2", 5, *entries(1, EVERY), commit=EVERY)
    await stage.must_apply(*range(1, EVERY + 1))
    second = await stage.vote("n3", 5, (EVERY + 1, 5))
    assert not second.vote_granted, (
        "n1 voted for n2 and took a snapshot; then n3 got its vote in the same term"
    )
    await cluster.lose_power(stage.server)
    await cluster.restart(stage.server)
    third = await stage.vote("n3", 5, (EVERY + 1, 5))
    assert not third.vote_granted, (
        "n1 voted for n2, took a snapshot and lost its power; then n3 got its vote in the same term"
    )
    asked = await stage.next(RequestVote)
    last = asked.last_log_index, asked.last_log_term
    assert last == (EVERY, 1), (
        f"the last entry of n1, which is in its snapshot, is {EVERY} of term 1; it stands with {last}"
    )
    newest = 2 * EVERY + 1
    new = (*entries(EVERY + 1, newest - 1, 98), Entry(99, newest))
    await stage.append("n2", 99, *new, after=last, commit=newest)
    await stage.settle()
    sent = await stage.append("n2", 99, after=(newest - 1, 98), commit=newest)
    assert sent.success, (
        f"the last entry in the snapshot of n1 is {newest - 1} of term 98, and n1 does not know it, since "
        "the one after it is of term 99"
    )


@points(2)
@needs_processes
async def test_killed_at_a_snapshot(cluster: Cluster) -> None:
    """§7: a server that is killed while it takes a snapshot loses no entry, and applies none twice."""
    few = 4
    stage = await start(cluster, every=few)
    left = -1  # operations on the disk until it dies

    def rule(touch: Touch) -> Leave:
        nonlocal left
        left -= 1
        return DIE if left == 0 else GO

    cluster.on_file(rule)
    length = 0
    for n in cluster.rounds(12):
        new = entries(length + 1, length + few + 1)  # the last one is committed in the next round
        sent = await stage.append("n2", 1, *new, after=(length, min(length, 1)))
        assert sent.success, f"n1 has {length} entries, and refused the next"
        length += few
        left = n + 1
        await attempt(stage.append("n2", 1, after=(length, 1), commit=length))
        left = -1
        await cluster.restart(stage.server)
        there = await stage.append("n2", 1, after=(length + 1, 1), commit=length)
        assert there.success, (
            f"n1 said that it has entry {length + 1}, was killed at a snapshot, and lacks it"
        )
        await must_hold(stage, [*range(1, length + 1)], "n1, which was killed at a snapshot,")


@points(2)
async def test_follower_installs(cluster: Cluster) -> None:
    """§7: a follower that gets a snapshot restores it, has its entries, and applies what follows."""
    stage = await start(cluster)
    await install(stage, 20, 1)
    assert restored(stage) == [20], (
        f"n1 got a snapshot up to entry 20, and restored: {restored(stage)}"
    )
    sent = await stage.append("n2", 1, *entries(21, 22), after=(20, 1), commit=22)
    assert sent.success, "n1 has a snapshot up to entry 20, and refused entry 21"
    await stage.must_apply(21, 22)
    await cluster.lose_power(stage.server)
    await cluster.restart(stage.server)
    assert restored(stage) == [20], (
        "n1 said that it has a snapshot, and lacks it after a loss of power"
    )
    await stage.append("n2", 1, *entries(23, 38), after=(22, 1), commit=38)
    await install(stage, 40, 1)  # whoever applies entries one by one may not be through
    await stage.settle()
    assert state(stage) == [*range(1, 41)], (
        "n1 got entries 23 to 38 and, right after, a snapshot up to entry 40; its machine has "
        f"{short(state(stage))}"
    )


@points(1)
async def test_no_way_back(cluster: Cluster) -> None:
    """§7: a snapshot that holds less than a server has applied changes nothing but the term."""
    stage = await start(cluster)
    await stage.append("n2", 1, *entries(1, 5), commit=5)
    await stage.must_apply(1, 2, 3, 4, 5)
    await stage.append("n2", 1, after=(1, 1), commit=6)  # n2 compares entry 1 alone, and has six
    await install(stage, 3, 1)
    assert not restored(stage), (
        "n1 had applied five entries, and restored a snapshot of the first three"
    )
    sent = await stage.append("n2", 1, *entries(6, 6), after=(5, 1), commit=6)
    assert sent.success, "n1 had five entries, and an old snapshot took some of them away"
    await stage.must_apply(1, 2, 3, 4, 5, 6)
    term = await stage.elect()
    await install(stage, 3, 1)
    look = await stage.look()
    assert look == (term, True), (
        f"n1 led in term {term}, and a snapshot of term 1 came late; n1 says: {look}"
    )
    await install(stage, 3, 1, term + 10)
    look = await stage.look()
    assert not look.leads or look.term > term + 10, (
        f"n1 led in term {term}, and n2 sent an old snapshot as leader of term {term + 10}; n1 says: {look}"
    )


@points(2)
async def test_what_follows_a_snapshot(cluster: Cluster) -> None:
    """§7: entries after a snapshot stay if the log agrees with its last entry, and go if it does not."""
    stage = await start(cluster)
    await stage.append("n2", 1, *entries(1, 5))
    await install(stage, 3, 1)
    stays = await stage.append("n2", 1, after=(5, 1))
    assert stays.success, "n1 had entries 4 and 5, which follow its snapshot; now they are gone"
    other = await stage.append("n3", 2, after=(5, 2))
    assert not other.success, (
        "entry 5 is of term 1 in n1 and of term 2 in its leader, and n1 agreed"
    )
    await install(stage, 4, 2, term=3)
    goes = await stage.append("n2", 3, after=(5, 1))
    assert not goes.success, (
        "entry 4 of the snapshot is of term 2, that of n1 was of term 1; n1 still has the one after it"
    )


@points(2)
async def test_entries_overlap_a_snapshot(cluster: Cluster) -> None:
    """§7: of entries that a snapshot holds in part, a follower takes the others."""
    stage = await start(cluster)
    await install(stage, 10, 2, term=2)
    sent = await stage.append("n2", 2, *entries(8, 9), *entries(10, 12, 2), after=(7, 1), commit=12)
    assert sent.success, (
        "n1 has a snapshot up to entry 10 of term 2, and refused entries 8 to 12, which begin in term 1"
    )
    await stage.must_apply(11, 12)


class Late:
    """Answers for all peers. n3 has nothing at first, and keeps what it takes; the others have it all."""

    def __init__(self) -> None:
        self.has = 0  # the index of the last entry of n3
        self.taken: list[AppendEntries] = []

    def __call__(self, asked: Asked) -> Reply | None:
        body = asked.body
        if asked.peer != "n3" or isinstance(body, RequestVote):
            return agree(asked)
        if isinstance(body, AppendEntries):
            if body.prev_log_index > self.has:
                return Appended(body.term, False, self.has + 1)
            self.taken.append(body)
        self.has = max(self.has, body.last[0])
        return agree(asked)


@points(2)
async def test_leader_sends_a_snapshot(cluster: Cluster) -> None:
    """§7: a leader sends its snapshot to a follower that lacks what is gone, then the entries after it."""
    stage = await start(cluster, every=EVERY)
    await stage.append("n2", 1, *entries(1, 25), commit=25)
    await stage.must_apply(*range(1, 26))
    n3 = Late()
    began = len(stage.asked)
    await stage.elect(n3)
    lacking = "n1 sends its snapshot to n3, which has answered that it has nothing"
    snapshot = await stage.next(InstallSnapshot, ANSWER, since=began, what=lacking)
    assert snapshot.last == (20, 1), (
        f"the snapshot of n1 ends with entry 20 of term 1, not {snapshot.last}"
    )
    assert snapshot.data == json.dumps([*range(1, 21)]), (
        "n1 sent another snapshot than its service made"
    )
    await stage.until(lambda: n3.has >= 25, ANSWER, "n3 gets entries 21 to 25")
    await stage.append("n2", 50, after=(25, 1))
    n3.has = 19
    await stage.elect(n3)
    await stage.until(lambda: n3.has >= 25, ANSWER, "n3, which has 19 entries, gets all others")
    sent = [each for body in n3.taken for each in enumerate(body.entries, body.prev_log_index + 1)]
    wrong = [n for n, entry in sent if n <= 25 and entry.command != n]
    assert not wrong, f"n1 sent n3 other entries than its own at {wrong}"


@points(1)
async def test_snapshot_taken_on_the_way(cluster: Cluster) -> None:
    """§7: a follower's answer is about the snapshot that it got, though its leader has a newer one now."""
    stage = await start(cluster, every=EVERY)
    await stage.append("n2", 1, *entries(1, 25), commit=25)
    await stage.must_apply(*range(1, 26))
    n3, held = Late(), list[Asked]()

    def busy(asked: Asked) -> Reply | None:
        """n3 takes its time over its first snapshot."""
        if asked.peer == "n3" and isinstance(asked.body, InstallSnapshot) and not held:
            held.append(asked)
            return None
        return n3(asked)

    await stage.elect(busy)
    lacking = "n1 sends its snapshot to n3, which has answered that it has nothing"
    await stage.until(lambda: bool(held), ANSWER, lacking)
    for n in range(26, 26 + EVERY):
        await stage.submit(n)
    await stage.must_apply(*range(1, 26 + EVERY))  # by now, n1 has taken another one
    answer = n3(held[0])
    assert answer is not None
    stage.reply(held[0], answer)
    await stage.until(
        lambda: n3.has >= 25 + EVERY,
        ANSWER,
        f"n3, which has answered that it has the first 20 entries, gets the {5 + EVERY} that follow",
    )


@points(1)
async def test_full_disk_at_a_snapshot(cluster: Cluster) -> None:
    """§7: a server that has no room for a snapshot applies each command once, and claims no snapshot."""
    stage = await start(cluster, every=EVERY)
    await stage.append("n2", 1, *entries(1, EVERY))
    disk = stage.server.disk
    room, disk.capacity = disk.capacity, disk.size
    async with stage.leading("n2", 1, (EVERY, 1), EVERY):  # so that it does not stand for election
        await asyncio.sleep(ANSWER)
    disk.capacity = room
    await stage.append("n2", 1, *entries(EVERY + 1, EVERY + 2), after=(EVERY, 1), commit=EVERY + 2)
    await stage.must_apply(*range(1, EVERY + 3))
    disk.capacity = disk.size
    await attempt(install(stage, 40, 1))
    disk.capacity = room
    await install(stage, 40, 1)
    await cluster.lose_power(stage.server)
    await cluster.restart(stage.server)
    assert restored(stage) == [40], (
        "the disk of n1 was full when a snapshot came, and had room when it came again; n1 said that it "
        "has it, and lacks it after a loss of power"
    )
    await stage.elect()
    stage.answer = silence
    for n in range(41, 53):
        await stage.submit(n)
    await asyncio.sleep(0.1)  # it may collect commands before it writes them
    disk.capacity = disk.size
    stage.answer = agree  # to all twelve; after ten of them the machine takes a snapshot
    await stage.until(
        lambda: state(stage) == [*range(1, 53)],
        ANSWER,
        "n1 leads, commits entries 41 to 52 and has no room for a snapshot; its machine gets them all",
    )


async def install(stage: Stage, index: int, last_term: int, term: int = 1) -> None:
    """Let n2, as leader, send a snapshot of the entries up to `index`."""
    data = json.dumps([*range(1, index + 1)])
    await stage.ask("n2", InstallSnapshot(term, "n2", index, last_term, data))


def state(stage: Stage) -> list[int]:
    """What the server's machine holds: its last snapshot, and what was applied since."""
    found: list[int] = []
    for words in stage.told():
        found = json.loads(words[2] or "[]") if words[0] == "restored" else [*found, words[3]]
    return found


async def must_hold(stage: Stage, wanted: list[int], who: str) -> None:
    """Wait until the server's machine holds these entries, each once."""
    async with stage.led():
        await stage.cluster.until(
            lambda: state(stage) == wanted,
            AGREEMENT,
            lambda: (
                f"{who} applies {short(wanted)}, each once; its machine has {short(state(stage))}"
            ),
        )


def restored(stage: Stage) -> list[int]:
    """The last entries of the snapshots that the server has restored in this life."""
    return [words[1] for words in stage.told() if words[0] == "restored"]
