"""The rest of a step that a node has already computed, but whose time has not come yet."""

from __future__ import annotations

from collections import deque

from labs.node.disk import DiskOperation
from labs.node.hosts.control import Report


class Backlog:
    """A node's reports that the scheduler has not applied yet, oldest first. A crash discards them.

    Attributes:
        reports: The reports.
        current: The report that was applied last, whose wait is in progress.
        disk_operations: The number of `reports` that wait for the disk.
    """

    def __init__(self) -> None:
        self.reports: deque[Report] = deque()
        self.current: Report | None = None
        self.disk_operations = 0

    def add(self, report: Report) -> None:
        """Queue a report after its earlier ones."""
        for each in (*report.earlier, report):
            self.reports.append(each)
            self.disk_operations += isinstance(each.waits, DiskOperation)

    def take(self) -> Report:
        """Remove and return the oldest report."""
        self.current = report = self.reports.popleft()
        self.disk_operations -= isinstance(report.waits, DiskOperation)
        return report
