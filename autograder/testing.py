"""The public interface for writing tests of the labs.

A test is a coroutine function that takes a `Cluster`, and `run_test` runs it on a solution directory.
Each lab's test harness is a namespace that is loaded on first use:

    from autograder.testing import Cluster, raft, run_test

    async def test_failover(cluster: Cluster) -> None:
        group = await raft.start(cluster, 3)
        await cluster.crash(await group.leader())
        await group.agree()

    print(run_test(test_failover, "labs").verdict)

The book's page "Testing API" is the reference. The modules that these names come from are internal.
"""

from __future__ import annotations

import importlib
from types import ModuleType
from typing import TYPE_CHECKING

from autograder import testkit
from autograder.base import catalog
from autograder.testkit import *  # noqa: F403


def _load_harness(name: str) -> ModuleType:
    """Import a lab's harness. It is a file of the lab's suite, so it is handed out only with it."""
    lab = catalog.LABS.get(name)
    if lab and (catalog.SUITES / name / "public.py").exists():
        return importlib.import_module(f"autograder.suites.{name}.public")
    if lab and not lab.has_suite:
        raise catalog.MissingSuite(
            f"{__name__}.{name} is not available, because the tests of lab {name} "
            f"were not handed out in {catalog.REPOSITORY}."
        )
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}", name=name)


if TYPE_CHECKING:
    # These lines only give editors the harnesses' types; `_load_harness` needs no list.
    # `distribution/suite_files.py` would follow a `from` import, and put every suite in every handout.
    import autograder.suites.exactly_once.public
    import autograder.suites.kv.public
    import autograder.suites.lease.public
    import autograder.suites.lock.public
    import autograder.suites.mapreduce.public
    import autograder.suites.raft.public
    import autograder.suites.replicated.public
    import autograder.suites.shards.public
    import autograder.suites.storage.public
    import autograder.suites.twopc.public

    exactly_once = autograder.suites.exactly_once.public
    kv = autograder.suites.kv.public
    lease = autograder.suites.lease.public
    lock = autograder.suites.lock.public
    mapreduce = autograder.suites.mapreduce.public
    raft = autograder.suites.raft.public
    replicated = autograder.suites.replicated.public
    shards = autograder.suites.shards.public
    storage = autograder.suites.storage.public
    twopc = autograder.suites.twopc.public
else:
    # The harnesses are not listed, so that `import *` works in a handout that lacks some suites.
    __all__ = testkit.__all__
    __getattr__ = _load_harness
