"""Access to the running IPython kernel and to ipywidgets, either of which may be absent.

Widgets hold only controls. Results are ordinary outputs, because a notebook does not save its widgets.
"""

from __future__ import annotations

import importlib
import os
import sys
from collections.abc import Callable
from typing import Any

_WIDGET_TYPE = "application/vnd.jupyter.widget-view+json"
# In a reopened notebook, JupyterLab would replace the controls with "Error displaying widget".
HIDE_DEAD_CONTROLS = (
    '<style class="lab-output">.jp-OutputArea:has(.lab-output) '
    ".jp-OutputArea-output:not([data-mime-type], :has(*)) { display: none; }</style>"
)


class NoTraceback:
    """A mixin for exceptions that IPython displays without a traceback."""

    def _render_traceback_(self) -> list[str]:
        return [f"{type(self).__name__}: {self}"]


def current_shell() -> Any:
    """Return the running IPython shell, or None."""
    ipython: Any = sys.modules.get("IPython")
    return ipython.get_ipython() if ipython else None


def in_notebook() -> bool:
    """Return whether this process is a notebook's kernel."""
    return hasattr(current_shell(), "kernel")


def is_validating() -> bool:
    """Return whether nbgrader's Validate started this process."""
    return "NBGRADER_VALIDATING" in os.environ


def is_attended() -> bool:
    """Return whether a person is running the cell. Programs such as nbclient allow no input."""
    request = current_shell().kernel.get_parent() if in_notebook() else {}
    return bool(request.get("content", {}).get("allow_stdin"))


def fail_quietly(error: type[Exception]) -> None:
    """Let an exception stop Run All without an error output, if a person is running the cell.

    Programs such as nbclient and nbval report only that output.
    """
    if in_notebook():
        current_shell().set_custom_exc(
            (error,) if is_attended() else (), lambda *_, **options: None
        )


def display(value: object, **options: Any) -> Any:
    """Display a value in the running cell. See `IPython.display.display`."""
    return importlib.import_module("IPython.display").display(value, **options)


def widgets() -> Any:
    """Return the module `ipywidgets`, or None if it is missing or nobody could press a button."""
    if not in_notebook() or is_validating():
        return None
    try:
        return importlib.import_module("ipywidgets")
    except ImportError:
        return None


def button(label: str, action: Callable[[], object]) -> Any:
    """Create a button that calls `action`."""
    created = widgets().Button(description=label, layout={"width": "auto"})
    created.on_click(lambda _: action())
    return created


def display_controls(widget: Any) -> None:
    """Display a widget. A front end without widgets shows nothing in its place."""
    view = {"version_major": 2, "version_minor": 0, "model_id": widget.model_id}
    display({_WIDGET_TYPE: view, "text/plain": ""}, raw=True)
