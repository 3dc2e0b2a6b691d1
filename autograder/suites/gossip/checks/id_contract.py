"""The contract of the id generator."""

from __future__ import annotations

from random import Random

from autograder.base.wording import at
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.contract import Contract
from autograder.suites.gossip.harness.calls import Call, JsonBody, calls_of
from labs.node import RPCError


class IdContract(Contract):
    """No two replies have the same id."""

    def may_fail(self, body: JsonBody, error: RPCError) -> bool:
        return False

    def update(self, random: Random) -> JsonBody:
        return {"type": "generate"}

    def query(self, random: Random) -> JsonBody:
        return self.update(random)

    def burst(self, random: Random, size: int) -> list[JsonBody]:
        return [self.update(random)] * size

    def check_replies(self) -> None:
        seen: dict[str, Call] = {}
        for call in calls_of(self.cluster):
            new_id = repr(call.reply.get("id"))
            if call.acknowledged and (first := seen.setdefault(new_id, call)) is not call:
                raise req.DISTINCT_IDS.broken(
                    f"{call.node} returned the id {new_id:.80} {at(call.replied)}; expected a new id, "
                    f"because {first.node} returned the same one {at(first.replied)}",
                    involved=[call.node, first.node],
                    rejected=[call.response, first.response],
                )
