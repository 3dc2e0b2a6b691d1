"""Completion of a failure's record with the facts that the cluster has observed.

A node that raises an exception may be correct: a worker finds no file if the coordinator starts a
reduce task early. So it is at fault only if no other program could have caused the exception.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import dropwhile

from msgspec.structs import replace

from autograder.base.catalog import given_file
from autograder.base.failure import Action, Failure, Kind, Rejected
from autograder.base.sanitize import line
from autograder.checkers import Operation
from autograder.cluster.cluster import Cluster
from autograder.cluster.errors import NodeFault
from autograder.cluster.member import Member
from autograder.cluster.runner.excerpt import MAX_WARNING
from autograder.cluster.runner.recent_faults import recent_faults
from autograder.cluster.runner.rejected import EventFinder, Rejectable, by_suspicion, origins
from autograder.cluster.runner.tracebacks import sanitized_chain
from autograder.cluster.runner.violation import Violation, cited_events, record_of, timed_out
from autograder.cluster.trace import Event
from labs.node.errors import NodeError
from labs.node.hosts.control import Raised
from labs.node.hosts.load import split_program

# A node reports an exception as text, in the form "file:line: Type: message".
_EXCEPTION = re.compile(r"(?:^|: )([A-Z]\w{0,80})(?=: |$)")
STUB = re.compile(r".*NotImplementedError: ([\w.]+) is (?:not implemented|yours to write)")
# Exceptions that no message or file from another program can cause.
LOCAL_EXCEPTIONS = {"IndentationError", "ImportError", "NameError", "SyntaxError", "TabError"}
_MAX_SUSPECTS = 12  # per program; a test may have thousands of clients
_MAX_REJECTED = 5
_MAX_STEP = 200  # characters
_MAX_SUBJECT = 100  # characters; a node may have chosen the key
_NO_ERROR = "The program raises no unexpected exception, and stays within the limits on resources."


def diagnose(cluster: Cluster, error: Exception, symptom: Exception | None = None) -> Failure:
    """Return the complete record of the error that ended a run, or of the cause of a `symptom`.

    A cause supplies only the blame and the events. The rule and the kind decide a score, so they always
    come from the check that failed.
    """
    checked = symptom or error
    failure = _with_requirement(record_of(error) or _base_record(error), _base_record(checked))
    failure = _with_exception(cluster, checked, failure)
    if failure.kind is not Kind.UNCLASSIFIED or failure.at_fault:
        failure = _with_program(cluster, failure)
    evidence = error.evidence if isinstance(error, Violation) else ()
    failure = _with_rejected(cluster, failure, error, symptom)
    if failure.moment is None and not timed_out(error):
        failure = replace(failure, moment=_end_of(evidence, failure.kind))
    is_stall = failure.kind is Kind.PROGRESS
    faults = recent_faults(cluster.trace, cluster.engine.now, evidence, is_stall)
    script = tuple(line(step, _MAX_STEP) for step in cluster.trace.script)
    involved = (failure.at_fault, *failure.involved, *(operation.client for operation in evidence))
    return replace(
        failure,
        involved=tuple(dict.fromkeys(filter(None, involved))),
        suspects=() if failure.at_fault else _suspects(cluster, failure.files, {*involved}),
        faults=() if failure.stub else faults,
        warning=_first_warning(cluster),
        script=() if failure.stub else script,
        cases=tuple(cluster.trace.labels),
        subjects=tuple(line(subject, _MAX_SUBJECT) for subject in failure.subjects),
    )


def exception_name(summary: str) -> str:
    """Return the type of the exception in the first line of a node's fault, or "" if it has none."""
    return match[1] if (match := _EXCEPTION.search(summary)) else ""


def _with_rejected(
    cluster: Cluster, failure: Failure, error: Exception, symptom: Exception | None
) -> Failure:
    """Add the events that the check passed, followed by those that it and its symptom imply."""
    if failure.stub or failure.rejected:
        return failure
    files = _files_by_id(cluster)
    finder = EventFinder(cluster.trace.events, cluster.history, files)

    def find(rejected: Sequence[Rejectable]) -> list[Rejected]:
        return [*filter(None, map(finder.find, rejected[:_MAX_REJECTED]))]

    passed = find([*cited_events(failure), *_missed_reset(cluster, failure)])
    implied = find(_implied_by(error, failure.kind))
    if symptom and symptom is not error:
        implied += find([*cited_events(record_of(symptom)), *_implied_by(symptom, failure.kind)])
    if not passed:
        # A correct clerk may only have returned the wrong reply of the server that is at fault.
        implied = [*dropwhile(lambda each: _is_innocent(each.node, failure, files), implied)]
    elif failure.moment is None and _is_output(cluster, passed[0]) and not timed_out(error):
        failure = replace(failure, moment=passed[0].time)
    return replace(failure, rejected=tuple(dict.fromkeys(passed + implied))[:_MAX_REJECTED])


def _is_output(cluster: Cluster, rejected: Rejected) -> bool:
    """Return whether an event is a mistake in itself, and not the start of a wait."""
    if rejected.operation is not None:
        return cluster.history[rejected.operation].returned is not None
    return rejected.action not in (Action.RECEIVED, Action.RETURNED)


def _implied_by(error: Exception, kind: Kind) -> list[Rejectable]:
    evidence = error.evidence if isinstance(error, Violation) else ()
    return [*by_suspicion(evidence, is_stall=kind is Kind.PROGRESS), *origins(error)]


def _missed_reset(cluster: Cluster, failure: Failure) -> list[Event]:
    """Return the delivery that a check has named with the keyword `missed_reset`."""
    events = cluster.trace.events if failure.missed_reset else []
    return [e for e in events if e.kind == "deliver" and (e.node, e.now) == failure.missed_reset]


def _is_innocent(id: str, failure: Failure, files: dict[str, tuple[str, ...]]) -> bool:
    if failure.at_fault:
        return id != failure.at_fault
    return bool(failure.files and files[id]) and {*failure.files}.isdisjoint(files[id])


def _files_by_id(cluster: Cluster) -> dict[str, tuple[str, ...]]:
    """Return the student's files in each node or client that runs any, and in each client's process."""
    found = {id: files for files, ids in _programs(cluster).items() for id in ids}
    return found | {each.member.id: found[each.id] for each in cluster.sessions if each.id in found}


def _end_of(evidence: tuple[Operation, ...], kind: Kind) -> int | None:
    """Return the time at which the evidence was complete, since a history is checked much later."""
    if kind is not Kind.SAFETY and any(each.returned is None for each in evidence):
        return None
    return max((each.returned for each in evidence if each.returned is not None), default=None)


def _first_warning(cluster: Cluster) -> str:
    """Return a node's first warning. A warning with a traceback is only a routine RPC error."""
    notes = (note for member in cluster.members.values() for note in member.notes)
    texts = (note.text for note in notes if note.kind == "advice" and not note.traceback)
    return line(next(texts, ""), MAX_WARNING)


def _base_record(error: Exception) -> Failure:
    if isinstance(error, NodeFault):
        return Failure(Kind.ERROR, expected=_NO_ERROR, involved=(error.node,))
    record = record_of(error)
    if timed_out(error) and (record is None or record.kind is Kind.SAFETY):
        return Failure(Kind.PROGRESS)
    return record or Failure(Kind.ERROR if isinstance(error, NodeError) else Kind.UNCLASSIFIED)


def _with_requirement(failure: Failure, checked: Failure) -> Failure:
    return replace(
        failure,
        kind=checked.kind,
        rule=checked.rule,
        expected=checked.expected,
        guarantee=checked.guarantee,
        clause=checked.clause,
    )


def _with_exception(cluster: Cluster, error: Exception, failure: Failure) -> Failure:
    """Add the first unexpected exception. A stub explains the failure, whichever check noticed it."""
    exceptions = list(_exceptions(cluster, error))
    for node, summary, chain in exceptions:
        if stub := STUB.match(summary):
            place = "".join(
                f.place for each in sanitized_chain(chain[-1:]) for f in each.frames[-1:]
            )
            unwritten = Failure(Kind.ERROR, at_fault=node, exception="NotImplementedError")
            return replace(unwritten, stub=stub[1], stub_place=place)
    if not exceptions:
        return failure
    node, summary, _ = exceptions[0]
    name = exception_name(summary)
    if isinstance(error, NodeFault):
        is_alone = len(_programs(cluster)) == 1
        if is_alone or error.infinite_loop or name in LOCAL_EXCEPTIONS:
            failure = replace(failure, at_fault=node)
    return replace(failure, exception=name)


def _exceptions(cluster: Cluster, error: Exception) -> Iterator[tuple[str, str, Sequence[Raised]]]:
    """Yield the node, summary and chain of a node's fault, and of each task that died of a bug."""
    if isinstance(error, NodeFault):
        yield error.node, str(error).partition("\n")[0].removeprefix(f"{error.node}: "), error.chain
    for member in cluster.members.values():
        for tasks in member.failed_tasks.values():
            yield from ((member.id, each.summary, each.chain) for each in tasks if not each.routine)


def _with_program(cluster: Cluster, failure: Failure) -> Failure:
    """Add the files of the node at fault. If only one node or program is the student's, blame it."""
    members = cluster.members | {session.id: session.member for session in cluster.sessions}
    if failure.at_fault in members:
        loaded = _files(cluster, members[failure.at_fault])  # a check may only narrow them down
        return replace(failure, files=tuple(f for f in failure.files if f in loaded) or loaded)
    # The test's own fakes are never at fault.
    failure = replace(failure, at_fault="", involved=(failure.at_fault, *failure.involved))
    programs = _programs(cluster)
    if failure.files:
        programs = {files: ids for files, ids in programs.items() if {*files} & {*failure.files}}
    if len(programs) != 1:
        return failure
    [(files, ids)] = programs.items()
    return replace(failure, files=failure.files or files, at_fault=ids[0] if len(ids) == 1 else "")


def _suspects(
    cluster: Cluster, blamed: tuple[str, ...], involved: set[str]
) -> tuple[tuple[str, ...], ...]:
    """Group the nodes that run the blamed files by program. If none does, include every program."""
    programs = _programs(cluster)
    running = [ids for files, ids in programs.items() if files and files[0] in blamed]
    importing = [ids for files, ids in programs.items() if {*files} & {*blamed}]
    latest = {operation.client: index for index, operation in enumerate(cluster.history, 1)}
    return tuple(
        tuple(sorted(ids, key=lambda id: (id not in involved, -latest.get(id, 0)))[:_MAX_SUSPECTS])
        for ids in running or importing or programs.values()
    )


def _programs(cluster: Cluster) -> dict[tuple[str, ...], list[str]]:
    """Group the nodes and clients by the student's files that they run."""
    programs: dict[tuple[str, ...], list[str]] = {}
    for member in cluster.members.values():
        files = _files(cluster, member)
        if files or member.files is None:  # unknown files may be the student's
            programs.setdefault(files, []).extend(member.program.clients or [member.id])
    return programs


def _files(cluster: Cluster, member: Member) -> tuple[str, ...]:
    """Return the student's files that a node has loaded, with its main file first."""
    sessions = member.program.sessions
    main, _ = split_program(sessions.program if sessions else member.program.path)
    is_own = main in cluster.own or (main.endswith(".py") and _is_own_program(cluster, main))
    loaded = [file for file in cluster.own if file in (member.files or ()) and file != main]
    return (main, *loaded) if is_own else tuple(loaded)


def _is_own_program(cluster: Cluster, file: str) -> bool:
    """Return whether a file outside the labs' lists is neither provided nor one of a suite's."""
    return not ((cluster.given / file).exists() or given_file(file).exists())
