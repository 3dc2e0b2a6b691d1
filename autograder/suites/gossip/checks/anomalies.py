"""The requirement that a failed request, or an anomaly in a history, breaks.

An update that some node still lacks may only be late, which is a failure of progress. It counts as
lost only if no node has it.
"""

from __future__ import annotations

from itertools import pairwise

from autograder.base.wording import at
from autograder.checkers import Finding, judge_transactions
from autograder.checkers.calls import is_open, succeeded
from autograder.cluster.runner.violation import Facts
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.lost_additions import diagnose_count
from autograder.suites.gossip.explanations import describe_counts, describe_spread
from autograder.suites.gossip.harness.observations import crashes, forbidden_request, program_of
from autograder.suites.gossip.harness.outages import extend_message_limit
from autograder.testkit import Cluster, Requirement, Run, TxnListAppend, Violation

_DELIVERY_TIME = 10.0  # seconds; only the performance limits demand less
_ANOMALIES = {
    "wrong-echo": req.SAME_PAYLOAD,
    "null-id": req.STRING_ID,
    "duplicate-id": req.DISTINCT_IDS,
    "impossible-element": req.VALID_READ,
    "impossible-count": req.COUNTED_ONCE,
    "rejected-update": req.REJECTED_UPDATE,
    "wrong-offset": req.OWN_OFFSET,
    "wrong-poll": req.POLL_ORDER,
    "missing-message": req.COMPLETE_POLLS,
    "wrong-listing": req.LATEST_COMMIT,
    "malformed-reply": req.SAME_OPERATIONS,
    "own-write-unseen": req.OWN_WRITES,
    "garbage-read": req.WRITTEN_VALUES,
    "duplicate-elements": req.WRITTEN_VALUES,
    "divergence": req.SAME_VALUES,
}
_LOCAL = "wrong-echo", "null-id", "duplicate-id", "malformed-reply", "own-write-unseen"
_ISOLATION = {"transactions": req.ONE_AT_A_TIME, "read_committed": req.NO_DIRTY_READS}
_AVAILABILITY = {
    "echo": req.ECHO_REPLIES,
    "unique_ids": req.IDS_AVAILABLE,
    **dict.fromkeys(("broadcast", "broadcast_fast", "broadcast_few"), req.BROADCAST_REPLIES),
    "counter": req.COUNTER_REPLIES,
    **dict.fromkeys(("counter_crdt", "pn_counter"), req.CRDT_AVAILABLE),
    **dict.fromkeys(("log", "log_on_lin_kv", "log_efficient"), req.LOG_AVAILABLE),
    "transactions": req.VALID_COMMITS,
    **dict.fromkeys(("read_uncommitted", "read_committed"), req.STORE_AVAILABLE),
}


def anomaly_failure(run: Run, finding: Finding) -> Violation:
    """Return the failure for an anomaly, or for an earlier one that has caused it."""
    if program_of(run.cluster) == "transactions":
        finding = _earliest_anomaly(run, finding)
    sentence, evidence = finding.sentence, finding.evidence
    facts = Facts(involved=[op.node for op in evidence])
    if finding.anomaly == "missing-element":
        sentence += describe_spread(run.cluster, evidence[0].args[0], evidence[0].invoked)
    elif evidence and (len(run.nodes) == 1 or finding.anomaly in _LOCAL):
        last = max(evidence, key=lambda op: op.returned or 0)
        facts.update({"at_fault": last.node, "moment": last.returned})
    return _requirement(run, finding).broken(sentence, evidence, finding.cycle, **facts)


async def wrong_total_failure(run: Run, error: Violation) -> Violation:
    """Return the failure for a counter's wrong total, after finding out whether it is only stale."""
    requirement, nodes = await _for_wrong_total(run), [op.node for op in error.evidence]
    return requirement.broken(f"{error}{describe_counts(run)}", error.evidence, involved=nodes)


def _requirement(run: Run, finding: Finding) -> Requirement:
    if finding.anomaly == "missing-element":
        is_early = len(run.nodes) > 1 and run.load.calm < _DELIVERY_TIME
        return req.LOW_LATENCY if is_early else req.DELIVERED
    if finding.anomaly == "wrong-total":
        return req.CURRENT_TOTAL
    if len(run.nodes) == 1 and _crashes_within(run, finding):
        if finding.anomaly in ("wrong-offset", "wrong-listing"):
            return req.LOG_SURVIVES
        if program_of(run.cluster) == "transactions":
            return req.TRANSACTION_SURVIVES
    return requirement_for(run.cluster, finding.anomaly)


def requirement_for(cluster: Cluster, anomaly: str) -> Requirement:
    """Return the requirement that forbids an anomaly, regardless of the run's faults."""
    if anomaly == "unanswered":
        return availability(cluster)
    if anomaly == "lost-write" and len(cluster.members) > 1:
        return req.REPLICATED
    if anomaly in ("G0", "cyclic-versions") and program_of(cluster) == "read_committed":
        return req.COMMITTED_WRITE_ORDER
    return _ANOMALIES.get(anomaly) or isolation(cluster)


def isolation(cluster: Cluster) -> Requirement:
    """Return the isolation level that the nodes' program must provide."""
    return _ISOLATION.get(program_of(cluster), req.WRITE_ORDER)


def _crashes_within(run: Run, finding: Finding) -> list[int]:
    times = [op.invoked for op in finding.evidence]
    return [time for time in crashes(run.cluster, min(times)) if time <= max(times)]


def _earliest_anomaly(run: Run, finding: Finding) -> Finding:
    """Replace an anomaly that spans a crash with one from before that crash, if there is any."""
    while times := _crashes_within(run, finding):
        before = [op for op in run.operations if op.invoked < times[0]]
        appends = isinstance(run.workload, TxnListAppend)
        earlier, _ = judge_transactions(before, "strict-serializable", appends)
        if not earlier.anomaly:
            break
        finding = earlier
    return finding


def check_broadcasts_survive(run: Run) -> None:
    """Check that no acknowledged broadcast has vanished in its node's crash, and from all final reads.

    Most lost messages must have vanished in this way, because a few may do so by coincidence.
    """
    done = [*filter(succeeded, run.operations)]
    reads = [op for op in done if op.name == "read"]
    kept = {message for op in reads if op.invoked >= run.quiet for message in op.result}
    lost = [op for op in done if op.name == "broadcast" and op.args[0] not in kept]
    forgotten = []
    for add in lost:
        later = (op for op in reads if op.node == add.node and op.invoked > (add.returned or 0))
        for before, read in pairwise([add, *later]):
            if add.args[0] not in read.result:
                times = crashes(run.cluster, before.invoked, add.node)
                if times and times[0] <= (read.returned or 0):
                    forgotten.append((add, read, times[0]))
                break
    if 2 * len(forgotten) <= len(lost):
        return
    add, read, time = forgotten[0]
    sentence = (
        f"the final reads on all nodes are missing message {add.args[0]}, although {add.node} "
        f"acknowledged it {at(add.returned)}, before it crashed {at(time)}"
    )
    raise req.MESSAGE_SURVIVES.broken(sentence, [add, read], involved=[add.node])


async def _for_wrong_total(run: Run) -> Requirement:
    adds = [op for op in run.operations if op.name == "add"]
    deltas = [op.args[0] for op in adds if succeeded(op) or is_open(op)]
    final = [op for op in run.operations if op.name == "read" and op.invoked >= run.quiet]
    values = {op.result for op in final if succeeded(op)}
    lowest, highest = sum(min(delta, 0) for delta in deltas), sum(max(delta, 0) for delta in deltas)
    if min(values) < lowest or max(values) > highest:
        return req.COUNTED_ONCE
    if len(values) > 1:
        return req.CURRENT_TOTAL
    extend_message_limit(run, _DELIVERY_TIME * len(run.nodes))
    acknowledged = sum(add.args[0] for add in adds if succeeded(add))
    return await diagnose_count(run.cluster, max(values), acknowledged, bool(crashes(run.cluster)))


def availability(cluster: Cluster) -> Requirement:
    """Return the requirement to cite for a request that has failed."""
    program = program_of(cluster)
    if program not in _AVAILABILITY:
        return req.REPLIES
    return req.NAMED_SERVICE if forbidden_request(cluster) else _AVAILABILITY[program]
