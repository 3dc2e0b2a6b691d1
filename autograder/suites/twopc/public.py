"""The public part of this lab's test harness, available as `autograder.testing.twopc`."""

from autograder.suites.twopc.harness.deployment import Deployment, deploy, read
from autograder.suites.twopc.harness.nodes import lose
from autograder.suites.twopc.scenarios.whole_store import strand_transaction

__all__ = ["Deployment", "deploy", "lose", "read", "strand_transaction"]
