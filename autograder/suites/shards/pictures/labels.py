"""The labels of the messages that move a shard, and of those to and from the configuration store."""

from __future__ import annotations

from typing import Any

import msgspec

from autograder.report.diagram_input import decode_body as fields_of
from autograder.report.viewer.picture import Label
from autograder.suites.shards.harness.configs import Config
from autograder.suites.support.operations.wire import decode_body
from autograder.suites.support.pictures.store_labels import label_of
from autograder.testkit import Message

_RESULTS = {"freeze_ok": "frozen", "install_ok": "installed", "delete_ok": "deleted"}


def group_label(message: Message, request: dict[str, Any]) -> Label | None:
    """Return the label of a message to or from a group. `request` is the one that it answers."""
    match fields_of(message), request:
        case {
            "type": "freeze" | "install" | "delete" as step,
            "shard": int(shard),
            "config": int(config),
        }, _:
            return Label(f"{step} {shard}", f"{step} shard {shard} for configuration {config}")
        case {"type": type}, {"shard": int(shard)} if type in _RESULTS:
            text = "state" if type == "freeze_ok" else "ok"
            return Label(f"{text} {shard}", f"{text}: shard {shard} is {_RESULTS[type]}", "ok")
    return label_of(decode_body(message))


def store_label(message: Message) -> Label | None:
    """Return the label of a message to or from the configuration store."""
    match fields_of(message):
        case {"type": "get"}:
            return Label("get config", "get the configuration")
        case {"type": "put" | "get_ok" as type, "value": str(text)}:
            if (config := config_in(text)) is None:
                short, detail = "config ?", "a value that is not a configuration"
            else:
                state = "in progress" if config.before else "complete"
                short, detail = f"config {config.number}", f"configuration {config.number}, {state}"
            return (
                Label(f"put {short}", f"put {detail}")
                if type == "put"
                else Label(short, detail, "ok")
            )
    return label_of(decode_body(message))


def config_in(text: str) -> Config | None:
    """Decode a value of the configuration store, or return None if it is not a configuration."""
    try:
        return msgspec.json.decode(text, type=Config)
    except (msgspec.DecodeError, RecursionError):
        return None
