"""The runtime of one real server, which monitors its disk and filters its messages for any solution."""

from __future__ import annotations

import asyncio
import logging
import socket
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec

from autograder.base.atomic_files import is_unfinished
from autograder.services.store.admission import GREETINGS, Membership, admit
from autograder.services.store.directory import STORE_FILES
from autograder.services.store.group_commit import GroupCommit
from autograder.services.store.identity import Identity, read_identity, write_identity
from autograder.services.store.limits import MAX_STRING, check_sizes
from autograder.services.store.status import StatusOk
from autograder.services.store.watermark import Watermark
from labs.node import Disk, MalformedRequest, Message, Node, Unavailable, messages
from labs.node.disk import DiskAnswer, DiskOperation, FolderDisk, sync_path
from labs.node.hosts.tcp import TcpHost

REWRITE_PAUSE = 0.5  # seconds after a disk error during which no file is created
SILENCE = 5.0  # seconds after a disk error during which no request is sent
BULK = 1 << 18  # bytes above which a request is expensive to repeat
BULK_PAUSE = 10.0  # seconds between such requests to a silent peer

log = logging.getLogger("autograder.store")


@dataclass(frozen=True)
class DiskFailed(Message):
    """A disk error report, sent to peers because the sender's own log may be on the failed disk."""

    server: str
    error: str


_OWN_MESSAGES = messages.type_name(DiskFailed), *GREETINGS
_ERROR_REPORTS = messages.type_name(DiskFailed), messages.type_name(StatusOk)


class _Strings(msgspec.Struct):
    key: str = ""
    value: str = ""


class ReplicaHost(TcpHost):
    """The host that runs one server of a group on its data directory.

    Concurrent commands share an fsync (see `group_commit`). The first message after a postponed fsync
    schedules it for the next turn of the event loop, and all messages wait for it, in order.

    While the disk is failing, the server's requests are dropped. A leader therefore stops sending
    heartbeats, and the others elect a new one. Raft tolerates lost messages, so this is safe for any
    implementation. The server still replies to its peers. It resumes when one of its writes succeeds, or
    when it has not attempted one for `SILENCE` seconds: if all servers were silent, none might write again.

    Messages to and from a peer are also dropped until `admission` has checked both directories.
    """

    def __init__(self, identity: Identity, directory: Path, group_commit: bool = True) -> None:
        super().__init__(identity.name, identity.peers)
        self.identity = identity
        self.directory = directory
        self.disk = Disk(self._perform, str(directory))
        self.disk_error = ""  # the last error, until a write succeeds again
        self.fsyncs = 0  # of files, since this process started
        self._failure: OSError | None = None
        self._failed_at = 0.0
        self._files = FolderDisk(directory)
        self._watermark = Watermark(directory)
        self._group_commit = GroupCommit(self._perform_now, directory)
        self._execute = self._group_commit.perform if group_commit else self._perform_now
        self._held: list[bytes] = []  # messages that wait for `commit`
        self._bulk_sent: dict[str, tuple[str, float]] = {}  # type and time, for each silent peer
        self._membership: Membership | None = None  # once the node exists
        self._stop: Callable[[], object] = lambda: None

    async def run(
        self, cls: type[Node], options: Mapping[str, Any], listener: socket.socket | None = None
    ) -> None:
        """See `TcpHost.run`. Raise `WrongDirectory` if a peer knows the server with other data."""
        assert listener is not None
        await admit(self.identity, self.directory, listener)
        for name in self.disk.names():  # the last process may have been killed before a commit
            sync_path(self.directory / name)
        serving = asyncio.ensure_future(super().run(cls, options, listener))
        self._stop = serving.cancel
        try:
            await serving
        except asyncio.CancelledError:
            if self._membership is not None and self._membership.refusal is not None:
                raise self._membership.refusal from None
            raise

    # ---- the disk --------------------------------------------------------------------------------

    @property
    def is_failing(self) -> bool:
        """Whether the last write failed, and did so recently."""
        return self._failure is not None and time.monotonic() < self._failed_at + SILENCE

    def _perform(self, operation: DiskOperation) -> DiskAnswer:
        # Raft retries many times a second, and each attempt rewrites the whole journal.
        is_early = time.monotonic() < self._failed_at + REWRITE_PAUSE
        if operation.verb == "create" and self._failure is not None and is_early:
            raise OSError(*self._failure.args)
        try:
            return self._execute(operation)
        except OSError as error:
            self._note_failure(error, operation.name)
            raise

    def _perform_now(self, operation: DiskOperation) -> DiskAnswer:
        self._watermark.before(operation)
        answer = self._files.perform(operation)
        if not answer.missing:
            self._watermark.after(operation)
            if operation.verb == "fsync":
                self._failure, self.disk_error = None, ""
                self.fsyncs += 1
        answer.names = [
            name for name in answer.names if name not in STORE_FILES and not is_unfinished(name)
        ]
        return answer

    def _note_failure(self, error: OSError, name: str = "") -> None:
        self._failure, self._failed_at = OSError(*error.args), time.monotonic()
        self.disk_error = f"{error.strerror} ({self.directory / name})"

    def commit(self) -> None:
        """Perform the postponed fsync, and send the messages that waited for it.

        If it fails, only the reports of the error are sent. The next message or write tries again.
        """
        held, self._held = self._held, []
        try:
            self._group_commit.commit()
        except OSError as error:
            self._note_failure(error)
            held = [line for line in held if _type_of(line) in _ERROR_REPORTS]
        for line in held:
            super().transmit(line)

    def report(self, problem: BaseException) -> None:
        """Log an error, unless it only repeats the disk error."""
        if not (self.disk_error and isinstance(problem, Unavailable)):
            super().report(problem)

    # ---- messages --------------------------------------------------------------------------------

    def attach(self, node: Node) -> Callable[[bytes], None]:
        """Connect the node, and return the function that delivers messages to it.

        This also writes the directory's identity file, now that the solution has accepted its contents.
        """
        if read_identity(self.directory) != self.identity:
            write_identity(self.directory, self.identity)
        asyncio.get_running_loop().set_exception_handler(self._report_callback)
        self._membership = Membership(node, self.identity, self.directory, self._stop)
        deliver = super().attach(node)

        def receive(line: bytes) -> None:
            if not self._is_barred(line) and self._accept(line):
                deliver(line)

        return receive

    def _report_callback(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        if "exception" in context:
            self.report(context["exception"])
        else:
            loop.default_exception_handler(context)

    def _is_barred(self, line: bytes) -> bool:
        """Return whether a message is to or from a peer that has not been admitted."""
        if self._membership is None or len(self._membership.admitted) == len(self.peers):
            return False
        envelope = messages.decode_envelope(line)
        other = envelope.dest if envelope.src == self.id else envelope.src
        if other not in self.peers or other in self._membership.admitted:
            return False
        # An error grants no vote and acknowledges no entry. Earlier releases greet back with one.
        return messages.decode_header(envelope.body).type not in (*GREETINGS, "error")

    def _accept(self, line: bytes) -> bool:
        """Return whether to deliver a message to the node.

        An oversized request gets an error reply instead, so that it never enters the Raft log.
        """
        if len(line) <= MAX_STRING and not self._bulk_sent:
            return True
        envelope = messages.decode_envelope(line)
        header = messages.decode_header(envelope.body)
        if header.type != "error":
            self._bulk_sent.pop(envelope.src, None)
        try:
            if header.type in ("get", "put"):
                with suppress(msgspec.DecodeError):  # the handler reports it
                    check_sizes(msgspec.json.decode(envelope.body, type=_Strings))
        except MalformedRequest as error:
            if header.msg_id is not None:
                self.transmit(
                    messages.encode_error(
                        self.id, envelope.src, error.code, str(error), header.msg_id
                    )
                )
            return False
        return True

    def transmit(self, line: bytes) -> None:
        """Send a message. While the disk is failing, send only replies and the store's own messages."""
        if self._is_barred(line):
            return
        if self.is_failing or len(line) > BULK:
            envelope = messages.decode_envelope(line)
            header = messages.decode_header(envelope.body)
            if header.in_reply_to is None and header.type not in _OWN_MESSAGES:
                if self.is_failing:
                    return
                self._bulk_sent[envelope.dest] = header.type, time.monotonic()
        if self._held:
            self._held.append(line)
        elif self._group_commit.is_pending:
            self._held = [line]
            asyncio.get_running_loop().call_soon(self.commit)  # after the handlers that are ready
        else:
            super().transmit(line)

    def should_drop(self, peer: str, request: object) -> bool:
        """Return whether to drop a request because the peer has not answered a recent large one.

        Sending a long log or a snapshot again at every heartbeat would stall both servers.
        """
        if peer not in self._bulk_sent:
            return False
        kind, sent_at = self._bulk_sent[peer]
        return kind == messages.type_name(type(request)) and time.monotonic() < sent_at + BULK_PAUSE


def _type_of(line: bytes) -> str:
    return messages.decode_header(messages.decode_envelope(line).body).type


def host_of(node: Node) -> ReplicaHost | None:
    """Return the node's host if it is a `ReplicaHost`."""
    host = node._wiring.host
    return host if isinstance(host, ReplicaHost) else None
