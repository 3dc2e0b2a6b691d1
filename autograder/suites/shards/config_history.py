"""The search for a controller's wrong put, which explains a later failure of any program."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import pairwise

import msgspec

from autograder.cluster.runner.judgment import failure_message
from autograder.suites.shards import requirements as req
from autograder.suites.shards.configs import KEY, Config
from autograder.suites.support.fake_store import FakeStore, HandledRequest, Put
from autograder.testing import Cluster, NodeFault, Violation


def diagnose_controllers(cluster: Cluster, store: FakeStore, error: Exception) -> Violation | None:
    """Report the first put that overwrote another controller's configuration or its unfinished move."""
    if isinstance(error, NodeFault):
        return None
    for (first, old), (put, new) in pairwise(_stored(store)):
        is_same = (new.number, new.owners) == (old.number, old.owners)
        if is_same or put.client == first.client or put.client not in cluster.members:
            continue
        base = new.before
        if new.number < old.number or (base and base.number < old.number):
            requirement, problem = req.NO_OVERWRITE, "which it had not built on"
        elif old.before and not _is_installed(cluster, old, put.now):
            requirement, problem = req.FINISHES_FIRST, "whose shards were still moving"
        else:
            continue
        return requirement.broken(
            f"at {put.now:.3f} s, {put.client} stored its configuration {new.number} over configuration "
            f"{old.number}, {problem}\nAfterward: {failure_message(error)}",
            at_fault=put.client,
        )
    return None


def _stored(store: FakeStore) -> Iterator[tuple[HandledRequest, Config]]:
    for each in store.requests:
        if each.applied and isinstance(each.request, Put) and each.request.key == KEY:
            with suppress(msgspec.DecodeError):
                yield each, msgspec.json.decode(each.request.value, type=Config)


def _is_installed(cluster: Cluster, config: Config, now: float) -> bool:
    """Return whether an `Install` had been sent by `now` for each shard that a configuration moves."""
    sent = (event.message for event in cluster.trace.events if event.now <= now * 1e6)
    bodies = (message.body for message in sent if message and message.type == "install")
    installed = [body.get("shard") for body in bodies if body.get("config") == config.number]
    owners = zip((config.before or config).owners, config.owners, strict=False)
    return all(old == new or shard in installed for shard, (old, new) in enumerate(owners))
