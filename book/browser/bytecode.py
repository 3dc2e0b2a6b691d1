"""A cache of compiled modules, which `bytecode.js` keeps between visits.

The course's code is published as source, because the Python that builds the book cannot compile for the
browser's. An entry is used only for the same path, source and bytecode version, so it is never stale.
Nodes load the reader's files with `SourceOnlyLoader`, which does not use this cache.
"""

from __future__ import annotations

import marshal
from importlib.machinery import SourceFileLoader
from importlib.util import source_hash
from types import CodeType


class BytecodeCache:
    """The latest code of each imported file. `saved` is a result of `take_update`, or is ignored."""

    def __init__(self, saved: bytes) -> None:
        self._entries: dict[str, tuple[bytes, bytes]] = {}  # the source's hash and code, by path
        self._has_changed = False
        checksum, data = saved[:8], saved[8:]
        if checksum == source_hash(data):  # this hash also depends on the bytecode version
            self._entries = marshal.loads(data)

    def install(self) -> None:
        """Use the cache for all later imports of source files."""
        SourceFileLoader.source_to_code = self.compile  # type: ignore[method-assign, assignment]

    def compile(self, source: bytes, path: str) -> CodeType:
        """Return the code of a module."""
        digest = source_hash(source)
        cached_digest, cached = self._entries.get(path, (b"", b""))
        if digest == cached_digest:
            code: CodeType = marshal.loads(cached)
            return code
        code = compile(source, path, "exec", dont_inherit=True)
        self._entries[path], self._has_changed = (digest, marshal.dumps(code)), True
        return code

    def take_update(self) -> bytes | None:
        """Serialize the cache, or return None if it has not changed since the last call."""
        if not self._has_changed:
            return None
        self._has_changed = False
        data = marshal.dumps(self._entries)
        return source_hash(data) + data
