"""The verdict of one run, and the message that explains a failure."""

from __future__ import annotations

import re
import traceback
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any, NamedTuple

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
from autograder.cluster.runner.excerpt import PYTEST_HINT, excerpt
from autograder.cluster.runner.task_report import describe_tasks, describe_unnoticed, is_timeout
from autograder.cluster.runner.violation import Violation
from autograder.cluster.sessions import RAISED_BY
from autograder.sanitize import MAX_EVIDENCE
from autograder.verdict import Verdict
from labs.node.errors import NodeError

# the failure of a stub
STUB = re.compile(r".*NotImplementedError: ([\w.]+) is (?:not implemented|yours to write)")
_LOCATION_FRAMES = 3  # stack frames that distinguish one failure from another
_MAX_MESSAGE_LENGTH = 1 << 16  # characters; nodes control part of a failure message


class Judgment(NamedTuple):
    """The verdict of a run and its explanation. The fields are those of `Outcome`."""

    verdict: Verdict
    seen: str = ""
    evidence: tuple[Operation, ...] = ()
    cycle: tuple[Dependency, ...] = ()
    place: str = ""
    infinite_loop: bool = False
    warning: str = ""
    check_failed: bool = False


def judge(cluster: Cluster, test: Callable[[Cluster], Coroutine[Any, Any, None]]) -> Judgment:
    """Run a test to completion and turn its result or exception into a verdict."""
    if not __debug__:
        return Judgment(Verdict.UNKNOWN, ASSERTIONS_DISABLED)
    try:
        try:
            cluster.run(test(cluster))
        except ExceptionGroup as group:  # from a TaskGroup in the test
            raise _first_exception(group) from None
    except NodeFault as fault:
        seen = _explain(cluster, fault, f"{fault}\n{fault.traceback}".rstrip())
        return Judgment(
            Verdict.FAIL, seen, place=_failure_location(fault), infinite_loop=fault.infinite_loop
        )
    except Violation as error:
        seen = _explain(cluster, error, failure_message(error))
        place = _failure_location(error)
        return Judgment(Verdict.FAIL, seen, error.evidence, error.cycle, place, check_failed=True)
    except (AssertionError, Unfinished, NodeError) as error:
        return Judgment(
            Verdict.FAIL,
            _explain(cluster, error, failure_message(error)),
            place=_failure_location(error),
            check_failed=isinstance(error, AssertionError),
        )
    except Unsupported:
        raise
    except HarnessFault as fault:
        return Judgment(Verdict.UNKNOWN, f"internal error: {fault}")
    except Exception:
        return Judgment(Verdict.UNKNOWN, f"internal error:\n{traceback.format_exc()}")
    return Judgment(Verdict.PASS, warning=describe_unnoticed(cluster.members.values()))


def _explain(cluster: Cluster, error: Exception, message: str) -> str:
    """Add the nodes' tasks and output to the message of the error that ended a run."""
    if cluster.trace.first_mistake and not isinstance(error, NodeFault):
        message = cluster.trace.first_mistake
    if cluster.trace.attribute is not None:
        message = cluster.trace.attribute(error, message)
    tasks = describe_tasks(cluster.members.values(), error)
    notes = [*_glossary(cluster, message), *_early_exit(cluster, error, message)]
    return with_output(cluster, "\n".join([message, *notes, *tasks]))


def _early_exit(cluster: Cluster, error: Exception, message: str) -> list[str]:
    """Return a line about `main` if the failure is that a server has ended without an error."""
    if cluster.host.name == "command" or not (isinstance(error, NodeFault) or is_timeout(error)):
        return []
    for word in re.findall(r"\w+", message.partition("\n")[0]):
        member = cluster.members.get(word)
        status = member.exit_status if member and member.program.sessions is None else None
        if status is not None and status.code == 0:
            return [f"({word} is no longer running: a node exits when its main() returns)"]
    return []


def _glossary(cluster: Cluster, message: str) -> list[str]:
    """Return a line that explains the test's own names in a message, if it has any."""
    meanings = cluster.trace.glossary
    words = dict.fromkeys(re.findall(r"\w+", message) if meanings else ())
    used = [f"{word} is {meanings[word]}" for word in words if word in meanings]
    return [f"({'; '.join(used)})"] if used else []


def _first_exception(error: Exception) -> Exception:
    """Return the first exception in a possibly nested exception group."""
    while isinstance(error, ExceptionGroup):
        error = error.exceptions[0]
    return error


def _failure_location(error: Exception) -> str:
    """Return the file names and line numbers of an exception's innermost frames."""
    frames = traceback.extract_tb(error.__traceback__)[-_LOCATION_FRAMES:]
    return " > ".join(f"{Path(frame.filename).name}:{frame.lineno}" for frame in frames)


def failure_message(error: Exception) -> str:
    """Return the message of a failed check, without pytest's assertion introspection."""
    text = str(error).partition("\nassert ")[0] or "the check failed"
    if not isinstance(error, NodeError):
        return text
    summary, method = f"{type(error).__name__}: {text}", getattr(error, RAISED_BY, "")
    return f"{method} raised {summary}" if method else summary


def with_output(cluster: Cluster, seen: str, hint: str = PYTEST_HINT) -> str:
    """Put the labels of the active test case before a failure message, and the nodes' output below."""
    if cluster.trace.labels:
        seen = f"[{'; '.join(cluster.trace.labels)}] {seen}"
    lines = excerpt(cluster.members.values(), MAX_EVIDENCE - len(seen) - 1, hint)
    return "\n".join([seen, *lines])[:_MAX_MESSAGE_LENGTH]
