"""The host of a pytest run without `--host`, which depends on whether a debugger is attached."""

from __future__ import annotations

import os
from argparse import Namespace
from pathlib import Path

import pytest

from autograder.base.attached_debugger import is_debugger_attached
from autograder.base.project import default_solution_dir
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.sandbox import BEST
from autograder.grading.locations import is_own
from autograder.grading.options import lab_options
from autograder.grading.solution_choice import REFERENCE
from autograder.grading.tests import skip_reason

HOST_HELP = (
    "how to run the nodes (default: process, or inline under an editor's debugger and on a system "
    "that cannot fork)"
)
_INLINE = "debugger attached: nodes run inline, without a sandbox, so that breakpoints work"
_NOT_INLINE = "debugger attached: breakpoints in nodes need --host inline, which has no sandbox"


def choose_host(config: pytest.Config) -> None:
    """Set `--host` unless it was given, as it always is for grading."""
    option = lab_options(config)
    is_debugged = is_debugger_attached()
    if option.host is None:
        is_inline = not CAN_FORK or (is_debugged and _may_run_inline(option))
        option.host = "inline" if is_inline else "process"
    if is_debugged:
        config.pluginmanager.register(_DebuggerNotices(option.host == "inline"))
    if is_debugged and option.host == "inline":
        option.minimize = 0  # each attempt would stop at the breakpoints again


def _may_run_inline(option: Namespace) -> bool:
    """Return whether the options allow it, and the program cannot be somebody else's submission."""
    root = option.root or default_solution_dir()
    if root is None or option.clock == "wall" or option.sandbox not in (BEST, "none"):
        return False
    root = Path(os.path.abspath(root))
    return root == REFERENCE or is_own(root)


class _DebuggerNotices:
    """A pytest plugin that reports whether breakpoints work, and why a test did not reach them."""

    def __init__(self, is_inline: bool) -> None:
        self._notice = _INLINE if is_inline else _NOT_INLINE

    @pytest.hookimpl(trylast=True)
    def pytest_sessionstart(self, session: pytest.Session) -> None:
        if terminal := session.config.pluginmanager.get_plugin("terminalreporter"):
            terminal.write_line(self._notice)  # `-q` would hide a header

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        for report in terminalreporter.stats.get("skipped", []):
            terminalreporter.line(f"skipped {report.head_line}: {skip_reason(report)}")
