"""The autograder: it runs students' nodes under injected faults and grades the results.

A solution directory (`root` in the code) holds the files under test. During grading they run only in
node processes, which load nothing from this package except `suites/*/apps/`. The inline and thread
hosts, and commands such as `kv serve`, load them into their own process instead.

docs/design.md lists the packages by layer, and docs/tour.md follows one message and one submission
through them.
"""

import sys

if sys.version_info < (3, 11):  # noqa: UP036 - check before any import that could fail
    running = ".".join(map(str, sys.version_info[:3]))
    sys.exit(f"autograder: this is Python {running}, but Python 3.11 or later is required.")
