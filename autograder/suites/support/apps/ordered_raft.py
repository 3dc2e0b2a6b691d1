"""A fake Raft with Raft's interface, for which the test decides the leader and which entries commit.

It runs no consensus protocol. The test sends it *orders*, such as ("follow", term), which bypass
the network, and it reports each change back. Like a real Raft, it may skip an index.

Three behaviors are hardening inputs, which occur only if a test asks for them: a full disk, stepping down
within a term, and `apply` during `submit` in a group of one.

Its reports convert some values that a real Raft rejects, such as a UUID. That causes only a warning,
because a program that tolerates the conversion keeps its points.
"""

from __future__ import annotations

import json
from functools import partial
from typing import Any

from labs.node import Node, Part, Unavailable
from labs.node.hosts.load import load
from labs.node.hosts.sessions import notify_test, warn_student
from labs.node.messages import encode_json

Place = load("raft/machine.py:Place")
ORDER = "order_of_the_test"  # a method of the node, for `Cluster.ask`
SNAPSHOT_FILE = "raft.snapshot"  # written by the test, which saves the round trips to the disk
ENTRY_OVERHEAD = 20  # bytes of the log for each entry, in addition to its command


class HiddenMethod(partial[Any]):
    """A method that the test adds to a node, and that reports omit from the node's state."""

    _is_test_equipment = True


class Ordered(Part):
    """A fake Raft that follows the test's orders. It implements `Raft` in `replicated/state.py`."""

    def __init__(self, node: Node, machine: Any) -> None:
        self._machine = machine
        self._last = 0  # the last index in the log
        self._applied = 0
        self._snapshot_index = 0
        self._sizes: dict[int, int] = {}  # bytes of each entry after the snapshot, by index
        self._found: list[tuple[int, int, Any]] = []  # entries that are committed with the next one
        self._rejects_snapshots = self._rejects_commands = False
        self._no_room: Unavailable | None = None  # the last error of `compact`
        self.term, self.leads = 0, False
        setattr(node, ORDER, HiddenMethod(self.order))
        try:
            saved = node.disk.open(SNAPSHOT_FILE).read()
        except FileNotFoundError:
            pass
        else:
            self._restore(*json.loads(saved))
        notify_test(node, "began", self._applied)

    # ---- for the service -------------------------------------------------------------------------

    @property
    def log_size(self) -> int:
        """The bytes of all entries after the snapshot, applied or not."""
        return sum(self._sizes.values())

    def submit(self, command: Any) -> Any:
        """Append a command to the log, and report it to the test."""
        if not self.leads:
            return None
        if self._rejects_commands:
            raise Unavailable("the disk is full")
        try:
            json.dumps(command)
        except (TypeError, ValueError, RecursionError) as error:
            self._warn(f"submit expected a JSON value ({error!s:.62})")
        self._last += 1
        notify_test(self.node, "submitted", self._last, self.term, command)
        place = Place(self._last, self.term)
        self._sizes[place.index] = len(encode_json(command)) + ENTRY_OVERHEAD
        if len(self.node.peers) == 1:  # a single server is its own majority
            held, self._found = self._found, []
            for entry in (*held, (place.index, place.term, command)):
                self._apply(*entry)
        return place

    def compact(self, index: int, snapshot: object) -> None:
        """Replace the entries up to `index` with a snapshot. Later entries stay in the log."""
        if self._rejects_snapshots:
            notify_test(self.node, "filled", True)
            self._no_room = Unavailable("the disk is full")
            raise self._no_room
        if not isinstance(snapshot, str):
            self._warn(f"the snapshot has type {type(snapshot).__name__}; expected a string")
        notify_test(self.node, "compacted", index, snapshot)
        if self._snapshot_index < index <= self._applied:
            self._snapshot_index = index
            self._sizes = {
                position: size for position, size in self._sizes.items() if position > index
            }

    def _warn(self, problem: str) -> None:
        warn_student(self.node, f"{problem}. A real Raft rejects it, and the test's may alter it")

    # ---- for the test ----------------------------------------------------------------------------

    async def order(self, *steps: list[Any]) -> None:
        """Execute the test's orders without yielding: `[name, *args]` calls the method `_name(*args)`."""
        for name, *arguments in steps:
            getattr(self, f"_{name}")(*arguments)

    def _lead(self, term: int, last: int) -> None:
        """Become the leader, with a log that ends at the index `last`."""
        self.term, self.leads, self._last = term, True, last
        self._sizes = {position: size for position, size in self._sizes.items() if position <= last}
        notify_test(self.node, "leading", term)

    def _find(self, index: int, term: int, command: Any) -> None:
        """Hold an entry of an earlier term, which commits only with a later entry (§5.4.2)."""
        self._found.append((index, term, command))

    def _follow(self, term: int) -> None:
        """Become a follower. The term may be the current one, as after a failed quorum check."""
        notify_test(
            self.node, "resigned" if self.leads and term == self.term else "following", term
        )
        self.term, self.leads = term, False

    def _apply(self, index: int, term: int, command: Any) -> None:
        notify_test(self.node, "committed", index, term, command)
        self._applied, self._last = index, max(self._last, index)
        self._sizes[index] = len(encode_json(command)) + ENTRY_OVERHEAD
        self._deliver_entry(index, term, command)

    def _restore(self, index: int, snapshot: str) -> None:
        notify_test(self.node, "installed", index)
        self._applied = self._last = self._snapshot_index = index
        self._sizes = {}
        self._deliver_snapshot(index, snapshot)

    def _fill(self, snapshots: bool, commands: bool = False) -> None:
        """Set whether the disk is too full for snapshots, and whether it is too full for commands."""
        self._rejects_snapshots, self._rejects_commands = snapshots, commands
        if commands or not snapshots:  # otherwise `compact` reports it
            notify_test(self.node, "filled", commands)

    # ---- for subclasses with another kind of state machine ---------------------------------------

    def _deliver_entry(self, index: int, term: int, command: Any) -> None:
        try:
            self._machine.apply(Place(index, term), command)
        except Unavailable as error:
            # a state machine need not catch it (rule 7 of lab `raft`)
            if error is not self._no_room:
                raise

    def _deliver_snapshot(self, index: int, snapshot: str) -> None:
        self._machine.restore(index, snapshot)
