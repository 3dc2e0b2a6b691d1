"""Message diagrams of runs, as static SVG, interactive HTML or notebook output.

Example: `draw(Scene("test_put", events=trace.events, errors=trace.errors)).page()`
"""

from __future__ import annotations

from dataclasses import dataclass

from autograder.base.sanitize import attributes
from autograder.report.diagram_input import Scene
from autograder.report.render.diagram_data import MAX_EVENTS, Drawing, build_drawing
from autograder.report.render.html import ASSETS, document, render_figure, standalone_css
from autograder.report.render.layout import compute_layout
from autograder.report.render.svg import WIDTH, render_svg

__all__ = ["Diagram", "Scene", "draw"]

MAX_SVG_BYTES = 100_000
_FRAME_EXTRA_HEIGHT = 420  # pixels for the heading and controls in a notebook's frame
_MAX_FRAME_HEIGHT = 900  # pixels; the rows of a longer diagram scroll


@dataclass(frozen=True)
class Diagram:
    """A message diagram of one run, which can be rendered as SVG or HTML.

    Its output is deterministic and needs no network access.
    """

    scene: Scene
    drawing: Drawing

    def svg(self, words: bool = True) -> str:
        """Return a self-contained SVG (at most 100 KB) that shows only the most relevant events.

        If `words` is true, the verdict and the failure message appear above the diagram.
        """
        return render_svg(self.drawing, self.scene if words else None, standalone_css())

    def figure(self) -> str:
        """Return an HTML fragment for a page that includes `render.html.ASSETS` once."""
        return render_figure(self.scene, self.drawing)

    def html(self) -> str:
        """Return a self-contained HTML fragment. It falls back to the static SVG without scripts."""
        return self.figure() + ASSETS

    def page(self) -> str:
        """Return a complete HTML page."""
        return document(self.scene.title, self.figure())

    def _repr_html_(self) -> str:
        """Return an iframe, which isolates the diagram from the notebook and from other diagrams."""
        height = compute_layout(self.drawing, WIDTH).height + _FRAME_EXTRA_HEIGHT
        frame = attributes(
            srcdoc=self.page(),
            sandbox="allow-scripts",
            title=f"Message diagram of {self.drawing.title}",
            loading="lazy",
            style=f"width: 100%; height: {min(height, _MAX_FRAME_HEIGHT):.0f}px; border: 0;",
        )
        return f"<iframe{frame}></iframe>"


def draw(scene: Scene, limit: int = MAX_EVENTS) -> Diagram:
    """Build the message diagram of a run, with at most `limit` events."""
    return Diagram(scene, build_drawing(scene, limit))
