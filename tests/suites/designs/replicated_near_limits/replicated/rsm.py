"""An Rsm whose timers are all near the handout's limits. It gives up on an entry after one second."""

import asyncio

from labs.node import RPCError, Unavailable
from replicated.state import Deposed

POLL = 0.95  # rules 3 and 4 allow 1 s
GIVE_UP = 1.0  # the least that rule 1 allows
DISK_RETRY = 4.0  # rule 6 allows 5 s, which includes the wait for the next command


class Rsm:
    def __init__(self, node, machine, raft, max_log=0):
        self.node, self.machine, self.max_log = node, machine, max_log
        self.waiting, self.retry_at = {}, None
        self.raft = raft(node, self)

    async def submit(self, command):
        id = self.node.random.getrandbits(48)
        future = self.waiting[id] = asyncio.Future()
        try:
            place = self.raft.submit([id, command])
            if place is None:
                await asyncio.sleep(POLL)
                raise Unavailable("not the leader")
            await asyncio.wait([future], timeout=POLL)
            if self.raft.leads and self.raft.term == place.term:
                await asyncio.wait([future], timeout=GIVE_UP - POLL)
        finally:
            del self.waiting[id]
        if not future.done():
            raise Deposed("the outcome is unknown")
        if isinstance(future.result(), RPCError):
            raise future.result()
        return future.result()

    def apply(self, place, command):
        id, operation = command
        try:
            outcome = self.machine.do(operation)
        except RPCError as error:
            outcome = error
        if id in self.waiting:
            self.waiting[id].set_result(outcome)
        now = asyncio.get_running_loop().time()
        if 0 < self.max_log < self.raft.log_size and now >= (self.retry_at or now):
            try:
                self.raft.compact(place.index, self.machine.snapshot())
            except Unavailable:
                self.retry_at = now + DISK_RETRY

    def restore(self, index, snapshot):
        self.machine.restore(snapshot)
