"""The size, rate and duration of a workload run."""

from __future__ import annotations

from dataclasses import dataclass

MIN_SETUP_TIMEOUT = 10.0  # minimum seconds to wait for a reply to a request before the load


@dataclass(frozen=True)
class Load:
    """The parameters of a run, with Maelstrom's defaults. Times are in seconds.

    Attributes:
        nodes: The number of nodes.
        concurrency: The number of clients, or 0 for one per node.
        rate: Operations per second, for all clients together.
        time_limit: The duration of the load.
        latency: The mean delay of messages between servers. Client messages are not delayed.
        latency_dist: The distribution of that delay; `constant`, `uniform` or `exponential`.
        topology: The neighbors suggested for a broadcast, such as `grid`, `line`, `total` or `tree4`.
        timeout: The time that a client waits for a reply.
        calm: The recovery time, from healing the network after the load to the final reads.
        interval: The mean duration of a fault, and of the gap between faults.
        names: The node names, if they are not n1, n2 and so on.
    """

    nodes: int = 1
    concurrency: int = 0
    rate: float = 5.0
    time_limit: float = 60.0
    latency: float = 0.0
    latency_dist: str = "constant"
    topology: str = "grid"
    timeout: float = 5.0
    calm: float = 10.0
    interval: float = 10.0
    names: tuple[str, ...] = ()

    @property
    def node_names(self) -> tuple[str, ...]:
        """The names of the nodes."""
        return self.names or tuple(f"n{number + 1}" for number in range(self.nodes))

    @property
    def clients(self) -> int:
        """The number of clients."""
        return self.concurrency or self.nodes
