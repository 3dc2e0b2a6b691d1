"""A Redis primary and a replica behind a slow link. The replica is promoted when the primary is killed."""

from __future__ import annotations

import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from queue import Queue
from tempfile import TemporaryDirectory

LOOPBACK = "127.0.0.1"
REPLICATION_DELAY = 0.15  # seconds, as if the replica were on another continent
STARTUP_TIMEOUT = 30.0  # seconds


class Connection:
    """A connection to a server."""

    def __init__(self, port: int) -> None:
        self._socket = socket.create_connection((LOOPBACK, port), timeout=2)
        self._replies = self._socket.makefile("rb")

    def request(self, *words: str) -> str | None:
        """Send a command and return the reply. Raise `OSError` if it fails or times out."""
        self._socket.sendall(f"{' '.join(words)}\r\n".encode())
        line = self._replies.readline().decode()
        if not line or line.startswith("-"):
            raise ConnectionError(line.strip() or "the server closed the connection")
        if not line.startswith("$"):
            return line[1:].strip()
        length = int(line[1:])
        return None if length < 0 else self._replies.read(length + 2)[:-2].decode()

    def read(self, key: str) -> str | None:
        """See `clients.Connection`."""
        return self.request("GET", key)

    def write(self, key: str, value: str) -> None:
        """See `clients.Connection`."""
        self.request("SET", key, value)

    def close(self) -> None:
        """See `clients.Connection`."""
        self._replies.close()
        self._socket.close()


class Pair:
    """See `clients.Store`."""

    def __init__(self, primary: subprocess.Popen[bytes], port: int, replica: int) -> None:
        self._primary, self._port, self._replica = primary, port, replica

    def connect(self, client: int) -> Connection:
        """Connect to the current primary."""
        return Connection(self._port)

    def crash(self) -> None:
        """Kill the primary and promote the replica."""
        self._primary.kill()
        self._primary.wait()
        new = Connection(self._replica)
        new.request("REPLICAOF", "NO", "ONE")
        new.close()
        self._port = self._replica


@contextmanager
def redis() -> Iterator[Pair]:
    """Start both servers, and kill them on exit."""
    with ExitStack() as stack:
        link = stack.enter_context(socket.create_server((LOOPBACK, 0)))
        port, replica = free_port(), free_port()
        primary = stack.enter_context(_server(port))
        threading.Thread(target=relay, args=(link, port, REPLICATION_DELAY), daemon=True).start()
        stack.enter_context(_server(replica, "--replicaof", LOOPBACK, str(link.getsockname()[1])))
        deadline = time.monotonic() + STARTUP_TIMEOUT
        while not _is_synchronized(replica):
            if time.monotonic() > deadline:
                raise TimeoutError("the replica could not connect to the primary")
            time.sleep(0.1)
        yield Pair(primary, port, replica)


def _is_synchronized(port: int) -> bool:
    """Return whether the replica has completed its initial synchronization."""
    with suppress(OSError):
        connection = Connection(port)
        info = connection.request("INFO", "replication") or ""
        connection.close()
        return "master_link_status:up" in info
    return False


@contextmanager
def _server(port: int, *options: str) -> Iterator[subprocess.Popen[bytes]]:
    """Run a Redis server without persistence."""
    with TemporaryDirectory() as directory:
        defaults = ["--port", str(port), "--bind", LOOPBACK, "--save", "", "--dir", directory]
        # Redis 8 ends a diskless sync by closing a connection, whose last bytes `relay` would lose.
        defaults += ["--repl-diskless-sync", "no"]
        process = subprocess.Popen(["redis-server", *defaults, *options], stdout=subprocess.DEVNULL)
        try:
            yield process
        finally:
            process.kill()
            process.wait()


def free_port() -> int:
    """Return an unused TCP port."""
    with socket.create_server((LOOPBACK, 0)) as listener:
        return int(listener.getsockname()[1])


def relay(link: socket.socket, port: int, delay: float) -> None:
    """Proxy each connection on `link` to `port`, with `delay` seconds added in both directions."""
    with suppress(OSError):
        while True:
            near, _ = link.accept()
            try:
                far = socket.create_connection((LOOPBACK, port))
            except ConnectionRefusedError:  # the primary is not up yet; the replica will retry
                near.close()
                continue
            for source, target in ((near, far), (far, near)):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                in_flight: Queue[tuple[float, bytes]] = Queue()
                threading.Thread(
                    target=_receive, args=(source, in_flight, delay), daemon=True
                ).start()
                threading.Thread(target=_deliver, args=(target, in_flight), daemon=True).start()


def _receive(source: socket.socket, in_flight: Queue[tuple[float, bytes]], delay: float) -> None:
    """Queue each chunk with its delivery time. Chunks that are in flight when the primary dies are lost."""
    with suppress(OSError):
        while data := source.recv(65_536):
            in_flight.put((time.monotonic() + delay, data))
    while not in_flight.empty():
        in_flight.get()
    in_flight.put((0.0, b""))


def _deliver(target: socket.socket, in_flight: Queue[tuple[float, bytes]]) -> None:
    """Send each chunk at its delivery time."""
    with suppress(OSError), target:
        while (chunk := in_flight.get())[1]:
            time.sleep(max(0.0, chunk[0] - time.monotonic()))
            target.sendall(chunk[1])
