"""The mistakes that can explain each symptom, and the choice of the program to blame."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Callable, Iterable, Iterator

from msgspec.structs import replace

from autograder.cluster.errors import Unfinished
from autograder.cluster.runner.diagnosis import LOCAL_EXCEPTIONS, exception_name
from autograder.cluster.runner.ending import FOLDER
from autograder.cluster.runner.violation import (
    Facts,
    attach_record,
    cited_requirement,
    explained,
    mistake_then_symptom,
    record_of,
    with_rejected,
)
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.explanations import data, files, liveness, scheduling
from autograder.suites.mapreduce.explanations.mistake import Mistake
from autograder.suites.mapreduce.harness.observations import Observations
from autograder.suites.mapreduce.harness.protocol import REPORTS, describe
from autograder.testkit import NodeFault, Requirement, Violation

_Search = Callable[[Observations], Iterator[Mistake]]

# In each list, a mistake precedes the mistakes that it can provoke in a correct program.
_FALSE_MESSAGES = scheduling.invalid_task, files.wrong_report, files.early_report
_LOST_DATA = *_FALSE_MESSAGES, scheduling.early_reduce, files.deleted_file
_BAD_DATA = *_LOST_DATA, files.torn_file, files.shared_temporary, files.rewritten_in_place
_MAP_SIDE = data.wrong_map_arguments, data.wrong_intermediates
_PARTITIONS = files.unwritten_file, data.copied_partitions, data.split_key, data.foreign_key
_EXITS = *_FALSE_MESSAGES, scheduling.early_end, liveness.early_worker_exit
_REPEATS = liveness.unreported_task, scheduling.early_reassignment, scheduling.early_repeat
_STALLS = (
    *_EXITS,
    *_REPEATS,
    scheduling.withheld_task,
    liveness.silent_worker,
    files.unwritten_file,
    scheduling.early_reduce,
    files.deleted_file,
    liveness.slow_polling,
    liveness.repeated_call,
    scheduling.abandoned_call,
    data.uneven_partitions,
)
_UNFINISHED = (
    req.PROGRESSES,
    req.RECOVERS,
    req.FINISHES_LONG_TASKS,
    req.TOLERATES_NETWORK,
    req.WRITES_FILES,
)
_CAUSES: dict[Requirement, tuple[_Search, ...]] = {
    **dict.fromkeys(_UNFINISHED, (*_STALLS, liveness.last_exchange)),
    req.REASSIGNS: _STALLS,
    req.REASSIGNS_PROMPTLY: _STALLS,
    req.PARALLEL: _STALLS,
    req.EMPTY_OUTPUTS: _STALLS,
    req.COORDINATOR_EXITS: (
        files.wrong_report,
        liveness.unreported_task,
        liveness.lingering_coordinator,
    ),
    req.WORKER_EXITS: (liveness.repeated_call, liveness.lingering_worker),
    req.STAYS: (*_EXITS, files.unwritten_file),
    req.KEEPS_TRYING: _EXITS,
    req.COMPLETE_AT_EXIT: _EXITS,
    req.RUNS_ONCE: (*_FALSE_MESSAGES, liveness.repeated_call, *_REPEATS, liveness.overtaken_report),
    req.MAPS_FIRST: _LOST_DATA,
    req.FILE_NAMES: _LOST_DATA,
    req.MAP_FILES: _FALSE_MESSAGES,
    req.RIGHT_VALUES: (*_BAD_DATA, files.unwritten_file, *_MAP_SIDE, data.wrong_reduce),
    req.MAP_ARGUMENTS: (scheduling.invalid_task,),
    req.MAPS_EVERY_INPUT: _LOST_DATA,
    req.SORTED_OUTPUT: (),
    req.ONE_OUTPUT_FILE: (scheduling.invalid_task, files.shared_temporary, *_PARTITIONS),
    req.OUTPUT_FORMAT: (files.torn_file, files.shared_temporary, files.rewritten_in_place),
    req.ATOMIC_FILES: (*_BAD_DATA, files.written_in_place),
}
# If the coordinator's messages were right, only the workers can have broken these.
_ON_DATA = req.RIGHT_VALUES, req.ATOMIC_FILES, req.FILE_NAMES, req.MAP_ARGUMENTS
_IN_REDUCE = req.SORTED_OUTPUT, req.OUTPUT_FORMAT
_NOT_FOUND = re.compile(r"FileNotFoundError: [^']*'(?:[^']*[/\\])?([^'/\\]+)'")
# Exceptions that no earlier mistake explains.
_SELF_EVIDENT = "NotImplementedError", "UsageError", *LOCAL_EXCEPTIONS


def find_cause(run: Observations, error: Exception) -> Exception | None:
    """Return `error` with the mistake behind it and the program to blame, if the run shows them."""
    if isinstance(error, NodeFault):
        return _explain_exception(run, error)
    if record := record_of(error):
        record = with_rejected(
            record, [run.snapshots.last_write(name) for name in record.subjects[:1]]
        )
        attach_record(error, record)
    symptom = req.PROGRESSES if isinstance(error, Unfinished) else cited_requirement(error)
    if symptom is None or symptom not in _CAUSES:
        return None
    if mistake := _first(run, _CAUSES[symptom]):
        return _with_mistake(run, error, mistake, str(error))
    if record and run.steps and symptom in (*_ON_DATA, *_IN_REDUCE):
        moment = _microseconds(run.start_of("reduce")) if symptom in _IN_REDUCE else None
        attach_record(error, replace(record, files=req.WORKER_FILES, moment=moment))
    return None


def _explain_exception(run: Observations, fault: NodeFault) -> Exception | None:
    """Find the mistake behind a node's exception, or blame its program if its input was valid."""
    summary, text = str(fault).partition("\n")[0], str(fault)
    name, text = exception_name(summary), text.replace(str(run.job.folder), FOLDER)
    if not name or name in _SELF_EVIDENT or fault.infinite_loop:
        return None
    is_worker = fault.node != run.coordinator
    searches: tuple[_Search, ...] = _BAD_DATA if is_worker else _FALSE_MESSAGES
    if is_worker and (match := _NOT_FOUND.search(summary)):
        run = dataclasses.replace(run, not_found=match[1])
        searches = *searches, files.unwritten_file
    if mistake := _first(run, searches):
        mistake = mistake._replace(involved=(*mistake.involved, fault.node))
        return _with_mistake(run, fault, mistake, text)
    received = run.messages(fault.node, "deliver")
    if run.steps and is_worker:  # another worker may have written the file that this one read
        blame: Facts = {"files": req.WORKER_FILES}
    elif (run.steps and run.has_unique_names) or not received:
        blame = {"at_fault": fault.node}
    else:
        return None
    first, *rest = text.split("\n")
    notes = [
        f"The last message to {m.dest} was {describe(m)} from {m.src}." for _, m in received[-1:]
    ]
    copies = [
        m for _, m in received if m.type in REPORTS and describe(m) == describe(received[-1][1])
    ]
    notes += [f"That task had been reported before, by {m.src}." for m in copies[-2:-1]]
    blame["involved"] = (fault.node,)
    return explained(fault, "\n".join([first, *notes, *rest]), **blame)


def _first(run: Observations, searches: Iterable[_Search]) -> Mistake | None:
    return next((mistake for search in searches for mistake in search(run)), None)


def _with_mistake(run: Observations, error: Exception, mistake: Mistake, symptom: str) -> Violation:
    sentence = mistake.sentence
    if run.coordinator != "coordinator":  # which is the ID of an earlier job's node
        sentence = sentence.replace("the coordinator", run.coordinator)
    blamed = mistake.files
    if run.steps and mistake.at_fault:
        blamed = req.COORDINATOR_FILES if mistake.at_fault == run.coordinator else req.WORKER_FILES
    return explained(
        error,
        mistake_then_symptom(sentence, symptom),
        at_fault=mistake.at_fault,
        files=blamed,
        involved=(*mistake.involved, run.coordinator),
        moment=_microseconds(mistake.now),
        subjects=mistake.subjects,
        rejected=mistake.rejected,
    )


def _microseconds(seconds: float | None) -> int | None:
    return None if seconds is None else round(seconds * 1e6)
