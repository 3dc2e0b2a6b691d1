"""The doctree nodes of sphinx-design's dropdowns, for extensions that fold content themselves."""

from __future__ import annotations

from collections.abc import Iterable

from docutils import nodes
from sphinx_design.shared import create_component, is_component


def dropdown(
    title: str, content: Iterable[nodes.Node], classes: str, is_open: bool = False
) -> nodes.Element:
    """Return the node that `{dropdown} title` would create around this content."""
    return create_component(
        "dropdown",
        children=[nodes.rubric(title, title), *content],
        opened=is_open,
        has_title=True,
        icon=None,
        chevron=None,
        container_classes=["sd-mb-3", *classes.split()],
        title_classes=[],
        body_classes=[],
    )


def dropdown_title(node: nodes.Node) -> str:
    """Return the title of a dropdown, or "" for any other node."""
    return str(node[0].astext()) if is_component(node, "dropdown") and node["has_title"] else ""
