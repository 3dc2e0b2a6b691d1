"""The origins of the values that a statement uses, which the debugger links and the excerpt follows."""

from __future__ import annotations

from collections.abc import Iterator

from autograder.cluster.execution import Call, Origin, Value, Visit, index_of
from autograder.cluster.states import Field, States
from labs.node.hosts.control import Ending

_GETTER_VISITS = 2  # its `def` and its `return`
_MIN_SNAPSHOT = 12  # characters; shorter strings are often equal by chance


def inputs(visit: Visit) -> list[Value]:
    """Return the values that a statement has read, and then the results of the functions that it called."""
    parts = visit.whole()
    results = (_result(call) for part in parts for call in part.callees if call.is_nested)
    values = [*parts[0].read, *filter(None, results)]
    return [*{each.name: each for each in values}.values()]


def _result(call: Call) -> Value | None:
    """Describe a call's result. A function that only passes a value on, such as a property, is skipped."""
    name, last = call.function.name, call.visits[-1]
    if (result := call.result) is None:
        is_raised = last.ending is Ending.RAISED
        return Value(f"{name}()", f"raised {last.result}", last, None) if is_raised else None
    if result.result in ("", "None") and not result.read:
        return None
    if is_getter(call):
        passed = inputs(result)
        is_same = len(passed) == 1 and passed[0].text == result.result and passed[0].origin
        return Value(name, result.result, passed[0].origin if is_same else result, None)
    return Value(f"{name}()", result.result, result, None)


def is_getter(call: Call) -> bool:
    """Return whether a call has only a `return` and no argument, as a property has."""
    return len(call.visits) == _GETTER_VISITS and bool(call.result) and not call.visits[0].raw.bound


def path_to(visit: Visit) -> list[Visit]:
    """Return the statements of a call that led to one of them, latest first, without the `def`.

    Of a loop, this has only the last iteration.
    """
    assert visit.call is not None
    path, visits, below = [visit], visit.call.visits, visit.call.function.last + 1
    for index in range(index_of(visit), -1, -1):
        each = visits[index]
        ends_loop = index and each.ending is Ending.FALSE and visits[index - 1].first > each.first
        if each.first < below and not ends_loop:
            path += [each] * (each.first != visit.first)
            below = each.first
    return [each for each in path if each.first != visit.call.function.first or each is visit]


def last_in_step(visit: Visit) -> Visit:
    """Return the last statement that a visit's call runs in the same step.

    A loop that begins its next iteration only to wait, as a ticker does, ends with the previous one.
    """
    visits = visit.call.visits if visit.call else [visit]
    start = end = index_of(visit) if visit.call else 0
    while end + 1 < len(visits) and visits[end + 1].step == visit.step:
        end += 1
    jumps = (n for n in range(end - 1, start - 1, -1) if visits[n].first > visits[n + 1].first)
    is_idle = visits[end].ending is Ending.WAITS and not visits[end].sent
    return visits[next(jumps, end) if is_idle else end]


def has_effect(visit: Visit) -> bool:
    """Return whether a statement itself has changed a field, sent a message or raised an exception."""
    return bool(visit.raw.changed or visit.sent) or visit.ending is Ending.RAISED


def saved_by(states: States) -> Iterator[tuple[Field, Visit, Visit]]:
    """Yield each field that a restart reads from disk, with the statements that restored and saved it.

    The saver is the write that is nearest to the change that last gave the field this value. If the
    field never had it, it is the node's last write.
    """
    uses: dict[str, list[tuple[str, Visit]]] = {}
    for use in states.execution.disk_uses:
        uses.setdefault(states.steps[use[1].step].node, []).append(use)
    for index, step in enumerate(states.steps):
        if not states.is_restart(index):
            continue
        own, crash = uses.get(step.node, []), states.baseline(index)
        writes = [visit for verb, visit in own if verb == "append" and visit.step <= crash]
        restored = _dependents(step.visits, {visit for _, visit in own if visit.step == index})
        for field in step.changed if writes else ():
            version = field.version(index)
            if version is not None and version.text is not None and version.origin in restored:
                same = (e for e in field.versions if e.step <= crash and e.text == version.text)
                changes = [e.origin for e in same if not states.steps[e.step].is_start]
                yield (
                    field,
                    version.origin,
                    _nearest(writes, changes[-1]) if changes else writes[-1],
                )


def handed_back(states: States) -> Iterator[tuple[str, Visit, Visit]]:
    """Yield each long string that a function receives after a function without arguments has returned it.

    That is how a snapshot comes back from a provided log. Each has its name, the `def` and the `return`.
    """
    returned: dict[str, Visit] = {}
    for visit in (each for step in states.steps for each in step.visits if each.call):
        assert visit.call is not None
        header, text = visit.call.visits[0], visit.raw.result
        if len(text) >= _MIN_SNAPSHOT and text[0] in "'\"" and not header.raw.bound:
            returned[text] = visit
        elif visit is header and returned:
            for raw, value in zip(visit.raw.bound, visit.bound, strict=False):
                saver = returned.get(raw.text or "")
                yield from [(value.name, visit, saver)] if saver and saver.step < visit.step else []


def _dependents(visits: list[Visit], sources: set[Visit]) -> set[Origin]:
    """Return the statements of a step whose values come from some of them."""
    found: set[Origin] = {*sources}
    for _ in range(2):  # a caller precedes the `return` that it depends on
        for visit in visits:
            if visit.call and any(each.origin in found for each in inputs(visit)):
                found.add(visit)
    return found


def _nearest(writes: list[Visit], change: Visit) -> Visit:
    same_step = [each for each in writes if each.step == change.step]
    if same_step:
        return min(same_step, key=lambda each: abs(each.position - change.position))
    return next((each for each in writes if each.step > change.step), writes[-1])
