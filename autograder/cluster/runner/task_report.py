"""The part of a failure report that shows which tasks raised an exception and where others wait.

The nodes supply this text, so it is bounded here and never affects a verdict.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator

from autograder.base.failure import Kind, Traceback
from autograder.base.sanitize import block, line
from autograder.base.wording import counted
from autograder.cluster.errors import NodeFault
from autograder.cluster.hosts.base import Inspectable, RanAhead
from autograder.cluster.member import Member
from autograder.cluster.runner.tracebacks import sanitized_chain
from autograder.cluster.runner.violation import Violation, record_of, timed_out
from labs.node.hosts.control import FailedTask, Raised, Tasks, WaitingTasks
from labs.node.hosts.waiting_tasks import MAX_FRAMES

FAILED_HEADING = "background tasks raised exceptions that no code awaited:"
WAITING_HEADING = "tasks were waiting at these lines:"
COLLECTION_LIMIT = 2.0  # real seconds for all nodes together to describe their tasks
MAX_EXCEPTIONS = 3
MAX_RECORDED = 5  # different exceptions in a failure's record
MAX_STACKS = 8  # per node
MAX_WAITING_CHARS = 3_000
MAX_TRACEBACK_CHARS = 800
_MAX_LINE_CHARS = 200
_MAX_NAMES = 10  # nodes named on one line
_MAX_OTHERS = 4  # nodes that are recorded with an exception, besides the first

Failed = tuple[str, FailedTask]  # with the ID of its node
Answers = dict[Member, Tasks | None]  # None for a node that did not answer


def describe_tasks(
    members: Iterable[Member], error: Exception
) -> tuple[str, tuple[Traceback, ...]]:
    """Return the text about the nodes' tasks for a run that `error` has ended, and the failed tasks.

    After a `NodeFault` no node is queried, because it may be stuck and the fault has its own traceback.
    The text omits `Member.ended_tasks`, for which the nodes' output has warnings.
    """
    members = list(members)
    answers = {} if isinstance(error, NodeFault) else _collect(members)
    failures = [
        (member.id, task)
        for member in members
        for task in _failures(member, answers.get(member))
        if str(error) != f"{member.id}: {task.summary}"  # already reported as the fault
    ]
    lines = _failed_section(failures) + (_waiting_section(answers) if is_timeout(error) else [])
    failures += [(member.id, task) for member in members for task in member.ended_tasks]
    return "\n".join(lines), tuple(map(_traceback, _grouped(failures)[:MAX_RECORDED]))


def describe_unnoticed(members: Iterable[Member]) -> str:
    """Return the warning about failed tasks for a run that passed, or "" if there are none."""
    failures = [(member.id, task) for member in members for task in _failures(member, None)]
    return "\n".join(_failed_section(failures))


def is_timeout(error: Exception) -> bool:
    """Return whether a test failed because an expected event did not happen in time."""
    if timed_out(error):
        return True
    if record := record_of(error):
        return record.kind is Kind.PROGRESS
    return isinstance(error, Violation) and error.is_overdue


def _tasks_during_sleep(member: Member) -> Tasks | None:
    """Return the tasks of a sleeping inline node, whose code has already run past the sleep."""
    report = member.backlog.current
    return report.waits.tasks if report and isinstance(report.waits, RanAhead) else None


def _collect(members: list[Member]) -> Answers:
    deadline = time.monotonic() + COLLECTION_LIMIT
    handles: dict[Member, object] = {member: member.handle for member in members}
    return {
        member: _tasks_during_sleep(member) or handle.tasks(deadline)
        for member, handle in handles.items()
        if isinstance(handle, Inspectable)
    }


def _failures(member: Member, answer: Tasks | None) -> Iterator[FailedTask]:
    """Yield the failed tasks of all incarnations of a node."""
    latest = {} if answer is None else {member.starts: answer.failed}
    for tasks in (member.failed_tasks | latest).values():
        yield from tasks


def _grouped(failures: list[Failed]) -> list[list[Failed]]:
    """Group exceptions by their type and frames, with likely bugs before routine errors."""
    groups: dict[object, list[Failed]] = {}
    for node, task in sorted(failures, key=lambda e: (e[1].routine, e[1].minor, e[1].now)):
        frames = (frame for each in task.chain[-1:] for frame in each.frames)
        groups.setdefault((task.exception, *frames), []).append((node, task))
    return [*groups.values()]


def _traceback(group: list[Failed]) -> Traceback:
    node, first = group[0]
    chain = sanitized_chain(first.chain or [Raised(first.summary, [])])
    others = tuple(sorted({other for other, _ in group} - {node})[:_MAX_OTHERS])
    return Traceback(node, _time_of(first), chain, others, first.routine, first.minor)


def _time_of(task: FailedTask) -> int:
    return min(max(task.now, 0), 1 << 62)


def _failed_section(failures: list[Failed]) -> list[str]:
    """Format each different exception once."""
    groups = _grouped(failures)
    lines = [FAILED_HEADING] if groups else []
    for group in groups[:MAX_EXCEPTIONS]:
        node, first = group[0]
        others = sorted({other for other, _ in group} - {node})
        also = f" (also on {_names(others)})" if others else ""
        when = _time_of(first) / 1e6
        lines.append(f"  {node} at {when:.6f} s{also}: {line(first.summary, _MAX_LINE_CHARS)}")
        lines += [f"    {text}" for text in _shorten(first.traceback)]
    if len(groups) > MAX_EXCEPTIONS:
        lines.append(f"  (and {len(groups) - MAX_EXCEPTIONS} more)")
    return lines


def _shorten(traceback: str) -> list[str]:
    """Return the last lines of a traceback that fit the limit."""
    kept: list[str] = []
    room = MAX_TRACEBACK_CHARS
    for text in reversed(traceback.split("\n")):
        if text:
            kept.append(block(text, _MAX_LINE_CHARS))
            room -= len(kept[-1]) + len("    \n")
        if room < 0:
            kept[-1] = "(earlier lines are not shown)"
            break
    return kept[::-1]


def _waiting_section(answers: Answers) -> list[str]:
    """Format the waiting tasks node by node. Nodes with identical tasks share an entry."""
    answers = {member: tasks for member, tasks in answers.items() if not tasks or tasks.waiting}
    if not answers:
        return []
    nodes: dict[tuple[str, ...], list[str]] = {}
    for member, answer in answers.items():
        name = f"{member.id} (paused)" if member.paused else member.id
        nodes.setdefault(tuple(_node_lines(answer)), []).append(name)
    lines, omitted = [WAITING_HEADING], []
    for entry, names in nodes.items():
        more = [f"  {_names(names)}{' (each)' if len(names) > 1 else ''}:", *entry]
        if len("\n".join(lines + more)) <= MAX_WAITING_CHARS:
            lines += more
        else:
            omitted += names
    return lines + ([f"  (not shown for lack of space: {_names(omitted)})"] if omitted else [])


def _node_lines(answer: Tasks | None) -> list[str]:
    if answer is None:
        return ["    unknown, because the node did not respond"]
    lines: list[str] = []
    for shown, tasks in enumerate(answer.waiting):
        more = _stack_lines(tasks)
        if shown == MAX_STACKS or len("\n".join(lines + more)) > MAX_WAITING_CHARS * 2 // 3:
            rest = sum(other.count for other in answer.waiting[shown:])
            return [*lines, f"    (and {counted(rest, 'task')} at other lines)"]
        lines += more
    return lines


def _stack_lines(tasks: WaitingTasks) -> list[str]:
    place, *callers = [line(text, _MAX_LINE_CHARS) for text in tasks.stack[:MAX_FRAMES]] or ["?"]
    return [
        f"    {counted(tasks.count, 'task')} at {place}",
        *([f"      {line(tasks.source, _MAX_LINE_CHARS)}"] if tasks.source else []),
        *(f"      called from {caller}" for caller in callers),
    ]


def _names(nodes: list[str]) -> str:
    more = f" and {len(nodes) - _MAX_NAMES} more" if len(nodes) > _MAX_NAMES else ""
    return ", ".join(nodes[:_MAX_NAMES]) + more
