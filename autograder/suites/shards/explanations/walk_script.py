"""The script of a server walk, cut down to the lines that are likely to explain its failure.

The minimizer can skip only whole actions, each of which sends many requests.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from autograder.suites.shards.harness.scripted import Get, Put, ShardOperation, Step
from autograder.suites.support.operations.requests import OK, Outcome

OVERLAPS = ", and is committed with the next request"
_MOVE = re.compile(
    r"(?m)^Freeze(\(shard=(\d+), config=(\d+)\)) reaches (\w)\nInstall\1 reaches (\w)\nDelete\1 reaches \w$"
)
_MOVE_IN_WORDS = r"shard \2 moves from \4 to \5 in configuration \3"


class Logged(NamedTuple):
    """A request at a position in the script, and whether its group had the shard."""

    position: int
    operation: ShardOperation
    shard: int
    group: str
    is_owner: bool


def shorten(script: list[str], logged: list[Logged], replies: Mapping[Put, Outcome]) -> list[str]:
    """Keep the moves of the last request's shard, and the latest puts, duplicates and faults."""
    failed = logged[-1]
    related = [each for each in logged[:-1] if each.shard == failed.shard]
    effective = [each for each in related if each.is_owner or isinstance(each.operation, Step)]
    firsts = sorted({each.operation: each for each in reversed(effective)}.values())
    steps = [each for each in firsts if isinstance(each.operation, Step)]
    writes = [e for e in firsts if isinstance(e.operation, Put) and replies.get(e.operation) == OK]
    same = [each for each in effective if each.operation == failed.operation]
    changed = max((each.position for each in steps if each.group == failed.group), default=0)
    recent = [each for each in related if each.position > changed and each.group == failed.group]
    late = {each.operation: each for each in recent if isinstance(each.operation, Step)}
    shown = *steps, *writes[-1:], *same[:1], *same[-1:], *late.values(), *logged[-2:]
    intact = min(changed, same[-1].position if same else 0)  # earlier faults seem to be harmless
    faults = {*range(intact, len(script))} - {each.position for each in logged}
    kept = faults | {e.position for e in shown if e is failed or not isinstance(e.operation, Get)}
    if (omitted := len(script) - len(kept)) < 2:
        return script
    lines = (script[n] if n + 1 in kept else script[n].removesuffix(OVERLAPS) for n in sorted(kept))
    note = f"(not listed: {omitted} requests and faults that seem unrelated)"
    return [note, *_MOVE.sub(_MOVE_IN_WORDS, "\n".join(lines)).split("\n")]
