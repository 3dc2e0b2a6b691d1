"""Time limits for `nbgrader validate` that a lab's checks meet on a busy machine.

nbgrader stops a cell after 30 seconds, and a notebook cannot ask for more. Students do not load the
course's configuration, so the limits reach them in two other ways: a released lab has a configuration
file for the command, and this module is a Jupyter server extension for the Validate button.
"""

from __future__ import annotations

import functools
import json
from importlib.util import find_spec
from typing import Any

# In seconds. The suites have their own limits, so these only end a loop in a student's other cells.
_LIMITS = {"timeout": 1800, "startup_timeout": 300, "iopub_timeout": 60}
RELEASED_FILE = "nbgrader_config.json"
RELEASED_SETTINGS = json.dumps({"Validator": {"Execute": _LIMITS}}, indent=2) + "\n"


@functools.cache
def allow_slow_checks() -> None:
    """Raise the limits with which this process validates the labs' notebooks, and no others."""
    from nbgrader.preprocessors import Execute
    from nbgrader.validator import Validator
    from traitlets.config import Config

    original = Execute.preprocess

    def preprocess(self: Execute, nb: Any, *args: Any, **options: Any) -> Any:
        if isinstance(self.parent, Validator) and any(
            "autograder.notebook" in cell.source for cell in nb.cells
        ):
            raised = {
                name: seconds
                for name, seconds in _LIMITS.items()
                if 0 < (getattr(self, name) or 0) < seconds  # other values mean no limit
            }
            # Plain attributes would not last, because `preprocess` loads the configuration again.
            self.update_config(Config({"Validator": {"Execute": raised}}))
        return original(self, nb, *args, **options)

    Execute.preprocess = preprocess


def _jupyter_server_extension_points() -> list[dict[str, str]]:
    return [{"module": __name__}]


def _load_jupyter_server_extension(server: object) -> None:
    if find_spec("nbgrader"):
        allow_slow_checks()
