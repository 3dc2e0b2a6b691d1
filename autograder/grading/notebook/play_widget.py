"""The widget that shows the stage and carries its messages. Importing it requires anywidget."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import anywidget
import traitlets

from autograder.grading.notebook.play_session import Session, read_example
from autograder.report.viewer import scripts

# The rest of a game is the moment, which each view has to itself.
_REPLAYED = ("seed", "options", "moves")


class PlayWidget(anywidget.AnyWidget):
    """A live game. Its state suffices for the first screen, because Run All keeps the kernel busy.

    Attributes:
        setup: The arguments of `play` and other constants; see `Setup` in `play_widget.js`.
        code: The version of the code in the last reply.
        game: The game that the front end has stored last, or None.
        revision: The number of times that its seed, options or moves have changed.
    """

    _esm = scripts.script(Path(__file__).with_suffix(".js"))
    _css = scripts.style() + Path(__file__).with_suffix(".css").read_text("utf-8")
    setup = traitlets.Dict().tag(sync=True)
    code = traitlets.Dict().tag(sync=True)
    game = traitlets.Dict(default_value=None, allow_none=True).tag(sync=True)
    revision = traitlets.Int().tag(sync=True)

    def __init__(self, session: Session, seed: int | None, challenge: str, game: object) -> None:
        self.session = session
        self._author = ""  # the view that made the last revision
        code = session.reply_to({"type": "poll"})["code"]
        setup = {
            "lab": session.lab,
            "folder": str(session.folder),
            "seed": seed,
            "challenge": challenge,
            "example": read_example(session.lab, challenge) if code["isStub"] else "",
        }
        super().__init__(setup=setup, code=code, game=game)
        self.on_msg(self._receive)

    def __repr__(self) -> str:
        return ""  # a front end without widgets shows this below the advice

    def _receive(self, _widget: object, content: dict[str, Any], _buffers: object) -> None:
        if content.get("game"):
            self._store(content["game"], content["view"], content["revision"])
        reply = self.session.reply_to(content["message"])
        self.code = reply["code"]
        stored = {"game": self.game, "revision": self.revision, "author": self._author}
        # If a page is too busy to load a widget in 2 s, anywidget drops all of its later messages.
        # The layout is an ordinary widget, whose messages always arrive.
        self.layout.send({"id": content["id"], **stored, **reply})

    def _store(self, game: dict[str, Any], view: str, revision: int) -> None:
        """Keep a view's game, unless that view has not yet seen another one's change."""
        if revision < self.revision and view != self._author:
            return
        if not self.game or any(game[part] != self.game[part] for part in _REPLAYED):
            self.revision, self._author = self.revision + 1, view
        self.game = game
