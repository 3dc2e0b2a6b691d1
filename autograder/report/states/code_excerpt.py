"""The lines of the student's code that a failure report quotes.

The rule: half of the rows go to the lines that led to the rejected event, and half to the last writers of
the fields and files that those lines read or changed, each from the latest backward. Lines in functions
that changed since the last pass go first.

A helper that changed nothing therefore appears only as its result, and a timer that only slept does not
appear at all. If the node's previous request changed nothing, it counts as the last writer, because it may
have omitted the write. The excerpt is evidence, and blames no line.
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
from autograder.report.states.calls import last_in_step, nested_calls, owner_of, path_to
from autograder.report.states.edits import Edits
from autograder.report.states.origins import NOTHING, WRITE, file_writers, inputs, sources_of
from autograder.report.states.rejected_statements import Opening
from labs.node.hosts.control import Ending

_MAX_STATEMENTS = 30  # more than any report has room for
_MAX_FOLLOWED = 200  # statements whose values are followed
_MAX_VALUES = 200  # characters
_LONG_VALUE = 40  # characters; such a value comes last, because the end of a row may be cut
_MIN_WAIT = 10_000  # microseconds; a shorter one is the usual delay of the network or the disk


def code_excerpt(
    states: States,
    openings: Sequence[Opening],
    operations: Sequence[Operation],
    edits: Edits | None,
) -> tuple[Function, ...]:
    """Quote the statements that the rule selects. Each line's rank is its place in their order."""
    starts = [each.visit for each in openings if each.visit.call and not each.is_earlier]
    leads = [[*islice(_leading_to(states, each), _MAX_FOLLOWED)] for each in starts]
    lead = [*_in_turns(*leads)]
    helpers = [*islice(_helpers(lead), _MAX_FOLLOWED)]
    writers = [*dict.fromkeys(_in_turns(*(_last_writers(states, each) for each in leads)))]
    writers = [each for each in [*_ignored_request(openings), *writers] if each not in lead]
    telling = [each for each in lead if not _is_filler(states, each) or each in starts]
    # A writer takes two rows, because it needs a heading.
    order = [*_in_turns(telling[::2], telling[1::2], writers)]
    if edits is not None:
        changed = [e for e in [*order, *helpers] if e.call and edits.touch(e.call.function)]
        order = [*order[:1], *changed, *order]
    places: dict[tuple[str, int], Visit] = {}  # a line is quoted once
    chosen: dict[Call, list[tuple[int, Visit]]] = {e.call: [] for e in [*lead, *writers] if e.call}
    for visit in order:
        place = visit.call and (visit.call.function.file, visit.first)
        if visit.call and place and place not in places and len(places) < _MAX_STATEMENTS:
            chosen.setdefault(visit.call, []).append((len(places), visit))
            places[place] = visit
    remarks = {each.visit: each.remark for each in openings}
    return bounded(
        [_quote(states, call, each, remarks, operations) for call, each in chosen.items() if each]
    )


def _in_turns(*sequences: Iterable[Visit]) -> Iterator[Visit]:
    return filter(None, chain.from_iterable(zip_longest(*sequences)))


def _leading_to(states: States, start: Visit) -> Iterator[Visit]:
    """Yield the lines that led to a statement, in turn from each call on its stack and from its source.

    The calls that have only passed the value on come last.
    """
    sources = [*map(path_to, sources_of(states, start))][::-1]
    calls = [*map(path_to, islice(_frames(start), _MAX_FOLLOWED)), *sources[:1]]
    return chain(_in_turns(*calls), *sources[1:])


def _frames(start: Visit) -> Iterator[Visit]:
    """Yield a statement's stack, and that of the statement which started its task in the same step."""
    for frame in start.stack():
        yield frame
        assert frame.call is not None
        if not frame.call.is_nested and frame.call.visits[0].step != start.step:
            return


def _is_filler(states: States, visit: Visit) -> bool:
    return "".join(states.execution.source(visit)).strip() in ("try:", "pass", "while True:")


def _helpers(visits: Iterable[Visit]) -> Iterator[Visit]:
    """Yield the statements of the functions that some statements have called."""
    for visit in visits:
        for call in nested_calls(visit):
            path = path_to(call.visits[-1])
            yield from chain(path, _helpers(path))


def _last_writers(states: States, lead: list[Visit]) -> list[Visit]:
    """Return the last changes of what some lines read, and the writes of their helpers, latest first."""
    helpers = [*islice(_helpers(lead), _MAX_FOLLOWED)]
    saving = {visit.call for access, visit in states.execution.disk_uses if access.event == WRITE}
    effective = saving.union(each.call for each in helpers if each.raw.changed)
    origins = {each.origin for visit in [*lead, *helpers] for each in inputs(visit)}
    writers = {each for each in origins if isinstance(each, Visit) and each.raw.changed}
    writers |= {e for e in helpers if e.raw.changed or (e.raw.stores and e.call in effective)}
    saved = file_writers(states)
    writers |= {saved[each] for each in [*lead, *helpers] if each in saved and saved[each].call}
    chosen = {_responsible(each) for each in writers if not _is_first_value(states, each)}
    return sorted(chosen, key=lambda each: each.order, reverse=True)


def _ignored_request(openings: Sequence[Opening]) -> list[Visit]:
    """Return the lines of the node's previous request, unless they changed or began something."""
    path = [visit for each in openings if each.is_earlier for visit in path_to(each.visit)]
    for visit in islice(chain(path, _helpers(path)), _MAX_FOLLOWED):
        if visit.raw.changed or any(not call.is_nested for call in visit.callees):
            return []
    return path


def _is_first_value(states: States, visit: Visit) -> bool:
    """Return whether a constructor's statement only stores an argument, or runs at the first start.

    A restart's values matter.
    """
    if visit.call is None or visit.call.function.name != "__init__":
        return False
    is_first_start = states.steps[visit.step].is_start and not states.is_restart(visit.step)
    return is_first_start or _stores_arguments(visit.call, [visit])


def _responsible(writer: Visit) -> Visit:
    """Return a writer or, if its function is a setter, the line that chose the value."""
    call = writer.call
    return call.caller if call and call.caller and _is_setter(call) else writer


def _is_setter(call: Call) -> bool:
    """Return whether a call has only stored its arguments, without any decision of its own."""
    decisions = Ending.TRUE, Ending.FALSE, Ending.EXHAUSTED
    if not call.is_nested or any(each.ending in decisions for each in call.visits):
        return False
    return _stores_arguments(call, call.visits)


def _stores_arguments(call: Call, visits: Iterable[Visit]) -> bool:
    arguments = {each.text for each in call.visits[0].raw.bound}
    return all(each.text in arguments for visit in visits for each in visit.raw.changed)


def _changes(visit: Visit) -> list[execution.Value]:
    """Return the changes that a statement has made, by itself or through setters."""
    inner = (each for call in nested_calls(visit) if _is_setter(call) for each in call.visits)
    return [*visit.changed, *(change for each in inner for change in each.changed)]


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
    changes = _changes(visit)
    effects = [*_outcome(states, visit), *map(_describe_change, changes)]
    effects += [f"{each.name} = {each.text}" for each in visit.bound]
    read = [f"{each.name} = {each.text}" for each in inputs(visit) if each.text]
    read.sort(key=lambda each: len(each) > _LONG_VALUE)
    effects += ["changed nothing"] * (
        visit.raw.stores and not effects and text.lstrip().startswith("del ")
    )
    is_decision = any(each.text in ("True", "False") for each in visit.bound)
    is_plain = changes or (visit.bound and not is_decision) or visit.ending is Ending.RETURNED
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
    match visit.ending:
        case Ending.TRUE | Ending.FALSE:
            yield visit.ending.name.lower()
        case Ending.EXHAUSTED:
            yield "no items"
        case Ending.RETURNED if visit.result not in NOTHING:
            yield f"returned {visit.result}"
        case Ending.RAISED:
            yield f"raised {visit.result}"
        case Ending.WAITS if visit is visit.call.visits[-1]:
            yield "waiting here"
    waited = states.steps[visit.step].begin - states.steps[visit.whole()[0].step].begin
    if waited >= _MIN_WAIT:
        yield f"took {round(waited / 1e6, 2):g} s"
