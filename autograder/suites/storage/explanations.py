"""The explanation of a failure in a node: the call that caused it, and that call's disk operations."""

from __future__ import annotations

from itertools import groupby

from autograder.base.error_codes import STORAGE_DAMAGED
from autograder.checkers import Operation
from autograder.cluster.runner.violation import cited_events, explained, record_of
from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import describe_outcome
from autograder.suites.storage.checks.json_file import FILE, describe_content, problem_with
from autograder.suites.storage.harness.interface import Entry
from autograder.suites.support.explanations.causes import cites
from autograder.testkit import Cluster, FileAccess, Session, Violation
from labs.node import RPCError

_ACTIONS = {
    "open": "opening the storage",
    "recover": "reopening the storage",
    "items_before": "items or the put after it",
}
_OPENINGS = "open", "opens", "recover"
_CALLS = {"open": "__init__", "recover": "the recovery"}
_CHANGES = "disk.create", "disk.append", "disk.replace", "disk.remove"
_STEPS = {"disk.sync": "sync the directory", "disk.names": "list the files"}
_MAX_STEPS = 8  # disk operations that a message lists for one call


class Causes:
    """The diagnoses of one storage's failures, for `Trace.diagnoses`."""

    def __init__(self, cluster: Cluster, session: Session) -> None:
        self._cluster = cluster
        self._session = session
        self._disk = session.member.disk

    def name_call(self, error: Exception) -> Exception | None:
        """Name the call that raised an error which the test didn't expect."""
        if not (isinstance(error, RPCError) and (own := self._calls())):
            return None
        action = _ACTIONS.get(own[-1].name, own[-1])
        return explained(error, f"{action} {describe_outcome(error)}")

    def add_context(self, error: Exception) -> Exception | None:
        """Extend a failure with the calls, the file or the disk operations behind a wrong result.

        The report quotes the culprit's code and values. A check may run long after the call that its
        message names, as after a series of puts, and must then give that call as its evidence.
        """
        own, record = self._calls(), record_of(error)
        if not (isinstance(error, Violation) and record and own):
            return None
        # The evidence of a failed recovery ends with that recovery, which only found the damage.
        named = [e for e in error.evidence if e in own and (e != own[-1] or e.name == "put")]
        lines, culprit = [], (named or own[-1:])[0]
        file = self._disk.files().get(FILE)
        content = bytes(file.data) if file else None
        opening = next((op for op in reversed(own) if op.name in _OPENINGS), own[-1])
        puts = [op for op in own if op.name == "put"]
        if (
            own[-1].error == STORAGE_DAMAGED
            and own[-1].name == "recover"
            and cites(error, req.VALID_FILE)
        ):
            # No fault has torn the file.
            self._cluster.trace.faults_since = self._cluster.engine.now
        if cites(error, req.STORED_ENTRIES, req.VALID_CALL, req.VERSION_CHECK, req.REOPENED):
            lines.append(f"The last calls: {'; '.join(map(_describe_call, own[-4:]))}.")
        if cites(error, req.REOPENED, req.VALID_FILE):
            lines.append(f"{FILE} {describe_content(content)}")
        if cites(error, req.VALID_FILE, req.LOCK_FIRST, req.ONE_USER, req.DURABLE_READ):
            lines.append(self._steps("the last __init__", culprit := opening))
        if cites(error, req.CRASH_SAFE, req.COMPLETE_FILE, req.DURABLE_PUT, req.DURABLE_READ):
            shown = self._writers(named, puts)
            lines += [self._steps(name, op) for name, op in shown]
            if shown and not cites(error, req.DURABLE_READ):
                changed = [op for _, op in shown if self._has_changed_file(op)]
                culprit = changed[-1] if changed else shown[0][1]
        elif cites(error, req.REOPENED):
            done = [op for op in puts if _has_succeeded(op)]
            stored = {op.args[0]: Entry(op.args[1], op.args[2] + 1) for op in done}
            is_unsaved = done and problem_with(content or b"", stored, any_layout=True)
            culprit = done[-1] if is_unsaved else opening
            lines.append(self._steps(f"the last {'put' if is_unsaved else '__init__'}", culprit))
        elif cites(error, req.NO_EFFECT, req.ERROR_TYPE) and puts:
            lines.append(self._steps("the last put", culprit := puts[-1]))
        return explained(
            error,
            "\n".join([str(error), *lines]),
            at_fault=culprit.client,
            moment=self._end_of(culprit),
            subjects=record.subjects,
            rejected=[*cited_events(record), culprit, own[-1]],
        )

    def _writers(
        self, named: list[Operation], puts: list[Operation]
    ) -> list[tuple[str, Operation]]:
        """Return the calls that may have written lost or torn data, each after a name for it."""
        if named:
            return [(f"{_CALLS.get(op.name, op)} without a crash", op) for op in named]
        shown = [("the last successful put", op) for op in puts if _has_succeeded(op)][-1:]
        if puts and not _has_succeeded(puts[-1]) and self._has_changed_file(puts[-1]):
            shown.append((f"the {'failed' if puts[-1].error else 'interrupted'} put", puts[-1]))
        return shown

    def _calls(self) -> list[Operation]:
        """Return this storage's calls, or none if the test has moved on to another storage."""
        own = [op for op in self._cluster.history if op.client == self._session.id]
        return own if own and own[-1] == self._cluster.history[-1] else []

    def _end_of(self, operation: Operation) -> int:
        """Return the time at which a call returned, or at which a crash interrupted it."""
        events = (e for e in self._cluster.trace.events if e.now >= operation.invoked)
        return operation.returned or next(
            (e.now for e in events if e.kind == "crash"), self._cluster.engine.now
        )

    def _accesses(self, operation: Operation) -> list[FileAccess]:
        """Return the disk operations of a call, without immediate repetitions."""
        during = range(operation.invoked, self._end_of(operation))
        events = (e for e in self._cluster.trace.events if e.kind == "disk" and e.now in during)
        own = (e.access for e in events if e.access and e.node == self._session.member.id)
        return [access for access, _ in groupby(own)]

    def _has_changed_file(self, operation: Operation) -> bool:
        changes = (each for each in self._accesses(operation) if each.event in _CHANGES)
        return any(FILE in (each.path, each.target) for each in changes)

    def _steps(self, name: str, operation: Operation) -> str:
        steps = [
            _STEPS.get(each.event) or each.description.removeprefix("disk.").strip()
            for each in self._accesses(operation)
        ]
        if len(steps) > _MAX_STEPS:
            steps[:-_MAX_STEPS] = ["..."]
        return f"Disk operations of {name}: {'; '.join(steps) or 'none'}."


def _has_succeeded(call: Operation) -> bool:
    return call.returned is not None and call.error is None


def _describe_call(call: Operation) -> str:
    text = "FileStorage(disk)" if call.name in _OPENINGS else str(call)
    return text if call.error is None else f"{text}, which failed"
