"""The grid of groups by shard, below a row for the stored configuration, and the narration of both."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from string import ascii_uppercase

from autograder.base.sanitize import line
from autograder.base.wording import counted, format_value, join_names
from autograder.report.viewer.picture import Chip, Row, color
from autograder.suites.shards.harness.configs import SHARDS, Config
from autograder.suites.shards.pictures.holdings import Copy, Phase

_TABLE = "shard"
_MAX_KEY = 6  # characters
_VERBS = {Phase.FROZEN: "freezes", Phase.SERVED: "installs", Phase.ABSENT: "deletes"}


def color_of(group: str) -> str:
    """Return the look of a group, or "" unless its name is a capital letter."""
    return color(ascii_uppercase.index(group) + 1) if group in {*ascii_uppercase} else ""


def moves_in(config: Config | None) -> dict[int, tuple[str, str]]:
    """Return the old and the new owner of each shard that a configuration has in transit."""
    if config is None or config.before is None:
        return {}
    owners = zip(config.before.owners, config.owners, strict=False)
    return {shard: (old, new) for shard, (old, new) in enumerate(owners) if old != new}


def config_row(config: Config | None) -> Row:
    """Return the row that shows the owner of each shard in the stored configuration."""
    chips, moves = [], moves_in(config)
    for shard, owner in enumerate(config.owners[:SHARDS] if config else ()):
        text, look, title = _name(owner), color_of(owner), f"belongs to {_name(owner)}"
        if shard in moves:
            old = _name(moves[shard][0])
            text, look, title = f"{old}→{text}", f"{look} open", f"moves from {old} to {text}"
        chips.append(Chip(text, look, column=shard, title=f"shard {shard} {title}"))
    return Row(_TABLE, "config", chips)


def group_row(group: str, copies: Sequence[Copy]) -> Row:
    """Return the row that shows a group's shards and their keys."""
    chips = [
        _chip(group, shard, copy)
        for shard, copy in enumerate(copies)
        if copy.phase is not Phase.ABSENT or copy.is_doubtful
    ]
    return Row(_TABLE, group, chips)


def _chip(group: str, shard: int, copy: Copy) -> Chip:
    if copy.is_doubtful:
        title = f"shard {shard}: the replies of {group} contradict each other"
        return Chip("", "unconfirmed", column=shard, title=title)
    marks = {key: "" if is_confirmed else "?" for key, is_confirmed in copy.keys.items()}
    words = [line(format_value(key), _MAX_KEY) + mark for key, mark in marks.items()]
    words = words if len(words) < 3 else [words[-1], f"+{len(words) - 1}"]
    keys = join_names([format_value(key) + mark for key, mark in marks.items()]) or "no keys"
    look, state = "done", "served"
    if copy.phase is Phase.FROZEN:
        look, state, words = "open", "frozen", ["❄", *words]
    title = f"shard {shard} is {state}, with {keys}"
    return Chip(" ".join(words) or " ", f"{color_of(group)} {look}", column=shard, title=title)


def narrate_config(config: Config) -> str:
    """Describe a configuration that has just been stored."""
    subject = f"Configuration {config.number}"
    if config.before is None:
        return f"{subject} is stored as complete"
    if not (moves := moves_in(config)):
        return f"{subject} moves no shard"
    old, new = (
        join_names(sorted({*map(_name, each)})) for each in zip(*moves.values(), strict=True)
    )
    return f"{subject} moves {counted(len(moves), 'shard')} from {old} to {new}"


def narrate_group(group: str, before: Sequence[Phase], after: Sequence[Phase]) -> Iterator[str]:
    """Describe the changes of a group's shards, as in "A freezes shards 6-11"."""
    for phase, verb in _VERBS.items():
        if shards := [n for n in range(SHARDS) if before[n] is not phase and after[n] is phase]:
            yield f"{group} {verb} {'shard' if len(shards) == 1 else 'shards'} {_ranges(shards)}"


def _ranges(numbers: Sequence[int]) -> str:
    runs = [[n for _, n in run] for _, run in groupby(enumerate(numbers), lambda p: p[1] - p[0])]
    return join_names([f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs])


def _name(owner: str) -> str:
    return line(owner, _MAX_KEY) or "none"
