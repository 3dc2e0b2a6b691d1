"""Loading of the clerk, the server and the storage backends from a solution directory."""

from __future__ import annotations

from collections.abc import Callable
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from autograder.base.catalog import GIVEN, SUITES
from autograder.base.project import install_command
from autograder.services.kv.messages import load_methods
from labs.node import Disk, Node
from labs.node.hosts import load
from labs.node.hosts.standalone_base import explain
from labs.node.node import create
from labs.node.rpc import Host

BACKENDS = {
    "memory": "storage/memory.py:MemoryStorage",
    "file": "storage/file.py:FileStorage",
    "lmdb": "storage/database.py:DatabaseStorage",
}
Clerk = Callable[[Node, str], Any]
_BASIC_CLERK = f"{SUITES}/support/apps/store_clerk.py:StoreClerk"

_STORAGE_METHODS = ("get", "put", "items", "close")  # the `Storage` protocol


class LoadError(Exception):
    """A solution directory or backend cannot be loaded. The message is one line for the user."""


class Store:
    """A factory for a key/value server's node, which also opens and closes its storage backend, if any."""

    def __init__(self, cls: type[Node], backend: type[Any] | None = None, blocks: bool = False):
        self.cls = cls
        self.blocks = blocks  # whether a handler may block its thread
        self._backend = backend
        self._storage: Any = None

    def make(self, host: Host) -> Node:
        """Create the node. Exceptions from the node or its backend propagate."""
        return create(self.cls, host, {} if self._backend is None else {"storage": self._open})

    def _open(self, disk: Disk) -> Any:
        assert self._backend is not None
        self._storage = self._backend(disk)
        return self._storage

    def close(self) -> None:
        """Close the backend, if it was opened."""
        if self._storage is not None:
            self._storage.close()


class Solution:
    """The key/value store in a solution directory.

    The constructor and the methods raise `LoadError` if a file is missing or cannot be imported.
    """

    def __init__(self, folder: Path) -> None:
        if not (folder / "kv").is_dir():
            raise LoadError(f"{folder} has no kv/ subdirectory; check --root")
        load.prepare(str(path.absolute()) for path in dict.fromkeys((folder, GIVEN)))
        self._folder = folder
        self.methods = self._load(load_methods)

    def clerk_class(self) -> Clerk:
        """Return the solution's clerk class, which takes a node and a server's name."""
        cls: Clerk = self._load(lambda: load.load("kv/clerk.py:Clerk"))
        return cls

    def basic_clerk_class(self) -> Clerk:
        """Return a provided clerk class that never retries, for users who have not written one."""
        cls: Clerk = self._load(lambda: load.load(_BASIC_CLERK))
        return cls

    def store(self, storage: str | None) -> Store:
        """Return the server for a value of `--storage`, or `kv/server.py` for None."""
        if storage is None:
            return Store(self._load(lambda: load.load_node("kv/server.py:KVServer")))
        backend = self.backend(storage)
        cls = self._load(lambda: load.load_node("storage/server.py:StorageServer"))
        return Store(cls, backend, blocks=storage != "memory")

    def backend(self, storage: str) -> type[Any]:
        """Return the backend class for a value of `--storage`."""
        program = find_backend(storage)
        if program == BACKENDS["lmdb"] and find_spec("lmdb") is None:
            raise LoadError(f"the lmdb backend needs an extra package: {install_command('lmdb')}")
        cls: type[Any] = self._load(lambda: load.load(program))
        _check_backend(storage, cls)
        return cls

    def _load(self, loader: Callable[[], Any]) -> Any:
        try:
            return loader()
        except Exception as error:
            raise LoadError(f"cannot load the store in {self._folder}: {explain(error)}") from None


def find_backend(storage: str) -> str:
    """Resolve a value of `--storage` to the form `FILE.py:Class`."""
    if storage in BACKENDS:
        return BACKENDS[storage]
    path, name = load.split_program(storage)
    if not name or not path.endswith(".py"):
        names = ", ".join(BACKENDS)
        raise LoadError(f"unknown storage backend {storage!r}; expected {names} or FILE.py:Class")
    if not Path(path).is_file():
        raise LoadError(f"the file {path} does not exist")
    return f"{Path(path).absolute()}:{name}"


def _check_backend(name: str, backend: object) -> None:
    if not isinstance(backend, type):
        raise LoadError(f"{name} is not a class, so it cannot be a storage backend")
    missing = [
        method for method in _STORAGE_METHODS if not callable(getattr(backend, method, None))
    ]
    if missing:
        raise LoadError(f"{name} is not a storage backend: it has no method {', '.join(missing)}")
