"""The book's API reference covers every public name and member of `labs.node`."""

from __future__ import annotations

import inspect
import re

import pytest

import labs.node
from autograder.base.catalog import REPOSITORY
from labs.node import RPCError

PAGE = (REPOSITORY / "book" / "api_node.md").read_text(encoding="utf-8")
# The options of each documented name's directive.
ENTRIES = dict(re.findall(r"^\.\. (?:auto\w+|exception):: (\w+).*\n(.*)", PAGE, re.MULTILINE))
CLASSES = [name for name in labs.node.__all__ if inspect.isclass(getattr(labs.node, name))]


def test_every_public_name_is_documented() -> None:
    assert sorted(ENTRIES) == sorted(labs.node.__all__)


@pytest.mark.parametrize("name", CLASSES)
def test_every_public_member_is_documented(name: str) -> None:
    cls = getattr(labs.node, name)
    for member in vars(cls):
        if not member.startswith("_") and callable(getattr(cls, member)):
            assert ":members:" in ENTRIES[name]
            assert getattr(cls, member).__doc__, member
    for attribute in inspect.get_annotations(cls):
        assert attribute.startswith("_") or f" {attribute}: " in cls.__doc__


def test_the_error_table_matches_the_code() -> None:
    rows = re.findall(r"^\| \{exc\}`(\w+)` \| (\d+) \| \**(yes|no)", PAGE, re.MULTILINE)
    assert [(name, int(code), definite == "yes") for name, code, definite in rows] == [
        (cls.__name__, code, cls.definite) for code, cls in RPCError.by_code.items()
    ]
