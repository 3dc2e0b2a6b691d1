"""Descriptions of the entries and snapshots that the fake Raft passed to a server."""

from __future__ import annotations

import json
import re
from typing import Any

from autograder.suites.support.explanations.exchanges import Exchange
from autograder.testkit import Cluster

_MAX_EXCERPT = 110  # characters


def excerpt(text: str, *words: Any) -> str:
    """Shorten serialized state to the parts around these words, and its end."""
    text = re.sub(r"(.)\1{8,}", r"\1\1\1...", text).replace("\n", " ")
    if len(text) <= _MAX_EXCERPT:
        return text or "''"
    starts = [found.start() for word in words if (found := _find(word, text))] or [45]
    shown = {*range(starts[0] - 45, starts[0] + 25), *range(starts[-1] - 1, starts[-1] + 25)}
    marked = (c if n in shown or n >= len(text) - 12 else "\n" for n, c in enumerate(text))
    return re.sub("\n+", " ... ", "".join(marked)).strip()


def _find(word: Any, text: str) -> re.Match[str] | None:
    return re.search(rf"\b{re.escape(str(word))}\b", text) if word else None


def _reports(cluster: Cluster, end: int) -> list[tuple[str, list[Any]]]:
    return [(e.node, e.notification) for e in cluster.trace.events[:end] if e.kind == "told"]


def describe_restore(cluster: Cluster, exchange: Exchange) -> str:
    """Quote the snapshot that a server had restored before a request, and a wrong index if it had one."""
    _, last = cluster.trace.events[exchange.restored].notification
    server, applied = exchange.request.dest, dict[str, int]()
    descriptions, covered = dict[str, str](), ""
    for node, report in _reports(cluster, exchange.restored):
        match report if node[0] == server[0] else None:
            case ["committed" | "installed", index, *entry]:
                applied[node] = index
                if entry and index == last and _find(exchange.key, text := json.dumps(entry[1])):
                    covered = f"\nEntry {last} was {excerpt(text, exchange.key)}."
            case ["compacted", index, str(data)] if index == last:
                text = excerpt(data, exchange.key, exchange.request.body.get("client"))
                late = f", which {node} took after applying entry {applied.get(node)}"
                descriptions.setdefault(node, f"{late * (last < applied.get(node, 0))}: {text}")
    texts = {*descriptions.values()}  # servers may have taken different snapshots at that index
    contents = texts.pop() if len(texts) == 1 else "."
    return f"{server} had restored the snapshot of index {last}{contents}{covered}"


def describe_entries(cluster: Cluster, exchange: Exchange, own: int | None, limit: int) -> str:
    """List applied commands that mention a request's key, preferring the last up to its own index.

    For a write, its client's commands take priority, as do later commands with its value.
    """
    server, body = exchange.request.dest, exchange.request.body
    writer = body.get("client") if "value" in body else None
    lines: list[tuple[int, int, str]] = []  # priority, index and text
    earlier = [report for node, report in _reports(cluster, exchange.arrived) if node == server]
    leads, last, later = False, 0, 0
    first: dict[str, int] = {}  # the first index of each command
    for report in (*earlier, *exchange.reports):
        match report:
            case ["began" | "installed", index]:
                lines, last, later, leads = [], index, 0, False
            case ["leading" | "following" | "resigned" as role, *_]:
                leads = role == "leading"
            case ["compacted", index, _] if lines and index < (own or 0):
                lines.append((0, last, f"{server} took a snapshot at index {index}"))
            case ["committed", index, term, command]:
                text, is_later = json.dumps(command), bool(own and index > own)
                is_related = bool(_find(body.get("value") if is_later else writer, text))
                if index == own or (_find(exchange.key, text) and (is_related or not is_later)):
                    note = "" if leads else ", as a follower"
                    note += ", after a gap in the indexes" * (
                        index > last + 1 and not exchange.reply
                    )
                    if "number" in body and first.setdefault(text, index) < index:
                        note += f", a duplicate of index {first[text]}"
                    line = f"index {index}, term {term}{note}: {excerpt(text, exchange.key)}"
                    lines.append((2 if index == own else is_related, index, line))
                last, later = index, later + is_later
    shown = [line for *_, line in sorted(sorted(lines)[-limit:], key=lines.index, reverse=True)]
    title = f"Some entries for that key that {server}'s `apply` received, latest first:"
    if later and exchange.reply:
        title = f"{server} submitted it as index {own}, and replied after index {last}.\n{title}"
    is_informative = len(lines) > bool(exchange.restored and exchange.reply)
    return "\n".join([title, *shown]) if is_informative else ""
