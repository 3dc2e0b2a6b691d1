"""Architecture diagrams: content, text alternative, escaping and input errors."""

from __future__ import annotations

from typing import Any
from xml.etree import ElementTree

import pytest

from book.figures.architecture import architecture

SERVER: dict[str, Any] = {
    "caption": "One server",
    "grid": "clerk .\nkv disk",
    "boxes": {"clerk": "Clerk", "kv": ("Service", "a dict"), "disk": "Disk"},
    "groups": {"Server": "kv disk"},
    "arrows": {"clerk <-> kv": "Put", "kv -> disk": ""},
}


def test_text_alternative_lists_boxes_groups_and_arrows() -> None:
    assert repr(architecture(**SERVER)) == (
        "One server\nClerk. Service in Server: a dict. Disk in Server. "
        "Arrow between Clerk and Service in Server: Put. Arrow from Service in Server to Disk in Server."
    )


def test_group_frame_surrounds_only_its_boxes() -> None:
    rects = ElementTree.fromstring(architecture(**SERVER).html).iter("rect")
    frame, clerk, service = [
        (float(rect.attrib["y"]), float(rect.attrib["y"]) + float(rect.attrib["height"]))
        for rect in rects
    ][:3]
    assert clerk[1] < frame[0] < service[0] < service[1] < frame[1]


def test_text_is_escaped() -> None:
    markup = '<b>"&'
    figure = architecture(
        markup, "a b", {"a b": (markup, markup)}, {markup: "a"}, {"a -> b": markup}
    )
    root = ElementTree.fromstring(figure.html)
    assert [element.text for element in root.iter("text")] == [markup] * 6
    assert root.findtext("figcaption") == markup


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"grid": ""}, "no boxes"),
        ({"grid": "clerk kv"}, "in both `grid` and `boxes`: disk"),
        ({"grid": "kv clerk kv disk"}, "'kv' would cover the box 'clerk'"),
        ({"groups": {"Server": "kv raft"}}, "must list boxes of the grid"),
        ({"groups": {"Server": "clerk disk"}}, "would cover the box 'kv'"),
        ({"arrows": {"clerk - kv": ""}}, "must be 'a -> b'"),
        ({"arrows": {"kv -> Server": ""}}, "overlap"),
    ],
)
def test_invalid_description_is_rejected(change: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        architecture(**SERVER | change)
