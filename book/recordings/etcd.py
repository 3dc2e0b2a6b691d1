"""A three-server etcd cluster, accessed through its JSON gateway."""

from __future__ import annotations

import base64
import http.client
import json
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from book.recordings.redis import LOOPBACK, free_port

NAMES = ("a", "b", "c")
STARTUP_TIMEOUT = 60.0  # seconds to wait for the first leader


class Connection:
    """A connection to one of the servers."""

    def __init__(self, port: int) -> None:
        self._http = http.client.HTTPConnection(LOOPBACK, port, timeout=2)

    def request(self, path: str, **body: str) -> Any:
        """Send a request and return the reply. Raise `OSError` if it fails or times out."""
        encoded = {name: base64.b64encode(each.encode()).decode() for name, each in body.items()}
        try:
            self._http.request("POST", f"/v3/{path}", json.dumps(encoded))
            response = self._http.getresponse()
            data = response.read()
        except http.client.HTTPException as error:
            raise ConnectionError(f"no reply: {error!r}") from None
        if response.status != http.client.OK:
            raise ConnectionError(f"etcd returned {response.status}: {data[:200]!r}")
        return json.loads(data)

    def read(self, key: str) -> str | None:
        """See `clients.Connection`."""
        entries = self.request("kv/range", key=key).get("kvs")
        return base64.b64decode(entries[0]["value"]).decode() if entries else None

    def write(self, key: str, value: str) -> None:
        """See `clients.Connection`."""
        self.request("kv/put", key=key, value=value)

    def close(self) -> None:
        """See `clients.Connection`."""
        self._http.close()


class EtcdStore:
    """See `clients.Store`."""

    def __init__(self, processes: Sequence[subprocess.Popen[bytes]], ports: Sequence[int]) -> None:
        self.processes, self.ports = [*processes], [*ports]

    def connect(self, client: int) -> Connection:
        """Connect to one of the running servers."""
        return Connection(self.ports[client % len(self.ports)])

    def leader(self) -> int:
        """Return the leader's position in `ports` and `processes`."""
        for position, port in enumerate(self.ports):
            connection = Connection(port)
            status = connection.request("maintenance/status")
            connection.close()
            if status.get("leader") == status["header"]["member_id"]:
                return position
        raise ConnectionError("etcd has no leader")

    def crash(self) -> None:
        """Kill the leader; the others elect one."""
        position = self.leader()
        del self.ports[position]
        process = self.processes.pop(position)
        process.kill()
        process.wait()


@contextmanager
def etcd(parent: Path | None = None, route: Callable[[int], int] = int) -> Iterator[EtcdStore]:
    """Start the cluster, and kill its servers on exit.

    Args:
        parent: The directory in which to create a temporary directory for the data.
        route: Maps the port on which a server listens for its peers to the port that they dial.
    """
    peer_ports = [free_port() for _ in NAMES]
    peer_urls = [f"http://{LOOPBACK}:{route(port)}" for port in peer_ports]
    ports = [free_port() for _ in NAMES]
    cluster = ",".join(f"{name}={url}" for name, url in zip(NAMES, peer_urls, strict=True))
    with ExitStack() as stack:
        directory = Path(stack.enter_context(TemporaryDirectory(dir=parent)))
        processes = []
        for name, own, peer, port in zip(NAMES, peer_ports, peer_urls, ports, strict=True):
            client = f"http://{LOOPBACK}:{port}"
            options = {
                "name": name, "data-dir": directory / name, "initial-cluster": cluster,
                "listen-peer-urls": f"http://{LOOPBACK}:{own}", "initial-advertise-peer-urls": peer,
                "listen-client-urls": client, "advertise-client-urls": client,
                "log-level": "error",
            }  # fmt: skip
            command = ["etcd", *(f"--{option}={value}" for option, value in options.items())]
            process = subprocess.Popen(
                command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
            )
            stack.callback(process.wait)
            stack.callback(process.kill)
            processes.append(process)
        _wait_for_leader(ports[0])
        yield EtcdStore(processes, ports)


def _wait_for_leader(port: int) -> None:
    """Wait until the server accepts a write."""
    deadline = time.monotonic() + STARTUP_TIMEOUT
    while True:
        connection = Connection(port)
        try:
            connection.write("first", "")
            return
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)
        finally:
            connection.close()
