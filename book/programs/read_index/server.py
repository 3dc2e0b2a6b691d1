"""A server that serves gets without the log, after a majority has confirmed its leadership."""

import asyncio
import sys
from dataclasses import dataclass
from typing import Any

from kv.messages import Get, GetOk
from labs.node import Message, Node, Request, RPCError, handler
from replicated.rsm import Rsm
from replicated.server import KVServer, Store

TIMEOUT = 0.2  # seconds that the leader waits for a peer's reply


@dataclass(frozen=True)
class Term(Message):
    """The latest term that a server has seen."""

    number: int


@dataclass(frozen=True)
class WhichTerm(Request[Term]):
    """A request for a peer's term, which the leader sends before it serves a get."""


class QuickServer(KVServer):
    """A `KVServer` with the read index optimization."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        sys.audit("book.reference")  # for book.browser.needs: `get` assumes its command format
        self._store = Store()
        self._applied_term = 0  # the latest term in which this leader applied a get of its own

        def make(node: Node, machine: Any) -> Any:
            self._raft = raft(node, machine)
            return self._raft

        self._rsm = Rsm(self, self._store, make, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        command = ["get", request.key]
        if await self._can_read_locally():
            return GetOk(*self._store.do(command))
        term = self._raft.term
        entry = await self._rsm.submit(command)
        self._applied_term = term
        return GetOk(*entry)

    async def _can_read_locally(self) -> bool:
        """Return whether the local store has every write that completed before this call."""
        term = self._raft.term
        if not self._raft.leads or self._applied_term != term:
            return False  # entries from earlier terms may not be applied here yet
        replies = [self._confirms(peer, term) for peer in self.peers if peer != self.id]
        confirmations = 1
        for reply in asyncio.as_completed(replies):
            confirmations += await reply
            if 2 * confirmations > len(self.peers):
                return True
        return False

    async def _confirms(self, peer: str, term: int) -> bool:
        """Return whether a peer has seen no later term, and so has not voted in one."""
        try:
            return (await self.call(peer, WhichTerm(), TIMEOUT)).number <= term
        except RPCError:
            return False

    @handler
    async def which_term(self, request: WhichTerm) -> Term:
        return Term(self._raft.term)
