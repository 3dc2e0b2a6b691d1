"""The viewer's JavaScript modules and style sheets.

viewer.js        `showRecording`, the entry point for a finished recording
types.js         the recording's format
reel.js          a recording, indexed by time
playhead.js      the moment on the stage, and its animation
screen.js        the layout, the controls of time and the selection
scene.js         the picture of one moment, from actors.js, packets.js and tables.js
timeline.js      the slider, with a mark for each move
html.js          the helpers that build elements

A notebook and an offline file cannot fetch modules, so `script` joins them. For that, each import
must be one line that renames nothing, no imports may form a cycle, and `export` must begin a declaration.
"""

from __future__ import annotations

import re
from pathlib import Path

FOLDER = Path(__file__).parent
VIEWER = FOLDER / "viewer.js"
_IMPORT = re.compile(r'^import (\{[\w, ]+\}) from "(\.[\w./]+\.js)";$', re.M)
_EXPORT = re.compile(r"^export ((?:async )?(?:function|class|const) (\w+))", re.M)


def script(entry: Path) -> str:
    """Return a module without its named exports, preceded by all that it imports, each in its own scope."""
    names: dict[Path, str] = {}
    scopes: list[str] = []

    def linked(file: Path) -> str:
        return _IMPORT.sub(
            lambda match: f"const {match[1]} = {name_of((file.parent / match[2]).resolve())};",
            file.read_text("utf-8"),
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


def style() -> str:
    """Return all style sheets as one. Those in subfolders come last."""
    sheets = [*sorted(FOLDER.glob("*.css")), *sorted(FOLDER.glob("*/*.css"))]
    return "".join(sheet.read_text("utf-8") for sheet in sheets)
