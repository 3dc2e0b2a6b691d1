"""A parser for the examples and the error table in docs/protocol.md."""

from __future__ import annotations

import re
from typing import Any, NamedTuple

import msgspec

from autograder.base.catalog import REPOSITORY
from autograder.cluster.network import decode_wire

PAGE = (REPOSITORY / "docs" / "protocol.md").read_text(encoding="utf-8")
SECTION = re.compile(r"^## (.+)$", re.MULTILINE)
BLOCK = re.compile(r"^```json\n(.*?)^```$", re.MULTILINE | re.DOTALL)
ROW = re.compile(r"^\| (\d+) \| ([a-z-]+) \| (yes|no) \|", re.MULTILINE)


class Example(NamedTuple):
    """One example message."""

    section: str
    line: bytes

    @property
    def message(self) -> dict[str, Any]:
        """The decoded message."""
        decoded: dict[str, Any] = msgspec.json.decode(self.line)
        return decoded

    @property
    def body(self) -> dict[str, Any]:
        """The body of the message."""
        decoded: dict[str, Any] = self.message["body"]
        return decoded

    @property
    def is_reply(self) -> bool:
        """Whether the message is a reply."""
        return decode_wire(self.line).body.in_reply_to is not None


def sections() -> dict[str, str]:
    """Return the text of each section by heading."""
    parts = SECTION.split(PAGE)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


def examples(section: str) -> list[Example]:
    """Return the examples of a section, in order."""
    blocks = BLOCK.findall(sections()[section])
    return [Example(section, line.encode()) for block in blocks for line in block.splitlines()]


def all_examples() -> list[Example]:
    """Return the examples of all sections."""
    return [example for section in sections() for example in examples(section)]


def error_codes() -> dict[int, tuple[str, bool]]:
    """Return each error code's name and whether it is definite."""
    rows = ROW.findall(sections()["errors"])
    return {int(code): (name, definite == "yes") for code, name, definite in rows}
