"""The stage: the one renderer of recordings, as JavaScript modules and a style sheet.

viewer.js        `showRecording`, the entry point for a finished recording
player.js        `Player`, the entry point for a game whose moves a `Host` replays
types.js         the recording's format, and the `Host`
reel.js          a recording, indexed by time
playhead.js      the moment on the stage, and its animation
history.js       how a new move continues from any moment
questions.js     the queue of questions to the host
screen.js        the layout, the controls of time and the selection
scene.js         the picture of one moment, from actors.js, packets.js and tables.js
timeline.js      the slider, with a mark for each move
inspector.js     the selected node's fields and timers, or the selected message
message_list.js  the folded list of messages and prints
goals.js         the suggestions and challenges
toolbar.js       the options, Reset, Save, Share and the notices
html.js          the helpers that build elements

A notebook and a shared file cannot fetch modules, so `script` joins them. For that, every top-level
name must be unique, and each import must be one line that renames nothing.
"""

from __future__ import annotations

import re
from pathlib import Path

FOLDER = Path(__file__).parent
_IMPORT = re.compile(r'^import \{[\w, ]+\} from "\./(\w+)\.js";\n', re.M)


def script(entry: str) -> str:
    """Return the module `entry` and those that it imports as one script, which exports nothing."""
    sources: dict[str, str] = {}

    def add(name: str) -> None:
        if name not in sources:
            text = (FOLDER / f"{name}.js").read_text("utf-8")
            for imported in _IMPORT.findall(text):
                add(imported)
            sources[name] = re.sub(r"^export ", "", _IMPORT.sub("", text), flags=re.M)

    add(entry)
    return "".join(sources.values())


def style() -> str:
    """Return the style sheet."""
    return (FOLDER / "stage.css").read_text("utf-8")
