"""The lines of the student's code that a failure report quotes.

The rule: take turns between the lines that led to the rejected event and the last writers of the fields
that those lines read, each from the latest backward. Lines in functions that changed since the last
pass go first.

A helper that changed nothing appears only as its result, and a timer that only slept never led to an
event. The excerpt is evidence, and blames no line.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, islice, zip_longest

from autograder.base.sanitize import line
from autograder.base.verdict import Function, Line
from autograder.checkers.history import Operation
from autograder.cluster import execution
from autograder.cluster.execution import Call, Visit
from autograder.cluster.states import States
from autograder.report.code_text import bounded, without_comments
from autograder.report.states.edits import Edits
from autograder.report.states.opening import Opening, owner_of
from autograder.report.states.origins import has_effect, inputs, last_in_step, path_to
from labs.node.hosts.control import Ending

_MAX_STATEMENTS = 30  # more than any report has room for
_MAX_FOLLOWED = 200  # statements whose values are followed
_MAX_VALUES = 200  # characters
_MIN_WAIT = 10_000  # microseconds; a shorter one is the usual delay of the network or the disk


def code_excerpt(
    states: States,
    openings: Sequence[Opening],
    operations: Sequence[Operation],
    edits: Edits | None,
) -> tuple[Function, ...]:
    """Quote the statements that the rule selects. Each line's rank is its place in their order."""
    starts = [each.visit for each in openings if each.visit.call]
    lead = [*islice(_in_turns(*map(_leading_to, starts)), _MAX_FOLLOWED)]
    helpers = [*islice(_helpers(lead), _MAX_FOLLOWED)]
    order = [*_in_turns(lead, _last_writers(states, [*lead, *helpers]))]
    if edits is not None:
        changed = [e for e in [*order, *helpers] if e.call and edits.touch(e.call.function)]
        order = [*order[:1], *changed, *order]
    calls: dict[execution.Function, Call] = {}  # one call of each function is quoted
    chosen: dict[Call, dict[int, tuple[int, Visit]]] = {}
    for visit in order:
        call, count = visit.call, sum(map(len, chosen.values()))
        if call and calls.setdefault(call.function, call) is call and count < _MAX_STATEMENTS:
            chosen.setdefault(call, {}).setdefault(visit.first, (count, visit))
    remarks = {each.visit: each.remark for each in openings}
    return bounded(
        [
            _quote(states, call, [*each.values()], remarks, operations)
            for call, each in chosen.items()
        ]
    )


def _in_turns(*sequences: Iterable[Visit]) -> Iterator[Visit]:
    return filter(None, chain.from_iterable(zip_longest(*sequences)))


def _leading_to(start: Visit) -> Iterator[Visit]:
    """Yield the lines that led to a statement, in its call and then in the calls that made it."""
    for frame in start.stack():
        for visit in path_to(frame):
            yield visit
            if visit is not frame or frame is start:
                yield from _effects_of_callees(visit)


def _effects_of_callees(visit: Visit) -> Iterator[Visit]:
    """Yield the statements with an effect in the functions that a statement has called."""
    for call in _nested(visit):
        for inner in reversed(call.visits):
            yield from [inner] * has_effect(inner)
            yield from _effects_of_callees(inner) if not inner.raw.resumes else ()


def _helpers(visits: Iterable[Visit]) -> Iterator[Visit]:
    """Yield the statements of the functions that some statements have called."""
    for visit in visits:
        for call in _nested(visit):
            path = path_to(call.visits[-1])
            yield from chain(path, _helpers(path))


def _nested(visit: Visit) -> list[Call]:
    return [call for part in visit.whole() for call in part.callees if call.is_nested][::-1]


def _last_writers(states: States, visits: Sequence[Visit]) -> Iterator[Visit]:
    """Yield the statements that last changed what some others read, each followed by its caller.

    A first value says nothing, unless a restart has brought it back.
    """
    origins = {each.origin for visit in visits for each in inputs(visit)} - {*visits}
    writers = [each for each in origins if isinstance(each, Visit) and each.raw.changed]
    for writer in sorted(writers, key=lambda each: each.order, reverse=True):
        if not states.steps[writer.step].is_start or states.is_restart(writer.step):
            yield writer
            if writer.call and writer.call.is_nested and writer.call.caller:
                yield writer.call.caller


def _quote(
    states: States,
    call: Call,
    ranked: list[tuple[int, Visit]],
    remarks: dict[Visit, str],
    operations: Sequence[Operation],
) -> Function:
    """Quote a call. Its other lines have the last rank, so they fill any rows that are left."""
    function, focus = call.function, ranked[0][1]
    texts = states.execution.files[function.file].lines[function.first - 1 : function.last]
    margin = len(texts[0]) - len(texts[0].lstrip())
    others = [call.visits[0], *path_to(last_in_step(focus))]
    visits = {
        number: (rank, visit)
        for rank, visit in [*((_MAX_STATEMENTS, each) for each in others), *ranked]
        for number in range(visit.first, visit.last + 1)
    }
    lines = []
    for number, text in enumerate(without_comments(texts), function.first):
        rank, visit = visits.get(number, (_MAX_STATEMENTS, None))
        values = _values(states, visit, text) if visit and number == visit.last else ""
        if text:
            shown = text.removeprefix(" " * margin)
            lines.append(
                Line(number, shown, visit is not None, line(values, _MAX_VALUES), rank=rank)
            )
    time = states.steps[focus.step].begin / 1e6
    heading = (
        f"at {time:.3f} s, {owner_of(call, operations)} ran {function.name} in {function.file}"
    )
    remark = next(filter(None, (remarks.get(visit) for _, visit in ranked)), "")
    return Function(function.file, heading, tuple(lines), focus.first, remark=remark)


def _values(states: States, visit: Visit, text: str) -> str:
    """Describe a statement's effects, or else the values that it read."""
    effects = [*_outcome(states, visit), *map(_describe_change, visit.changed)]
    effects += [f"{each.name} = {each.text}" for each in visit.bound]
    read = [f"{each.name} = {each.text}" for each in inputs(visit) if each.text]
    is_plain = visit.changed or visit.bound or visit.ending is Ending.RETURNED
    values = "; ".join([*effects, *([] if is_plain else read)])
    stated = text.strip().replace('"', "'").replace("return ", "returned ").removeprefix("self.")
    return (
        "" if values in (stated, stated.partition("(")[0].replace("raise ", "raised ")) else values
    )


def _describe_change(value: execution.Value) -> str:
    change = f"{value.name} removed" if value.text is None else f"{value.name} = {value.text}"
    return change if value.old is None else f"{change} (was {value.old})"


def _outcome(states: States, visit: Visit) -> Iterator[str]:
    assert visit.call is not None
    is_loop = states.execution.source(visit)[0].lstrip().startswith(("for ", "async for "))
    match visit.ending:
        case Ending.TRUE | Ending.FALSE:
            yield "no items" if is_loop else visit.ending.name.lower()
        case Ending.RETURNED if visit.result not in ("", "None"):
            yield f"returned {visit.result}"
        case Ending.RAISED:
            yield f"raised {visit.result}"
        case Ending.WAITS if visit is visit.call.visits[-1]:
            yield "waiting here"
    waited = states.steps[visit.step].begin - states.steps[visit.whole()[0].step].begin
    if waited >= _MIN_WAIT:
        yield f"took {round(waited / 1e6, 2):g} s"
