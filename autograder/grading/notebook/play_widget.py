"""The widget that shows the stage and carries its messages. Importing it requires anywidget."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import anywidget
import traitlets

from autograder.grading.notebook.play_session import Session, read_example
from autograder.report.viewer import scripts


class PlayWidget(anywidget.AnyWidget):
    """A live game. Its state suffices for the first screen, because Run All keeps the kernel busy.

    Attributes:
        setup: The arguments of `play` and other constants; see `Setup` in `play_widget.js`.
        code: The version of the code in the last reply.
        game: The game that the front end has stored last, or None.
    """

    _esm = scripts.script(Path(__file__).with_suffix(".js"))
    _css = scripts.style() + Path(__file__).with_suffix(".css").read_text("utf-8")
    setup = traitlets.Dict().tag(sync=True)
    code = traitlets.Dict().tag(sync=True)
    game = traitlets.Dict(default_value=None, allow_none=True).tag(sync=True)

    def __init__(self, session: Session, seed: int | None, challenge: str, game: object) -> None:
        self.session = session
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
        self.game = content.get("game") or self.game
        reply = self.session.reply_to(content["message"])
        self.code = reply["code"]
        self.send({"id": content["id"], **reply})
