"""Diagrams of the dependency cycles that the transaction checker finds.

    cycle([txn("A", ("append", "x", 1), ("append", "y", 1)), ...], "read-uncommitted", "Both at once")

`cycle` shows the diagram of failure reports; see `autograder.report.render.cycle`. `two_transactions`
illustrates a cycle without the checker's notation.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from autograder.checkers import Operation
from autograder.checkers.finding import Dependency, Finding
from autograder.checkers.transactions.judge import judge_transactions
from autograder.checkers.transactions.transaction import READ
from autograder.report.render.cycle import CSS, MAX_TRANSACTIONS, cycle_figure, describe_cycle
from book.figures.drawing import Canvas, Tone
from book.figures.page import Figure, assets, text
from labs.node.errors import RPCError

_ROW = 40  # pixels for each step of a transaction


def txn(
    client: str,
    *micros: tuple[str, Any, Any],
    at: tuple[float, float | None] = (0, 10),
    error: type[RPCError] | None = None,
) -> Operation:
    """Build a transaction from its client, its micro-operations and its interval `at` in milliseconds.

    Reads include their results: `txn("A", ("r", "x", [1]), ("append", "y", 2))`. With `error`, the
    transaction was rejected and the results of its reads are unknown.
    """
    begin, end = at
    request = tuple((verb, key, None if verb == READ else value) for verb, key, value in micros)
    returned = None if end is None else round(end * 1000)
    known = returned is not None and error is None
    return Operation(
        client=client,
        name="txn",
        args=request,
        invoked=round(begin * 1000),
        returned=returned,
        result=[list(micro) for micro in micros] if known else None,
        error=None if error is None else error.code,
    )


def cycle(history: Iterable[Operation], model: str, title: str) -> Figure:
    """Draw the cycle that a consistency model forbids in a history, with the checker's explanation.

    Raises:
        ValueError: If the checker reports no cycle, or one that is too long to draw.
    """
    finding = _find_cycle(history, model, MAX_TRANSACTIONS)
    return Figure(
        f'<figure class="book-figure book-cycle" role="group" aria-label="{text(title)}">'
        f'<p class="figure-title">{text(title)}</p>{cycle_figure(finding.cycle, title)}'
        f'<p class="cycle-said">{text(finding.sentence)}</p></figure>',
        f"{title}\n  {describe_cycle(finding.cycle)}\n{finding.sentence}",
        (*assets(), f"<style>{CSS}</style>"),
    )


def two_transactions(history: Iterable[Operation], model: str) -> Figure:
    """Draw a cycle of two transactions, for `captioned`. Each edge joins the steps that cause it.

    Raises:
        ValueError: If the checker reports no cycle of two transactions.
    """
    edges = sorted(_find_cycle(history, model, 2).cycle, key=lambda edge: edge.name)
    canvas = Canvas(_ROW * (1 + max(len(edge.operation.result) for edge in edges)))
    sentences = []
    for side, edge, other in zip((-1, 1), edges, reversed(edges), strict=True):
        x, steps = canvas.width / 2 + 102 * side, edge.operation.result
        canvas.label((x, _ROW / 2), edge.operation.client, bold=True)
        for row, step in enumerate(steps, 1):
            canvas.box((x, _ROW * (row + 0.5)), (124, 26), _describe_step(*step))
        start = _ROW * (_row(edge, edge.operation, edge.kind[0]) + 0.5)
        end = _ROW * (_row(edge, other.operation, edge.kind[1]) + 0.5)
        tone: Tone = "first" if side < 0 else "second"
        canvas.arrow((x - 63 * side, start), (x - 141 * side, end), tone)
        kind = edge.kind.replace("realtime", "real time")
        at = canvas.width / 2 + 22 * side * (start != end)
        canvas.label((at, start - 9), kind, tone, bold=True)
        sentences.append(
            f"{edge.operation.client} {', '.join(_describe_step(*step) for step in steps)}, "
            f"and must precede {other.operation.client} ({kind})."
        )
    return canvas.figure(" ".join(sentences))


def _find_cycle(history: Iterable[Operation], model: str, longest: int) -> Finding:
    operations = [each for each in history if each.name == "txn"]
    appends = all(verb != "w" for each in operations for verb, _, _ in each.args)
    finding, _ = judge_transactions(operations, model, appends)
    if not 0 < len(finding.cycle) <= longest:
        raise ValueError(f"no cycle to draw: {finding.sentence or 'PASS'}")
    return finding


def _describe_step(verb: str, key: object, value: Any) -> str:
    shown = ", ".join(map(str, value)) if isinstance(value, list) else value
    return f"{'reads' if verb == READ else 'writes'} {key}: {'empty' if shown in ('', None) else shown}"


def _row(edge: Dependency, transaction: Operation, access: str) -> int:
    """Return the row of the read ("r") or write ("w") of an edge's key, or the heading's, 0."""
    matches = (
        row
        for row, (verb, key, _) in enumerate(transaction.result, 1)
        if key == edge.key and (verb == READ) == (access == "r")
    )
    return next(matches, 0)
