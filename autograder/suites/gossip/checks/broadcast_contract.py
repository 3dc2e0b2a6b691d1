"""The contract of the three broadcast programs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import count, islice
from random import Random

from autograder.base.wording import at
from autograder.maelstrom.topology import TOPOLOGIES
from autograder.maelstrom.workloads.broadcast import READ
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.contract import Contract
from autograder.suites.gossip.explanations import describe_spread
from autograder.suites.gossip.harness.calls import Call, JsonBody, call, calls_of, last_reply
from autograder.suites.gossip.harness.observations import crashes
from autograder.suites.support.scenarios.scripts import log_step

# The first message and the step of each series. All messages fit a record of ten characters.
_SERIES = (0, 1), (0, 2), (10, 1), (1000, 2), (10**6, -1)
_UNUSUAL_SERIES = (0, -1), (-1, 1), (2**31, -1), (2**32, 2), (-(10**8), 1)


class BroadcastContract(Contract):
    """Every node learns each message that was acknowledged or read, and no invented one."""

    async def prepare(self, random: Random) -> None:
        names = random.sample([*self.cluster.members], len(self.cluster.members))
        topology = TOPOLOGIES[random.choice(("line", "line", "tree3"))](names)
        log_step(self.cluster, f"the topology is {topology}")
        self._used: set[int] = set()
        for name in names:
            await call(self.cluster, name, {"type": "topology", "topology": topology})

    def update(self, random: Random) -> JsonBody:
        return next(self._series(random))

    def burst(self, random: Random, size: int) -> list[JsonBody]:
        return [*islice(self._series(random), size)]

    def boundary_updates(self, node: str) -> Iterator[JsonBody]:
        if self.has_edge_cases:
            for start, step in _UNUSUAL_SERIES:
                yield next(self._unused(count(start, step)))

    def _series(self, random: Random) -> Iterator[JsonBody]:
        series = _UNUSUAL_SERIES if self.has_edge_cases else _SERIES
        return self._unused(count(*random.choice(series)))

    def _unused(self, messages: Iterator[int]) -> Iterator[JsonBody]:
        for message in messages:
            if message not in self._used:
                self._used.add(message)
                yield {"type": "broadcast", "message": message}

    def _reads(self) -> Iterator[tuple[Call, list[int]]]:
        for read in calls_of(self.cluster, "read"):
            if read.acknowledged:
                yield read, READ.read(read.node, read.reply).messages

    def check_replies(self) -> None:
        broadcasts = calls_of(self.cluster, "broadcast")
        allowed = {each.body["message"] for each in broadcasts if not each.rejected}
        for read, messages in self._reads():
            if len(allowed.intersection(messages)) == len(messages):
                continue
            message = min(Counter(messages) - Counter(allowed))
            requirement, problem = req.VALID_READ, ", which no client sent"
            if message in allowed:
                problem = f" {messages.count(message)} times; expected it once"
            elif any(each.body["message"] == message for each in broadcasts):
                requirement, problem = req.REJECTED_UPDATE, ", whose broadcast was rejected"
            raise requirement.broken(
                f"a read of {read.node} {at(read.replied)} returned message {message}{problem}",
                involved=[read.node],
                rejected=read.response,
            )

    async def check_state(self, overdue: bool) -> None:
        cluster = self.cluster
        due = {c.body["message"]: c for c in calls_of(cluster, "broadcast") if c.acknowledged}
        for read, messages in self._reads():
            due.update(dict.fromkeys({*messages}.difference(due), read))
        known = {
            node: {*READ.read(node, await call(cluster, node, {"type": "read"})).messages}
            for node in cluster.members
        }
        for node in known:
            if missing := [message for message in due if message not in known[node]]:
                message, proof = missing[0], due[missing[0]]
                is_lost = overdue and not any(message in each for each in known.values())
                crashed = is_lost and crashes(cluster, proof.replied, proof.node)
                verb = "returned" if proof.body["type"] == "read" else "acknowledged"
                raise (req.MESSAGE_SURVIVES if crashed else req.DELIVERED).broken(
                    f"a read of {node} lacked message {message} after {self.patience:g} s without a "
                    f"fault; expected it, because {proof.node} {verb} it {at(proof.replied)}"
                    f"\n{node} lacked {len(missing)} of {len(due)} messages."
                    + (describe_spread(cluster, message, proof.sent) if overdue else ""),
                    involved=[node, proof.node],
                    rejected=[last_reply(cluster, node), proof.response],
                )
