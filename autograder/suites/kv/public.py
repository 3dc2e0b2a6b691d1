"""The public part of this lab's test harness, available as `autograder.testing.kv`."""

from autograder.suites.kv.harness.store import CLERK, SERVER, Store
from autograder.suites.kv.pictures.play import Game
from autograder.suites.support.clerks.versioned_clerk import Clerk, Entry, Result
from autograder.testkit import Cluster

__all__ = ["Clerk", "Entry", "Game", "Result", "Store", "start"]


async def start(cluster: Cluster, clerks: int = 1, processes: int = 2) -> Store:
    """Start the student's server, and the student's clerks spread over `processes` processes."""
    server = await cluster.start(SERVER)
    sessions = await cluster.clients(clerks, CLERK, processes, server=server.id)
    # An instructor's test fails only for the checks that it calls, unlike a test of the suite.
    handles = [Clerk(cluster, session) for session in sessions]
    return Store(cluster, server, handles, checks_messages=False)
