"""The size limits for keys, values and all data, and the extra timeout for large requests."""

from __future__ import annotations

from labs.node import MalformedRequest

MAX_STRING = 1 << 20  # UTF-8 bytes in a key or a value, as in the kv lab
SECONDS_PER_MIB = 2.0
MAX_DATA = 64 << 20  # bytes in a snapshot or a log, each of which must fit in a message of 96 MiB
FULL = "the store is full"  # the start of a refusal


def with_reserve(limit: int) -> int:
    """Return the higher limit for shards that move and for their deduplication tables."""
    return limit + limit // 4


def check_sizes(request: object) -> None:
    """Raise `MalformedRequest` if the request's key or value is above the limit."""
    for field, size in _sizes(request).items():
        if size > MAX_STRING:
            raise MalformedRequest(
                f"the {field} has {size:,} bytes, but the limit is 1 MiB ({MAX_STRING:,} bytes)"
            )


def extra_time(request: object) -> float:
    """Return the seconds to add to a request's timeout, in proportion to its key and value sizes.

    Otherwise the client would retry too early, and each retry would be added to the Raft log again.
    """
    return SECONDS_PER_MIB * sum(_sizes(request).values()) / MAX_STRING


def _sizes(request: object) -> dict[str, int]:
    fields = {field: getattr(request, field, None) for field in ("key", "value")}
    return {
        field: len(string.encode(errors="replace"))
        for field, string in fields.items()
        if isinstance(string, str)
    }
