"""Loading of the replicated store's server, Raft and clerk from a solution directory."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from autograder.base.catalog import GIVEN
from autograder.services.kv.solution import LoadError
from labs.node import Node
from labs.node.hosts import load
from labs.node.hosts.standalone_base import explain

SERVER = "replicated/server.py:KVServer"
_RAFT = "raft/raft.py:Raft"
CLERK = "replicated/clerk.py:Clerk"


class Solution:
    """The replicated store in a solution directory.

    The constructor and the methods raise `LoadError` if a file is missing or cannot be imported.
    """

    def __init__(self, root: Path) -> None:
        if not (root / "replicated").is_dir():
            raise LoadError(f"{root} has no replicated/ subdirectory; check --root")
        load.prepare(str(path.absolute()) for path in dict.fromkeys((root, GIVEN)))
        self._root = root

    def server(self) -> type[Node]:
        """Return the server class."""
        cls: type[Node] = self.load(SERVER, load.load_node)
        return cls

    def raft(self) -> Callable[[Node, Any], Any]:
        """Return the Raft class, which takes a node and a state machine."""
        cls: Callable[[Node, Any], Any] = self.load(_RAFT)
        return cls

    def clerk(self) -> Callable[[Node, list[str]], Any]:
        """Return the clerk class, which takes a node and the names of the servers."""
        cls: Callable[[Node, list[str]], Any] = self.load(CLERK)
        return cls

    def load(self, program: str, how: Callable[[str], Any] = load.load) -> Any:
        """Load the object `program`, written as `FILE.py:name`, with the loader `how`."""
        try:
            return how(program)
        except Exception as error:
            raise LoadError(f"cannot load the store in {self._root}: {explain(error)}") from None
