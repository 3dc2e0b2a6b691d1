"""Time lines of the tasks that each worker of a job executes."""

from __future__ import annotations

from collections.abc import Sequence

from autograder.suites.mapreduce.harness.call_log import Call
from book.figures.drawing import Tone
from book.figures.page import Figure
from book.figures.runs import Run
from book.figures.store_steps import messages
from book.figures.timeline import Span, instant, timeline


def job_timeline(calls: Sequence[Call], crashes: Run | None = None) -> Figure:
    """Draw a MapReduce job's calls of `map` and `reduce`, and the crashes of a run."""
    lanes: dict[str, list[Span]] = {}
    mapped = set()
    for call in calls:
        lane = lanes.setdefault(f"worker {call.node}", [])
        name = call.name.removesuffix(".txt")
        if call.kind == "reduce":
            begin = lane.pop().start if lane and lane[-1].label == "reduce" else call.begin
            lane.append(Span(begin, call.end, "reduce", "second"))
        elif name in mapped:
            lane.append(Span(call.begin, call.end, f"map {name} again", "key"))
        else:
            lane.append(Span(call.begin, call.end, f"map {name}", "first"))
            mapped.add(name)
    for node, now in (_crash_times(crashes) if crashes else {}).items():
        lanes.setdefault(f"worker {node}", []).append(instant(now, "killed", "wrong"))
    barrier = instant(max(call.end for call in calls if call.kind == "map"), "last map ends")
    limits = 0, max(call.end for call in calls)
    return timeline(dict(sorted(lanes.items())), "seconds", [barrier], limits)


def count_timeline(run: Run) -> Figure:
    """Draw a run of `words/totals.py`: each worker's logs, and the coordinator's running total."""
    crashes = _crash_times(run)
    replies = {m.in_reply_to: (now, body) for now, m, body in messages(run) if m.type == "counted"}
    answered = any(message.type == "total" for _, message, _ in messages(run))
    last = max([10, *(now for now, _ in replies.values())]) + 3
    lanes: dict[str, list[Span]] = {}
    assigned = set()
    for now, message, body in messages(run):
        if message.type != "count":
            continue
        label = body["log"].title() + " again" * (body["log"] in assigned)
        tone: Tone = "key" if body["log"] in assigned else "plain"
        assigned.add(body["log"])
        if message.msg_id in replies:
            end, reply = replies[message.msg_id]
            span = Span(now, end, f"{label}: {reply['words']}", tone)
        elif message.dest in crashes:
            span = Span(now, crashes[message.dest], f"{label}: crashes", "wrong")
        else:
            span = Span(now, last, f"{label}: unfinished", "quiet")
        lanes.setdefault(message.dest, []).insert(0, span)  # an earlier task is drawn on top
    total, totals = 0, {}
    for now, body in replies.values():
        total += body["words"]
        totals[round(now, 1)] = total
    sums = [instant(now, str(total)) for now, total in totals.items()]
    if answered:
        sums[-1] = instant(sums[-1].start, f"returns {total}", "key")
    else:
        sums.insert(0, Span(max(totals, default=0), last, "waits forever", "key"))
    lanes = dict(sorted(lanes.items())) | {"coordinator's total": sums}
    return timeline(lanes, "seconds", limits=(0, last))


def _crash_times(run: Run) -> dict[str, float]:
    return {e.node: e.now / 1e6 for e in run.outcome.trace.events if e.kind == "crash"}
