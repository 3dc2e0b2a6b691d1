"""Checks of all replies of a transaction store. Unlike the workload's checker, they allow equal values."""

from __future__ import annotations

from collections import defaultdict
from graphlib import CycleError, TopologicalSorter
from itertools import pairwise
from typing import Any

from autograder.base.wording import at, short
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.anomalies import requirement_for
from autograder.suites.gossip.harness.calls import Call, calls_of
from autograder.suites.gossip.harness.observations import crashes
from autograder.testkit import Cluster, Requirement, Violation

BURST_KEYS = 10_000  # the first key of a burst
_BURST_RANGE = range(BURST_KEYS, 10 * BURST_KEYS)
_State = dict[int, Any]


def results_of(txn: Call) -> list[list[Any]]:
    """Return the operations in an acknowledgment, after checking that they match the request."""
    results: Any = txn.reply.get("txn")
    try:
        masked = [[verb, key, None if verb == "r" else value] for verb, key, value in results]
    except (TypeError, ValueError):
        masked = None
    if masked != txn.body["txn"]:
        raise req.SAME_OPERATIONS.broken(
            f"{txn} returned {results!s:.100}; expected the same operations",
            involved=[txn.node],
            rejected=txn.response,
        )
    return list(results)


def _wrong_read(requirement: Requirement, txn: Call, key: int, value: Any, due: str) -> Violation:
    return requirement.broken(
        f"{txn.node} read {short(value)} under key {key} {at(txn.replied)}; expected {due}",
        involved=[txn.node],
        rejected=txn.response,
    )


def _wrong_outcome(txn: Call) -> Violation:
    if txn.rejected:
        return req.VALID_COMMITS.broken(
            f"{txn} was rejected; expected it to commit", involved=[txn.node], rejected=txn.response
        )
    return req.NEVER_COMMITS.broken(
        f"{txn} was acknowledged; expected a definite error",
        involved=[txn.node],
        rejected=txn.response,
    )


def check_serial(cluster: Cluster) -> None:
    """Replay one node's transactions, of which only the single writes of a burst may overlap."""
    states: list[_State] = [{}]  # one for each outcome of the transactions without a reply
    burst: _State = {}
    for txn in calls_of(cluster):
        match txn.body["txn"]:
            case [["w", key, value]] if key in _BURST_RANGE:
                burst[key] = [value] if txn.acknowledged else [value, None]
                continue
        outcomes = [_execute(state, txn) for state in states]
        valid = [outcome for outcome in outcomes if outcome]
        if txn.rejected:
            states = [state for state, outcome in zip(states, outcomes, strict=True) if not outcome]
        elif not txn.acknowledged:
            states += [state for state, _ in valid if state not in states]
        else:
            for index, (_, key, value) in enumerate(results_of(txn) if valid else ()):
                allowed = burst.get(key) or [values[index] for _, values in valid]
                if (seen := None if value == [] else value) not in allowed:
                    due = " or ".join(dict.fromkeys(map(short, allowed)))
                    raise _wrong_read(_diagnose(cluster, txn, key), txn, key, value, due)
                valid = [each for each in valid if key in burst or each[1][index] == seen]
            states = [state for state, _ in valid]
        if not states:
            raise _wrong_outcome(txn)


def _execute(before: _State, txn: Call) -> tuple[_State, list[Any]] | None:
    """Return the state after a transaction and the values in its reply, or None if it is invalid."""
    state, values = dict(before), []
    for verb, key, value in txn.body["txn"]:
        if verb == "w":
            state[key] = value
        elif verb == "append" and isinstance(state.get(key, []), list):
            state[key] = [*state.get(key, []), value]
        elif verb != "r":
            return None
        values.append(state.get(key) if verb == "r" else value)
    return state, values


def _diagnose(cluster: Cluster, reader: Call, key: int) -> Requirement:
    """Choose a requirement from the events since the key was last read correctly."""
    since, rejected = 0, False
    for txn in calls_of(cluster):
        verbs = {verb for verb, each, _ in txn.body["txn"] if each == key}
        if verbs and txn.sent < reader.sent:
            if txn.acknowledged and ("r" in verbs or not since):
                since, rejected = txn.sent, rejected and "r" not in verbs
            rejected |= txn.rejected
    if any(time < reader.replied for time in crashes(cluster, since or reader.sent)):
        return req.TRANSACTION_SURVIVES
    return req.NEVER_COMMITS if rejected else req.WRITTEN_VALUES


class Dependencies:
    """The order that the replies of several nodes impose on transactions. Creating it checks each read."""

    def __init__(self, cluster: Cluster, txns: list[Call], allows_dirty_reads: bool) -> None:
        self._cluster = cluster
        self._allows_dirty_reads = allows_dirty_reads
        self._writes: dict[int, dict[Call, list[Any]]] = defaultdict(dict)  # values, by key
        self._earlier: dict[Call, dict[Call, str]] = defaultdict(dict)  # with the reason
        for txn in txns:
            for verb, key, value in txn.body["txn"]:
                if verb == "w":
                    self._writes[key].setdefault(txn, []).append(value)
                elif verb != "r" and txn.acknowledged:
                    raise _wrong_outcome(txn)
        for txn in txns:
            own: _State = {}
            for verb, key, value in results_of(txn) if txn.acknowledged else ():
                if verb == "w":
                    own[key] = value
                elif own.get(key, value) != value:
                    raise _wrong_read(req.OWN_WRITES, txn, key, value, f"its own write, {own[key]}")
                elif key not in own and value is not None:
                    self._add_read(txn, key, value)

    def _add_read(self, reader: Call, key: int, value: Any) -> None:
        writes = self._writes[key]
        writers = [txn for txn in writes if value in writes[txn] and txn is not reader]
        if not writers:
            raise _wrong_read(req.WRITTEN_VALUES, reader, key, value, "a value that was written")
        if not (sources := [txn for txn in writers if not txn.rejected]):
            due = f"no effect of the rejected {writers[0]}"
            raise _wrong_read(req.NEVER_COMMITS, reader, key, value, due)
        if self._allows_dirty_reads:
            if not (reader in writes and sources[0].precedes(reader)):
                return
        elif all(writes[txn][-1] != value for txn in sources):
            due = f"no intermediate write of {sources[0]}"
            raise _wrong_read(req.NO_DIRTY_READS, reader, key, value, due)
        if len(sources) == 1:
            self._earlier[reader][sources[0]] = f"read its write of key {key}"

    def check_final(self, values: _State) -> None:
        """Check that the values on which all nodes agree result from one order of whole transactions."""
        winners = {
            key: [txn for txn in writes if writes[txn][-1] == values[key] and not txn.rejected]
            for key, writes in self._writes.items()
        }
        visible = {txns[0] for txns in winners.values() if len(txns) == 1}
        for key, writes in self._writes.items():
            applied = [txn for txn in writes if txn.acknowledged or txn in visible]
            if values[key] is not None and not winners[key]:
                self._add_read(calls_of(self._cluster)[-1], key, values[key])  # may find the cause
            if applied and not winners[key]:
                last = applied[-1]
                is_lost = values[key] is None and crashes(self._cluster, last.sent, last.node)
                raise (req.TRANSACTION_SURVIVES if is_lost else req.WRITTEN_VALUES).broken(
                    f"all nodes ended with {short(values[key])} under key {key}; expected the last "
                    f"write of a transaction that took effect, such as {last}",
                    involved=[last.node],
                )
            previous: dict[str, Call] = {}
            for txn in applied:
                if len(winners[key]) == 1 and txn is not winners[key][0]:
                    self._earlier[winners[key][0]][txn] = f"wrote the final value of key {key}"
                old, previous[txn.node] = previous.get(txn.node, txn), txn
                if old.precedes(txn):
                    self._earlier[txn].setdefault(old, f"later wrote key {key} on the same node")
        self._check_acyclic()

    def _check_acyclic(self) -> None:
        try:
            TopologicalSorter(self._earlier).prepare()
        except CycleError as error:
            cycle: list[Call] = error.args[1]
            names = {txn: f"T{number}" for number, txn in enumerate(cycle[:-1], start=1)}
            lines = [
                f"\n{names[a]} = {a} precedes {names[b]}, which {self._earlier[b][a]}"
                for a, b in pairwise(cycle)
            ]
            raise requirement_for(self._cluster, "G0").broken(
                "the values on which all nodes agree fit no order of the transactions, so a write "
                f"was lost or applied out of order{''.join(lines)}",
                involved=[txn.node for txn in cycle],
            ) from None
