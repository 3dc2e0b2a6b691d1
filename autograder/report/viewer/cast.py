"""The nodes and clients that appear on a test's stage.

An actor is a process, because messages, faults and the student's state all belong to processes. A
process with a single client has that client's name.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from autograder.base.sanitize import line
from autograder.cluster.trace import Reason
from autograder.report.diagram_input import Scene
from autograder.report.events.lanes import natural_key, readable_names

OTHERS = "others"  # the address of the clients for which there is no room
_MAX_CLIENTS, _MAX_NODES = 4, 26
_MAX_NAME = 24  # characters
_LONG_NAME = re.compile(r"^([a-z]{5})[a-z]{3,}(\d*)$")


class Member(NamedTuple):
    """An actor's constant properties.

    Attributes:
        address: Its name in messages.
        id: Its name on the stage.
        title: Its kind, such as "KV server".
        clients: The clients that it runs.
        is_client: Whether it is drawn as a client.
        is_scripted: Whether it runs in the test, and so has none of the student's code.
    """

    address: str
    id: str
    title: str
    clients: tuple[str, ...]
    is_client: bool
    is_scripted: bool


class Cast:
    """The actors of a run.

    Attributes:
        members: The actors by address. Among the nodes, those that run a program come first.
        programs: The file and class of each process that the test has started.
        pairs: The pairs of actors that exchange a message or are peers, each in sorted order.
    """

    def __init__(self, scene: Scene) -> None:
        self.programs: dict[str, str] = {}
        routes: dict[tuple[str, str], None] = {}
        peers: set[tuple[str, str]] = set()
        self._servers: set[str] = set()  # a scripted actor that only sends requests is a client
        for event in scene.events:
            if event.message is not None:
                routes[event.message.src, event.message.dest] = None
                if event.message.in_reply_to is None:
                    self._servers.add(event.message.dest)
            elif event.kind == "start":
                self.programs[event.node] = event.program
                peers.update((event.node, peer) for peer in event.peers)
        self._servers.update(peer for _, peer in peers)
        addresses = {*self.programs, *(each for route in routes for each in route)}
        addresses |= {peer for _, peer in peers if peer in scene.names}  # a silent scripted peer
        routes |= {pair: None for pair in peers if pair[1] in addresses}
        self._hosts = {
            each.client: each.node if each.node and each.client not in addresses else each.client
            for each in scene.operations
        }
        clients = defaultdict(list)
        for client, address in self._hosts.items():
            clients[address].append(client)
        ordered = sorted(
            addresses | clients.keys(), key=lambda e: (e not in self.programs, natural_key(e))
        )
        everyone = [self._member(scene, each, clients.get(each, ())) for each in ordered]
        self._names = {each.address: each.id for each in everyone}
        everyone = _abbreviated(everyone)
        self.members = {each.address: each for each in _fitting(everyone, scene)}
        ends = ((self.actor_at(src), self.actor_at(dest)) for src, dest in routes)
        self.pairs = {(min(pair), max(pair)) for pair in ends if pair[0] != pair[1]}

    @property
    def hub(self) -> str:
        """The node to which all links lead, such as a coordinator, or ""."""
        common = (
            set.intersection(*map(set, self.pairs)) - {OTHERS} if len(self.pairs) > 1 else set()
        )
        return next((each for each in common if not self.members[each].is_client), "")

    def actor_at(self, address: str) -> str:
        """Return the address of the actor that stands for a process."""
        return address if address in self.members else OTHERS

    def actor_of(self, client: str) -> str:
        """Return the address of the actor that stands for a client."""
        return self.actor_at(self._hosts.get(client, client))

    def name_of(self, address: str) -> str:
        """Return the name of a process in sentences."""
        return self._names.get(address, address)

    def _member(self, scene: Scene, address: str, clients: Iterable[str]) -> Member:
        program, own = self.programs.get(address), tuple(sorted(clients, key=natural_key))
        is_client = not program and (bool(own) or program == "" or address not in self._servers)
        id = own[0] if is_client and len(own) == 1 else address
        name = readable_names({address: (program or "").rpartition(":")[2]})[address]
        title = (
            scene.names.get(id, "").removeprefix("scripted ")
            or name
            or ("client" if is_client else "")
        )
        return Member(
            address, line(id, _MAX_NAME), line(title, _MAX_NAME), own, is_client, program is None
        )


def _abbreviated(members: list[Member]) -> list[Member]:
    """Shorten the names that do not fit on a disc, as in `coord2`, unless that makes two equal."""
    ids = [_LONG_NAME.sub(r"\1\2", each.id) for each in members]
    if len({*ids}) < len(ids):
        return members
    return [each._replace(id=id) for each, id in zip(members, ids, strict=True)]


def _fitting(everyone: list[Member], scene: Scene) -> list[Member]:
    """Merge the actors for which there is no room into one.

    Those that the failure names stay, and then those that are active closest to its moment.
    """
    if len(everyone) <= _MAX_CLIENTS:
        return everyone
    named, moment = {scene.at_fault, *scene.involved}, scene.moment
    nearest = sorted(scene.events, key=lambda event: -abs(event.now - moment))
    distances = {e.node: abs(e.now - moment) for e in nearest if e.reason is not Reason.TEST_OVER}
    ranked = sorted(
        everyone,
        key=lambda e: (
            named.isdisjoint((e.address, *e.clients)),
            distances.get(e.address, math.inf),
        ),
    )
    clients = [each for each in ranked if each.is_client]
    hidden = [each for each in ranked if not each.is_client][_MAX_NODES:]
    if len(clients) + bool(hidden) > _MAX_CLIENTS:
        hidden += clients[_MAX_CLIENTS - 1 :]
    if not hidden:
        return everyone
    own = tuple(client for each in hidden for client in each.clients)
    is_scripted = all(each.is_scripted for each in hidden)
    others = Member(OTHERS, OTHERS, f"{len(hidden)} more", own, True, is_scripted)
    gone = {each.address for each in hidden}
    return [*(each for each in everyone if each.address not in gone), others]
