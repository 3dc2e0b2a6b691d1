"""The checks of a whole workload: its history, its operations' success and the services that it used."""

from __future__ import annotations

from typing import Any

from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.anomalies import (
    anomaly_failure,
    availability,
    check_broadcasts_survive,
    wrong_total_failure,
)
from autograder.suites.gossip.harness.observations import forbidden_request
from autograder.testkit import Broadcast, Cluster, Run, Violation


def check_history(run: Run) -> dict[str, Any]:
    """Check a history like `Run.check`, and cite a requirement if it fails."""
    if isinstance(run.workload, Broadcast):
        check_broadcasts_survive(run)
    try:
        return run.check()
    except Violation:
        finding, _ = run.judge()
    raise anomaly_failure(run, finding)


async def check_counter(run: Run) -> None:
    """Check a counter's history, and find out whether a wrong total is only stale."""
    try:
        check_history(run)
    except Violation as error:
        if run.judge()[0].anomaly != "wrong-total":
            raise
        raise await wrong_total_failure(run, error) from None


def check_services(cluster: Cluster) -> None:
    """Check that the nodes have used only the service that their challenge names."""
    if sent := forbidden_request(cluster):
        raise req.NAMED_SERVICE.broken(
            f"{sent.src} sent {sent.type:.40} to {sent.dest}; expected no use of that service",
            involved=[sent.src],
        )


def check_all_succeeded(run: Run) -> None:
    """Check that no operation of a workload failed or timed out."""
    try:
        run.check_all_succeeded()
    except Violation as error:
        with availability(run.cluster).checking(involved=[op.node for op in error.evidence]):
            raise
