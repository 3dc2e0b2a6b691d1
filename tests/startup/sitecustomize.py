"""Makes a test's subprocesses cheaper, when this directory is on PYTHONPATH.

Garbage collections are about a third of the cost of starting and exiting Jupyter's programs. This does not
import `autograder.base.garbage`, because a test may run another copy of that package.
"""

import atexit
import gc
import os

gc.set_threshold(50_000)
atexit.register(gc.freeze)
if os.environ.get("SHORT_LOCK_SUITE"):  # a grader does not inherit pytest's own variables
    os.environ["PYTEST_PLUGINS"] = "short_lock_suite"
if "REAL_LOCK_TESTS" in os.environ:
    os.environ["PYTEST_PLUGINS"] = "tiny_lock_suite"
