"""The live terminal of `autograder next --watch`, and its reactions to keys, saves and results."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from prompt_toolkit.application import Application
from prompt_toolkit.formatted_text import ANSI
from prompt_toolkit.key_binding import KeyBindings
from prompt_toolkit.layout import FormattedTextControl, Layout, Window
from rich.console import Console
from rich.text import Text

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.base.shell import WINDOWS, relative_path
from autograder.cli.exits import describe_failure
from autograder.cli.next.choice import checklist_named, following_lab
from autograder.cli.next.runs import Runs
from autograder.cli.next.saves import saves
from autograder.cli.next.screens import Screens
from autograder.cli.next.tasks import Hints
from autograder.cli.next.views import FRAME_ROWS, Display, View
from autograder.cli.runtime import InputError
from autograder.grading.child_process import RunnerCrashed
from autograder.grading.fingerprints import provided_files
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.standing import Standing
from autograder.grading.sources import read_program
from autograder.report.failure_text import LINK
from autograder.report.wrapping import format_fields

_OPEN_BROWSER = "import sys, webbrowser; webbrowser.open(sys.argv[1])"
_PREVIEW = 0.08  # seconds
_ENDING_SIGNALS = () if WINDOWS else (signal.SIGHUP, signal.SIGTERM)


class Watch:
    """The live terminal, which follows one checklist at a time."""

    def __init__(self, checklist: Checklist, screens: Screens) -> None:
        self._screens, self._root = replace(screens, is_live=True), screens.root
        self._display = Display(checklist, following_lab(checklist, self._root))
        self._console = Console(highlight=False)
        self._layout: tuple[object, list[Text]] = None, []  # the body's rows, and their inputs
        self._top = 0  # the first of them that is visible
        self._runs: Runs
        self._preview: asyncio.TimerHandle | None = None
        control = FormattedTextControl(self._draw, show_cursor=False)
        self._app = Application[None](Layout(Window(control)), full_screen=True)
        self._app.key_bindings = self._bindings()
        self._app.ttimeoutlen = 0.05  # seconds that distinguish Escape from an arrow key

    def run(self) -> None:
        """Show the terminal until the student quits, and then print their failure's command and link."""
        with suppress(EOFError):  # the terminal was closed
            asyncio.run(self._main())
            if test := self._display.failure:
                link = self._display.page and self._display.page.as_uri()
                print(format_fields(("repeat", line(test.command, MAX_EVIDENCE)), (LINK, link)))

    async def _main(self) -> None:
        loop = asyncio.get_running_loop()
        for number in _ENDING_SIGNALS:
            loop.add_signal_handler(number, self._quit)
        # After an internal error, the library would wait at a prompt that ignores our keys.
        loop.set_exception_handler(lambda loop, context: self._quit(context.get("exception")))
        self._begin()
        try:
            await self._app.run_async(self._start_following, set_exception_handler=False)
        finally:
            self._runs.close()

    def _begin(self) -> None:
        self._runs = Runs(self._display.checklist, self._root, self._on_standing, self._on_error)
        self._rerun()

    def _start_following(self) -> None:
        self._app.create_background_task(self._follow_saves())

    def _quit(self, error: Exception | None = None) -> None:
        if self._app.is_done or not self._app.is_running:
            return
        if error:
            self._app.exit(exception=error)
        else:
            self._app.exit()

    async def _follow_saves(self) -> None:
        try:
            async for files in saves(self._root):
                self._on_save(files)
        except OSError as error:
            plain = f"Use plain `{self._screens.command}`."
            self._quit(InputError(f"{self._root} cannot be watched: {error}. {plain}"))

    def _on_save(self, files: Collection[str]) -> None:
        lab = self._display.checklist.lab.name
        labs = {lab, *(file.partition("/")[0] for file in read_program(self._root, [lab]))}
        if any(file.partition("/")[0] in labs for file in files):
            if not {*files}.isdisjoint(provided_files()):
                self._runs.discard_spare()
            self._rerun()
        elif files:
            other = line(min(files), MAX_SENTENCE)
            self._say(f"{other} is not part of {self._display.checklist.name}.")
        self._layout = None, []  # a notebook's warning may have changed
        self._app.invalidate()

    def _rerun(self, forgets: bool = False) -> None:
        self._cancel_preview()
        self._runs.restart(forgets)
        self._display.begin_run()
        self._top = 0

    def _on_standing(self, standing: Standing) -> None:
        """Show a standing. A failure briefly waits for its code, so that the screen does not flicker."""
        self._cancel_preview()
        if standing.activity and standing.progress:
            self._preview = asyncio.get_running_loop().call_later(_PREVIEW, self._update, standing)
        else:
            self._update(standing)

    def _cancel_preview(self) -> None:
        if self._preview:
            self._preview.cancel()

    def _update(self, standing: Standing) -> None:
        if self._display.update(standing):
            self._top = 0
        self._app.invalidate()

    def _on_error(self, error: Exception) -> None:
        self._display.fail(_describe_error(error))
        self._app.invalidate()

    def _say(self, message: str) -> None:
        self._display.message = message
        self._app.invalidate()

    def _bindings(self) -> KeyBindings:
        actions: dict[str, Callable[[], None]] = {
            **{view.value[0]: partial(self._show, view) for view in View},
            "b": self._open_page,
            "r": partial(self._rerun, forgets=True),
            "n enter": self._go_on,
            "q c-c c-d <sigint>": self._quit,
            "c-z": self._app.suspend_to_background,
            "down j": partial(self._scroll, 1),
            "up k": partial(self._scroll, -1),
            "pagedown space": lambda: self._scroll(self._room() - 1),
            "pageup": lambda: self._scroll(1 - self._room()),
            "home g": lambda: self._scroll(-self._top),
            "end G": lambda: self._scroll(len(self._body())),
        }
        bindings = KeyBindings()
        for keys, action in actions.items():
            for key in keys.split():
                bindings.add(key)(partial(self._on_key, action))
        return bindings

    def _on_key(self, action: Callable[[], None], event: object) -> None:
        self._display.message = ""
        action()

    def _show(self, view: View) -> None:
        """Open a view, or close it if it is open. In the hints, their key shows the next one."""
        display, self._top = self._display, 0
        if view in (View.HINTS, View.TASK) and display.step is None:
            return
        if view is View.HINTS and display.step:
            hints = display.hints if display.hints and display.hints.step == display.step else None
            hints = display.hints = hints or Hints(self._root, display.checklist.lab, display.step)
            if display.view is view or not hints.seen:
                hints.reveal()
            earlier = self._screens_now().hint_blocks(hints, range(hints.seen))[:-1]
            self._top = sum(text.count("\n") + 2 for text in earlier)
        closes = display.view is view and view is not View.HINTS
        display.view = View.RESULT if closes else view
        if display.view is View.STEPS and display.step:
            self._top = max(display.checklist.steps.index(display.step) + 3 - self._room(), 0)

    def _go_on(self) -> None:
        display, self._top = self._display, 0
        if display.view is not View.RESULT:
            display.view = View.RESULT
        elif display.lessons:
            display.lessons = None
        elif display.can_go_on and display.following:
            checklist = checklist_named(display.following.name, self._root)
            self._display = Display(checklist, following_lab(checklist, self._root))
            self._screens = replace(self._screens, command=f"autograder next {checklist.name}")
            self._runs.close()
            self._begin()

    def _open_page(self) -> None:
        display = self._display
        if display.page and display.page.exists():
            _open_in_browser(display.page)
            self._say(f"The page is {relative_path(display.page)}")
        elif display.is_stale or (display.result and display.result.activity):
            self._say("The page is not ready yet.")
        elif display.failure:
            self._say("This failure has no page.")

    def _scroll(self, rows: int) -> None:
        last = max(len(self._body()) - self._room(), self._top, 0)
        self._top = min(max(self._top + rows, 0), last)

    def _room(self) -> int:
        return max(self._app.output.get_size().rows - FRAME_ROWS, 1)

    def _screens_now(self) -> Screens:
        return replace(self._screens, width=self._app.output.get_size().columns, rows=self._room())

    def _body(self) -> list[Text]:
        """Return the rows of the view. They are kept, because each test's end redraws the screen."""
        screens = self._screens_now()
        if self._layout[0] != (inputs := (screens, self._display.body_inputs())):
            body = self._display.body(screens)
            self._layout = inputs, [*body.wrap(self._console, screens.width)]
        return self._layout[1]

    def _draw(self) -> ANSI:
        try:
            Path.cwd()
        except FileNotFoundError:  # every path on the screen is relative to it
            self._quit(InputError("The current directory was deleted. Change to an existing one."))
            return ANSI("")
        body, room = self._body(), self._room()
        self._top = min(self._top, max(len(body) - 1, 0))
        rows = self._display.frame(body, self._top, room, self._screens_now().width)
        with self._console.capture() as output:
            self._console.print(Text("\n").join(rows), soft_wrap=True, end="")
        return ANSI(output.get())


def _open_in_browser(page: Path) -> None:
    """Start a browser that cannot write to this terminal. Without TERM, Python chooses no text browser."""
    quiet, variables = subprocess.DEVNULL, {**os.environ, "TERM": ""}
    command = [sys.executable, "-I", "-c", _OPEN_BROWSER, page.as_uri()]
    subprocess.Popen(
        command, stdin=quiet, stdout=quiet, stderr=quiet, env=variables, start_new_session=True
    )


def _describe_error(error: Exception) -> str:
    """Describe why a walk ended without a result."""
    if isinstance(error, RunnerCrashed):
        last = line("".join(str(error).splitlines()[-1:]), MAX_SENTENCE)
        return f"The process that runs the tests has exited. {last}"
    return line(describe_failure(error), MAX_SENTENCE)
