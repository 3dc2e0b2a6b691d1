"""The state of a game in a notebook: its moves, the replay in progress and the frames to show."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from itertools import count
from pathlib import Path
from queue import Empty, SimpleQueue

from msgspec.structs import replace

from autograder.grading.notebook.play_process import ReplayProcess, stopped_screen
from autograder.grading.notebook.play_widgets import View
from autograder.play.game import Move
from autograder.play.replay import Request, Screen
from autograder.play.screen import Frame, lay_out
from autograder.sanitize import escaped
from autograder.shell import quote_path

_FRAME_SECONDS = 0.3
_SLOW_SECONDS = 2.0  # after which a replay gets a Stop button, or is killed if it is outdated


class PlayPanel:
    """A game on the screen. One thread changes its state, and the others only queue `_events`."""

    def __init__(self, request: Request, root: Path) -> None:
        self.request, self._root = request, root
        self._events = SimpleQueue[Callable[[], None]]()
        self._process: ReplayProcess | None = None
        self._started: float | None = None  # the time at which the replay in progress began
        self._is_outdated = True  # whether the request or the code has changed since then
        self._wants_test = self._is_closed = False
        self._versions = _file_versions(root)
        self._screen = Screen(lay_out(Frame()), [], 0, False, "")
        self._frames: list[Screen] = []
        self.view = View(lambda key, move: self._events.put(partial(self._press, key, move)))
        self.view.show(self._screen.tree, "Starting your code…")
        self._thread = threading.Thread(target=self._work, daemon=True)
        self._thread.start()

    def close(self) -> None:
        """Take the remaining clicks into `request`, then end the process and remove the widgets."""
        self._events.put(lambda: setattr(self, "_is_closed", True))
        self._thread.join()
        self._end_process()
        self.view.close()

    def _work(self) -> None:
        while not self._is_closed:
            try:
                self._step()
            except Exception as error:  # a thread has no cell that could show it
                self._stop(f"The game could not run: {error}.")

    def _step(self) -> None:
        if self._started is None and (
            self._is_outdated or (self.request.runs and not self._frames)
        ):
            self._start_replay()
        if self._started is None and self._wants_test:
            self._wants_test = False
            note = _save_test(self._root / self.request.lab, self._screen.test)
            self.view.show(self._screen.tree, note)
        try:
            event = self._events.get(timeout=_FRAME_SECONDS)
        except Empty:
            event = self._tick
        event()

    def _press(self, key: str, move: Move) -> None:
        moves = self.request.moves
        if move:
            self._change(moves=[*moves, move])
        elif key == "run":
            self._change(runs=not self.request.runs)
        elif key == "undo":
            kept = self._screen.undo if moves == self._screen.moves else -1
            self._change(moves=moves[:kept], runs=False)
        elif key == "reset":
            self._change(moves=[], runs=False)
        elif key == "save":
            self._change(runs=False)
            self._wants_test = True
        elif self._started is not None:
            self._stop("Stopped.")

    def _change(self, **changes: object) -> None:
        self.request, self._frames, self._is_outdated = replace(self.request, **changes), [], True
        self.view.label_run_button(self.request.runs)

    def _tick(self) -> None:
        if (versions := _file_versions(self._root)) != self._versions:
            self._versions = versions
            self._change()
        if self._frames:
            self._show(self._frames.pop(0))
        elif self._started is not None and time.monotonic() - self._started > _SLOW_SECONDS:
            self.view.offer_stop()
            if self._is_outdated:
                self._end_process()

    def _start_replay(self) -> None:
        request, continues = self.request, not self._is_outdated
        process = self._process = self._process or ReplayProcess()
        self._started, self._is_outdated = time.monotonic(), False

        def wait() -> None:
            try:
                screens = process.replay(request, self._root)
            except (OSError, ValueError) as error:  # such as a pipe that `_end_process` has closed
                screens = [stopped_screen(request, f"The game could not run: {error}.")]
            if continues:  # the first screen is the one on display
                screens = screens[1:] or screens
            self._events.put(partial(self._receive, process, screens))

        threading.Thread(target=wait, daemon=True).start()

    def _receive(self, process: ReplayProcess, screens: list[Screen]) -> None:
        if process is not self._process:
            return
        self._started = None
        if not screens[0].test:
            self._end_process()
        if not self._is_outdated:
            first, *self._frames = screens
            self._show(first)

    def _show(self, screen: Screen) -> None:
        runs = self.request.runs and not screen.is_over
        self._screen, self.request = screen, replace(self.request, moves=screen.moves, runs=runs)
        self.view.show(screen.tree)

    def _stop(self, reason: str) -> None:
        self._end_process()
        self._frames, self._is_outdated = [], False
        self._show(stopped_screen(self.request, reason))

    def _end_process(self) -> None:
        process, self._process, self._started = self._process, None, None
        if process:
            process.close()


def _file_versions(root: Path) -> dict[Path, int]:
    versions = {}
    for file in root.glob("*/*.py"):
        with suppress(OSError):  # an editor may be replacing it
            if not file.name.startswith("test_"):
                versions[file] = file.stat().st_mtime_ns
    return versions


def _save_test(folder: Path, source: str) -> str:
    """Write a test to a new file, and return HTML that describes the result."""
    if not source:
        return "No test was saved, because the moves did not finish."
    files = (folder / f"test_my_game{f'_{n}' if n > 1 else ''}.py" for n in count(1))
    try:
        file = next(f for f in files if not f.exists() or f.read_bytes() == source.encode())
        if not file.exists():
            file.write_bytes(source.encode())
        command = escaped(f"pytest {quote_path(file)}")
        result = f"<b>Saved {file.name}.</b> Run it in a terminal: <code>{command}</code>"
    except OSError as error:
        result = escaped(f"The test could not be saved in {folder}: {error.strerror}.")
    return f'{result}<pre tabindex="0">{escaped(source)}</pre>'
