"""The labels of a versioned store's messages."""

from __future__ import annotations

from autograder.base.wording import format_value
from autograder.report.viewer.picture import Label
from autograder.suites.support.operations.wire import StoreBody

_LONGEST_WORD = 6  # characters of a key or value on a traveling message


def pair(key: object, value: object) -> str:
    """Return a key with its value, as in `x=a`."""
    return f"{format_value(key)}={format_value(value)}"


def label_of(body: StoreBody, attempt: int = 1, is_routine: bool = False) -> Label | None:
    """Return the label of a get, a put or a reply to one, or None for any other message."""
    if body.type in ("get", "put"):
        text, description = _describe_request(body)
        if attempt > 1:
            return Label(f"retry {text}", f"{description}, attempt {attempt}", "ballot", is_routine)
        return Label(text, description, "request", is_routine)
    if body.type == "get_ok":
        description = f"value {format_value(body.value)} at version {body.version}"
        return Label(f"{_word(body.value)}, v{body.version}", description, "ok", is_routine)
    if body.type == "put_ok":
        return Label("ok", "ok, the put is applied", "ok", is_routine)
    return None if body.code is None else Label(body.name, body.name, "refusal", is_routine)


def _describe_request(request: StoreBody) -> tuple[str, str]:
    if request.type == "get":
        return f"get {_word(request.key, 8)}", f"get {format_value(request.key)}"
    key = f"{_word(request.key)}=" if len(request.key) <= _LONGEST_WORD else ""
    description = f"put {pair(request.key, request.value)} at version {request.version}"
    return f"put {key}{_word(request.value)}", description


def _word(text: str, longest: int = _LONGEST_WORD) -> str:
    """Abbreviate a key or a value, such as a lock's random ID."""
    return format_value(text) if len(text) <= longest else f"{text[: longest - 2]}…"
