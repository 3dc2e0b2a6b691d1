"""The checker for Kafka-style logs: all clients must see the acknowledged messages in one order.

A history consists of these operations:

    send(key, message) -> offset
    poll({key: offset}) -> {key: [[offset, message], ...]}
    drain(keys)                                      a final poll of all messages
    commit_offsets({key: offset})
    list_committed_offsets(keys) -> {key: offset}
    assign(keys)                                     the same; the client then polls from there

Messages are unique. Offsets may have gaps, and only their order matters. The anomalies are those of
Jepsen's Kafka checker (Kingsbury, "Redpanda 21.10.1", 2022), plus anomalies of committed offsets,
which Maelstrom's polls never use. Start reading at `judge_offsets`.
"""

from __future__ import annotations

from autograder.base.verdict import Verdict
from autograder.checkers.finding import Finding, Judgement
from autograder.checkers.history import History
from autograder.checkers.kafka_log import stats
from autograder.checkers.kafka_log.assignments import Assignments, collect_assignments
from autograder.checkers.kafka_log.commits import (
    find_forgotten_or_invented_commit,
    find_stale_listing,
    find_wrong_listing,
)
from autograder.checkers.kafka_log.order import (
    find_lost_message,
    find_reordered_send,
    find_wrong_poll,
)
from autograder.checkers.kafka_log.records import Records, find_failed_final_request


def judge_offsets(
    history: History, quiet: int, rising: bool = True, eventual: bool = False
) -> Judgement:
    """Check a history of sends, polls and offset commits.

    Args:
        history: The operations.
        quiet: The time of the final requests, in microseconds. They must succeed and be complete.
        rising: Whether committed offsets must never decrease. If false, a commit may replace a
            higher one.
        eventual: Whether a commit only has to be visible at the end, on the node that acknowledged it.
            The statistic `stale-commit` then describes the first stale listing.
    """
    records = Records.of(history)
    assignments = Assignments()
    violation = (
        find_failed_final_request(history, quiet)
        or collect_assignments(records, assignments)
        or find_wrong_poll(records, assignments)
        or find_reordered_send(records)
        or find_lost_message(records, assignments, quiet)
        or (
            find_forgotten_or_invented_commit(records, quiet)
            if eventual
            else find_wrong_listing(records, rising)
        )
    )
    measured = dict(stats.figures(records, assignments))
    if eventual and not violation and (stale := find_stale_listing(records)):
        measured["stale-commit"] = stale.sentence
    return Judgement(violation or Finding(Verdict.PASS), measured)
