"""A human-readable storage backend: one JSON file, which every put replaces atomically."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from labs.node import Disk, KeyDoesNotExist, Unavailable
from storage.storage import Entry, StorageDamaged, StorageFailed, require_version

FILE = "store.json"
# the names of your other files
# Your code here.


class FileStorage:
    """A `Storage` that keeps its entries in `store.json`, a JSON object with one member per key.

        "key": {
          "value": "the value",
          "version": 1
        }

    The file is UTF-8. It must contain the complete store at every moment, but need not exist
    before the first put. You may choose which other files to use.
    """

    def __init__(self, disk: Disk) -> None:
        """Load the stored entries.

        Raises:
            StorageDamaged: The file is corrupted. The message names the file and describes the
                problem.
        """
        raise NotImplementedError("FileStorage.__init__ is not implemented")

    def get(self, key: str) -> Entry:
        """See `Storage`."""
        raise NotImplementedError("FileStorage.get is not implemented")

    def put(self, key: str, value: str, version: int) -> None:
        """See `Storage`."""
        # What must hold if the power fails halfway through?
        raise NotImplementedError("FileStorage.put is not implemented")

    def items(self, prefix: str = "") -> Iterator[tuple[str, Entry]]:
        """See `Storage`."""
        raise NotImplementedError("FileStorage.items is not implemented")

    def close(self) -> None:
        """See `Storage`."""
        raise NotImplementedError("FileStorage.close is not implemented")

    # your own methods
    # Your code here.


# functions that encode and decode the entries
# Your code here.
