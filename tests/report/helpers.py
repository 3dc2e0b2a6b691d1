"""Helpers that extract the rows and texts of a diagram."""

from __future__ import annotations

import xml.etree.ElementTree as ET

from msgspec.structs import replace

from autograder.report.diagram import Diagram, Scene, draw
from autograder.report.render.diagram_data import Drawing, Row

SVG = "{http://www.w3.org/2000/svg}"


def rows(scene: Scene, *looks: str) -> list[Row]:
    return [row for row in draw(scene).drawing.rows if all(map(row.has, looks))]


def texts(picture: str) -> list[str]:
    return ["".join(text.itertext()) for text in ET.fromstring(picture).iter(f"{SVG}text")]


def people(drawing: Drawing, row: Row) -> list[str]:
    return [drawing.lanes[lane].id for lane in (row.src, row.dest) if lane >= 0]


def with_changes(diagram: Diagram, *changes: str) -> Diagram:
    """Give every row the same changes in its source lane: by default a short one and one that must wrap."""
    changes = changes or ("held = ['Yes.']", f"log = {list(range(30))}")
    rows = diagram.drawing.rows
    changed = [replace(row, changes=[(row.src, text) for text in changes]) for row in rows]
    return Diagram(diagram.scene, replace(diagram.drawing, rows=changed))
