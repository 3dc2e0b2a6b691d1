"""The verdict format documented in docs/ matches the code."""

from __future__ import annotations

import re

import msgspec

from autograder.catalog import REPOSITORY
from autograder.verdict import Grade

SCHEMA = REPOSITORY / "docs" / "verdict.schema.json"


def test_documented_schema_matches_the_code() -> None:
    schema = msgspec.json.format(msgspec.json.encode(msgspec.json.schema(Grade)), indent=2)
    indent = re.compile(r"(?<=\\n) +")  # Python 3.13 removes it from docstrings
    assert indent.sub("", SCHEMA.read_text()) == indent.sub("", schema.decode()) + "\n"


def test_every_field_is_documented() -> None:
    page = (REPOSITORY / "docs" / "verdict.md").read_text()
    schema = msgspec.json.schema(Grade)["$defs"]
    for fields in schema.values():
        for name in fields.get("properties", {}):
            assert f"`{name}" in page or f".{name}" in page
