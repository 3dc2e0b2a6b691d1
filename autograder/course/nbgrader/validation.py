"""Time limits for `nbgrader validate` that a lab's checks meet on a busy machine.

nbgrader stops a cell after 30 seconds, and a notebook cannot ask for more. Students do not load the
course's configuration, so the limits reach them in two other ways: a released lab has a configuration
file for the command, and this module is a Jupyter server extension for the Validate button.
The kernel itself skips the ungraded cells; see `grading/notebook/ungraded_cells.py`.
"""

from __future__ import annotations

import functools
import json
import re
from importlib.util import find_spec
from typing import Any

# In seconds. The suites have their own limits, so a check never needs these to end a loop.
_LIMITS = {"timeout": 1800, "startup_timeout": 300, "iopub_timeout": 60}
_USUAL_TIMEOUT = 30
_SETUP_CELL = re.compile(
    r"(?:(?:%load_ext|from) autograder\.notebook\b[\w, ]*\n+)+(?:open_lab\(\S+\n+)?"
)
RELEASED_FILE = "nbgrader_config.json"
RELEASED_SETTINGS = json.dumps({"Validator": {"Execute": _LIMITS}}, indent=2) + "\n"


@functools.cache
def allow_slow_checks() -> None:
    """Raise the limits with which this process validates the labs' graded cells, and no others."""
    from nbgrader.preprocessors import Execute
    from nbgrader.validator import Validator
    from traitlets.config import Config

    original = Execute.preprocess

    def preprocess(self: Execute, nb: Any, *args: Any, **options: Any) -> Any:
        if isinstance(self.parent, Validator) and any(
            "autograder.notebook" in cell.source for cell in nb.cells
        ):
            raised: dict[str, object] = {
                name: seconds
                for name, seconds in _LIMITS.items()
                if 0 < (getattr(self, name) or 0) < seconds  # other values mean no limit
            }
            if self.timeout_func is None:
                long = raised.get("timeout", self.timeout)
                # A limit that is long already may come from `RELEASED_SETTINGS`.
                usual = self.timeout if "timeout" in raised else _USUAL_TIMEOUT
                raised["timeout_func"] = lambda cell: long if _may_be_slow(cell) else usual
            # Plain attributes would not last, because `preprocess` loads the configuration again.
            self.update_config(Config({"Validator": {"Execute": raised}}))
        return original(self, nb, *args, **options)

    Execute.preprocess = preprocess


def _may_be_slow(cell: Any) -> bool:
    is_graded = cell.metadata.get("nbgrader", {}).get("grade")
    return bool(is_graded or _SETUP_CELL.fullmatch(f"{cell.source}\n"))


def _jupyter_server_extension_points() -> list[dict[str, str]]:
    return [{"module": __name__}]


def _load_jupyter_server_extension(server: object) -> None:
    if find_spec("nbgrader"):
        allow_slow_checks()
