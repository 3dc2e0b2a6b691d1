"""Parsing and validation of a stress test's JSON configuration."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import Annotated

import msgspec
from msgspec import Meta

from autograder.base.text_files import decode_text, floats_to_ints

MAX_FILE_BYTES = 1 << 20
EXAMPLE = Path(__file__).with_name("example.json")

Percent = Annotated[float, Meta(ge=0, le=100)]
Milliseconds = Annotated[float, Meta(ge=0, le=60_000)]
Name = Annotated[str, Meta(min_length=1, max_length=40)]
Key = Annotated[str, Meta(min_length=1, max_length=100)]


class ConfigError(Exception):
    """The configuration file is unreadable or invalid. The message is one line for the user."""


class Client(msgspec.Struct, forbid_unknown_fields=True, frozen=True):
    """The settings of one client, which writes its keys in random order and sleeps after each write."""

    name: Name
    keys: Annotated[list[Key], Meta(min_length=1, max_length=1_000)]
    success_sleep_ms: Milliseconds = 0.0
    error_sleep_ms: Milliseconds = 0.0

    def __post_init__(self) -> None:
        if not self.name.isprintable():
            raise ValueError(f"the name {self.name!r} contains unprintable characters")
        _reject_duplicates("key", self.keys)


class Config(msgspec.Struct, forbid_unknown_fields=True, frozen=True):
    """The settings of a stress test.

    The loss rates are the percentages of requests and replies that each side drops. If a write
    raises `Maybe` and a read does not show that it succeeded, the client tries again, at most
    `max_retries_server_packet_loss` times, and then counts the write as failed.
    """

    test_duration_seconds: Annotated[float, Meta(gt=0, le=3_600)]
    clients: Annotated[list[Client], Meta(min_length=1, max_length=1_000)]
    server_packet_loss_rate: Percent = 0.0
    client_packet_loss_rate: Percent = 0.0
    max_retries_server_packet_loss: Annotated[int, Meta(ge=0, le=1_000)] = 3

    def __post_init__(self) -> None:
        _reject_duplicates("client", [client.name for client in self.clients])


def _reject_duplicates(kind: str, names: Iterable[str]) -> None:
    name, count = Counter(names).most_common(1)[0]
    if count > 1:
        raise ValueError(f"the {kind} {name!r} appears more than once")


def read_config(path: Path) -> Config:
    """Read a configuration file, or raise `ConfigError`."""
    try:
        with path.open("rb") as file:
            data = file.read(MAX_FILE_BYTES + 1)
    except OSError as error:
        raise ConfigError(f"cannot read {path}: {error.strerror}") from None
    if len(data) > MAX_FILE_BYTES:
        raise ConfigError(f"{path} is longer than {MAX_FILE_BYTES:,} bytes")
    try:
        return msgspec.convert(floats_to_ints(msgspec.json.decode(decode_text(data))), Config)
    except (ValueError, RecursionError) as error:
        raise ConfigError(f"{path}: {_reword_error(str(error))}") from None


_JSON_TYPES = {
    "`float`": "a number",
    "`int`": "an integer",
    "`str`": "a string",
    "`array`": "a list",
    "`object`": "an object",
    "`bool`": "true or false",
    "`null`": "null",
}


def _reword_error(text: str) -> str:
    """Rewrite a msgspec error with JSON's type names, and move the location to the front."""
    text = "".join(char if char.isprintable() else "?" for char in text)
    message, _, location = text.partition(" - at `$")
    message = re.sub(r"`\w+`", lambda word: _JSON_TYPES.get(word[0], word[0]), message)
    message = (
        message[:1].lower() + message[1:] if message.startswith(("Expected", "Object")) else message
    )
    location = location.rstrip("`").lstrip(".")
    return f"{location}: {message}" if location else message
