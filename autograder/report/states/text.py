"""Recorded states as plain text: a summary for a failure report, and all fields at one step."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from autograder.base.failure import Failure
from autograder.base.sanitize import line
from autograder.cluster.states import DISK, SECTIONS, Field, States
from autograder.report.states.ranking import essential_fields, telling_fields
from autograder.report.states.suspects import suspects_first
from labs.node.hosts.control import TIMERS, FieldKind
from labs.node.hosts.state_values import CUT

MAX_NODES, MAX_FIELDS, MAX_TIMERS = 2, 8, 3  # in a summary
MAX_CHANGES = 30  # that are listed for one step


def summary(
    states: States, involved: Sequence[str], failure: Failure | None = None, step: int = -1
) -> str:
    """Describe each program that may be at fault, and the first `involved` nodes, after a step.

    If there is none of either, describe the node that ran last.
    """
    if not states.steps:
        return states.notice
    last = step % len(states.steps)
    ids = suspects_first(states, failure, involved)
    required = len(failure.suspects) + bool(failure.at_fault) if failure else 0
    hosts = {process for id, process in states.processes.items() if id != process and id in ids}
    others = (id for id in ids[required:] if id in states.owners and id not in hosts)
    owners = [*ids[:required], *others]
    owners = owners[: max(required, MAX_NODES)] or [states.steps[last].node]
    lines = [text for id in owners for text in _summary_lines(states, id, last)]
    return "\n".join([*lines, states.notice]).strip()


def _summary_lines(states: States, id: str, last: int) -> Iterator[str]:
    if (owner := states.owners.get(id)) is None:
        yield f"{id} has no recorded state"
        return
    exited = _describe_exit(states, id, last)
    if _is_down(states, id, last) and not exited:
        yield f"{id} is down"
        return
    fields = telling_fields(owner, last, MAX_FIELDS)
    omitted = sum(1 for _ in owner.values(last)) - len(fields)
    when = "at the violation" if states.steps[last + 1 :] else "at the end"
    yield f"{id} {exited or when}" + (
        f" ({len(fields)} of {len(fields) + omitted} fields):" if omitted else ":"
    )
    names = [field.name for field in fields]
    for field in fields:
        name = field.name if names.count(field.name) == 1 else field.path
        yield f"  {name} = {field.text(last)}"
        if old := _lost_in_restart(states, field, last):
            yield f"    before the restart: {old}"
        elif item := _latest_hidden_item(field, last):
            yield f"    changed last: {item.path.removeprefix(field.path)} = {item.text(last)}"
    timers = _children(states.owners[states.processes[id]].children.get(TIMERS), last)
    timers.sort(key=lambda timer: (timer.text(last) or "").partition(",")[0].strip(" s").zfill(20))
    for timer in timers[:MAX_TIMERS]:
        yield f"  timer due at {timer.text(last)}: {timer.name}"
    if len(timers) > MAX_TIMERS:
        yield f"  (and more timers, from {len(timers)} lines in all)"
    if not timers and not exited:
        yield "  no timer is pending"


def _lost_in_restart(states: States, field: Field, step: int) -> str | None:
    """Return a field's earlier value, if a restart was the last step to change it."""
    latest = field.version(step)
    if (
        latest is None
        or latest.kind is not FieldKind.VALUE
        or not states.steps[latest.step].is_start
    ):
        return None
    old = field.text(states.baseline(latest.step))
    return None if old == latest.text else old


def _latest_hidden_item(field: Field, step: int) -> Field | None:
    """Return the item that changed last, if the field's description has no room for it."""
    latest = field.version(step)
    assert latest is not None
    changed = [
        e for e in _children(field, step) if e.version(step) is not e.version(latest.step - 1)
    ]
    is_hidden = changed and (changed[-1].text(step) or "") not in (latest.text or "")
    return changed[-1] if is_hidden else None


def _is_down(states: States, id: str, step: int) -> bool:
    latest = states.last_step(id, step)
    return latest is None or states.steps[latest].is_down


def _describe_exit(states: States, id: str, step: int) -> str:
    """Return the heading for the fields of a node that has exited by a step, or else ""."""
    latest = states.last_step(id, step)
    if latest is None or not states.steps[latest].is_exit:
        return ""
    return f"exited at {states.steps[latest].begin / 1e6:.6f} s; last recorded values"


def _children(field: Field | None, step: int) -> list[Field]:
    children = field.children.values() if field else ()
    return [child for child in children if child.text(step) is not None]


def describe_change(states: States, field: Field, step: int) -> str:
    """Describe how a step changed a field, without the line that did."""
    old, new = field.text(states.baseline(step)), field.text(step)
    end = "exit" if states.steps[states.baseline(step) + 1].is_exit else "crash"
    when = f" before the {end}" if states.steps[step].is_start else ""
    owner = "" if field.owner == states.steps[step].node else f"{field.owner}."
    if new is None:
        return f"{owner}{field.path} removed (was {old})"
    return f"{owner}{field.path} = {new}" + ("" if old is None else f" (was {old}{when})")


def describe_step(states: States, index: int) -> Iterator[str]:
    """Yield the lines that describe a step's input, the code that ran, and its changes."""
    step = states.steps[index]
    messages = ", ".join(f"#{number}" for number in step.received)
    action = "went down" if step.is_down else f"received {messages}" if messages else "took a step"
    action = "started" if step.is_start else "exited" if step.is_exit else action
    yield f"{step.node} {action} at {step.begin / 1e6:.6f} s"
    yield from (f"  ran {name}" for name in step.ran)
    changes = states.changes(index)
    for field in changes[:MAX_CHANGES]:
        yield f"  {describe_change(states, field, index)}"
        if source := field.line(index):
            yield f"    by {source}"
    if len(changes) > MAX_CHANGES:
        yield f"  (and {len(changes) - MAX_CHANGES} more changes)"
    if not changes and not step.is_down:
        yield "  no field changed"


def describe_owner(states: States, id: str, step: int, in_full: bool) -> Iterator[str]:
    """Yield the lines that show a node's fields, timers, tasks and disk after a step.

    With `in_full`, a value whose description is cut is followed by its items, and a file by its lines.
    """
    owner, process = states.owners[id], states.owners[states.processes[id]]
    status = _describe_exit(states, id, step) or "not running"
    yield line(id, 40) + (f" ({status}):" if _is_down(states, id, step) else ":")
    fields = list(owner.values(step))
    expanded = set(essential_fields(fields) or fields) if in_full else set()
    for field in fields:
        yield from _field_lines(states, field, field.path, step, field in expanded)
    for name in SECTIONS if owner is process else ():
        entries = _children(process.children.get(name), step)
        if entries or (name == TIMERS and not _is_down(states, id, step)):
            yield f"  {name.strip('()')}:{'' if entries else ' none'}"
        for entry in entries:
            yield f"    {entry.name}: {entry.text(step)}"
            for part in _children(entry, step) if in_full and name == DISK else ():
                yield f"      {part.text(step)}"


def _field_lines(
    states: States, field: Field, name: str, step: int, in_full: bool
) -> Iterator[str]:
    version = field.version(step)
    assert version is not None
    indent = "  " if name == field.path else "    "
    place = version.line.partition("  ")[0]
    since = f"  [{states.steps[version.step].begin / 1e6:.6f} s, {place}]" if place else ""
    yield f"{indent}{name} = {version.text}{since}"
    for child in _children(field, step) if in_full and CUT in (version.text or "") else ():
        suffix = f"{'' if child.name.startswith('[') else '.'}{child.name}"
        prefix = "" if name == field.path else name
        yield from _field_lines(states, child, prefix + suffix, step, in_full)
