"""An exercise in which the reader linearizes a history by dragging each linearization point.

    linearize(
        [
            op("A", "write", 1, at=(0, 4)),
            op("B", "read", at=(1, 3), gives=1),
            op("C", "read", at=(5, 6), gives=None),
        ],
        Register,
        title="A stale read",
    )

Times are in milliseconds. `op` builds an ordinary `Operation`, so recorded histories work too:
`linearize(run(scenario).outcome.history, VersionedStore)`. Any checker model can be used. The model
judges each order, and `check` decides whether a valid order exists.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from autograder.base.error_codes import ErrorTable
from autograder.base.sanitize import script_json
from autograder.base.verdict import Verdict
from autograder.base.wording import format_value
from autograder.checkers import Model, Operation, Register
from autograder.checkers import labels as words
from autograder.checkers.calls import Call
from autograder.checkers.model import REFUSED, Refused
from book.figures.axis import Axis, Bar, axis_of
from book.figures.orders import WAITS, Orders, State, orders_of
from book.figures.page import Figure, assets, text
from labs.node.errors import RPCError

_ERRORS = ErrorTable("kv")
RULE = (
    "Each operation takes effect at one instant between its call and its return, "
    "so its linearization point must be inside its bar."
)
SCALE = "Time runs from left to right, in milliseconds."
TWICE = (
    "A put that returned Maybe was sent more than once, so it has two points: one where it took "
    "effect, if it ever did, and one where it was rejected."
)
OPEN = (
    "An open-ended bar is an operation whose outcome is unknown. It may take effect at any time "
    "after its call, or never."
)


def op(
    client: str,
    name: str,
    *args: Any,
    at: tuple[float, float | None],
    gives: Any = None,
    error: type[RPCError] | int | None = None,
) -> Operation:
    """Build an operation from its interval `at`, in milliseconds, and its result `gives` or `error`.

    `at=(3, None)` means that no reply arrived. `error` is an error class or code.

    Example:
        op("A", "put", "x", "1", 0, at=(0, 3))                             # versioned store:
            acknowledged
        op("B", "get", "x", at=(2, 5), gives=("1", 1))                     # read "1", version 1
        op("C", "put", "x", "2", 0, at=(4, 6), error=PreconditionFailed)   # version mismatch
        op("D", "put", "x", "3", 1, at=(5, 9), error=1001)                 # Maybe
    """
    start, end = at
    returned = None if end is None else round(end * 1000)
    code = error if error is None or isinstance(error, int) else error.code
    return Operation(client, name, args, round(start * 1000), returned, gives, code)


def linearize(
    operations: Iterable[Operation], model: Model = Register, title: str = "Find a valid order"
) -> Figure:
    """Draw a history of at most 8 operations as bars with draggable linearization points.

    The figure judges the current order immediately. Buttons reveal the checker's verdict and a
    valid order, if one exists.
    """
    orders = orders_of(operations, model)
    axis = axis_of(orders)
    lanes = "".join(lane(client, rows) for client, rows in axis.lanes(labels(orders, model)))
    data = script_json(as_data(orders, axis, model))
    ticks = "".join(
        f'<span style="left: {at / 10:.2f}%">{label}</span>' for at, label in axis.ticks
    )
    scale = ticks or '<span style="left: 0">time, not to scale</span>'
    never = '<span class="orders-never">never</span>' if axis.never else ""
    initials = " initials" * all(len(each.client) <= 2 for each in orders.operations)
    return Figure(
        f'<figure class="book-figure book-orders{initials}" role="group" aria-label="{text(title)}">'
        f'<p class="figure-title">{text(title)}</p><p class="figure-note">{text(rule(orders, axis))}</p>'
        f'<div class="orders-plot"{" data-never" if axis.never else ""}>{lanes}'
        f'<div class="orders-axis" aria-hidden="true"><div>{scale}{never}</div></div></div>'
        f'<div class="orders-live"></div>{answer(orders, model)}'
        f'<script type="application/json" class="orders-data">{data}</script></figure>',
        in_words(title, orders, model),
        assets("orders"),
    )


# ---- drawing -----------------------------------------------------------------------------------------


def lane(client: str, rows: list[list[Bar]]) -> str:
    """Render a client's operations, in as many rows as their labels need."""
    drawn = "".join(
        f'<div class="orders-row">{"".join(bar(each) for each in row)}</div>' for row in rows
    )
    return (
        f'<div class="orders-lane" role="group" aria-label="client {text(client)}">'
        f'<div class="orders-client">{text(client)}</div><div class="orders-track">{drawn}</div></div>'
    )


def bar(drawn: Bar) -> str:
    """Render an operation as a labeled bar from its call to its return."""
    classes = [
        "orders-op",
        *(["open"] if drawn.open else []),
        *(["end"] if drawn.end_wide else []),
        *(["end-narrow"] if drawn.end_narrow else []),
    ]
    start, end = f"{drawn.start / 10:.2f}%", f"{drawn.end / 10:.2f}%"
    style = (
        f"left: {start}; width: {(drawn.end - drawn.start) / 10:.2f}%; --from: {start}; --to: {end}"
    )
    mark = ""
    if drawn.returned is not None:
        at = 100 * (drawn.returned - drawn.start) / (drawn.end - drawn.start)
        mark = f'<i class="orders-return" style="left: {at:.2f}%"></i>'
    return (
        f'<div class="{" ".join(classes)}" data-op="{drawn.number}" data-start="{drawn.start:g}" '
        f'data-end="{drawn.end:g}" style="{style}">'
        f'<span class="orders-said">{text(drawn.said)}</span><div class="orders-bar">{mark}</div></div>'
    )


def answer(orders: Orders, model: Model) -> str:
    """Render the checker's verdict, collapsed, for printing and for browsers without scripts."""
    example = ""
    if orders.witness is not None:
        steps = "".join(f"<li>{text(named(orders, i))}</li>" for i in orders.witness)
        example = f"<p>One valid order:</p><ol>{steps}</ol>"
    return (
        '<details class="orders-answer"><summary>Is this history linearizable?</summary>'
        f"<p>{text(found(orders))}</p>{example}</details>"
    )


# ---- text --------------------------------------------------------------------------------------------


def rule(orders: Orders, axis: Axis) -> str:
    """Return the legend for this history."""
    twice = len(orders.owners) > len(set(orders.owners))
    sentences = [
        RULE,
        OPEN if axis.never else "",
        TWICE if twice else "",
        SCALE if axis.ticks else "",
    ]
    return " ".join(filter(None, sentences))


def found(orders: Orders) -> str:
    """Return the checker's verdict as a sentence."""
    if orders.finding.verdict is Verdict.PASS:
        return "Yes, this history is linearizable."
    return f"No, this history is not linearizable. {capital(orders.finding.sentence)}."


def capital(said: str) -> str:
    """Capitalize the first letter and leave the rest unchanged."""
    return said[:1].upper() + said[1:]


def labels(orders: Orders, model: Model) -> list[str]:
    """Return the label of each bar."""
    return [f"{words.describe_call(each)} → {given(each, model)}" for each in orders.operations]


def given(operation: Operation, model: Model) -> str:
    """Describe the response that the client received."""
    if operation.returned is None:
        return "no reply"
    if operation.error is not None:
        return _ERRORS.name(operation.error)
    return response(model.response(operation), operation, model)


def response(answer: Any, operation: Operation, model: Model) -> str:
    """Describe a response of the model."""
    if answer is WAITS:
        return "no reply yet"
    if isinstance(answer, Refused):
        return _ERRORS.name(answer.code)
    if answer is None and operation.name in model.reads:
        return "nothing"
    return words.format_result(answer)


def named(orders: Orders, point: int) -> str:
    """Return a name that distinguishes a point from all others."""
    call = orders.calls[point]
    name = told(call.operation)
    alike = [i for i, each in enumerate(orders.operations) if told(each) == name]
    if len(alike) > 1:
        name += f" (call {alike.index(orders.owners[point]) + 1})"
    has_two_points = orders.owners.count(orders.owners[point]) > 1
    return f"{name} (retry)" if has_two_points and not call.optional else name


def told(operation: Operation) -> str:
    """Describe an operation's client and request."""
    return f"{operation.client}: {words.describe_call(operation)}"


def complaint(call: Call, answer: Any, model: Model) -> str:
    """Explain how an operation's response differs from the model's `answer` at this position."""
    operation = call.operation
    if answer is WAITS:
        return "completed, but at this point it would have to wait"
    expected = response(answer, operation, model)
    if isinstance(answer, Refused):
        expected = f"be rejected ({expected})"
    elif expected == "ok" and operation.name not in model.reads:
        expected = "succeed"
    else:
        expected = f"return {expected}"
    return f"{got(call, model)}, but at this point it must {expected}"


def got(call: Call, model: Model) -> str:
    """Describe the observed response, in the past tense."""
    operation = call.operation
    if operation.error is not None:
        return f"was rejected ({given(operation, model)})"
    result = given(operation, model)
    return "succeeded" if result == "ok" else f"returned {result}"


def holds(state: State, model: Model) -> str:
    """Describe a state of the model."""
    return ", ".join(
        f"{format_value(key) if model.keyed else 'the value'} is {held(value, model)}"
        for key, value in state
    )


def held(value: Any, model: Model) -> str:
    """Describe the value of one key."""
    if value == model.initial and (value is None or isinstance(value, tuple)):
        return ("free" if model.personal else "missing") if model.keyed else "nothing"
    return words.format_result(value) if isinstance(value, tuple) else format_value(value)


def in_words(title: str, orders: Orders, model: Model) -> str:
    """Return the text alternative."""
    lines = [
        f"  {operation.client}: {label}, from {operation.invoked / 1000:g} "
        + ("ms on" if operation.returned is None else f"to {operation.returned / 1000:g} ms")
        for operation, label in zip(orders.operations, labels(orders, model), strict=True)
    ]
    return "\n".join([title, *lines, found(orders)])


# ---- data for orders.js ------------------------------------------------------------------------------


def as_data(orders: Orders, axis: Axis, model: Model) -> dict[str, Any]:
    """Return the points and the model's transition table. Messages repeat, so they are stored once."""
    messages: dict[str, int] = {}
    steps: dict[str, dict[str, list[int]]] = {}
    for (state, point), step in orders.steps.items():
        why = "" if step.right else complaint(orders.calls[point], step.answer, model)
        number = messages.setdefault(why, len(messages))
        steps.setdefault(str(state), {})[str(point)] = [step.state, int(step.right), number]
    indexes = {id(operation): i for i, operation in enumerate(orders.operations)}
    return {
        "points": [
            {
                "op": orders.owners[i],
                "name": named(orders, i),
                "gave": "rejected"
                if call.pure and call.response is REFUSED
                else given(call.operation, model),
                "from": axis.start(call.first),
                "to": axis.end_of_time if call.optional else axis.ends[orders.owners[i]],
                "optional": call.optional,
                "at": axis.begin[i],
            }
            for i, call in enumerate(orders.calls)
        ],
        "never": axis.never,
        "steps": steps,
        "said": list(messages),
        "states": [holds(state, model) for state in orders.states],
        "witness": axis.witness,
        "found": found(orders),
        "evidence": [indexes[id(each)] for each in orders.finding.evidence],
    }
