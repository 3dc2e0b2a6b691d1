"""The kernel's side of a live game: one reply to each message of `play_widget.js`.

The kernel sends nothing by itself, because Colab reportedly drops what a thread sends. Nor does it wait
long, because cells would have to wait too. So the front end repeats a question until the answer is ready,
and polls for edits. Repeating any message is harmless.
"""

from __future__ import annotations

import threading
import time
from itertools import count
from pathlib import Path
from typing import Any, Literal

import msgspec

from autograder.base.atomic_files import atomic_write
from autograder.base.shell import quote_path
from autograder.grading.notebook.play_code import Code, CodeWatcher
from autograder.grading.notebook.play_process import ReplayFailed, ReplayProcess
from autograder.play.examples import example_path
from autograder.play.replay import Question, game_of

_FIRST_WAIT = 0.25  # seconds; most replays are then answered in one round trip
_ABANDONED = 2.0  # seconds without a repetition, after which a question yields to another page's


class Poll(msgspec.Struct, tag="poll"):
    """A request for nothing but the version of the code, which every reply has."""


class Ask(msgspec.Struct, tag="ask"):
    """A question for the replay process. Its repetitions have the same ticket."""

    ticket: str
    question: Question


class Stop(msgspec.Struct, tag="stop"):
    """A request to kill the replay in progress."""


class Example(msgspec.Struct, tag="example"):
    """A request for a recording of our solution."""

    goal: str


class Deliver(msgspec.Struct, tag="deliver"):
    """A file to write into the lab's directory."""

    kind: Literal["test", "page"]
    name: str
    text: str


Message = Poll | Ask | Stop | Example | Deliver


class Replay:
    """A question in progress. Its thread only reads the process's pipe, which Windows cannot poll."""

    def __init__(self, process: ReplayProcess, ask: Ask, code: Code) -> None:
        self.key = ask.ticket, code.version
        self.awaited_until = 0.0
        self.reply: dict[str, str] = {}
        self.thread = threading.Thread(target=self._run, args=(process, ask, code), daemon=True)
        self.thread.start()

    def _run(self, process: ReplayProcess, ask: Ask, code: Code) -> None:
        try:
            with code.files() as root:
                self.reply = {"result": process.answer(ask.question, root)}
        except ReplayFailed as error:
            self.reply = {"error": str(error)}
        except OSError as error:
            self.reply = {"error": f"The game could not run: {error}."}


class Session:
    """One lab's files and replay process."""

    def __init__(self, lab: str, root: Path) -> None:
        self.lab, self.folder = lab, root / lab
        self._watcher = CodeWatcher(root, lab)
        self._process: ReplayProcess | None = None
        self._replay: Replay | None = None
        self._lock = threading.Lock()  # JupyterLab's subshells handle messages while a cell runs

    def reply_to(self, data: object) -> dict[str, Any]:
        """Return the state of the `code`, with a `result`, an `error`, or neither if it is too early."""
        with self._lock:
            code = self._watcher.current()
            try:
                reply = self._handle(msgspec.convert(data, Message), code)
            except (OSError, msgspec.ValidationError) as error:
                reply = {"error": f"The game could not run: {error}."}
        return {"code": {"version": code.version, "isStub": code.is_stub}, **reply}

    def close(self) -> None:
        """End the process."""
        with self._lock:
            self._end_process()

    def _handle(self, message: Message, code: Code) -> dict[str, str]:
        match message:
            case Ask():
                return self._ask(message, code)
            case Example(goal):
                return {"result": read_example(self.lab, goal)}
            case Deliver():
                return {"result": _deliver(message, self.folder)}
            case Stop():
                self._end_process()
        return {}

    def _ask(self, ask: Ask, code: Code) -> dict[str, str]:
        replay = self._replay
        if replay is None or replay.key != (ask.ticket, code.version):
            if replay and replay.key[0] != ask.ticket and time.monotonic() < replay.awaited_until:
                return {}
            if replay and "result" not in replay.reply:  # the process is busy or dead
                self._end_process()
            self._process = self._process or ReplayProcess()
            replay = self._replay = Replay(self._process, ask, code)
            replay.thread.join(_FIRST_WAIT)
        reply = replay.reply
        replay.awaited_until = 0.0 if reply else time.monotonic() + _ABANDONED
        return reply

    def _end_process(self) -> None:
        if self._process:
            self._process.close()
        self._process = self._replay = None


def read_example(lab: str, goal: str) -> str:
    """Return a recording of our solution as JSON: the goal's, or else the lab's example, or else null."""
    goals = [each.id for each in game_of(lab).GOALS if each.id == goal]
    paths = (example_path(lab, each) for each in [*goals, ""])
    return next((path.read_text("utf-8") for path in paths if path.is_file()), "null")


def _deliver(file: Deliver, folder: Path) -> str:
    try:
        path = _write_new_file(folder / Path(file.name).name, file.text.encode())
    except OSError as error:
        return f"{file.name} could not be saved in {folder}: {error.strerror}."
    if file.kind == "test":
        return f"Saved {path.name}. Run it in a terminal: pytest {quote_path(path)}"
    return f"Saved {path}. It plays offline and has none of your code, so you may post it."


def _write_new_file(first: Path, data: bytes) -> Path:
    """Write `first`, or a numbered file if that has other contents, and return the path."""
    paths = (first.with_stem(f"{first.stem}_{n}") if n > 1 else first for n in count(1))
    path = next(each for each in paths if not each.exists() or each.read_bytes() == data)
    if not path.exists():
        with atomic_write(path, durable=False) as file:
            file.write(data)
    return path
