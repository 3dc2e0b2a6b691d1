"""The JavaScript modules that make the viewer playable.

player.js     `Player`, the entry point for a game whose moves a `Host` replays
action_bar.js the moves of the selected node or message
history.js    how a new move continues from any moment
questions.js  the queue of questions to the host
details.js    when to ask for the Sequence, the fields and the code
goals.js      the suggestions and challenges
toolbar.js    the options, Reset, Save, Share and the notices
"""

from pathlib import Path

PLAYER = Path(__file__).with_name("player.js")
