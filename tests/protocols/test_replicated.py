"""The chapter's read index, on a server that believes that it leads term 2 of a group of five.

Raft is modeled by its guarantees. The local store may be stale if a majority has seen a later term,
or if the server has applied no entry of its own term.
"""

import asyncio
import runpy
import sys
from itertools import product
from types import SimpleNamespace

import pytest

from book.figures.runs import PROGRAMS
from labs.node import CallTimeout

PEERS = ["n1", "n2", "n3", "n4", "n5"]
EDITS = {
    "majority": ("2 * confirmations > len(self.peers)", "confirmations > 1"),
    "own term": (" or self._applied_term != term", ""),
    "peer's term": (".number <= term", ".number > 0"),
}


@pytest.mark.parametrize("dropped", [None, *EDITS])
def test_a_store_that_may_be_stale_is_not_read(dropped, tmp_path, monkeypatch):
    lab = SimpleNamespace(**dict.fromkeys(["Get", "GetOk", "Rsm", "KVServer", "Store"], object))
    for module in ("kv.messages", "replicated.rsm", "replicated.server"):
        monkeypatch.setitem(sys.modules, module, lab)
    source = (PROGRAMS / "read_index/server.py").read_text(encoding="utf-8")
    file = tmp_path / "server.py"
    file.write_text(source.replace(*EDITS[dropped]) if dropped else source, encoding="utf-8")
    server_class = runpy.run_path(str(file))["QuickServer"]

    async def reads_locally(applied_term, terms, losses):
        async def call(peer, request, timeout):
            if losses[PEERS.index(peer)]:
                raise CallTimeout("lost")
            return SimpleNamespace(number=terms[PEERS.index(peer)])

        server = object.__new__(server_class)
        server.id, server.peers, server.call = PEERS[-1], PEERS, call
        server._raft, server._applied_term = SimpleNamespace(term=2, leads=True), applied_term
        return await server._can_read_locally()

    async def search():
        cases = product([1, 2], product([2, 3], repeat=4), product([False, True], repeat=4))
        return {
            "stale" if applied_term < 2 or terms.count(3) >= 3 else "fresh"
            for applied_term, terms, losses in cases
            if await reads_locally(applied_term, terms, losses)
        }

    assert asyncio.run(search()) == ({"fresh", "stale"} if dropped else {"fresh"})
