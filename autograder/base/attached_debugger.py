"""Detection of pydevd, the debugger inside debugpy (VS Code, Jupyter) and PyCharm.

`sys.gettrace` cannot detect it: coverage.py sets a trace function too, and from Python 3.12 pydevd uses
`sys.monitoring` instead.
"""

from __future__ import annotations

import sys
from typing import Any


def running_debugger() -> Any:
    """Return this process's `PyDB`, or None if pydevd has at most been imported."""
    constants = sys.modules.get("_pydevd_bundle.pydevd_constants")
    return constants.get_global_debugger() if constants else None


def is_debugger_attached() -> bool:
    """Return whether an editor is debugging this process."""
    if (debugger := running_debugger()) is None:
        return False
    # Only debugpy can run while it waits for an editor, and only its pydevd has the method.
    return not hasattr(debugger, "is_attached") or bool(debugger.is_attached())
