"""An animated Raft group in which the reader crashes servers and partitions the network.

The figure plays a graph of moments that were recorded on real servers. A moment lasts while one round
of messages is in flight. Its edges lead to the next round, and to the same round after each fault.

Moments refer to servers by *place*. A crashed server moves behind the running ones that are
interchangeable with it, so that runs which differ only in the servers' names share their moments.
"""

from __future__ import annotations

import base64
import re
import zlib
from collections.abc import Collection, Hashable, Iterator, Sequence
from typing import NamedTuple

import msgspec

from book.figures.logs import Entry
from book.figures.page import Figure, assets, text
from book.figures.runs import PROGRAMS

SIZE = 5
NAMES = tuple(f"n{n}" for n in range(1, SIZE + 1))
CUSTOMERS = ("Ann", "Bob")  # their places follow those of the servers
MINORITY = 2  # the partition separates this many servers from the others
PARTITION = SIZE  # a fault is this, or the place of a server to crash
MEMBER = f"{PROGRAMS}/raft_group/member.py:Member"  # a server that a figure controls
PLACE = re.compile(r"\{(\d)\}")


class Server(NamedTuple):
    """A running server. Its log omits no-op entries."""

    role: str
    term: int
    log: tuple[Entry, ...]


class Packet(NamedTuple):
    """A message in flight between two places. `label` is the customer whose sale it carries."""

    src: int
    dest: int
    kind: str
    label: str = ""


class Frame(NamedTuple):
    """The visible state of a moment. A crashed server is None, and messages to it are left out."""

    servers: tuple[Server | None, ...]
    packets: tuple[Packet, ...]
    customers: tuple[str, ...]  # "", "waiting", "granted" or "refused"
    owner: str  # the customer whose sale is committed, if any
    is_cut: bool


class Caption(NamedTuple):
    """The description of a step, in which `{2}` is the server at place 2. If empty, the last one stays."""

    words: str = ""
    is_answer: bool = False


class Moment(NamedTuple):
    """A node of the graph. `next` and the values of `faults` are indexes of other moments."""

    frame: Frame
    next: int
    caption: Caption  # of the step to `next`
    faults: dict[int, int]


def reordered(order: Sequence[str], crashed: Collection[str]) -> list[str]:
    """Return the servers by place after a crash. `group.js` applies the same rule.

    The first two places are special only while there is or can be a partition: up to the first crash.
    """
    fixed = MINORITY if len(crashed) < 2 else 0
    return [*order[:fixed], *sorted(order[fixed:], key=lambda name: name in crashed)]


def group(moments: Sequence[Moment], question: str, opening: str) -> Figure:
    """Build the figure. `opening` is the caption of the first moment.

    In print and without scripts, the figure lists the steps of a run with a partition.
    """
    story = [named(words) for words in (opening, *_partitioned_run(moments))]
    items = "".join(f"<li>{text(words)}</li>" for words in story)
    graph = msgspec.json.encode({"opening": opening, **_encode(moments)})
    data = base64.b64encode(zlib.compress(graph, 9)).decode()
    return Figure(
        f'<figure class="book-figure book-group" role="group" aria-label="{text(question)}">'
        f'<p class="figure-title">{text(question)}</p><div class="group-live"></div>'
        f'<ol class="group-told">{items}</ol>'
        f'<script type="application/octet-stream" class="group-data">{data}</script></figure>',
        "\n".join([question, *(f"  {words}" for words in story)]),
        assets("group"),
    )


def _partitioned_run(moments: Sequence[Moment]) -> Iterator[str]:
    yield f"A partition separates {listed(NAMES[:MINORITY])} from {listed(NAMES[MINORITY:])}."
    moment = moments[moments[0].faults[PARTITION]]
    while not moment.caption.is_answer:
        if moment.caption.words:
            yield moment.caption.words
        moment = moments[moment.next]
    yield moment.caption.words


def _encode(moments: Sequence[Moment]) -> dict[str, object]:
    """Store each distinct value once, in `values`, and each moment as a row of numbers.

    Edges are relative to their row, because that makes them short. Only an edge to `next` can be a
    loop, so 0 marks a fault that is not available.
    """
    values: dict[Hashable, int] = {}

    def index(value: Hashable) -> int:
        return values.setdefault(value, len(values))

    rows = []
    for n, (frame, following, caption, faults) in enumerate(moments):
        parts = (
            tuple(map(index, frame.servers)),
            tuple(map(index, frame.packets)),
            (frame.customers, frame.owner, frame.is_cut),
            caption,
        )
        edges = [faults.get(fault, n) - n for fault in range(max(faults, default=-1) + 1)]
        rows.append([*map(index, parts), following - n, *edges])
    return {"values": list(values), "moments": rows}


def named(words: str) -> str:
    """Replace a caption's placeholders with the servers that are at those places at first."""
    return PLACE.sub(lambda match: NAMES[int(match[1])], words)


def listed(names: Sequence[str]) -> str:
    """Join names as in a sentence: "n1, n2 and n3"."""
    return " and ".join([", ".join(names[:-1]), names[-1]] if len(names) > 1 else names)
