"""Echo: a node replies with the payload of each request."""

from __future__ import annotations

from random import Random
from typing import Any

from autograder.maelstrom.workload import Client, Request
from autograder.suites.gossip.checks.workloads import check_all_succeeded, check_history
from autograder.testkit import Cluster, Echo, Load, drive, enforces, points

NODE = "gossip/echo.py:EchoNode"
PAYLOADS: tuple[Any, ...] = (
    *("", " ", "Zoë 🙂 漢字 \u202e", 'a "quote" \\ and\na line\t\x01', "{}", "null", "x" * 100_000),
    *(None, True, False, 0, -1, 2**53, 0.1),
    *([], {}, [None, [True, [1, [0.5]]]], {"type": "echo", "msg_id": 7, "": {"é": [{}]}}),
)


class ArbitraryJsonEcho(Echo):
    """An echo workload whose payloads cover every kind of JSON value."""

    def next(self, client: Client, random: Random) -> Request:
        return Request("echo", (random.choice(PAYLOADS),))


@points(1)
@enforces(section="Echo")
async def test_echo(cluster: Cluster) -> None:
    """A node replies to every request with the unchanged payload."""
    run = await drive(cluster, Echo(), NODE, Load(rate=20, time_limit=5, calm=0))
    check_history(run)
    check_all_succeeded(run)


@points(1)
@enforces(section="Echo")
async def test_echo_of_anything(cluster: Cluster) -> None:
    """Any JSON payload (nested, long or non-ASCII) is returned unchanged to many concurrent clients."""
    load = Load(nodes=2, concurrency=20, rate=500, time_limit=1, calm=0)
    run = await drive(cluster, ArbitraryJsonEcho(), NODE, load)
    check_history(run)
    check_all_succeeded(run)
