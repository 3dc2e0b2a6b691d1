"""A game's screen as ipywidgets, which are reused so that the focus and typed text survive a move."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from autograder.grading.notebook import kernel
from autograder.play.game import Move
from autograder.play.screen import STYLE, Element

_STYLES = Path(__file__).with_suffix(".css"), STYLE
_MOVED = "This game has moved to another cell. Run this cell to bring it back."
_STOP = Element("button", "stop", "play-button play-stop", "Stop", "Your code is still running")


class View:
    """The widgets of one panel, inside `box`. A click calls `press` with its key and move."""

    def __init__(self, press: Callable[[str, Move], None]) -> None:
        self._press, self._library = press, kernel.widgets()
        self._elements: dict[str, Element] = {}
        self.widgets: dict[str, Any] = {}
        css = "".join(file.read_text("utf-8") for file in _STYLES)
        self._style = self._library.HTML(f"<style>{css}</style>", layout={"display": "none"})
        self.box = self._library.Box().add_class("play-panel")

    def show(self, tree: Element, note: str = "") -> None:
        """Display a screen. A `note` is HTML that takes the place of the text below the picture."""
        toolbar, *parts = tree.children
        toolbar = replace(toolbar, children=[*toolbar.children, _STOP])
        parts.append(
            Element("html", "note", "play-note", note and f'<div role="status">{note}</div>')
        )
        self.box.children = self._style, self._update(replace(tree, children=[toolbar, *parts]))

    def label_run_button(self, is_running: bool) -> None:
        """Change the label without waiting for the next screen."""
        self.widgets["run"].description = "Pause" if is_running else "Run"

    def offer_stop(self) -> None:
        """Show the Stop button until the next screen."""
        self.widgets["stop"].add_class("is-offered")

    def close(self) -> None:
        """Replace the panel with a line of text."""
        self.box.children = [self._style, self._library.HTML(_MOVED)]
        for widget in self.widgets.values():
            widget.close()

    def _update(self, element: Element) -> Any:
        if element.key not in self.widgets:
            self.widgets[element.key] = self._create(element)
        widget, self._elements[element.key] = self.widgets[element.key], element
        widget._dom_classes = [*element.look.split(), *["is-disabled"] * element.disabled]
        match element.kind:
            case "box":
                widget.children = [*map(self._update, element.children)]
            case "html":
                widget.value = element.text
            case "button":  # with `disabled`, it would lose the focus to the notebook's shortcuts
                widget.description, widget.tooltip = element.text, element.title
            case "field":
                widget.placeholder, widget.description = element.text, element.title
        return widget

    def _create(self, element: Element) -> Any:
        if element.kind == "button":
            button = self._library.Button()
            button.on_click(lambda _: self._click(self._elements[element.key]))
            return button
        if element.kind == "field":
            # Continuous updates are throttled, so a click could overtake one.
            return self._library.Text(continuous_update=False)
        return self._library.Box() if element.kind == "box" else self._library.HTML()

    def _click(self, button: Element) -> None:
        values = (self.widgets[key].value or self._elements[key].text for key in button.fields)
        if not button.disabled:
            self._press(button.key, (*button.move, *values))
