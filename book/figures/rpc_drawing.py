"""A server between one or two clients, with a row for each RPC and the state that it leaves."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from book.figures.drawing import LINE_HEIGHT, WIDTH, Anchor, Canvas, Tone
from book.figures.page import Figure

CLIENTS = 8, WIDTH - 8  # x positions
RESULT = 120, 22  # the size of a result's box
TOP, RPC_GAP, RESULT_ROW, BOTTOM = 26, 12, 30, 24


class Server(NamedTuple):
    """The label and position of the server's lane, and the width of its state."""

    name: str = "Server"
    x: float = WIDTH / 2
    width: float = 78


class Arrow(NamedTuple):
    """A request or a reply."""

    label: str
    tone: Tone = "plain"
    is_lost: bool = False


class Rpc(NamedTuple):
    """A request, its reply, or both, and the state afterward. The note goes opposite the client."""

    client: str
    request: Arrow | None
    reply: Arrow | None
    state: str
    tone: Tone = "plain"
    note: str = ""
    note_tone: Tone = "wrong"


class Result(NamedTuple):
    """A client's conclusion. `mistake` is the reason why it is wrong, if it is."""

    client: str
    words: str
    mistake: str = ""


def draw_rpcs(
    rows: Sequence[Rpc | Result], names: Mapping[str, str], server: Server, passed: bool
) -> Figure:
    """Draw the rows from top to bottom, and the run's verdict. `names` has each client's label."""
    drawing = _Drawing(names, server, TOP + sum(map(_height, rows)))
    y, lines = TOP, []
    for row in rows:
        middle = y + _height(row) / 2
        if isinstance(row, Rpc):
            words = drawing.add_rpc(row, middle + 2)
        else:
            words = drawing.add_result(row, middle)
        lines.append(f"{names[row.client]}: {words}")
        y += _height(row)
    verdict = "The run passes" if passed else "The run fails"
    drawing.canvas.label((WIDTH / 2, y + 13), verdict, "plain" if passed else "wrong", bold=True)
    return drawing.canvas.figure("\n".join([*lines, verdict]))


def _height(row: Rpc | Result) -> int:
    if isinstance(row, Result):
        return RESULT_ROW
    return LINE_HEIGHT * max(2, len(row.state.splitlines())) + 8 + RPC_GAP


def _inward(client_x: float) -> Anchor:
    return "start" if client_x < WIDTH / 2 else "end"


class _Drawing:
    """The lanes on a canvas. Each method that draws returns its text alternative."""

    def __init__(self, names: Mapping[str, str], server: Server, end: float) -> None:
        self.server = server
        self.x = dict(zip(names, CLIENTS, strict=False))
        self.canvas = Canvas(end + BOTTOM)
        self.canvas.label((server.x, 10), server.name, bold=True)
        for client, x in self.x.items():
            self.canvas.label((x, 10), names[client], anchor=_inward(x), bold=True)
        for lane in (server.x, *self.x.values()):
            self.canvas.line((lane, 20), (lane, end), "quiet")

    def add_rpc(self, rpc: Rpc, y: float) -> str:
        x, server = self.x[rpc.client], self.server
        side = 1 if x > server.x else -1
        edge = server.x + side * server.width / 2
        words = []
        if rpc.request:
            words.append(self._add_arrow(rpc.request, x, edge, y - 10))
        if rpc.reply:
            words.append(self._add_arrow(rpc.reply, edge, x, y + 11))
        self.canvas.box((server.x, y), (server.width, _height(rpc) - RPC_GAP), rpc.state, rpc.tone)
        words.append(f"{server.name.lower()}: {rpc.state}".replace("\n", ", "))
        if rpc.note:
            self.canvas.label((server.x - side * 97, y), rpc.note, rpc.note_tone)
            words.append(rpc.note.replace("\n", " "))
        return "; ".join(words)

    def add_result(self, result: Result, y: float) -> str:
        x = self.x[result.client]
        is_left = x < self.server.x
        center = RESULT[0] / 2 + 1 if is_left else WIDTH - RESULT[0] / 2 - 1
        self.canvas.box((center, y), RESULT, result.words, "wrong" if result.mistake else "plain")
        if not result.mistake:
            return result.words
        beside = RESULT[0] + 7 if is_left else WIDTH - RESULT[0] - 7
        self.canvas.label((beside, y), result.mistake, "wrong", _inward(x), halo=True)
        return f"{result.words}, {result.mistake}"

    def _add_arrow(self, arrow: Arrow, start: float, end: float, y: float) -> str:
        if arrow.is_lost:
            stop = start + 0.93 * (end - start)
            self.canvas.line((start, y), (stop, y), arrow.tone)
            self.canvas.label((stop, y), "✕", arrow.tone, bold=True, halo=True)
        else:
            self.canvas.arrow((start, y), (end, y), arrow.tone)
        self.canvas.label(((start + end) / 2, y - 10), arrow.label, arrow.tone)
        return f"{arrow.label} is lost" if arrow.is_lost else arrow.label
