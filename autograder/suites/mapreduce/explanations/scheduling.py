"""Mistakes in the assignment of tasks and in the decision that a phase is complete."""

from __future__ import annotations

import math
from collections.abc import Iterator

from autograder.base.wording import counted
from autograder.suites.mapreduce.explanations.mistake import Mistake
from autograder.suites.mapreduce.harness.call_log import Call
from autograder.suites.mapreduce.harness.inputs import count_words
from autograder.suites.mapreduce.harness.observations import Observations
from autograder.suites.mapreduce.harness.protocol import ASSIGNMENTS, REPORTS, Step, Task, fields_of

_TIMEOUT = 10.0  # seconds
# Times in seconds, with margins for the coordinator's own delays.
_TOO_EARLY = 9.9  # for a reassignment
_OVERDUE = 14.0  # the last chance for a worker that asks once a second
_REACTION = 1.0  # for a report to take effect
_MAX_REPORTS = 6  # listed in a message


def invalid_task(run: Observations) -> Iterator[Mistake]:
    """Find an assignment that does not match the job's parameters."""
    for step in run.invalid_assignments():
        if (wanted := run.parameters(step.task)) is None:
            yield _wrong_reply(step, f", but the job has {_size(run)}")
            continue
        for name, value in wanted.items():
            if (found := step.fields[name]) != value:
                flaw = f" with {name}={found!a:.100}; expected {name}={value!a}"
                yield _wrong_reply(step, f"{flaw} (the job has {_size(run)})")


def early_reduce(run: Observations) -> Iterator[Mistake]:
    """Find a reduce task that began before a map task had completed."""
    for step, task in _false_claims(run, "reduce_task", "map"):
        mistake = _wrong_reply(step, _although(run, task, step.now))
        now = _repeated_report(run, task, step.now) or step.now
        tasks = [task, *(report.task for report in run.reports(now)[-1:])]
        yield mistake._replace(now=now, subjects=tuple(str(each.number) for each in tasks))
    maps = [call for call in run.calls if call.kind == "map"]
    if run.steps or not maps or any(call.name not in run.inputs for call in maps):
        return
    reduces = [call.begin for call in run.calls if call.kind == "reduce"]
    begin = min(reduces, default=run.job.cluster.now)
    finished = {call.name for call in maps if call.end <= begin}
    begun = {call.name for call in maps}
    for task, name in zip(run.tasks("map"), run.inputs, strict=True):
        is_needed = run.not_found in task.files(run.n_reduce) or (reduces and name in begun)
        if is_needed and name not in finished:
            yield Mistake(
                f"a reduce task began at {begin:.3f} s, before the map of {name} had finished",
            )


def early_end(run: Observations) -> Iterator[Mistake]:
    """Find a coordinator that exited, or replied `Exit`, before the job was complete."""
    exits = (e for e in run.events if (e.kind, e.node) == ("exit", run.coordinator))
    ended = next((event.now / 1e6 for event in exits if event.exit_code is not None), math.inf)
    missing = run.missing()
    exited = f"the coordinator exited at {ended:.3f} s"
    if ended < math.inf and not any(e.kind == "deliver" for e in run.events):
        sentence = f"{exited}, before it had received a message. The job has {_size(run)}"
        yield Mistake(sentence, run.coordinator)
    if ended < math.inf and run.steps:
        dismissal = next((step for step in run.steps if step.sends("exit")), None)
        decided = dismissal.now if dismissal else None
        if decided is not None:
            decided = max((step.now for step in run.reports(decided)), default=decided)
        for task in filter(run.snapshots.absent, run.unreported("reduce")):
            sentence = exited + _although(run, (*run.unreported("map"), task)[0], ended)
            now = _repeated_report(run, task, decided or ended) or decided
            yield Mistake(
                sentence,
                run.coordinator,
                (),
                now,
                (str(task.number),),
                rejected=dismissal.event if dismissal else None,
            )
    for step, task in _false_claims(run, "exit", "reduce"):
        pending = (*run.unreported("map", step.now), task)[0]
        mistake = _wrong_reply(step, _although(run, pending, step.now))
        yield mistake._replace(subjects=(str(pending.number),))
    if ended < math.inf and missing and not run.steps:
        reduced = {call.name for call in run.calls if call.kind == "reduce" and call.end <= ended}
        if reduced and (keys := count_words(run.contents).keys() - reduced):
            yield Mistake(
                f"{exited}, although no worker had reduced the key {min(keys)!a} or written {missing[0]}",
            )
        yield Mistake(f"{exited}, although no worker had written {missing[0]}")


def early_reassignment(run: Observations) -> Iterator[Mistake]:
    """Find a task that was assigned again within ten seconds, or after its report."""
    holders: dict[Task, Step] = {}
    reports: dict[Task, Step] = {}
    asked: dict[tuple[str, int | None], Step] = {}
    names: dict[str, str] = {}
    for step in run.steps:
        if step.delivers("get_task"):
            asked.setdefault((step.worker, step.message.msg_id), step)
            names[step.worker] = step.fields["worker"]
        elif step.delivers(*REPORTS):
            reports.setdefault(step.task, step)
        elif step.sends(*ASSIGNMENTS):
            held = holders.setdefault(step.task, step)
            request = asked.get((step.worker, step.message.in_reply_to), step)
            workers = held.worker, step.worker
            if (report := reports.get(step.task)) and report.now < request.now:
                late = _lateness(run, report)
                yield Mistake(
                    f"{_reply(step)}, although {report.worker}'s report of that task had "
                    f"already arrived at {report.now:.3f} s{late}",
                    run.coordinator if run.has_unique_names else "",
                    (report.worker, step.worker),
                    report.now if late else step.now,
                    rejected=[step.event, report.event],
                )
            if held.worker == step.worker:
                continue
            holders[step.task] = step
            if (age := step.now - held.now) < _TOO_EARLY:
                sentence = f"{_reply(step)}, only {age:.3f} s after assigning it to {held.worker}"
                if (name := names.get(step.worker)) == names.get(held.worker):
                    shared = f"{' and '.join(workers)} both sent the name {name!a:.60}"
                    yield Mistake(
                        f"{shared}, and {sentence}",
                        step.worker,
                        workers,
                        step.now,
                        rejected=request.message,
                    )
                first = next(s for s in run.steps if s.sends(*ASSIGNMENTS) and s.task == step.task)
                sentence += f" (its first assignment was at {first.now:.3f} s)" * (
                    first is not held
                )
                yield Mistake(
                    sentence,
                    run.coordinator,
                    workers,
                    step.now,
                    rejected=[step.event, held.event],
                )


def early_repeat(run: Observations) -> Iterator[Mistake]:
    """Find an input that was sent to two workers within ten seconds, in messages of any design."""
    if run.steps:
        return
    messages = [(e.now / 1e6, e.message) for e in run.events if e.kind == "send" and e.message]
    greetings = {message.src: message for _, message in reversed(messages)}
    sent = {
        (message.dest, value): now
        for now, message in reversed(messages)
        for value in fields_of(message).values()
        if message.src == run.coordinator and isinstance(value, str)
    }
    latest: dict[str, Call] = {}
    for call in run.calls:
        if call.kind != "map" or (call.node, call.name) not in sent or call.node not in greetings:
            continue
        first, latest[call.name] = latest.get(call.name, call), call
        age = abs(sent[call.node, call.name] - sent[first.node, call.name])
        if first.node != call.node and age < _TOO_EARLY:
            are_distinct = fields_of(greetings[first.node]) != fields_of(greetings[call.node])
            yield Mistake(
                f"the coordinator sent {call.name} to {first.node} and {call.node} only {age:.3f} "
                "s apart, and both mapped it",
                run.coordinator if are_distinct else "",
                (first.node, call.node),
            )


def withheld_task(run: Observations) -> Iterator[Mistake]:
    """Find a `Wait` for an idle worker while a task was unassigned or long overdue."""
    pending = {kind: dict.fromkeys(run.tasks(kind)) for kind in ("map", "reduce")}
    holders: dict[Task, Step] = {}
    opened = run.steps[0].now if run.steps else 0.0  # when the current phase began
    for step in run.steps if run.has_unique_names else ():
        if step.sends(*ASSIGNMENTS):
            holders[step.task] = step
        elif step.delivers(*REPORTS):
            if list(pending["map"]) == [step.task]:
                opened = step.now
            pending[step.task.kind].pop(step.task, None)
            holders.pop(step.task, None)
        elif step.sends("wait") and step.now > opened + _REACTION:
            current = {
                t: held.worker for t, held in holders.items() if step.now < held.now + _OVERDUE
            }
            if step.worker in current.values():
                continue  # the request may be a duplicate
            for task in (
                task for task in pending["map"] or pending["reduce"] if task not in current
            ):
                flaw = _although(run, task, step.now, with_reports=task not in holders)
                if busy := [f"{t} on {w}" for t, w in current.items() if task not in holders]:
                    flaw += f". In progress: {', '.join(busy[:3])}"
                yield _wrong_reply(step, flaw)


def abandoned_call(run: Observations) -> Iterator[Mistake]:
    """Find a killed worker's call that no other worker repeated, in a job with unknown messages."""
    heard = [e for e in run.events if e.kind == "deliver" and e.node == run.coordinator]
    if run.steps or not heard:
        return
    finished = {call.task for call in run.calls if call.end < math.inf}
    for task, call in {call.task: call for call in run.calls}.items():
        is_lost = task not in finished and not run.job.worker(call.node).running
        if is_lost and heard[-1].now / 1e6 > call.begin + _OVERDUE:
            yield Mistake(
                f"{call.node} began {task} at {call.begin:.3f} s and never finished it, "
                "and no other worker took it over",
                involved=(call.node,),
            )


def _false_claims(run: Observations, type: str, kind: str) -> Iterator[tuple[Step, Task]]:
    """Yield the first message of a type with each task that then lacked both a report and a file."""
    if step := next((step for step in run.steps if step.sends(type)), None):
        files = run.snapshots.listings.get((run.coordinator, type), set())
        for task in run.unreported(kind, step.now):
            if not files.issuperset(task.files(run.n_reduce)):
                yield step, task


def _repeated_report(run: Observations, task: Task, now: float) -> float | None:
    """Return when the holder of an unreported task repeated the report of another task, if it did."""
    own = [s for s in run.steps if s.sends(*ASSIGNMENTS) and s.now <= now and s.task == task]
    reported: set[Task] = set()
    for step in run.reports(now) if own else ():
        if step.task in reported and step.worker == own[-1].worker and step.now > own[-1].now:
            return step.now
        reported.add(step.task)
    return None


def _although(run: Observations, task: Task, now: float, with_reports: bool = True) -> str:
    """Describe an unreported task, and the reports that the coordinator had received."""
    text = f", although it had not yet assigned {task}"
    if own := [s for s in run.steps if s.sends(*ASSIGNMENTS) and s.now <= now and s.task == task]:
        text = (
            f", although it had received no report for {task}, "
            f"which it had assigned to {own[-1].worker} at {own[-1].now:.3f} s"
        )
    twins = [s for s in run.reports(now) if s.task == Task("map", task.number)]
    if with_reports and twins and twins[-1].now > (run.start_of("reduce") or now):
        text += f" (a late report for {twins[-1].task} had arrived at {twins[-1].now:.3f} s)"
    tasks = [step.task for step in run.reports(now)]
    names = [f"{t.kind} {t.number}" + " again" * (tasks.index(t) < n) for n, t in enumerate(tasks)]
    listed = "..., " * (len(names) > _MAX_REPORTS) + ", ".join(names[-_MAX_REPORTS:])
    return text + f". The job has {_size(run)}. Reports so far: {listed or 'none'}" * with_reports


def _size(run: Observations) -> str:
    return f"{counted(len(run.inputs), 'map task')} and {counted(run.n_reduce, 'reduce task')}"


def _lateness(run: Observations, report: Step) -> str:
    """Describe a report that arrived after its task's timeout, or return ""."""
    sent = [s for s in run.steps if s.sends(*ASSIGNMENTS) and s.task == report.task]
    sent = [step for step in sent if step.now < report.now]
    age = report.now - max((s.now for s in sent if s.worker == report.worker), default=report.now)
    if age < _TIMEOUT:
        return ""
    text = f". That report was late: it came {age:.3f} s after the assignment to {report.worker}"
    holder = sent[-1].worker
    return text if holder == report.worker else f"{text}, and {holder} had the task by then"


def _reply(step: Step) -> str:
    is_task = step.sends(*ASSIGNMENTS)
    action = f"assigned {step.task}" if is_task else f"replied {step.message.type.title()}"
    return f"the coordinator {action} to {step.worker} at {step.now:.3f} s"


def _wrong_reply(step: Step, flaw: str) -> Mistake:
    return Mistake(
        _reply(step) + flaw,
        step.message.src,
        (step.worker,),
        step.now,
        rejected=step.event,
    )
