"""Addresses at which the test itself sends requests, or replies in place of a server."""

from __future__ import annotations

from typing import Any

import msgspec

from autograder.cluster.client import Client
from autograder.testkit import Cluster, Message


def send_reply(cluster: Cluster, message: Message, body: dict[str, Any], late: float = 0.0) -> None:
    """Send a reply to `message` from its recipient, after `late` seconds."""
    if message.msg_id is None:
        return
    src, reply = message.dest, {**body, "in_reply_to": message.msg_id}
    line = msgspec.json.encode({"src": src, "dest": message.src, "body": reply})
    engine, network = cluster.engine, cluster.network

    def send() -> None:
        network.send(engine.now, src, msgspec.Raw(line))

    engine.at(engine.now + int(late * 1e6), send)


def error_body(code: int, text: str) -> dict[str, Any]:
    """Return the body of an error reply."""
    return {"type": "error", "code": code, "text": text}


def attach_client(cluster: Cluster, id: str, label: str) -> Client:
    """Add an endpoint from which the test sends requests. `label` names it in diagrams."""
    client = Client(cluster, id)
    cluster.attach(id, client.receive)
    cluster.trace.names[id] = label
    return client
