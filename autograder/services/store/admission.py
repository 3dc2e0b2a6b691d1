"""The exchange of member lists, which keeps a server on the wrong directory out of its group.

A server with an empty directory first runs an `Applicant`, without Raft, until its peers have shown that
it is new. Every running server has a `Membership`, and its host passes Raft's messages only to and from
the peers that list its directory. Each start repeats the exchange, so a server also meets the peers that
were down before.
"""

from __future__ import annotations

import asyncio
import logging
import socket
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from autograder.services.store import members as lists
from autograder.services.store.errors import WrongDirectory
from autograder.services.store.identity import Identity, format_peers
from autograder.services.store.members import Members
from autograder.services.store.status import Status, StatusOk
from labs.node import Message, Node, NotSupported, Part, Request, RPCError, handler, messages
from labs.node.hosts.tcp import TcpHost

RETRY = 0.1  # seconds between greetings
TIMEOUT = 1.0  # seconds for a reply
PATIENCE = 5.0  # seconds that a new group waits for all of its servers

log = logging.getLogger("autograder.store")


@dataclass(frozen=True)
class GreetPeerOk(Message):
    """The reply to `GreetPeer`: the receiver's stored list, which includes the sender's if they agree."""

    members: Members


@dataclass(frozen=True)
class GreetPeer(Request[GreetPeerOk]):
    """A server's stored member list, which is empty if its directory is."""

    server: str
    members: Members


GREETINGS = messages.type_name(GreetPeer), messages.type_name(GreetPeerOk)


class Membership(Part):
    """One server's side of the exchange. It calls `on_refusal` when it sets `refusal`.

    Attributes:
        heard: The latest list of each peer that has sent one.
        admitted: The peers with which Raft may exchange messages.
        refusal: The error with which the server must stop, if any.
    """

    def __init__(
        self,
        node: Node,
        identity: Identity,
        directory: Path,
        on_refusal: Callable[[], object] = lambda: None,
    ) -> None:
        self.members = lists.read_members(directory, identity.peers)
        self.heard: dict[str, Members] = {}
        self.admitted: set[str] = set()
        self.refusal: WrongDirectory | None = None
        self._on_refusal = on_refusal
        self._identity = identity
        self._directory = directory
        self._agreeing: set[str] = set()
        for peer in node.peers:
            node.spawn(self._keep_informed(peer))

    @handler
    async def greet_peer(self, request: GreetPeer) -> GreetPeerOk:
        """See `GreetPeer`."""
        if request.server in self.node.peers:
            self._learn(request.server, request.members)
        return GreetPeerOk(self.members)

    async def _keep_informed(self, peer: str) -> None:
        while True:
            if self.heard.get(peer) != self.members:
                with suppress(RPCError):
                    self._learn(peer, await self._greet(peer))
            await asyncio.sleep(RETRY)

    async def _greet(self, peer: str) -> Members:
        try:
            reply = await self.node.call(peer, GreetPeer(self.node.id, self.members), TIMEOUT)
        except NotSupported:  # the peer runs a release without lists, and has nothing to learn
            implied = lists.implied_members(self._identity.peers)
            is_other_store = lists.disputed(implied, self.members)
            return implied if is_other_store else lists.merged(implied, self.members)
        return reply.members

    def _learn(self, peer: str, theirs: Members) -> None:
        name, is_news = self.node.id, self.heard.get(peer) != theirs
        self._agreeing.discard(peer)
        if lists.is_replaced(name, self.members, peer, theirs):
            if self.refusal is None:
                self.refusal = WrongDirectory(peer, is_empty=not self.members)
                self._on_refusal()
        elif disputed := lists.disputed(self.members, theirs):
            if is_news:
                self._log_dispute(peer, disputed[0])
        elif self.members:
            if not self._store(lists.merged(self.members, theirs)):
                return
            if name in theirs and theirs.get(peer) == self.members.get(peer):
                self._agreeing.add(peer)
        self.heard[peer] = theirs
        has_majority = 2 * (len(self._agreeing) + 1) > len(self._identity.peers)
        self.admitted = {*self._agreeing} if has_majority and self.refusal is None else set()

    def _store(self, members: Members) -> bool:
        """Make a list durable before any peer can rely on it. Return whether that succeeded."""
        if members != self.members:
            try:
                lists.write_members(self._directory, members)
            except OSError:  # the next greeting retries, and Raft's own writes report the error
                return False
            self.members = members
        return True

    def _log_dispute(self, peer: str, disputed: str) -> None:
        log.error(
            "%s: ignoring %s, which belongs to another store: we know %s with different data "
            "directories. Check --folder and the working directory of both servers",
            *(self.node.id, peer, disputed),
        )


class Applicant(Node):
    """A server with an empty directory. It exits once it is known to be new."""

    def __init__(self, identity: Identity, directory: Path) -> None:
        self._membership = Membership(self, identity, directory)

    async def main(self) -> None:
        """Wait for enough replies, or raise `WrongDirectory`."""
        loop = asyncio.get_running_loop()
        deadline, reported = loop.time() + PATIENCE, list[str]()
        while self._membership.refusal is None:
            waited = loop.time() > deadline
            if lists.is_first_start(self.peers, self._membership.heard, waited):
                return
            if waited and reported != self._silent():
                reported = self._silent()
                log.info("%s: %s", self.id, describe_wait(reported))
            await asyncio.sleep(RETRY)
        raise self._membership.refusal

    @handler
    async def status(self, request: Status) -> StatusOk:
        """See `Status`."""
        return StatusOk(0, False, 0, waits_for=tuple(self._silent()))

    def _silent(self) -> list[str]:
        return [peer for peer in self.peers if peer not in self._membership.heard]


def describe_wait(silent: Iterable[str]) -> str:
    """Explain why an applicant has not started."""
    return f"has no data, and waits for {', '.join(silent)} to confirm that it never had any"


class _ApplicantHost(TcpHost):
    """A host that drops all other requests, so that clerks try the next server."""

    def attach(self, node: Node) -> Callable[[bytes], None]:
        deliver, known = super().attach(node), (*GREETINGS, messages.type_name(Status), "error")

        def receive(line: bytes) -> None:
            if messages.decode_header(messages.decode_envelope(line).body).type in known:
                deliver(line)

        return receive


async def admit(identity: Identity, directory: Path, listener: socket.socket) -> None:
    """Give an empty directory its ID once the group has shown that the server is new.

    Raises:
        WrongDirectory: A peer knows the server with data.
    """
    if lists.read_members(directory, identity.peers):
        return
    options = {"identity": identity, "directory": directory}
    await _ApplicantHost(identity.name, identity.peers).run(Applicant, options, listener.dup())
    lists.write_members(directory, {identity.name: lists.new_member()})
    log.info(
        "%s: %s is empty, so this is a new server; its group is %s",
        *(identity.name, directory, format_peers(identity.peers)),
    )
