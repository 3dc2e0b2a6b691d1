"""Pytest marks that skip a test on a host or a clock that cannot run it.

Each uses a fixture of `autograder.grading.host_fixtures`. A `skipif` mark would need a string to read the
run's options, and VS Code shows a test with such a mark as skipped, even if it runs and fails.
"""

from __future__ import annotations

import pytest

# Other hosts cannot stop a node in a blocking call, or before it changes a shared file.
needs_crash_points = pytest.mark.usefixtures("skip_without_crash_points")

# Other hosts cannot measure the memory of a single node.
needs_processes = pytest.mark.usefixtures("skip_without_processes")

# For tests that wait for many minutes, which costs nothing in virtual time.
needs_virtual_time = pytest.mark.usefixtures("skip_without_virtual_time")
