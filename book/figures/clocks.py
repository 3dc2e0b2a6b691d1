"""A space-time diagram of a run, with a logical timestamp on every send and receive.

    clocks(run(two_clients))                    # Lamport timestamps
    clocks(run(two_clients), kind="vector")

Events appear from left to right in real-time order, not to scale. Selecting an event highlights the
events that happened before it, after it and concurrently with it, all computed from the trace.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from dataclasses import replace
from itertools import islice, permutations
from typing import Literal

import msgspec

from autograder.base.sanitize import line, script_json
from autograder.base.wording import format_time
from autograder.cluster.trace import Event, Message
from book.figures.happened import Happening, Past, past_of
from book.figures.page import Figure, assets, text
from book.figures.runs import Run

Kind = Literal["lamport", "vector"]
Point = tuple[float, float]
MOST = 40  # default limit on the events in a diagram
TOP, LANE, NEXT, EDGE = 36, 76, 22, 30  # pixels
SPREAD = 330  # pixels: the width over which the events of a short run are spread
MIN_SCALE, MAX_SCALE = 0.8, 1.5  # a diagram that would have to be smaller scrolls instead
CLEARANCE = 22  # pixels between an arrow and the center of an unrelated event
LANE_ORDERS = 24  # the number of orders to try
LABELED = 20  # arrows are labeled only if there are at most this many messages
LETTER, HIGH = 7, 12  # pixels: a label's character width and line height
LABEL_SHARES = (0.5, 0.33, 0.67)  # positions between two lanes, in order of preference
NAME = {"lamport": "Lamport timestamp", "vector": "vector timestamp"}


def clocks(
    run_or_events: Run | Iterable[Event],
    kind: Kind = "lamport",
    title: str = "",
    most: int = MOST,
    caption: str = "",
    *,
    describe: Callable[[Message], str] = lambda message: message.type,
) -> Figure:
    """Draw the first `most` sends and receives of a run with their logical timestamps.

    `describe` returns the label of a message.
    """
    if kind not in NAME:
        raise ValueError(f"kind must be 'lamport' or 'vector', not {kind!r}")
    events = run_or_events
    if isinstance(events, Run):
        title = title or events.title
        events = events.outcome.trace.events
    past = past_of(events, most)
    if not past.events:
        raise ValueError("no message was sent in this run")
    past = replace(past, events=[relabeled(e, describe(e.message)) for e in past.events])
    title = f"{title}: {NAME[kind]}s" if title else f"{NAME[kind].capitalize()}s of a run"
    xs = places(past, kind)
    heights = lane_heights(past, xs)
    described = [as_data(event, kind) for event in past.events]
    data = script_json({"kind": NAME[kind], "lanes": list(heights), "events": described})
    below = f'<p class="figure-note">{text(caption)}</p>' if caption else ""
    return Figure(
        f'<figure class="book-figure book-clocks" role="group" aria-label="{text(title)}">'
        f'<p class="figure-title">{text(title)}</p><p class="figure-note">{text(note(past, kind))}</p>'
        f'<div class="clocks-scroll" tabindex="0" role="region" aria-label="Diagram: {text(title)}">'
        f"{drawing(past, kind, xs, heights)}</div>{below}"
        f'<div class="clocks-live"></div>{table(past, kind)}'
        f'<script type="application/json" class="clocks-data">{data}</script></figure>',
        in_words(title, past, kind),
        assets("clocks"),
    )


# ---- text --------------------------------------------------------------------------------------------


def relabeled(event: Happening, name: str) -> Happening:
    """Return the event with `name` as its message's type."""
    return replace(event, message=msgspec.structs.replace(event.message, type=name))


def note(past: Past, kind: Kind) -> str:
    """Return the legend, including the number of omitted events."""
    order = (
        f" The vectors count the events of {', '.join(past.nodes)}, in this order."
        if kind == "vector"
        else ""
    )
    more = f" {past.more:,} later events are omitted." if past.more else ""
    return (
        "Filled circles are sends and hollow ones are receives. Time runs from left to right, "
        f"not to scale.{order}{more}"
    )


def told(event: Happening) -> str:
    """Describe an event."""
    message_type = line(event.message.type, 24)
    if event.sends:
        lost = ", which is lost" if event.lost else ""
        return f"{event.node} sends {message_type} to {event.other}{lost}"
    return f"{event.node} receives {message_type} from {event.other}"


def clock(event: Happening, kind: Kind) -> str:
    """Format an event's timestamp."""
    return str(event.lamport) if kind == "lamport" else f"({', '.join(map(str, event.vector))})"


def table(past: Past, kind: Kind) -> str:
    """Render all events as a collapsed table."""
    rows = "".join(
        f'<tr><th scope="row">{event.number + 1}</th><td>{text(told(event))}</td>'
        f"<td>{clock(event, kind)}</td><td>{format_time(event.now)}</td></tr>"
        for event in past.events
    )
    head = "".join(
        f'<th scope="col">{name}</th>' for name in ("event", "description", NAME[kind], "real time")
    )
    return (
        '<details class="clocks-table"><summary>All events as a table</summary>'
        f"<table><thead><tr>{head}</tr></thead><tbody>{rows}</tbody></table></details>"
    )


def in_words(title: str, past: Past, kind: Kind) -> str:
    """Return the text alternative."""
    rows = (f"  {e.number + 1:>3}  {clock(e, kind):>8}  {told(e)}" for e in past.events)
    return "\n".join([title, *rows])


# ---- drawing -----------------------------------------------------------------------------------------


def drawing(past: Past, kind: Kind, xs: list[float], heights: dict[str, int]) -> str:
    """Render the diagram as SVG."""
    width, height = round(xs[-1] + EDGE), max(heights.values()) + TOP
    margin = 10 + 8 * max(len(line(name, 8)) for name in heights)
    names = "".join(
        f'<text class="name" x="{margin - 8}" y="{y + 4}">{text(line(name, 8))}</text>'
        for name, y in heights.items()
    )
    lanes = "".join(f'<path class="lane" d="M0 {y}H{width:.0f}"/>' for y in heights.values())
    messages = "".join(arrows(past, xs, heights))
    marks = "".join(
        mark(event, kind, xs[event.number], heights[event.node], heights[event.node] == TOP)
        for event in past.events
    )
    return (
        f'<svg class="clocks-svg clocks-names" {scalable(margin, height)} aria-hidden="true">'
        f"{names}</svg>"
        f'<svg class="clocks-svg" {scalable(width, height)} role="group" '
        f'aria-label="Events in order of real time">{lanes}{messages}{marks}</svg>'
    )


def scalable(width: int, height: int) -> str:
    """Return the attributes with which adjacent SVG elements fill their row at the same scale."""
    return (
        f'viewBox="0 0 {width} {height}" style="flex: {width} 0 0; '
        f'min-width: {width * MIN_SCALE:.1f}px; max-width: {width * MAX_SCALE:.1f}px"'
    )


def lane_heights(past: Past, xs: list[float]) -> dict[str, int]:
    """Return each node's y position, in the order that best keeps arrows off unrelated events."""
    sends = {event.message.number: event for event in past.events if event.sends}
    deliveries = [(sends[event.message.number], event) for event in past.events if not event.sends]

    def crowding(heights: dict[str, int]) -> float:
        points = [(xs[event.number], heights[event.node]) for event in past.events]
        return sum(
            max(0, CLEARANCE - distance(point, points[start.number], points[end.number]))
            for start, end in deliveries
            for point in points[start.number + 1 : end.number]
        )

    orders = islice(permutations(past.nodes), LANE_ORDERS)
    layouts = [{node: TOP + n * LANE for n, node in enumerate(order)} for order in orders]
    return min(layouts, key=crowding)


def distance(point: Point, start: Point, end: Point) -> float:
    """Return the distance from a point to the line through `start` and `end`."""
    dx, dy = end[0] - start[0], end[1] - start[1]
    return abs(dx * (point[1] - start[1]) - dy * (point[0] - start[0])) / math.hypot(dx, dy)


def places(past: Past, kind: Kind) -> list[float]:
    """Return each event's x position: right of all earlier events, with room for its timestamp."""
    room = 40.0 if kind == "lamport" else 18 + 7.3 * max(len(clock(e, kind)) for e in past.events)
    x, step = 0.0, max(NEXT, SPREAD / len(past.events))
    last: dict[str, float] = {}
    positions = []
    for event in past.events:
        x = max(x + step, last.get(event.node, -room) + room) if last else room / 2
        last[event.node] = x
        positions.append(x)
    return positions


def arrows(past: Past, xs: list[float], heights: dict[str, int]) -> list[str]:
    """Draw each message from its send to each of its deliveries."""
    sends = {event.message.number: event for event in past.events if event.sends}
    elements: list[str] = []
    labels: list[Point] = []
    points = [(xs[event.number], heights[event.node]) for event in past.events]
    courses = {
        event.number: along(points[sends[event.message.number].number], points[event.number])
        for event in past.events
        if not event.sends
    }
    for event in past.events:
        start = sends[event.message.number]
        x, y = xs[start.number], heights[start.node]
        if not event.sends:
            to_x, to_y = xs[event.number], heights[event.node]
            elements.append(arrow(x, y, to_x, to_y, start, event))
            if len(sends) <= LABELED:
                message_type = line(event.message.type, 16)
                others = [p for n, course in courses.items() if n != event.number for p in course]
                spots = crossings(x, y, to_x, to_y)
                labels.append(free_spot(spots, labels, others, LETTER * len(message_type)))
                elements.append(label(message_type, *labels[-1]))
        elif event.lost:
            elements.append(loss(x, y, 1 if heights.get(event.other, y + 1) > y else -1))
    return elements


def along(start: Point, end: Point) -> list[Point]:
    """Return points on a line, a few pixels apart."""
    (x, y), (to_x, to_y), count = start, end, math.ceil(math.dist(start, end) / 4)
    return [(x + (to_x - x) * n / count, y + (to_y - y) * n / count) for n in range(count)]


def crossings(x: float, y: float, to_x: float, to_y: float) -> list[Point]:
    """Return candidate label positions on an arrow, between the lanes that it crosses."""
    gaps = max(round(abs(to_y - y) / LANE), 1)
    shares = [(gap + share) / gaps for share in LABEL_SHARES for gap in range(gaps)]
    return [(x + (to_x - x) * share, y + (to_y - y) * share) for share in shares]


def free_spot(spots: list[Point], labels: list[Point], lines: list[Point], width: float) -> Point:
    """Return the position at which a label covers the fewest labels, and then points of `lines`."""

    def near(spot: Point, points: list[Point], reach: float) -> int:
        return sum(abs(spot[0] - x) <= reach and abs(spot[1] - y) <= HIGH for x, y in points)

    return min(
        spots, key=lambda spot: (near(spot, labels, width), near(spot, lines, width / 2 + LETTER))
    )


def label(said: str, x: float, y: float) -> str:
    """Draw a message's type on its arrow."""
    return f'<text class="type" x="{x:.1f}" y="{y + 3:.1f}">{text(said)}</text>'


def arrow(x: float, y: float, to_x: float, to_y: float, start: Happening, end: Happening) -> str:
    """Draw a delivered message as an arrow that ends at the edge of the receive event."""
    length = ((to_x - x) ** 2 + (to_y - y) ** 2) ** 0.5 or 1
    dx, dy = (to_x - x) / length, (to_y - y) / length
    ex, ey = to_x - 15 * dx, to_y - 15 * dy
    head = (
        f"M{ex - 8 * dx - 4 * dy:.1f} {ey - 8 * dy + 4 * dx:.1f}L{ex:.1f} {ey:.1f}"
        f"L{ex - 8 * dx + 4 * dy:.1f} {ey - 8 * dy - 4 * dx:.1f}"
    )
    return (
        f'<g class="message" data-from="{start.number}" data-to="{end.number}"><path class="way" '
        f'd="M{x + 13 * dx:.1f} {y + 13 * dy:.1f}L{ex:.1f} {ey:.1f}{head}"/></g>'
    )


def loss(x: float, y: float, way: int) -> str:
    """Draw a lost message as a short line that ends in a cross."""
    return (
        f'<path class="way lost" d="M{x + 4:.1f} {y + 13 * way:.1f}l8 {14 * way}"/>'
        f'<path class="cross" d="M{x + 10:.1f} {y + 27 * way - 4:.1f}l8 8m0 -8l-8 8"/>'
    )


def mark(event: Happening, kind: Kind, x: float, y: float, above: bool) -> str:
    """Draw an event: a circle with its Lamport timestamp inside, or its vector above or below."""
    timestamp = clock(event, kind)
    style = "sends" if event.sends else "receives"
    if kind == "lamport":
        inside = (
            '<rect class="hit" x="-17" y="-17" width="34" height="34"/><circle r="13"/>'
            f'<text class="clock" y="4.5">{timestamp}</text>'
        )
    else:
        top, under = (-32, -17) if above else (-14, 27)
        inside = (
            f'<rect class="hit" x="-26" y="{top}" width="52" height="46"/><circle r="9"/>'
            f'<text class="clock beside" y="{under}">{timestamp}</text>'
        )
    description = f"Event {event.number + 1}: {told(event)}, {NAME[kind]} {timestamp}"
    return (
        f'<g class="event {style}" data-event="{event.number}" role="img" aria-label="{text(description)}" '
        f'transform="translate({x:.1f} {y})">{inside}</g>'
    )


def as_data(event: Happening, kind: Kind) -> dict[str, object]:
    """Return the event's data for `clocks.js`."""
    return {
        "node": event.node,
        "said": told(event),
        "clock": clock(event, kind),
        "lamport": event.lamport,
        "causes": sorted(event.causes),
    }
