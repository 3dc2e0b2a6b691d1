"""The public part of this lab's test harness, available as `autograder.testing.storage`."""

from autograder.suites.storage.harness.in_node import NodeStorage, start_storage

__all__ = ["NodeStorage", "start_storage"]
