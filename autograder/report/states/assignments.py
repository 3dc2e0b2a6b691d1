"""The statement that last assigned a field which a failing line has read.

For example, `restore` runs `self.data = json.loads(text)`, which leaves strings as keys, and much later
`self.data[0]` raises `KeyError`. The stack of that exception does not include `restore`.
"""

from __future__ import annotations

import ast
import re
import warnings
from collections import Counter
from collections.abc import Iterator

from autograder.base.failure import Frame
from autograder.base.sanitize import line
from autograder.base.verdict import Assignment
from autograder.cluster.states import Field, States
from autograder.report.states.calls import Call
from labs.node.hosts.code_paths import MAX_SOURCE_CHARS
from labs.node.hosts.control import Visit

_OWN_FIELD = re.compile(r"\bself\.(\w{1,80})")
_SHARES_SELF = re.compile(r"\bself(?:\s*[,)]|\.\w+\()")  # as in `Rsm(node, self)` or `self.load()`
_MAX_STATEMENT = 2_000  # characters that are parsed
_MAX_FIELDS = 8  # of one statement


def last_assignment(
    states: States, calls: list[Call], failed: Call, number: int
) -> Assignment | None:
    """Return the latest assignment to a field that the failed call's statement at a line names.

    There is none for a field that only `__init__` has assigned, or that the failed call has
    assigned itself. There is also none if two objects have such a field, because a call's record does
    not identify its `self`.
    """
    visits = (each for each in failed.path.visits if each.first <= number <= each.last)
    text = "".join(_statement(states, failed, each) for each in visits)
    root = states.owners.get(failed.owner)
    existing = Counter(_field_names(root, failed.step) if root else ())
    names = [name for name in dict.fromkeys(_OWN_FIELD.findall(text)) if existing[name] == 1]
    history = [*_finished_statements(states, calls, failed)] if names else []
    found = []
    for name in names[:_MAX_FIELDS]:
        # The order of a caller's and its helper's statements within a step is not recorded.
        writes = _last_writes(states, history, name)
        writes = [each for each in writes if not _is_first_value(states, *each)]
        if len({(call.path.function, visit.first) for call, visit in writes}) != 1:
            continue
        call, visit = writes[0]
        source = states.functions[call.path.function]
        if call.path.call != failed.path.call:
            code = line(_statement(states, call, visit).replace("\n", " "), MAX_SOURCE_CHARS)
            frame = Frame(source.file, visit.first, source.name, code)
            found.append(Assignment(f"self.{name}", states.steps[call.step].end, frame))
    return max(found, key=lambda each: each.time, default=None)


def _field_names(parent: Field, step: int) -> Iterator[str]:
    for child in parent.children.values():
        if child.text(step) is not None:
            yield child.name
            yield from _field_names(child, step)


def _finished_statements(
    states: States, calls: list[Call], failed: Call
) -> Iterator[tuple[Call, Visit]]:
    """Yield each statement that completed between the node's last start and the end of a call."""
    node = states.steps[failed.step].node
    steps = enumerate(states.steps[: failed.step + 1])
    start = max((n for n, each in steps if each.node == node and each.is_start), default=0)
    seen: set[tuple[int, int, int]] = set()  # each record of a call repeats its earlier statements
    for call in calls:
        if call.step >= start and call.owner == failed.owner:
            for visit in call.path.visits if call.path.is_over else call.path.visits[:-1]:
                key = call.path.call, visit.first, visit.times
                if key not in seen and not visit.has_raised:
                    seen.add(key)
                    yield call, visit
        if call is failed:
            return


def _last_writes(
    states: States, history: list[tuple[Call, Visit]], name: str
) -> list[tuple[Call, Visit]]:
    """Return the assignments to an attribute in the last step that has any, with the latest first."""
    writes: list[tuple[Call, Visit]] = []
    assigns: dict[tuple[object, int], bool] = {}
    for call, visit in reversed(history):
        if writes and call.step < writes[0][0].step:
            break
        if (key := (call.path.function, visit.first)) not in assigns:
            assigns[key] = _assigns(_statement(states, call, visit), name)
        if assigns[key]:
            writes.append((call, visit))
    return writes


def _is_first_value(states: States, call: Call, visit: Visit) -> bool:
    """Return whether a statement is in `__init__`, before any other method of the object can have run."""
    earlier = (
        _statement(states, call, each) for each in call.path.visits[1:] if each.first < visit.first
    )
    is_init = states.functions[call.path.function].name == "__init__"
    return is_init and not any(map(_SHARES_SELF.search, earlier))


def _statement(states: States, call: Call, visit: Visit) -> str:
    source = states.functions[call.path.function]
    lines = source.lines[max(visit.first - source.first, 0) : max(visit.last - source.first + 1, 0)]
    return "\n".join(each.strip() for each in lines)[:_MAX_STATEMENT]


def _assigns(statement: str, name: str) -> bool:
    if f".{name}" not in statement:
        return False
    try:
        with warnings.catch_warnings(action="ignore"):
            tree = ast.parse(statement)
    except (SyntaxError, ValueError, RecursionError, MemoryError):  # such as the header of a block
        return False
    attributes = (each for each in ast.walk(tree) if isinstance(each, ast.Attribute))
    return any(each.attr == name and isinstance(each.ctx, ast.Store) for each in attributes)
