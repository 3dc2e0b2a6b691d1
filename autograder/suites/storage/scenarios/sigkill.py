"""A crash test that kills a real server process with SIGKILL, in real time and on a real directory.

The server communicates over its standard input and output (`labs.node.hosts.stdio`). This process
acts as several clients that read and write the same few keys, while it kills the server at random
moments and restarts it. The history of all incarnations together must be linearizable.
"""

from __future__ import annotations

import asyncio
import os
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import msgspec
from multiprocess import get_context
from multiprocess.connection import Connection, wait

from autograder.checkers import History, VersionedStore
from autograder.testkit import assert_linearizable
from labs.node import KeyDoesNotExist, PreconditionFailed, messages
from labs.node.hosts import load, stdio
from labs.node.hosts.standalone_base import explain
from labs.node.hosts.standalone_processes import START_METHOD, hidden_main
from labs.node.messages import Envelope, decode_envelope

_CLIENTS = 4
_KEYS = ("a", "b", "c")
_TIMEOUT = 10.0  # seconds for the server to start or to reply
_MAX_UPTIME = 0.03  # seconds from the first reply to a put to the kill
_STARTUP_KILL_SHARE = 0.25  # the share of kills that come while the server starts
_CHECK_INTERVAL = 10  # incarnations between two checks of the history
_INIT = -1  # the ID of the init message that starts an incarnation
_EXPECTED_ERRORS = (KeyDoesNotExist.code, PreconditionFailed.code)


class ServerConfig(NamedTuple):
    """The directories to load code from, the backend ("file.py:Class") and the data directory.

    The backend's file may be in one of `roots` or have an absolute path.
    """

    roots: tuple[str, ...]
    storage: str
    folder: Path


def serve(config: ServerConfig, source: Connection, sink: Connection) -> None:
    """Run the server process. If it cannot start, send the error as the reply to the init message."""
    os.chdir(config.folder)
    with open(sink.fileno(), "wb", closefd=False) as output:
        try:
            load.prepare(config.roots)
            cls = load.load_node("storage/server.py:StorageServer")
            options = {"storage": load.load(config.storage)}
            asyncio.run(stdio.run(cls, options, source.fileno(), output))
        except Exception as problem:
            line = messages.encode_error("server", "crowd", 13, explain(problem), _INIT)
            output.write(line + b"\n")


class Server:
    """One incarnation of the server process."""

    def __init__(self, config: ServerConfig) -> None:
        context = get_context(START_METHOD)
        if START_METHOD == "forkserver":
            context.set_forkserver_preload([__name__])
        source, self._requests = context.Pipe(duplex=False)
        self._replies, sink = context.Pipe(duplex=False)
        self._process = context.Process(target=serve, args=(config, source, sink), daemon=True)
        with hidden_main():
            self._process.start()
        source.close()
        sink.close()
        self._partial = b""
        self._unread = deque[bytes]()  # a caller of `receive` may stop before the last reply
        self.send("crowd", "init", _INIT, node_id="server", node_ids=["server"])

    def send(self, src: str, name: str, number: int, **fields: Any) -> None:
        """Send a request, which is lost if the server has exited."""
        body = messages.encode_body(name, fields, {"msg_id": number})
        line = messages.encode_envelope(src, "server", body) + b"\n"
        try:
            os.write(self._requests.fileno(), line)
        except BrokenPipeError:
            pass

    def receive(self, seconds: float) -> Iterator[Envelope]:
        """Yield the replies that arrive within `seconds`. Raise `EOFError` if the server has exited."""
        until = time.monotonic() + seconds
        while self._unread or wait([self._replies], max(0.0, until - time.monotonic())):
            if self._unread:
                yield decode_envelope(self._unread.popleft())
                continue
            if not (data := os.read(self._replies.fileno(), 1 << 16)):
                raise EOFError
            *lines, self._partial = (self._partial + data).split(b"\n")
            self._unread.extend(lines)

    def kill(self) -> None:
        """Send SIGKILL and wait for the process to exit."""
        self._process.kill()
        self._process.join()
        self._process.close()
        self._requests.close()
        self._replies.close()


class Clients:
    """Clients that each have one request in flight: a get of a random key, then a put with its version."""

    def __init__(self, random: Random) -> None:
        self.history = History()
        self._random = random
        # The key and version that each client has just read.
        self._known: dict[str, tuple[str, int]] = {}

    def send_next(self, server: Server, client: str) -> None:
        """Send a client's next request."""
        if client not in self._known:
            self.get(server, client, self._random.choice(_KEYS))
            return
        key, version = self._known.pop(client)
        value = f"{len(self.history)} " * self._random.randint(1, 500)
        number = self.history.begin(client, "put", (key, value, version), _microseconds())
        server.send(client, "put", number, key=key, value=value, version=version)

    def get(self, server: Server, client: str, key: str) -> None:
        """Send a client's get of `key`."""
        number = self.history.begin(client, "get", (key,), _microseconds())
        server.send(client, "get", number, key=key)

    def record_reply(self, reply: Envelope) -> str:
        """Record a reply and return its client. Raise `AssertionError` for an unexpected error."""
        number, error, result = _request_id_of(reply), None, None
        body = msgspec.json.decode(reply.body)
        if body["type"] == "error":
            error = body["code"]
        elif body["type"] == "get_ok":
            result = (body["value"], body["version"])
        self.history.end(number, _microseconds(), result, error)
        operation = self.history[number]
        if operation.name == "get":
            self._known[operation.client] = (operation.args[0], result[1] if result else 0)
        return operation.client


def _request_id_of(reply: Envelope) -> int:
    """Return the ID of a reply's request. Raise `AssertionError` for an unexpected error or message."""
    header = messages.decode_header(reply.body)
    if header.type == "error":
        error = messages.decode_error(reply.body)
        if error.code not in _EXPECTED_ERRORS:
            raise AssertionError(f"the server replied with error {error.code}: {error.text}")
    if header.in_reply_to is None:
        raise AssertionError(f"the server sent {header.type}, which is not a reply to any request")
    return header.in_reply_to


def _microseconds() -> int:
    """Return the real monotonic time in microseconds, the unit of histories."""
    return time.monotonic_ns() // 1000


# ---- kills and restarts --------------------------------------------------------------------------


def kill_repeatedly(config: ServerConfig, times: int, seed: int) -> History:
    """Kill and restart a server `times` times while clients use it, and return their history.

    Raises:
        AssertionError: If the server fails to restart, doesn't reply, or loses or tears a put.
    """
    random = Random(seed)
    clients = Clients(random)
    config.folder.mkdir(parents=True, exist_ok=True)
    for n in range(times):
        with incarnation(config, n + 1) as server:
            if random.random() < _STARTUP_KILL_SHARE:
                _drain(server, random.uniform(0, _MAX_UPTIME))
            else:
                _run_clients(
                    server, clients, f"incarnation {n + 1}", random.uniform(0, _MAX_UPTIME)
                )
        # check early, so that a failing history is short
        if n % _CHECK_INTERVAL == _CHECK_INTERVAL - 1:
            assert_linearizable(clients.history, VersionedStore)
    with incarnation(config, times + 1) as server:
        _read_all(server, clients)
    assert_linearizable(clients.history, VersionedStore)
    return clients.history


@contextmanager
def incarnation(config: ServerConfig, number: int) -> Iterator[Server]:
    """Start a server and kill it after the block. Failure messages name the incarnation's `number`."""
    server = Server(config)
    try:
        yield server
    except AssertionError as error:
        raise AssertionError(f"in incarnation {number}, {error}") from None
    except EOFError:
        raise AssertionError(f"in incarnation {number}, the server exited unexpectedly") from None
    finally:
        server.kill()


def _drain(server: Server, seconds: float) -> None:
    """Wait for `seconds` while the server starts, and fail if it reports an error."""
    for reply in server.receive(seconds):
        _request_id_of(reply)


def _run_clients(server: Server, clients: Clients, label: str, seconds: float) -> None:
    """Let new clients, whose names end with `label`, use the server until `seconds` after a put.

    Without that put, a busy machine could reach the kill before the server has anything to lose.
    """
    _wait_for_start(server)
    for n in range(_CLIENTS):
        clients.send_next(server, f"{n + 1} of {label}")
    answered = ""
    while answered != "put":
        reply = _next_reply(server.receive(_TIMEOUT))
        clients.send_next(server, clients.record_reply(reply))
        answered = clients.history[_request_id_of(reply)].name
    for reply in server.receive(seconds):
        clients.send_next(server, clients.record_reply(reply))


def _read_all(server: Server, clients: Clients) -> None:
    """Read every key."""
    _wait_for_start(server)
    for key in _KEYS:
        clients.get(server, f"of {key}", key)
    replies = server.receive(_TIMEOUT)
    for _ in _KEYS:
        clients.record_reply(_next_reply(replies))


def _wait_for_start(server: Server) -> None:
    """Wait for the server's reply to the init message."""
    _request_id_of(_next_reply(server.receive(_TIMEOUT)))


def _next_reply(replies: Iterator[Envelope]) -> Envelope:
    """Return the next reply, or raise `AssertionError` if none arrives in time."""
    for reply in replies:
        return reply
    raise AssertionError(f"the server did not reply within {_TIMEOUT:g} s")
