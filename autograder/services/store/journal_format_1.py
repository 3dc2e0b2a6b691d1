"""Sanity checks for a journal in format 1, which has no checksums, or one without an identity file.

Each solution chooses its own records. These checks recognize those of the reference solution and
ignore all others. They cannot detect a changed key or value.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from autograder.services.store.errors import DirectoryDamaged, DirectoryRejected
from autograder.services.store.identity import Identity
from autograder.services.store.journal import JOURNAL

_SHAPES = "snapshot index term", "term vote", "after entries"
_STRING = r'"(?:[^"\\]|\\.)*"'
_SNAPSHOT = re.compile(  # begins with a shard, or with a key, its value and its version
    rf'(?P<shard>\[\{{"config": \d+, "is_here")|\{{{_STRING}: \[{_STRING}, \d+\]'
)

Records = Sequence[dict[str, Any]]


def check_records(records: Records) -> None:
    """Raise `DirectoryDamaged` if an old journal has a garbled field name or a gap in its Raft log."""
    last_index = None
    for number, record in enumerate(records, 1):
        if any(_differ_by_one_character(" ".join(record), shape) for shape in _SHAPES):
            raise DirectoryDamaged(f"record {number} of {JOURNAL} has the fields {[*record]}")
        match record:
            case {"after": int(after), "entries": list(entries), **others} if not others:
                if last_index is not None and after > last_index:
                    raise DirectoryDamaged(
                        f"record {number} of {JOURNAL} follows log entry {after}, but the records "
                        f"before it end at entry {last_index}"
                    )
                last_index = after + len(entries)
            case {"term": _, "vote": _, **others} if not others:
                pass
            case _:
                last_index = None


def check_adoption(records: Records, requested: Identity, directory: Path) -> None:
    """Check that an old data directory, which has no identity file, fits the server being started.

    Raise `DirectoryRejected` if its journal comes from another group or another `--sharded` mode.
    """
    votes = [record["vote"] for record in records if record.keys() == {"term", "vote"}]
    vote = next((each for each in reversed(votes) if isinstance(each, str) and each), None)
    if vote is not None and vote not in requested.peers:
        raise DirectoryRejected(
            f"{directory} holds a vote for {vote}, which is not in --peers. Start the server with its "
            "original --peers. Nothing was changed."
        )
    if (sharded := _is_sharded(records)) not in (None, requested.sharded):
        how = "with" if sharded else "without"
        raise DirectoryRejected(
            f"{directory} holds the data of a server {how} --sharded, and must be started {how} it. "
            "Nothing was changed."
        )


def _is_sharded(records: Records) -> bool | None:
    for record in records:
        snapshot, entries = record.get("snapshot"), record.get("entries")
        if isinstance(snapshot, str) and (found := _SNAPSHOT.match(snapshot)):
            return bool(found["shard"])
        for entry in entries if isinstance(entries, list) else ():
            match entry:
                case [int(), ["install", int(), int(), str()]]:
                    return True
                case [int(), ["put", str(), str(), int(), *client]] if not client:
                    return False
    return None


def _differ_by_one_character(a: str, b: str) -> bool:
    return len(a) == len(b) and sum(x != y for x, y in zip(a, b, strict=True)) == 1
