"""Mistakes by which a worker stops taking part in an unfinished job."""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import groupby

from autograder.suites.mapreduce import requirements as req
from autograder.suites.mapreduce.diagnosis.evidence import Evidence, Mistake, exit_time
from autograder.suites.mapreduce.diagnosis.protocol import ASSIGNMENTS, REPORTS, Step, fields_of
from autograder.testing import Message

_PROMPT_REPLY = 0.25  # seconds; a slower reply may have missed the worker's timeout
_LONG_SILENCE = 15.0  # seconds
_LONG_PAUSE = 5.0  # seconds within which an idle worker must receive an overdue task


def early_worker_exit(run: Evidence) -> Iterator[Mistake]:
    """Find a worker that left an unfinished job, without having tried long enough to get a reply."""
    first_calls = {call.task: call.begin for call in reversed(run.calls)}
    unfinished_until = math.inf if run.missing() else max(first_calls.values(), default=0.0)
    for worker in sorted(run.job.workers, key=exit_time):
        ended = exit_time(worker)
        sent, received = _messages(run, worker.id, "send"), _messages(run, worker.id, "deliver")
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
        if received and received[-1][1].type == "error":
            text = fields_of(received[-1][1]).get("text")
            sentence += f", after the coordinator had replied with the error {text!a:.200}"
        elif trying and not (received and ended - received[-1][0] < 0.01):
            sentence += f", after trying to reach the coordinator for only {trying:.1f} s"
            sentence += _describe_last_request(sent, answered, {m.in_reply_to for _, m in received})
        elif received:
            when, last = received[-1]
            sentence += f"; the last message that it had received was {last.type} at {when:.1f} s"
        yield Mistake(
            req.STAYS, sentence, worker.id if run.steps or not received else "", (worker.id,)
        )


def _describe_last_request(
    sent: list[tuple[float, Message]], since: float, replied: set[int | None]
) -> str:
    """Name a worker's last request, and count its consecutive attempts from the time `since` on."""
    types = [m.type for now, m in reversed(sent) if m.msg_id is not None and now >= since]
    name, attempts = next(groupby(types))
    count = len(list(attempts))
    often = "only once" if count == 1 else f"{count} times"
    lost = sum(m.type == name and m.msg_id not in replied for now, m in sent if now < since)
    earlier = f" (earlier, it had continued after {lost} unanswered {name})" if lost else ""
    return f"; it sent its last request, {name}, {often}{earlier}"


def silent_worker(run: Evidence) -> Iterator[Mistake]:
    """Find an idle worker that has long been waiting for a lost message, or for no message at all."""
    lost = [event.message for event in run.events if event.kind == "drop" and event.message]
    for worker in run.job.workers:
        sent = _messages(run, worker.id, "send")
        if not (sent and worker.running and run.job.coordinator.running) or worker.paused:
            continue
        when, last = sent[-1]
        busy = [call.end for call in run.calls if call.node == worker.id]
        resumed = [e.now / 1e6 for e in run.events if (e.kind, e.node) == ("resume", worker.id)]
        silence = run.job.cluster.now - max([when, *busy, *resumed])
        if last.msg_id is None or silence < _LONG_SILENCE:
            continue
        sentence = (
            f"{worker.id} sent nothing for {silence:.1f} s after its {last.type} at {when:.1f} s"
        )
        replies = [
            m for _, m in _messages(run, worker.id, "deliver") if m.in_reply_to == last.msg_id
        ]
        if replies and run.steps:
            yield Mistake(
                req.PROGRESSES, f"{sentence}, although it received {replies[0].type}", worker.id
            )
        elif not replies and any(
            m.number == last.number or (m.dest, m.in_reply_to) == (worker.id, last.msg_id)
            for m in lost
        ):
            yield Mistake(
                req.RETRIES, f"{sentence}, when that request or its reply was lost", worker.id
            )


def slow_polling(run: Evidence) -> Iterator[Mistake]:
    """Find a worker that waited so long after a `Wait` that it could miss a reassignment's deadline."""
    disturbed = {event.node for event in run.events if event.kind in ("pause", "crash")}
    for worker in run.job.workers:
        own = [step for step in run.steps if step.worker == worker.id]
        times = [*(step.now for step in own[1:]), min(run.job.cluster.now, exit_time(worker))]
        calls = [call for call in run.calls if call.node == worker.id]
        for step, end in zip(own, times, strict=False):
            is_long = step.delivers("wait") and end - step.now > _LONG_PAUSE
            if (
                is_long
                and worker.id not in disturbed
                and not any(c.begin < end and step.now < c.end for c in calls)
            ):
                yield Mistake(
                    req.PARALLEL,
                    f"{worker.id} received Wait at {step.now:.1f} s, "
                    f"and did not ask again for {end - step.now:.1f} s",
                    worker.id,
                )


def unreported_task(run: Evidence) -> Iterator[Mistake]:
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
            if given and any(
                c.node == step.worker and given.now <= c.now <= step.now for c in run.changes
            ):
                yield Mistake(
                    req.REPORTS_TASKS,
                    f"{step.worker} ran {given.task}, "
                    f"and asked for another task at {step.now:.1f} s without reporting it",
                    step.worker,
                )


def unanswered_request(run: Evidence) -> Iterator[Mistake]:
    """Find a coordinator that has stopped replying. It may hold requests on purpose, so blame nobody."""
    replied = max((now for now, _ in _messages(run, run.coordinator, "send")), default=-math.inf)
    for now, message in _messages(run, run.coordinator, "deliver"):
        if message.msg_id is not None and replied < now < run.job.cluster.now - _LONG_SILENCE:
            yield Mistake(
                req.PROGRESSES,
                f"the coordinator received {message.type} from {message.src} at {now:.1f} s, "
                "and sent no message from then on",
                involved=(message.src,),
            )


def _messages(run: Evidence, node: str, kind: str) -> list[tuple[float, Message]]:
    events = (event for event in run.events if (event.node, event.kind) == (node, kind))
    return [(event.now / 1e6, event.message) for event in events if event.message]
