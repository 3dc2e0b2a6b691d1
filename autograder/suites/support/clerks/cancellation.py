"""Calls of a clerk that the application cancels."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from autograder.suites.support.requests import invoke
from autograder.testing import Cluster, Session, within

CANCELABLE = f"{Path(__file__).parents[1]}/support/apps/cancelable.py:Clerk"
CANCELED = 1099  # the error code with which that program ends a canceled call


async def call_and_cancel(cluster: Cluster, clerk: Session, name: str, *args: Any) -> None:
    """Start an operation of a `CANCELABLE` clerk, cancel it after a second, and wait for its end."""
    index = len(cluster.history)
    call = invoke(clerk, name, *args)
    if not await call.ends_within(1):
        cluster.injected(f"the application cancels {call.name}")
        await cluster.ask(clerk.member, "cancel", index)
    await within(30, call.end(60), f"{call.name} ends after it is canceled")
