"""The layout of the messages, lists and tables that the instructors' commands print."""

from __future__ import annotations

import shlex
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

import click

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.report.wrapping import wrap


def echo(*messages: str) -> None:
    """Print each message without control characters, wrapped to the terminal's width."""
    for message in messages:
        click.echo(wrap(line(message, sys.maxsize)))


def listed(title: str, items: Sequence[str]) -> Iterator[str]:
    """Yield a title and its indented items, or nothing if there are none."""
    if items:
        yield f"{title} ({len(items)}):"
        yield from (f"  {line(item, MAX_EVIDENCE)}" for item in items)


def grouped(title: str, items: Iterable[str]) -> Iterator[str]:
    """List items of the form `student: text`, with each text once, after all of its students.

    If a text concerns only one student, the name replaces `STUDENT` in its command.
    """
    groups: dict[str, list[str]] = defaultdict(list)
    for item in dict.fromkeys(items):
        student, _, text = item.partition(": ")
        groups[text].append(student)
    if groups:
        yield f"{title} ({len({name for names in groups.values() for name in names})}):"
    for text, names in groups.items():
        argument = shlex.quote(names[0]) if len(names) == 1 else "STUDENT"
        message = text.replace(" STUDENT`", f" {argument}`")
        yield f"  {', '.join(names)}: {line(message, MAX_EVIDENCE)}"


def echo_table(rows: Sequence[Sequence[str]]) -> None:
    """Print indented, aligned columns. Only the last column wraps."""
    cells = [[line(cell, MAX_SENTENCE) for cell in row] for row in rows]
    widths = [max(map(len, column)) + 2 for column in zip(*cells, strict=True)]
    for *first, last in cells:
        click.echo(wrap(last, label="  " + "".join(map(str.ljust, first, widths))).rstrip())
