"""The verdict of one run, and the message that explains a failure."""

from __future__ import annotations

import re
import traceback
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from autograder.base.error_codes import current_table
from autograder.base.failure import Failure, Kind, Parts, Traceback, case_prefix
from autograder.base.sanitize import MAX_EVIDENCE
from autograder.base.verdict import AuditFinding, Verdict
from autograder.checkers.finding import Dependency
from autograder.checkers.history import Operation
from autograder.cluster.cluster import Cluster
from autograder.cluster.errors import (
    ASSERTIONS_DISABLED,
    HarnessFault,
    NodeFault,
    Unfinished,
    Unsupported,
)
from autograder.cluster.hosts.machine import trouble_behind
from autograder.cluster.runner.audits import Subject
from autograder.cluster.runner.diagnosis import diagnose
from autograder.cluster.runner.excerpt import PYTEST_HINT, excerpt
from autograder.cluster.runner.failure_parts import parts_of, sanitized
from autograder.cluster.runner.final_checks import wants_final_checks
from autograder.cluster.runner.machine_trouble import describe_trouble
from autograder.cluster.runner.task_report import describe_tasks, describe_unnoticed, is_timeout
from autograder.cluster.runner.tracebacks import sanitized_chain
from autograder.cluster.runner.variants import Test
from autograder.cluster.runner.violation import (
    Violation,
    cite_symptom,
    first_exception,
    is_late,
    record_of,
    stored_form,
)
from autograder.cluster.sessions import RAISED_BY
from labs.node.errors import NodeError, RPCError
from labs.node.hosts.control import Raised

INTERNAL_ERROR = "internal error:\n"  # precedes the traceback of an exception in the test itself
DIAGNOSIS_FAILED = "the search for the cause had an internal error, please report it"
FOLDER = "<folder>"  # replaces the path of a run's temporary directory
_LOCATION_FRAMES = 3  # stack frames that distinguish one failure from another
_MAX_MESSAGE_LENGTH = 1 << 16  # characters; nodes control part of a failure message


class Ending(NamedTuple):
    """How a run ended: its verdict and the explanation. The fields are those of `Outcome`.

    The exception is `interruption`, which is the machine's trouble behind the error that ended the run.
    """

    verdict: Verdict
    seen: str = ""
    evidence: tuple[Operation, ...] = ()
    cycle: tuple[Dependency, ...] = ()
    place: str = ""
    infinite_loop: bool = False
    warning: str = ""
    check_failed: bool = False
    failure: Failure | None = None
    is_stuck: bool = False
    findings: tuple[AuditFinding, ...] = ()
    is_excused: bool = False
    interruption: str = ""


def judge(cluster: Cluster, test: Test, subject: Subject | None = None) -> Ending:
    """Run a test to completion and turn its result or exception into a verdict.

    If only audits outside `subject` fail, the verdict is an excused failure, preferably an unsafe one.
    """
    excused: dict[str, Ending] = {}
    if subject and subject.others:
        cluster.trace.excuse = partial(_excuse, cluster, subject, excused)
    with cluster.trace.errors.in_use():
        ending = _judge_scenario(cluster, test)
    cluster.trace.excuse = None  # the trace outlives the cluster
    if excused and ending.verdict is Verdict.PASS:
        gravest = max(excused.values(), key=_is_unsafe)
        ending = gravest._replace(is_excused=True, warning=ending.warning)
    findings = (_finding(each.failure, each.seen) for each in excused.values() if each.failure)
    return ending._replace(findings=tuple(findings))


def _excuse(
    cluster: Cluster, subject: Subject, excused: dict[str, Ending], error: AssertionError
) -> bool:
    """Return whether an audit's error is outside the subject, and record each requirement's first."""
    cite_symptom(error, cluster.trace.symptoms)
    record = record_of(error)
    if is_late(error) or record is None or not subject.excludes(record):
        return False
    if record.expected in excused:
        return True
    diagnoses = [*cluster.trace.diagnoses]  # a diagnosis may add another for the same error
    ending = _judge_failure(cluster, error, has_ended=False)
    cluster.trace.diagnoses[:] = diagnoses
    if ending.failure is None or not subject.excludes(ending.failure):
        return False  # one of the program's tasks has raised an exception
    excused[record.expected] = ending
    return True


def _is_unsafe(ending: Ending) -> bool:
    return ending.failure is not None and ending.failure.kind is Kind.SAFETY


def _finding(failure: Failure, seen: str) -> AuditFinding:
    parts = parts_of(seen, failure).without_output()
    return AuditFinding(replace(failure, parts=parts), parts.text)


def _judge_scenario(cluster: Cluster, test: Test) -> Ending:
    if not __debug__:
        return Ending(Verdict.UNKNOWN, ASSERTIONS_DISABLED)
    try:
        try:
            cluster.run(_with_final_checks(cluster, test))
        except ExceptionGroup as group:  # from a TaskGroup in the test
            raise first_exception(group) from None
    except Unsupported:
        raise
    except Exception as error:
        return _judge_error(cluster, error)
    return Ending(Verdict.PASS, warning=describe_unnoticed(cluster.members.values()))


def _judge_error(cluster: Cluster, error: Exception) -> Ending:
    if cause := trouble_behind(error):
        return Ending(Verdict.UNKNOWN, describe_trouble(cause), interruption=cause)
    if isinstance(error, AssertionError | NodeFault | Unfinished | NodeError):
        return _judge_failure(cluster, error)
    if isinstance(error, HarnessFault):
        return Ending(Verdict.UNKNOWN, f"internal error: {error}")
    return Ending(Verdict.UNKNOWN, INTERNAL_ERROR + traceback.format_exc())


async def _with_final_checks(cluster: Cluster, test: Test) -> None:
    await test(cluster)
    if wants_final_checks(test):
        for check in cluster.trace.final_checks:
            await check()


def _judge_failure(cluster: Cluster, error: Exception, has_ended: bool = True) -> Ending:
    """Explain an error of a run, and any earlier mistake that the suite finds behind it."""
    cite_symptom(error, cluster.trace.symptoms)
    cause, trouble = error, ""
    for find_cause in cluster.trace.diagnoses:
        try:
            cause = find_cause(cause) or cause
        except Exception as bug:  # the check has still failed, and its own message is true
            trouble = f"\n({DIAGNOSIS_FAILED}: {type(bug).__name__} at {_failure_location(bug)})"
    failure = stored_form(diagnose(cluster, cause, error))
    tasks, failed = describe_tasks(cluster.members.values(), error) if has_ended else ("", ())
    message = _explain(cluster, cause, error, failure) + trouble
    stack = error.traceback.rstrip() if isinstance(error, NodeFault) else ""
    parts = _with_output(cluster, Parts(message, stack.replace(str(cluster.folder), FOLDER), tasks))
    failure = replace(
        failure,
        traceback=_traceback(cluster, error) or _client_traceback(cluster, error, failure),
        failed_tasks=failed,
        parts=sanitized(parts),
    )
    return Ending(
        Verdict.FAIL,
        parts.text[:_MAX_MESSAGE_LENGTH],
        cause.evidence if isinstance(cause, Violation) else (),
        cause.cycle if isinstance(cause, Violation) else (),
        _failure_location(error),
        infinite_loop=isinstance(error, NodeFault) and error.infinite_loop,
        check_failed=isinstance(error, AssertionError),
        failure=failure,
        is_stuck=isinstance(error, NodeFault) and error.is_stuck,
    )


def _traceback(cluster: Cluster, error: Exception) -> Traceback | None:
    if not isinstance(error, NodeFault) or not any(each.frames for each in error.chain):
        return None
    chain = [replace(e, text=e.text.replace(str(cluster.folder), FOLDER)) for e in error.chain]
    return Traceback(error.node, cluster.engine.now, sanitized_chain(chain))


def _client_traceback(cluster: Cluster, error: Exception, failure: Failure) -> Traceback | None:
    """Return the frames of an `RPCError`, if a client is at fault for raising it from an operation."""
    evidence = error.evidence if isinstance(error, Violation) else ()
    for number, frames in reversed(cluster.invocations.frames.items()):
        operation = cluster.history[number]
        if getattr(error, RAISED_BY, "").startswith(f"{operation.client}: ") or (
            operation.client == failure.at_fault and [*evidence] == [operation]
        ):
            chain = sanitized_chain([Raised("", [*frames])])
            time = operation.returned or cluster.engine.now
            return Traceback(operation.client, time, chain, is_routine=True) if frames else None
    return None


def _explain(cluster: Cluster, cause: Exception, error: Exception, failure: Failure) -> str:
    """Return the message of the cause of an error, with the notes that help to read it."""
    if isinstance(cause, NodeFault):
        message = str(cause).rstrip()
    else:
        message = cluster.trace.first_mistake or failure_message(cause)
    if cluster.trace.attribute is not None:
        message = cluster.trace.attribute(cause, message)
    notes = [*_glossary(cluster, message), *_early_exit(cluster, error, failure)]
    return "\n".join([message, *notes])


def _early_exit(cluster: Cluster, error: Exception, failure: Failure) -> list[str]:
    """Return a line about `main` if the failure is that a server has ended without an error."""
    if cluster.host.name == "command" or not (isinstance(error, NodeFault) or is_timeout(error)):
        return []
    if cluster.shares_folder:  # the nodes of a job are meant to exit
        return []
    sent = (event.message for event in reversed(cluster.trace.events) if event.kind == "send")
    last_recipient = next((message.dest for message in sent if message), "")
    for id in (*failure.involved, last_recipient):
        member = cluster.members.get(id)
        status = member.exit_status if member and member.program.sessions is None else None
        if status is not None and status.code == 0:
            return [f"({id} is no longer running: a node exits when its main() returns)"]
    return []


def _glossary(cluster: Cluster, message: str) -> list[str]:
    """Return a line that explains the test's own names in a message, if it has any."""
    meanings = cluster.trace.glossary
    words = dict.fromkeys(re.findall(r"\w+", message) if meanings else ())
    used = [f"{word} is {meanings[word]}" for word in words if word in meanings]
    return [f"({'; '.join(used)})"] if used else []


def _failure_location(error: Exception) -> str:
    """Return the file names and line numbers of an exception's innermost frames."""
    frames = traceback.extract_tb(error.__traceback__)[-_LOCATION_FRAMES:]
    return " > ".join(f"{Path(frame.filename).name}:{frame.lineno}" for frame in frames)


def failure_message(error: Exception) -> str:
    """Return the message of a failed check, without pytest's assertion introspection."""
    text = str(error).partition("\nassert ")[0] or "the check failed"
    if not isinstance(error, NodeError):
        return text
    declared = current_table().declared(error.code) if isinstance(error, RPCError) else None
    name = declared.name if declared else type(error).__name__
    summary, method = f"{name}: {text}", getattr(error, RAISED_BY, "")
    return f"{method} raised {summary}" if method else summary


def with_output(cluster: Cluster, seen: str, hint: str = PYTEST_HINT) -> str:
    """Put the labels of the active test case before a failure message, and the nodes' output below."""
    return _with_output(cluster, Parts(seen), hint).text[:_MAX_MESSAGE_LENGTH]


def _with_output(cluster: Cluster, parts: Parts, hint: str = PYTEST_HINT) -> Parts:
    parts = replace(parts, message=case_prefix(cluster.trace.labels) + parts.message)
    lines = excerpt(cluster.members.values(), MAX_EVIDENCE - len(parts.text) - 1, hint)
    return replace(parts, output="\n".join(lines))
