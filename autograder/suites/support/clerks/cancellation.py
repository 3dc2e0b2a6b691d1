"""Calls of a clerk that the application cancels."""

from __future__ import annotations

from typing import Any

from autograder.base.catalog import SUITES
from autograder.suites.support.operations.requests import invoke
from autograder.testkit import Cluster, Session, within

CANCELABLE = f"{SUITES}/support/apps/cancelable.py:Clerk"
CANCELED = 1099  # the error code with which that program ends a canceled call


async def call_and_cancel(cluster: Cluster, clerk: Session, name: str, *args: Any) -> None:
    """Start an operation of a `CANCELABLE` clerk, cancel it after a second, and wait for its end."""
    index = len(cluster.history)
    call = invoke(clerk, name, *args)
    if not await call.ends_within(1):
        cluster.injected(f"the application cancels {call.name}")
        await cluster.ask(clerk.member, "cancel", index)
    await within(30, call.end(60), f"{call.name} ends after it is canceled")
