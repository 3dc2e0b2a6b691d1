"""Mistakes by which a node stops too early, wastes time or does not stop."""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import pairwise

from autograder.base.wording import counted
from autograder.cluster.runner.rejected import Receipt
from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.explanations.mistake import Mistake
from autograder.suites.mapreduce.harness.observations import Observations, exit_time
from autograder.suites.mapreduce.harness.protocol import ASSIGNMENTS, REPORTS, Step, Task, describe

_PROMPT_REPLY = 0.25  # seconds; a slower reply may have missed the worker's timeout
_LONG_SILENCE = 15.0  # seconds
_LONG_PAUSE = 3.0  # seconds in which an idle worker can miss a phase of a test's job


def early_worker_exit(run: Observations) -> Iterator[Mistake]:
    """Find a worker that left an unfinished job, without having tried long enough to get a reply."""
    first_calls = {call.task: call.begin for call in reversed(run.calls)}
    unfinished_until = math.inf if run.missing() else max(first_calls.values(), default=0.0)
    paused = {event.node for event in run.events if event.kind == "pause"}  # their calls may fail
    for worker in sorted((w for w in run.job.workers if w.id not in paused), key=exit_time):
        ended = exit_time(worker)
        sent, received = run.messages(worker.id, "send"), run.messages(worker.id, "deliver")
        is_dismissed = run.steps and any(message.type == "exit" for _, message in received)
        if ended >= min(unfinished_until, exit_time(run.job.coordinator)) or is_dismissed:
            continue
        times = {message.msg_id: now for now, message in sent if message.msg_id is not None}
        prompt = [
            now for now, m in received if now - times.get(m.in_reply_to or -1, now) < _PROMPT_REPLY
        ]
        answered = max(prompt, default=0.0)
        trying = ended - min((now for now in times.values() if now >= answered), default=ended)
        if round(trying if times else ended - answered, 1) >= req.EARLIEST_GIVE_UP:
            continue
        sentence = f"{worker.id} left the unfinished job at {ended:.1f} s"
        if worker.exit_status and worker.exit_status.code:
            sentence += " with an error"
        culprit = worker.id if run.steps or not received else ""
        sentence += f". {_last_exchange(run, worker.id)}"
        yield Mistake(sentence, culprit, (worker.id,), ended)


def _last_exchange(run: Observations, worker: str) -> str:
    """Describe a worker's last request, its consecutive attempts and their outcome."""
    sent = [(now, m) for now, m in run.messages(worker, "send") if m.in_reply_to is None]
    if not sent:
        return f"{worker} sent no request"
    replies = {m.in_reply_to: (now, m) for now, m in reversed(run.messages(worker, "deliver"))}
    end, last = sent[-1]
    request = f"{worker}'s last request, {describe(last)},"
    if reply := replies.get(last.msg_id):
        return f"{request} was sent at {end:.3f} s and got {describe(reply[1])} at {reply[0]:.3f} s"
    begin, attempts, delays = end, 1, []
    for now, message in reversed(sent[:-1]):
        arrival, _ = replies.get(message.msg_id, (math.inf, None))
        if arrival <= begin or message.type != last.type:
            break
        begin, attempts = now, attempts + 1
        delays += [arrival - now] * (arrival < math.inf)
    often = f"{attempts} times from {begin:.1f} s to" if attempts > 1 else "only once, at"
    outcome = f"each reply took {min(delays):.3f} s or more" if delays else "got no reply"
    lost = sum(m.msg_id not in replies for now, m in sent if now < begin)
    earlier = f" (unanswered requests earlier in the run: {lost})" if lost else ""
    return f"{request} was sent {often} {end:.1f} s, and {outcome}{earlier}"


def lingering_worker(run: Observations) -> Iterator[Mistake]:
    """Describe a worker that has outlived its coordinator."""
    for id in (w.id for w in run.job.workers if w.running and not run.job.coordinator.running):
        exits = [step for step in run.steps if step.delivers("exit") and step.worker == id]
        notice = f"{id} received Exit at {exits[0].now:.1f} s. " if exits else ""
        yield Mistake(
            notice + _last_exchange(run, id),
            id,
            rejected=[step.event for step in exits[:1]],
        )


def lingering_coordinator(run: Observations) -> Iterator[Mistake]:
    """Describe the last replies of a coordinator that has received all reports."""
    if run.steps and not run.unreported("reduce"):
        replies = {s.worker: s for s in run.steps if s.sends("exit", "wait", *ASSIGNMENTS)}
        faults = {e.node: e.kind for e in run.events if e.kind in ("crash", "pause", "resume")}
        notes = {"crash": " (later killed)", "pause": " (later paused)"}
        last = [
            f"{s.task if s.sends(*ASSIGNMENTS) else describe(s.message)} to {s.worker}"
            f"{notes.get(faults.get(s.worker, ''), '')} at {s.now:.1f} s"
            for s in sorted(replies.values(), key=lambda step: step.now)[-4:]
        ]
        sentence = "the coordinator had a report for every reduce task, but did not exit"
        sentence += f". Its last replies to GetTask: {'; '.join(last)}"
        reports = {step.task: step for step in reversed(run.reports(math.inf))}
        final = max(reports.values(), key=lambda step: step.now, default=None)
        yield Mistake(
            sentence,
            run.coordinator if run.has_unique_names else "",
            rejected=final and final.event,
        )


def silent_worker(run: Observations) -> Iterator[Mistake]:
    """Find an idle worker that has long been waiting for a lost message, or for no message at all."""
    lost = [event.message for event in run.events if event.kind == "drop" and event.message]
    for worker in run.job.workers:
        sent = run.messages(worker.id, "send")
        if not (sent and worker.running and run.job.coordinator.running) or worker.paused:
            continue
        when, last = sent[-1]
        busy = [call.end for call in run.calls if call.node == worker.id]
        resumed = [e.now / 1e6 for e in run.events if (e.kind, e.node) == ("resume", worker.id)]
        silence = run.job.cluster.now - max([when, *busy, *resumed])
        if last.msg_id is None or silence < _LONG_SILENCE:
            continue
        sentence = f"{_last_exchange(run, worker.id)}. It then sent nothing for {silence:.1f} s"
        received = run.messages(worker.id, "deliver")
        if replies := [Receipt(m) for _, m in received if m.in_reply_to == last.msg_id]:
            if run.steps:
                yield Mistake(sentence, worker.id, rejected=replies[0])
        elif any(m == last or (m.dest, m.in_reply_to) == (worker.id, last.msg_id) for m in lost):
            yield Mistake(sentence, worker.id, rejected=last)


def slow_polling(run: Observations) -> Iterator[Mistake]:
    """Find a worker's longest wait after a reply, if it could miss a task in that time."""
    disturbed = {event.node for event in run.events if event.kind in ("pause", "crash")}
    for worker in run.job.workers:
        own = [step for step in run.steps if step.worker == worker.id]
        times = [*(step.now for step in own[1:]), min(run.job.cluster.now, exit_time(worker))]
        calls = [call for call in run.calls if call.node == worker.id]
        for step, end in sorted(zip(own, times, strict=False), key=lambda p: p[0].now - p[1]):
            is_long = step.delivers("wait", "noted") and end - step.now > _LONG_PAUSE
            is_free = is_long and not any(c.begin < end and step.now < c.end for c in calls)
            if is_free and worker.id not in disturbed:
                sentence = f"{worker.id} received {describe(step.message)} at {step.now:.1f} s"
                sentence += f", and did not ask again for {end - step.now:.1f} s"
                yield Mistake(sentence, worker.id, now=step.now, rejected=step.event)


def repeated_call(run: Observations) -> Iterator[Mistake]:
    """Find a worker that repeated a call of `map` or `reduce` within one run of a task."""
    for one, other in pairwise(sorted(run.calls) if run.steps else ()):
        times = (s.now for s in run.steps if s.worker == one.node)
        if one[:3] == other[:3] and not any(one.begin < now <= other.begin for now in times):
            sentence = f"{one.node} ran {one.task} more than once for a single assignment"
            yield Mistake(sentence, one.node, now=other.begin)


def unreported_task(run: Observations) -> Iterator[Mistake]:
    """Find a worker that promptly received a task and asked for another, if no worker reported it."""
    reported = {step.task for step in run.steps if step.sends(*REPORTS)}
    requests: dict[str, Step] = {}
    received: dict[str, Step] = {}
    for step in run.steps:
        if step.delivers(*ASSIGNMENTS) and (request := requests.get(step.worker)):
            is_current = step.message.in_reply_to == request.message.msg_id
            if is_current and step.now - request.now < _PROMPT_REPLY and step.task not in reported:
                received[step.worker] = step
        elif step.sends("get_task"):
            requests[step.worker] = step
            given = received.pop(step.worker, None)
            if not given or run.restarts_before(step) > run.restarts_before(given):
                continue  # a restarted worker cannot report its interrupted task
            if any(c.node == step.worker and given.now <= c.now <= step.now for c in run.changes):
                sent = [m for now, m in run.messages(step.worker, "send") if now >= given.now]
                instead = f" (it sent {describe(sent[0])})" * (sent[0].type in REPORTS)
                sentence = f"{step.worker} ran {given.task}, and asked for another task"
                sentence += f" at {step.now:.3f} s without reporting it{instead}"
                yield Mistake(
                    sentence,
                    step.worker,
                    now=step.now,
                    rejected=[step.event, given.event],
                )


def overtaken_report(run: Observations) -> Iterator[Mistake]:
    """Find a task that was assigned again to a worker whose report of it had not arrived."""
    sent: dict[tuple[str, Task], Step] = {}
    for step in run.steps:
        if step.sends(*REPORTS):
            sent[step.worker, step.task] = step
        elif step.sends(*ASSIGNMENTS) and (report := sent.get((step.worker, step.task))):
            sentence = (
                f"{step.worker} sent {describe(report.message)} at {report.now:.3f} s, but its "
                "GetTask reached the coordinator before that report, and got the same task again"
            )
            yield Mistake(
                sentence,
                involved=(step.worker,),
                now=step.now,
                rejected=[step.event, report.event],
            )


def last_exchange(run: Observations) -> Iterator[Mistake]:
    """Describe the end of a stall without a known cause. A coordinator may hold requests on purpose."""
    for worker in reversed(run.job.workers):
        if (worker.running and not worker.paused) or exit_time(worker) < math.inf:
            heard, sent = (len(run.messages(run.coordinator, k)) for k in ("deliver", "send"))
            totals = f"In all, the coordinator received {counted(heard, 'message')} and sent {sent}"
            yield Mistake(f"{_last_exchange(run, worker.id)}. {totals}")
