"""The origins of the values that a statement uses, which the debugger links and the excerpt follows."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from autograder.cluster.crash_points import FileAccess
from autograder.cluster.execution import Call, Origin, Value, Visit
from autograder.cluster.states import Field, States
from autograder.report.states.calls import nested_calls, path_to
from labs.node.hosts.control import Ending

NOTHING = "", "None"  # as a result
WRITE = "disk.append"  # as the event of a `FileAccess`
_MAX_SOURCES = 12
_GETTER_VISITS = 2  # its `def` and its `return`
_MIN_SNAPSHOT = 12  # characters; shorter strings are often equal by chance


def inputs(visit: Visit) -> list[Value]:
    """Return the values that a statement has read, and then the results of the functions that it called."""
    parts = visit.whole()
    is_condition = visit.ending in (Ending.TRUE, Ending.FALSE)
    callees = (call for part in parts for call in part.callees if call.is_nested)
    results = {e.name: e for call in callees if (e := _result(call, is_condition)) is not None}
    values = parts[0].read
    for name in results.keys() & {each.name for each in values}:  # as in `term > self.term`
        results[name] = results[name]._replace(name=f".{name}")
    return [*values, *results.values()]


def _result(call: Call, is_tested: bool) -> Value | None:
    """Describe a call's result. A function that only passes a value on, such as a property, is skipped.

    None is a result only if a condition tests it, which reveals a forgotten `return`.
    """
    name, last, result = call.function.name, call.visits[-1], call.result
    if result is None and last.ending is Ending.RAISED:
        return Value(f"{name}()", f"raised {last.result}", last, None)
    if result is None or (result.result in NOTHING and not result.read):
        return Value(f"{name}()", "None", last, None) if is_tested and call.is_over else None
    if is_getter(call):
        passed = inputs(result)
        is_same = len(passed) == 1 and passed[0].text == result.result and passed[0].origin
        return Value(name, result.result, passed[0].origin if is_same else result, None)
    return Value(f"{name}()", result.result, result, None)


def is_getter(call: Call) -> bool:
    """Return whether a call has only a `return` and no argument, as a property has."""
    return len(call.visits) == _GETTER_VISITS and bool(call.result) and not call.visits[0].raw.bound


def sources_of(states: States, visit: Visit) -> list[Visit]:
    """Return the statement in another call that produced a statement's value, then its source, and so on.

    Each is a function's `return` or `raise`, or the statement that ended a wait, perhaps with a reply.
    """
    return [each for each in islice(_sources(states, visit), _MAX_SOURCES) if not _is_lookup(each)]


def _sources(states: States, visit: Visit, is_waker: bool = False) -> Iterator[Visit]:
    used = {visit}
    for each in path_to(visit):
        whole, waker = each.whole(), each.waker
        results = (
            call.result or call.visits[-1] for call in nested_calls(each) if not is_getter(call)
        )
        keeps = is_waker or each.raw.bound or each.sent or each.ending is Ending.RETURNED
        found = [
            e for e in results if e.ending is Ending.RAISED or (keeps and e.result not in NOTHING)
        ]
        # An exception that was caught on the way has chosen the branch.
        is_used = each.ending is Ending.RAISED or not used.isdisjoint(whole)
        waker = states.execution.senders.get(waker) if isinstance(waker, int) else waker
        source = found[0] if found and is_used else waker
        if source is not None and source.call is not None:
            yield source
            yield from _sources(states, source, source is waker)
            return
        if is_used:
            used.update(e.origin for e in whole[0].read if isinstance(e.origin, Visit))


def _is_lookup(visit: Visit) -> bool:
    """Return whether a statement is the whole of a helper that only returns a value."""
    is_alone = visit.call is not None and visit.call.is_nested and visit.call.visits[1:] == [visit]
    return is_alone and visit.ending is Ending.RETURNED and not visit.raw.changed


def has_effect(visit: Visit) -> bool:
    """Return whether a statement itself has changed a field, sent a message or raised an exception."""
    has_failed = visit.ending is Ending.RAISED and visit.raw.result != "CancelledError"
    return bool(visit.raw.changed or visit.sent) or has_failed


def saved_by(states: States) -> Iterator[tuple[Field, Visit, Visit]]:
    """Yield each field that a restart reads from disk, with the statements that restored and saved it.

    The saver is the write that is nearest to the change that last gave the field this value. If the
    field never had it, it is the node's last write.
    """
    uses: dict[str, list[tuple[FileAccess, Visit]]] = {}
    for use in states.execution.disk_uses:
        uses.setdefault(use[0].node, []).append(use)
    for index, step in enumerate(states.steps):
        if not states.is_restart(index):
            continue
        own, crash = uses.get(step.node, []), states.baseline(index)
        writes = [visit for access, visit in own if access.event == WRITE and visit.step <= crash]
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


def file_writers(states: States) -> dict[Visit, Visit]:
    """Return, for each statement that reads a file, the last one that wrote or replaced that file."""
    latest: dict[tuple[str, str], Visit] = {}  # by node and file
    found = {}
    for access, visit in states.execution.disk_uses:
        if access.event in (WRITE, "disk.replace"):
            latest[access.node, access.target or access.path] = visit
        elif access.event == "disk.read" and (writer := latest.get((access.node, access.path))):
            found[visit] = writer
    return found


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
