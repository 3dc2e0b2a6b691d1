"""The lanes of a diagram: one vertical line for each client and node, with a readable name."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

import msgspec

from autograder.base.sanitize import line
from autograder.report.diagram_input import Scene, node_names

_MAX_LANES = 12  # any further clients and nodes share one lane
SHARED_LANE = "others"
_MAX_NAME = 24  # characters
_CAMEL_CASE_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z0-9]+")


class Lane(msgspec.Struct, frozen=True):
    """A client or node, with its ID in the run (`n1`) and a descriptive name (`KV server`)."""

    id: str
    name: str
    kind: str  # `client` or `node`


def assign_lanes(scene: Scene, used: Iterable[str]) -> dict[str, Lane]:
    """Return the lanes by ID, from left to right: clients, their processes, then the other nodes.

    `used` holds the IDs that appear in events, most important first.
    """
    ids = list(dict.fromkeys(used))
    with_lane = set(ids[:_MAX_LANES] if len(ids) > _MAX_LANES + 1 else ids)
    names = _program_names(scene) | dict(scene.names)
    clients = sorted(
        {operation.client for operation in scene.operations} & with_lane, key=natural_key
    )
    processes = {operation.node for operation in scene.operations}
    nodes = [node for node in node_names(scene.events) if node in with_lane.difference(clients)]
    # Processes of clients first.
    nodes.sort(key=lambda node: node not in processes or node in names)
    others = sorted(with_lane.difference(clients, nodes), key=natural_key)
    lanes = {id: _make_lane(id, names.get(id, "client"), "client") for id in clients}
    lanes |= {id: _make_lane(id, names.get(id, "process" if id in processes else ""), "node")
              for id in (*nodes, *others)}  # fmt: skip
    if len(with_lane) < len(ids):
        lanes[SHARED_LANE] = Lane("", SHARED_LANE, "node")
    return lanes


def _make_lane(id: str, name: str, kind: str) -> Lane:
    """Build a lane, omitting the ID if it equals the name."""
    safe_name, safe_id = line(name, _MAX_NAME), line(id, _MAX_NAME)
    return Lane("" if safe_id.lower() == safe_name.lower() else safe_id, safe_name, kind)


def _program_names(scene: Scene) -> dict[str, str]:
    """Name each node after its class: `KVServer` becomes `KV server`."""
    started = ((event.node, event.program) for event in scene.events)
    return {
        node: _split_class_name(program.rpartition(":")[2]) for node, program in started if program
    }


def readable_names(names: Mapping[str, str]) -> dict[str, str]:
    """Turn the class names that label clients and nodes into words: `KVServer` becomes `KV server`."""
    return {id: _split_class_name(name) for id, name in names.items()}


def _split_class_name(name: str) -> str:
    """Split a class name into lowercase words, keeping acronyms. Return other strings unchanged."""
    if not name.isidentifier():
        return name
    parts = _CAMEL_CASE_WORD.findall(name[: 2 * _MAX_NAME]) or [name]
    return " ".join(part if len(part) > 1 and part.isupper() else part.lower() for part in parts)


def natural_key(name: str) -> tuple[int, str]:
    """Return a sort key that puts `c2` before `c10`."""
    return len(name), name
