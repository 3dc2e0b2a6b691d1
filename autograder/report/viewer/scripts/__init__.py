"""The viewer's JavaScript modules and style sheets.

page.js         the entry point for a page with test runs
viewer.js       `showRecording`, the entry point for a finished game, without the debugger and the Sequence
types.js        the recording's format
reel.js         a recording, indexed by time
playhead.js     the moment of the cursor, and its animation
screen.js       the layout, the controls of time, and the cursor that all views share
timeline.js     the slider, with a mark for each move and for the violation
tabs.js         the choice of a view
scene.js        the Stage, from actors.js, packets.js and tables.js
sequence/       the Sequence, and in figure.js the same diagram alone, for the book
log/            the Log
debugger/       the code and the selected node's fields
frame.js        the messages to and from a page around the viewer's frame
jupyter_keys.js the keys that a notebook must leave to the viewer
html.js         the helpers that build elements

A notebook and an offline file cannot fetch modules, so `script` joins them. For that, each import
must be one line that renames nothing, no imports may form a cycle, and `export` must begin a declaration.
Comments are a fifth of the text, so it leaves them out.
"""

from __future__ import annotations

import re
from pathlib import Path

FOLDER = Path(__file__).parent
VIEWER = FOLDER / "viewer.js"
_IMPORT = re.compile(r'^import (\{[\w, ]+\}) from "(\.[\w./]+\.js)";$', re.M)
_COMMENT = re.compile(r"^ *(//.*|/\*\*([^*]|\*(?!/))*\*/)\n", re.M)  # on lines of its own
_EXPORT = re.compile(r"^export ((?:async )?(?:function|class|const) (\w+))", re.M)


def script(entry: Path) -> str:
    """Return a module without its named exports, preceded by all that it imports, each in its own scope."""
    names: dict[Path, str] = {}
    scopes: list[str] = []

    def linked(file: Path) -> str:
        return _IMPORT.sub(
            lambda match: f"const {match[1]} = {name_of((file.parent / match[2]).resolve())};",
            _COMMENT.sub("", file.read_text("utf-8")),
        )

    def name_of(file: Path) -> str:
        if file not in names:
            source = linked(file)
            names[file] = f"module{len(names)}"
            exports = ", ".join(name for _, name in _EXPORT.findall(source))
            body = _EXPORT.sub(r"\1", source)
            scopes.append(
                f"const {names[file]} = (() => {{\n{body}return {{ {exports} }};\n}})();\n"
            )
        return names[file]

    main = _EXPORT.sub(r"\1", linked(entry))
    return "".join(scopes) + main


def classic_script(entry: Path) -> str:
    """Return `script` in a scope of its own, for a page that may include it twice."""
    return f'(() => {{\n"use strict";\n{script(entry)}}})();\n'


def _sheets(is_diagram: bool) -> str:
    sheets = [*sorted(FOLDER.glob("*.css")), *sorted(FOLDER.glob("*/*.css"))]
    chosen = (each for each in sheets if (each.parent.name == "sequence") == is_diagram)
    return "".join(sheet.read_text("utf-8") for sheet in chosen)


DIAGRAM_STYLE = _sheets(is_diagram=True)  # which a static diagram needs too
VIEWER_STYLE = _sheets(is_diagram=False)


def style() -> str:
    """Return all style sheets as one."""
    return DIAGRAM_STYLE + VIEWER_STYLE
