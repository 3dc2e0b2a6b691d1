"""Aliases that keep released cells and `_config.yml` files working after a module or a program moves.

A cell names a directory of `book/programs` in an import, in the `root` of a run, or in a program
such as `"oven/oven.py:Cook"`. `first` and `words` cannot be renamed, because released cells
pass their paths to other processes, where no alias applies.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from labs._compat import Aliases

PROGRAMS = Path(__file__).resolve().parent / "programs"
DIRECTORIES = {
    "accounts": "atomic_commit",
    "basket": "conflicts",
    "board": "kv_services",
    "boaster": "cheating",
    "branch": "gossip_bugs",
    "chat": "event_order",
    "counter": "retries",
    "crown": "raft_group",
    "elected": "figure_8",
    "gate": "broken_locks",
    "journal": "deduplication",
    "judged": "clock_readings",
    "light": "idempotence",
    "notes": "durability",
    "oven": "virtual_time",
    "owned": "modified_lab",
    "permit": "fencing",
    "quick": "read_index",
    "replica": "stale_reads",
    "rumour": "broadcast",
    "seats": "asyncio_bugs",
    "service": "grpc_service",
    "shelf": "lost_update",
    "tally": "crdt_counters",
    "ticket": "race_condition",
    "till": "state_machine",
    "ward": "isolation",
}
# The modules that moved from `book` to `book.tooling`.
TOOLING = """
    address cache_key cli_reference edition import_graph prerequisites previews puzzle_list
    redirects search service sphinx styles
"""
NAMES = {
    "sphinx": """
        reading_paths=book.tooling.contents:reading_paths is_optional=book.tooling.contents:is_extra
        REFERENCE_PARTS=book.tooling.contents:REFERENCE_PARTS
        limit_navigation=book.tooling.navigation:set_buttons
        label_sidebar_toggles=book.tooling.navigation:replace_sidebar
    """
}

_PROGRAM = re.compile(r"(.*\.py)(:\w+)")


def current_path(path: Path) -> Path:
    """Return a path with the current name of its directory in `PROGRAMS`.

    A path that exists is returned unchanged, because a reader may have added that file.
    """
    resolved = Path(path).resolve()
    if PROGRAMS not in resolved.parents:
        return path
    directory, *rest = resolved.relative_to(PROGRAMS).parts
    # After an upgrade, the old directory may remain with only a `__pycache__` in it.
    if directory not in DIRECTORIES or resolved.is_file() or any(resolved.rglob("*.py")):
        return path
    return PROGRAMS.joinpath(DIRECTORIES[directory], *rest)


def accept_released_programs(scenario: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """Wrap a scenario so that its cluster also starts programs by their released paths."""

    @functools.wraps(scenario)
    def wrapper(cluster: Any) -> Any:
        cluster.start = _with_current_programs(cluster.start, cluster.root)
        cluster.clients = _with_current_programs(cluster.clients, cluster.root)
        return scenario(cluster)

    return wrapper


def _with_current_programs(method: Callable[..., Any], root: Path) -> Callable[..., Any]:
    def current(value: Any) -> Any:
        if isinstance(value, dict):  # options may name programs too, as in {"$class": ...}
            return {key: current(each) for key, each in value.items()}
        if not isinstance(value, str) or not (program := _PROGRAM.fullmatch(value)):
            return value
        file, name = program.groups()
        if DIRECTORIES.keys().isdisjoint((root / file).parts):
            return value
        path = current_path(root / file)
        if path == root / file:
            return value
        return (path.relative_to(root).as_posix() if root == PROGRAMS else str(path)) + name

    return lambda *args, **options: method(*map(current, args), **current(options))


def _modules() -> dict[str, str]:
    return {name: f"tooling.{name}" for name in TOOLING.split()} | {
        f"programs.{old}{module}": f"programs.{new}{module}"
        for old, new in DIRECTORIES.items()
        for module in ("", *(f".{file.stem}" for file in (PROGRAMS / new).glob("*.py")))
    }


ALIASES = Aliases("book", _modules(), NAMES, {}, {})
