"""A test runner that records the hash of every trace, so that Python versions can be compared.

Tests run on the inline host. If `make reference` has made the same run on this Python, its hash is used.

usage: python -m tests.pyodide.traces FILE TEST..., where each TEST is a pytest argument
"""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

OPTIONS = ["--host", "inline", "--seeds", "1", "-p", "no:cacheprovider", "-q"]


class Traces:
    """A pytest plugin that records the hash of every run's trace."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        self._lab = ""

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        from autograder.base.verdict import Verdict
        from autograder.cluster.runner.outcome import Outcome
        from autograder.cluster.runner.variants import Test
        from autograder.plugin import suite_session  # pytest must import this module first
        from tests import reference_runs

        runner = suite_session(session.config).runner
        run_once = runner.run_once

        def run_and_record(test: Test, seed: int, root: Path | None = None) -> Outcome:
            name = f"{self._lab} {test.__name__} {seed}"
            if saved := reference_runs.find(self._lab, test.__name__, seed):
                self.lines.append(f"{name} {saved.trace}\n")
                return Outcome(seed, Verdict.PASS, "", 0, 0.0, 0.0)
            outcome = run_once(test, seed, root)
            self.lines.append(f"{name} {reference_runs.trace_hash(outcome.trace)}\n")
            return outcome

        runner.run_once = run_and_record  # type: ignore[method-assign]

    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        self._lab = item.path.parent.name


def main(file: str, *tests: str) -> int:
    """Run the tests, write the hashes to `file` and return pytest's exit code."""
    traces = Traces()
    code = pytest.main([*OPTIONS, *tests], plugins=[traces])
    Path(file).write_text("".join(traces.lines), encoding="utf-8")
    return int(code)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
