"""Generated logs in the form of Jepsen's etcd test, which porcupine uses as a benchmark.

Five clients read, write and compare-and-set five values. During a partition, the updates of the clients
in the minority time out, and their reads return the value from the start of the partition. Repeated
values rule out the fast path, and each timeout doubles the ways to explain a read.
"""

from __future__ import annotations

import heapq
from random import Random

CLIENTS, VALUES, OPERATIONS = 5, 5, 84
PARTITIONS = (range(22, 46), range(68, OPERATIONS))  # by the number of the operation


def etcd_log(seed: int) -> str:
    """Return one log. Most are not linearizable."""
    random = Random(seed)
    minorities = [random.sample(range(CLIENTS), random.choice((2, 3, 4))) for _ in PARTITIONS]
    idle = sorted((random.random(), client) for client in range(CLIENTS))
    events: list[tuple[float, int, str]] = []
    value = stale = "nil"
    for number in range(OPERATIONS):
        now, process = heapq.heappop(idle)
        is_cut_off = any(
            number in partition and process % CLIENTS in minority
            for partition, minority in zip(PARTITIONS, minorities, strict=True)
        )
        if any(number == partition.start for partition in PARTITIONS):
            stale = value
        name = random.choice(("read", "write", "cas"))
        old, new = (str(random.randrange(VALUES)) for _ in range(2))
        argument = {"read": "nil", "write": new, "cas": f"[{old} {new}]"}[name]
        outcome, result, duration = "ok", argument, random.uniform(0.05, 0.5)
        applies = name == "write" or (name == "cas" and value == old)
        if name == "read":
            result = stale if is_cut_off else value
        elif is_cut_off:
            outcome, result, duration = "info", ":timed-out", 1.0
            applies = applies and random.random() < 0.2
        elif not applies:
            outcome = "fail"
        value = new if applies else value
        events.append((now, process, f":invoke\t:{name}\t{argument}"))
        events.append((now + duration, process, f":{outcome}\t:{name}\t{result}"))
        successor = process + CLIENTS * (outcome == "info")
        heapq.heappush(idle, (now + duration + random.uniform(0.5, 1.5), successor))
    return _text(events)


def register_log(operations: int, seed: int, impossible: str | None = None) -> str:
    """Return the log of a correct register, in which a tenth of the operations time out.

    If `impossible` is given, such as "nil" or a value that no client writes, one late read returns it.
    """
    random = Random(seed)
    idle = sorted((random.random(), client) for client in range(CLIENTS))
    events: list[tuple[float, int, str]] = []
    value = "nil"
    for number in range(operations):
        now, process = heapq.heappop(idle)
        name = random.choice(("read", "write", "cas"))
        old, new = (str(random.randrange(VALUES)) for _ in range(2))
        argument = {"read": "nil", "write": new, "cas": f"[{old} {new}]"}[name]
        outcome, result = "ok", argument
        applies = name == "write" or (name == "cas" and value == old)
        if name == "read":
            result = value
            if impossible is not None and number > 0.9 * operations:
                result, impossible = impossible, None
        elif random.random() < 0.15:
            outcome, result = "info", ":timed-out"
            applies = applies and random.random() < 0.5
        elif not applies:
            outcome = "fail"
        value = new if applies else value
        # The operation takes effect at `now`, somewhere inside its interval.
        before, after = random.uniform(0, 0.5), random.uniform(0.01, 0.5)
        events.append((now - before, process, f":invoke\t:{name}\t{argument}"))
        events.append((now + after, process, f":{outcome}\t:{name}\t{result}"))
        successor = process + CLIENTS * (outcome == "info")
        heapq.heappush(idle, (now + after + random.uniform(0.51, 0.6), successor))
    return _text(events)


def _text(events: list[tuple[float, int, str]]) -> str:
    return "".join(f"INFO  jepsen.util - {who}\t{text}\n" for _, who, text in sorted(events))
