"""The checks that the visible and the hidden tests share."""

import asyncio

from election.harness import MARGIN, leader_of
from election.requirements import AGREES

from autograder.testing import Cluster


async def agreed_leader(cluster: Cluster, group: list[str]) -> str:
    """Wait for rule 1's deadline, and return the group's leader."""
    await asyncio.sleep(3 + MARGIN)
    leaders = {id: await leader_of(cluster, id) for id in group}
    for id, leader in leaders.items():
        outside = f"{id} named {leader}, which is down or unreachable"
        AGREES.check(leader in group, outside, at_fault=id)
    answers = ", ".join(f"{id} named {leader}" for id, leader in leaders.items())
    AGREES.check(len(set(leaders.values())) == 1, answers, involved=group)
    return leaders[group[0]]
