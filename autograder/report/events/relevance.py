"""Relevance scores that determine which events of a long run a diagram shows first.

The "evidence" is the set of client operations that a checker found to contradict each other.

The operations in the evidence and their likely causes get fixed scores. Every other event collects
points for being rare, close to the evidence and related to it. Only the relative sizes matter;
tests/report/test_mutant_diagrams.py checks that the selected events explain real failures.
"""

from __future__ import annotations

import math
import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import Any

from autograder.base.failure import Kind
from autograder.base.wording import format_duration, format_value, short
from autograder.checkers.history import Operation
from autograder.report.diagram_input import Scene
from autograder.report.events.causes import (
    direct_causes,
    earlier_cases,
    mistaken_step,
    relevant_keys,
)
from autograder.report.events.model import BADGES, WORD, DiagramEvent, number_evidence, operation_id

# Fixed scores, highest first.
_FAILURE = 1_000
_EVIDENCE_RETURN = 880
_EVIDENCE_CALL = 800
_DIRECT_CAUSE = 760
_SERVER_FAULT = 750  # a crash or lost message at the server while it handled a relevant operation
_INTERVENING_WRITE = 740  # another operation wrote the key between two operations in the evidence
_WRITE_OF_VALUE_READ = 720
_EVIDENCE_WRITE_MESSAGE = 700
_EVIDENCE_TRIGGER = 690  # the reply on which an operation in the evidence based a write
_MESSAGE_FLOOD = 600
_EVIDENCE_OTHER_MESSAGE = 500
_ACKNOWLEDGMENT = 400  # low, because the request already shows what was written
_CALL_IN_MUCH_EVIDENCE = 300

# Points that add up. Those named `_MAX_...` decay with a count or a distance.
_TRIGGER = 250  # the last message that a node received before it crashed, or a reply as above
_INPUT_TO_EVIDENCE = 250  # a disk write or a reply during an operation in the evidence
_MAX_SHARED_WORD = 200  # for each name or number that also appears in the failure
_MAX_PROXIMITY = 150
_REQUESTED_KEY = 150
_NODE_FAULT = 150
_NODE_FAULT_DURING_EVIDENCE = 600
_MESSAGE_FAULT = 150
_MAX_RARITY = 100
_WRITE_OPERATION = 90
_UNRELATED_MESSAGE_FAULT = 50
_EVIDENCE_MESSAGE_FAULT = 50
_SAME_PARTICIPANT = 40

_DUPLICATE_PENALTY = 200  # a later event has the same label
_DUPLICATE_RETURN_FACTOR = 3  # multiplies that penalty for returns if there is much evidence
_NO_FIELDS_PENALTY = 150
_BEFORE_EVIDENCE_FACTOR = 0.5

_MUCH_EVIDENCE = 4  # with more operations than this, their returns matter more than their calls
_MANY_RETRIES = 3  # more equal retries than this share one row
_FLOOD = 100  # with more messages of one type than this, their number is itself of interest
_DIGIT = re.compile(r"\d")  # a word with a digit identifies something, such as `n1` or `book-0`
_NODE_FAULTS = ("crash", "pause", "timeout", "again")  # "again" is a restart
_WRITES = {"put", "append", "write", "add", "cas", "acquire", "release"}
_WRITE_ARITY = {"put": 2, "append": 2, "write": 2}  # these take a key and a value
_DISK_BOOKKEEPING = re.compile(r"disk: (?:list|lock|unlock) ")

KeyValue = tuple[str, str]  # a key and a value, both formatted so that they can be compared


class Scorer:
    """A scorer that rates how much each event of a run helps to explain the run's failure."""

    def __init__(
        self, scene: Scene, moments: Sequence[DiagramEvent], causes: Iterable[int] = ()
    ) -> None:
        self.events = events = moments
        self.causes = {*causes, *direct_causes(scene, events)}
        self.earlier_cases = earlier_cases(scene, events)
        self.evidence = set(number_evidence(scene))
        indexes = [i for i, event in enumerate(events) if self._is_evidence(event.operation)]
        self.evidence_indexes = indexes or [len(events)]
        self.begin = events[indexes[0]].at if indexes else 0
        self.end = events[indexes[-1] if indexes else -1].at
        self.requested_keys = set() if indexes else relevant_keys(scene, events)
        self.keys = {events[i].key for i in indexes} - {""} or self.requested_keys
        self.participants = {events[i].src for i in indexes} | {events[-1].src}
        self.category_counts = Counter(map(_category, events))
        self.word_scores = self._word_scores(scene)
        self.message_counts = Counter(event.name for event in events if event.has("message"))
        has_faults = any(event.has(fault) for event in events for fault in _NODE_FAULTS)
        has_snapshot = any(events[i].name == "snapshot" for i in self.causes)
        may_flood = not (indexes or has_faults or has_snapshot) and _may_concern_traffic(scene)
        self.floods = set(self._flooding_messages() if may_flood else ())
        self.triggers = set(
            self._replies_acted_on() if indexes else self._messages_before_crashes()
        )
        self.last_duplicate = {_duplicate_key(event): i for i, event in enumerate(events)}
        self.retries: dict[tuple[object, ...], list[int]] = {}
        for i, event in enumerate(events):
            if event.has("retry") and not event.has("operation"):
                self.retries.setdefault(_retry_key(event), []).append(i)
        self.first_message = next((i for i, e in enumerate(events) if e.has("message")), 0)
        self.values_read = values_read(scene.evidence)
        self.gap = self._evidence_gap(scene.evidence)
        self.intervals = [(op.invoked, op.returned) for op in scene.evidence]
        self.simulated_crashes = [event.at for event in events if event.has("strike")]
        self.server_faults = set(
            self._server_faults() if len(self.evidence) <= _MUCH_EVIDENCE else ()
        )

    def score(self, number: int) -> float:
        """Return the relevance of the event at index `number`."""
        event = self.events[number]
        if event.has("found"):
            return _FAILURE
        if self._follows_simulated_crash(event) or self._is_noise(number):
            return 0
        repeats = self.last_duplicate[_duplicate_key(event)] != number and not event.has("mark")
        penalty = _DUPLICATE_PENALTY * repeats
        if self._is_evidence(event.operation):
            bonus = _EVIDENCE_MESSAGE_FAULT * _hit_by_fault(event)
            return self._score_evidence(number, event, penalty) + bonus
        if event.name in ("start", "heal", "exit") and not event.has("again"):
            return 0
        if number in self.causes:
            return _DIRECT_CAUSE
        if number in self.earlier_cases and event.key not in self.keys:
            return 0
        if number in self.floods:
            return _MESSAGE_FLOOD
        if self._is_intervening_write(event):
            return _INTERVENING_WRITE
        if self._wrote_value_read(event):
            is_ack = event.text.endswith(("→ ok", "returns ok"))
            return (_ACKNOWLEDGMENT if is_ack else _WRITE_OF_VALUE_READ) - penalty
        score = (
            decay(_MAX_RARITY, self.category_counts[_category(event)])
            + decay(_MAX_PROXIMITY, 1 + self._distance(number))
            + _TRIGGER * (number in self.triggers)
            - penalty
            + (self._relation_score(event) if event.at <= self.end else 0)
        )
        return max(score, _SERVER_FAULT) if number in self.server_faults else score

    def describe_frequency(self, moment: DiagramEvent) -> str:
        """Describe how often messages of this type occur: `one of 500, every 1 ms`."""
        times = [event.at for event in self.events if event.name == moment.name]
        interval = format_duration((times[-1] - times[0]) / (len(times) - 1))
        return f"one of {len(times):,}, every {interval}"

    def count_retries(self, event: DiagramEvent) -> int:
        """Return the number of equal retries that an event represents, or 0 if they are only a few."""
        count = len(self.retries.get(_retry_key(event), ()))
        return count if count > _MANY_RETRIES else 0

    def _is_noise(self, index: int) -> bool:
        """Return whether an event is a disk operation at startup, or one of many retries but the last."""
        event = self.events[index]
        if self.count_retries(event):
            return index != self.retries[_retry_key(event)][-1] and index not in self.causes
        return event.has("disk") and index < self.first_message

    def _score_evidence(self, index: int, event: DiagramEvent, penalty: int) -> float:
        """Score the call, the return or a message of an operation in the evidence."""
        much_evidence = len(self.evidence) > _MUCH_EVIDENCE
        if event.has("end"):
            return _EVIDENCE_RETURN - _DUPLICATE_RETURN_FACTOR * penalty * much_evidence
        if event.has("begin"):
            return _CALL_IN_MUCH_EVIDENCE - penalty if much_evidence else _EVIDENCE_CALL
        if event.text.endswith(("→ ok", "_ok")):
            return _ACKNOWLEDGMENT - penalty
        if _is_write(event):
            return _EVIDENCE_WRITE_MESSAGE - penalty
        return (_EVIDENCE_TRIGGER if index in self.triggers else _EVIDENCE_OTHER_MESSAGE) - penalty

    def _relation_score(self, event: DiagramEvent) -> float:
        """Add up the points for everything that an event has in common with the failure."""
        if self.keys and event.key and event.key not in self.keys:
            return 0
        score = sum(self.word_scores.get(word, 0) for word in {*WORD.findall(event.text)})
        if _hit_by_fault(event):
            score += _MESSAGE_FAULT if score or not self.word_scores else _UNRELATED_MESSAGE_FAULT
        elif event.has("message") and event.text == event.name:
            score -= _NO_FIELDS_PENALTY
        if any(map(event.has, _NODE_FAULTS)):
            during = self.begin <= event.at <= self.end
            score += _NODE_FAULT_DURING_EVIDENCE if during else _NODE_FAULT
        # Disk operations count only in a run without messages, such as one of the storage lab.
        uses_file = (
            event.has("disk")
            and not self.message_counts
            and not _DISK_BOOKKEEPING.match(event.text)
        )
        if (uses_file or self._informs_blamed_node(event)) and self._during_evidence(event.at):
            score += _INPUT_TO_EVIDENCE
        score += _WRITE_OPERATION * (event.has("operation") and event.name in _WRITES)
        score += _REQUESTED_KEY * (event.key in self.requested_keys)
        score += _SAME_PARTICIPANT * bool(self.participants & {event.src, event.dest} - {""})
        is_early = len(self.evidence) > 1 and event.at < self.begin
        return _BEFORE_EVIDENCE_FACTOR * score if is_early else score

    def _flooding_messages(self) -> Iterator[int]:
        """Yield the index of the last message of each type that was sent more than `_FLOOD` times.

        Only the two most common types are considered.
        """
        last = {
            event.name: i
            for i, event in enumerate(self.events)
            if event.has("message") and not event.has("pending")
        }
        return (last[name] for name, count in self.message_counts.most_common(2) if count > _FLOOD)

    def _word_scores(self, scene: Scene) -> dict[str, float]:
        """Score the words with digits, such as `n1`, in the evidence or else in the failure's record.

        A word scores higher if it appears in fewer events' labels.
        """
        texts = [format_value(arg) for op in scene.evidence for arg in op.args]
        steps = [self.events[i].text for i in mistaken_step(scene, self.events)]
        if scene.seen and not scene.involved:  # the test has probably checked the last operation
            steps += [format_value(arg) for op in scene.operations[-1:] for arg in op.args]
        texts = texts or [*scene.involved, *self.requested_keys, *(scene.subjects or steps)]
        words = {word for text in texts for word in WORD.findall(text) if _DIGIT.search(word)}
        counts = Counter(
            word for event in self.events[:-1] for word in words & {*WORD.findall(event.text)}
        )
        return {word: decay(_MAX_SHARED_WORD, count) for word, count in counts.items()}

    def _replies_acted_on(self) -> Iterator[int]:
        """Yield the index of each reply that directly preceded a write involved in the failure."""
        last_reply: dict[str, int] = {}
        for i, event in enumerate(self.events):
            if event.has("begin"):
                last_reply.pop(event.src, None)
            elif event.has("reply") and not event.has("lost"):
                last_reply[event.dest] = i
            elif event.has("request") and _is_write(event) and self._is_evidence(event.operation):
                yield last_reply.get(event.src, i)

    def _messages_before_crashes(self) -> Iterator[int]:
        """Yield the last message to each node that crashed, which shows what it was doing."""
        last_message: dict[str, int] = {}
        for i, event in enumerate(self.events):
            if event.has("message") and not event.has("lost"):
                last_message[event.dest] = i
            elif event.has("crash"):
                yield last_message.get(event.src, i)

    def _server_faults(self) -> Iterator[int]:
        """Yield the index of the first fault at the server during each relevant operation.

        These are the operations that show the failure, and the writes whose values they read.
        """
        first_requests = {
            (operation_id(event.operation), event.dest): (event, event.operation.returned)
            for event in reversed(self.events)
            if event.operation is not None
            and event.has("request")
            and (self._is_evidence(event.operation) or self._wrote_value_read(event))
        }
        for request, end in first_requests.values():
            during = (i for i, e in enumerate(self.events) if request.at <= e.at <= (end or 0))
            yield from islice((i for i in during if _hits_server(self.events[i], request)), 1)

    def _evidence_gap(self, evidence: Sequence[Operation]) -> tuple[int, int]:
        """Return the times of the first return and the last call in the evidence."""
        returns = [op.returned for op in evidence if op.returned is not None]
        return min(returns, default=0), max((op.invoked for op in evidence), default=0)

    def _follows_simulated_crash(self, event: DiagramEvent) -> bool:
        """Return whether an event is irrelevant because it came after a simulated crash.

        The test recovers from a copy of the disk at the crash, which later events cannot affect.
        """
        return bool(self.simulated_crashes) and self.simulated_crashes[0] < event.at < self.gap[1]

    def _is_intervening_write(self, event: DiagramEvent) -> bool:
        begin, end = self.gap
        in_gap = event.key in self.keys and begin <= event.at <= end
        return in_gap and _is_write(event) and not event.has("begin") and not event.has("error")

    def _wrote_value_read(self, event: DiagramEvent) -> bool:
        operation = event.operation
        return operation is not None and not self.values_read.isdisjoint(values_written(operation))

    def _distance(self, index: int) -> int:
        """Return how many events away the nearest operation involved in the failure is."""
        after = bisect_left(self.evidence_indexes, index)
        return min(abs(index - i) for i in self.evidence_indexes[max(after - 1, 0) : after + 1])

    def _informs_blamed_node(self, event: DiagramEvent) -> bool:
        """Return whether an event is a successful reply to the most relevant node."""
        succeeded = event.has("reply") and event.name not in ("error", event.verb)
        return succeeded and event.dest == self.events[-1].src and not event.operation

    def _during_evidence(self, time: int) -> bool:
        return any(begin <= time <= (end or time) for begin, end in self.intervals)

    def _is_evidence(self, operation: Operation | None) -> bool:
        return operation is not None and operation_id(operation) in self.evidence


def decay(points: float, count: int) -> float:
    """Return `points` for a count of 1, half of them for 2, a third for 4, and so on."""
    return points / (1 + math.log2(count))


def _may_concern_traffic(scene: Scene) -> bool:
    """Return whether the number of messages may be the point of a run."""
    if scene.failure is None:
        return not scene.seen
    return scene.failure.kind is Kind.COST and scene.failure.moment is None


def _is_write(event: DiagramEvent) -> bool:
    return (event.verb or event.name).rpartition("_")[2] in _WRITES  # includes `fenced_write`


def _hit_by_fault(event: DiagramEvent) -> bool:
    return any(map(event.has, ("lost", "copy", "late", "retry")))


def _hits_server(event: DiagramEvent, request: DiagramEvent) -> bool:
    """Return whether `event` is a fault at the server that received `request`.

    That is a crash, or the loss of a message about the same key between that server and a peer.
    """
    lost = event.has("lost") and event.operation is None and event.key == request.key
    return (lost or event.has("crash")) and request.dest in (event.src, event.dest)


def _category(event: DiagramEvent) -> tuple[str, ...]:
    return event.name, *event.look


def _duplicate_key(event: DiagramEvent) -> tuple[str, ...]:
    return event.src, event.dest, event.label.lstrip(BADGES)


def _retry_key(event: DiagramEvent) -> tuple[object, ...]:
    return id(event.operation), *_duplicate_key(event)


def values_written(operation: Operation) -> Iterator[KeyValue]:
    """Yield each key and value that an operation writes."""
    if operation.name == "txn":
        micro_ops = _micro_ops(operation.args)
        yield from (_key_value(key, value) for verb, key, value in micro_ops if verb != "r")
    elif len(operation.args) >= _WRITE_ARITY.get(operation.name, math.inf):
        yield _key_value(*operation.args[:2])


def values_read(evidence: Iterable[Operation]) -> set[KeyValue]:
    """Return the (key, value) pairs that the operations read.

    If some keys were read with different values, return only the pairs for those keys.
    """
    reads = {read for operation in evidence for read in _values_read_by(operation)}
    value_counts = Counter(key for key, _ in reads)
    return {(key, value) for key, value in reads if value_counts[key] > 1} or reads


def _values_read_by(operation: Operation) -> Iterator[KeyValue]:
    """Yield an operation's reads. For a list in a transaction, the value is its last element."""
    result = operation.result
    if operation.name == "txn":
        for verb, key, value in _micro_ops(result):
            if verb == "r":
                yield _key_value(key, value[-1] if isinstance(value, list) and value else value)
    elif operation.name == "get" and operation.args:
        value = result.get("value") if isinstance(result, dict) else result
        if isinstance(value, list | tuple) and value:  # a value and its version
            value = value[0]
        yield _key_value(operation.args[0], value)


def _micro_ops(transaction: Any) -> Iterator[tuple[Any, Any, Any]]:
    """Yield the well-formed reads and writes of a transaction."""
    for item in transaction if isinstance(transaction, list | tuple) else ():
        if isinstance(item, list | tuple) and len(item) == 3:
            yield item[0], item[1], item[2]


def _key_value(key: Any, value: Any) -> KeyValue:
    return short(key), short(value)
