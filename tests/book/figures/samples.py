"""Shared histories, runs and pages for the figure tests."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from autograder.base.error_codes import MAYBE
from autograder.checkers import (
    CasRegister,
    KeyValue,
    Lock,
    Model,
    Operation,
    Register,
    VersionedStore,
)
from autograder.cluster import rules
from autograder.cluster.cluster import Cluster
from book.figures import Figure, Run, op, run
from labs.node.errors import KeyDoesNotExist, PreconditionFailed
from tests.book.session import load_axe
from tests.report.conftest import Reader, Watched

THEMES, WIDTHS = ("light", "dark"), (1200, 390)
LOOKS = tuple(zip(THEMES, WIDTHS, strict=True))  # colors do not depend on the width
AUDIT_FIGURES = """async () =>
  (await axe.run(".book-figure", { resultTypes: ["violations"] })).violations"""

# name -> (operations, model, whether the history is linearizable)
HISTORIES: dict[str, tuple[list[Operation], Model, bool]] = {
    "a stale read": (
        [
            op("A", "write", 1, at=(0, 4)),
            op("B", "read", at=(1, 3), gives=1),
            op("C", "read", at=(5, 6), gives=None),
        ],
        Register,
        False,
    ),
    "two writes and a read": (
        [
            op("A", "write", 1, at=(0, 6)),
            op("B", "write", 2, at=(1, 7)),
            op("C", "read", at=(2, 8), gives=1),
        ],
        Register,
        True,
    ),
    "racing compare-and-sets": (
        [
            op("A", "write", 1, at=(0, 2)),
            op("B", "cas", 1, 2, at=(1, 8)),
            op("C", "cas", 1, 3, at=(3, 9), error=PreconditionFailed),
            op("D", "read", at=(4, 9), gives=2),
        ],
        CasRegister,
        True,
    ),
    "appends": (
        [
            op("A", "append", "x", "a", at=(0, 5), gives=""),
            op("B", "append", "x", "b", at=(1, 6), gives=""),
            op("C", "get", "x", at=(2, 8), gives="ab"),
        ],
        KeyValue,
        False,
    ),
    "two keys": (
        [
            op("A", "put", "x", "1", at=(0, 5)),
            op("B", "put", "y", "2", at=(1, 6)),
            op("C", "get", "y", at=(2, 7), gives="2"),
            op("A", "get", "x", at=(6, 9), gives="1"),
        ],
        KeyValue,
        True,
    ),
    "a lost reply": (
        [
            op("A", "put", "x", "1", 0, at=(0, 3)),
            op("B", "put", "x", "2", 1, at=(2, None)),
            op("C", "get", "x", at=(4, 8), gives=("1", 1)),
            op("A", "get", "x", at=(5, 9), gives=("2", 2)),
        ],
        VersionedStore,
        True,
    ),
    "a Maybe": (
        [
            op("A", "put", "x", "1", 0, at=(0, 3)),
            op("B", "get", "x", at=(2, 5), gives=("1", 1)),
            op("C", "put", "x", "2", 1, at=(4, 7), error=MAYBE),
            op("B", "get", "x", at=(8, 9), gives=("2", 2)),
        ],
        VersionedStore,
        True,
    ),
    "a missing key": (
        [
            op("A", "put", "x", "1", 0, at=(0, 3)),
            op("B", "get", "x", at=(4, 5), error=KeyDoesNotExist),
        ],
        VersionedStore,
        False,
    ),
    "two holders": (
        [
            op("A", "acquire", "l", at=(0, 2)),
            op("B", "acquire", "l", at=(1, 5)),
            op("A", "release", "l", at=(3, 6)),
        ],
        Lock,
        True,
    ),
}


async def two_clients(cluster: Cluster) -> None:
    """Two clients add at the same time."""
    server = await cluster.start("retries/counter.py:Counter")
    clients = await cluster.clients(2, "retries/counter.py:Again", server=server.id)
    with cluster.network.rule(rules.lose(0.2)):
        await asyncio.gather(*(client.invoke("add", 1) for client in clients))
        await clients[0].invoke("add", 2)


def busy_run(seed: int = 4) -> Run:
    """Return a run with two clients, a server and a lost message."""
    return run(two_clients, seed)


def page(*figures: Figure, theme: str = "light") -> str:
    """Build a themed page in which each figure includes its own assets."""
    body = "".join(figure._repr_html_() for figure in figures)
    background = {"light": "#fff", "dark": "#121212"}[theme]
    return (
        f'<!doctype html><html lang="en" data-theme="{theme}"><head><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width"><title>figures</title></head>'
        f'<body style="background: {background}"><main>{body}</main></body></html>'
    )


@contextmanager
def opened(
    reader: Reader, *shown: Figure, width: int = 1200, theme: str = "light", **options: Any
) -> Iterator[Watched]:
    """Open a page with these figures in a browser."""
    with reader.opens(page(*shown, theme=theme), width, **options) as watched:
        yield watched


def violations(page: Any) -> list[str]:
    """Return the accessibility violations that axe finds in the page's figures."""
    load_axe(page)
    found = page.evaluate(AUDIT_FIGURES)
    return [
        f"{violation['id']}: {node['html'][:120]} {node.get('failureSummary', '')[:300]}"
        for violation in found
        for node in violation["nodes"]
    ]
