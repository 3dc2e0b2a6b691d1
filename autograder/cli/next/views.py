"""The rows of the live terminal: the progress bar, one view, the status and the keys."""

from __future__ import annotations

import enum
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from rich.text import Text

from autograder.base.catalog import Lab
from autograder.base.steps import Step
from autograder.base.verdict import TestVerdict
from autograder.base.wording import counted
from autograder.cli.next.screens import Screens, describe_activity, highlight
from autograder.cli.next.tasks import Hints
from autograder.grading.progress.changes import diff_lines
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.standing import Standing, State, Task
from autograder.report.progress import Stage
from autograder.report.wrapping import wrap

FRAME_ROWS = 4  # the title, the bar, the status and the keys
_MAX_CELL = 8  # columns of the bar for one step
_FINISHING = "Grading uses other seeds than the tests so far, so every test now runs on fresh ones."
_OLD_RESULT = "  (below: the result before your save)"
_LOOKS = {  # a step's cell in the bar, its mark and remark in the list, and their color
    State.PASSED: ("█", "✓", "", "green"),
    State.OLD: ("▒", "~", "passed with older code or tests", "yellow"),
    State.OPEN: ("░", " ", "", "dim"),
}


class View(enum.Enum):
    """The contents of the screen's middle. Each value is the key that shows it, and its name."""

    RESULT = "escape", "back"
    HINTS = "h", "hint"
    TASK = "t", "task"
    STEPS = "l", "steps"
    CHANGES = "c", "changes"


@dataclass
class Display:
    """The state that the live terminal shows.

    Attributes:
        following: The lab after this one.
        latest: The newest standing.
        result: The newest standing that has a failure or is settled.
        is_stale: Whether the code has been saved since that one.
        lessons: A standing whose lessons the student has yet to dismiss.
        message: A remark that replaces the status until the next key or save.
        error: The reason why no test can run.
    """

    checklist: Checklist
    following: Lab | None
    view: View = View.RESULT
    latest: Standing | None = None
    result: Standing | None = None
    is_stale: bool = True
    lessons: Standing | None = None
    hints: Hints | None = None
    message: str = ""
    error: str = ""

    @property
    def step(self) -> Step | None:
        """The step whose task and hints the keys show."""
        if self.lessons:
            return self.lessons.lessons[0]
        return self.result.progress.step if self.result and self.result.progress else None

    @property
    def failure(self) -> TestVerdict | None:
        """The failed run that the result shows."""
        progress = self.result and self.result.progress
        test = self.result.shown if self.result and progress and progress.shown else None
        return test if test and test.failure and test.command and not self.lessons else None

    @property
    def page(self) -> Path | None:
        """That failure's page, unless the code has been saved since."""
        return self.result.page if self.result and self.failure and not self.is_stale else None

    @property
    def can_go_on(self) -> bool:
        """Whether the lab is finished, and another one follows."""
        is_finished = self.result and not (self.result.progress or self.is_stale)
        return bool(is_finished and self.following) and not self.lessons

    def begin_run(self) -> None:
        """Mark the result as stale, and return to it."""
        self.view, self.is_stale = View.RESULT, True
        self.message = self.error = ""
        if self.latest:  # the new code has passed nothing yet
            states = [State.OLD if each is State.PASSED else each for each in self.latest.states]
            self.latest = replace(self.latest, states=states, passed=(), activity=None)

    def update(self, standing: Standing) -> bool:
        """Take a new standing. Return whether it has another failure to show, which closes any view."""
        self.latest = standing
        if standing.activity and not standing.progress:
            return False
        before, now = (each and each.shown and each.shown.name for each in (self.result, standing))
        is_news = before != now and not self.is_stale
        is_fresh = is_news or self.is_stale
        self.result, self.is_stale = standing, False
        if is_news:
            self.view = View.RESULT
        if standing.lessons or (is_fresh and self._is_failing()):
            self.lessons = standing if standing.lessons else None
        return is_news

    def fail(self, reason: str) -> None:
        """Show why the run has ended without a result."""
        self.error = f"{reason}\nSave a file, or press r, to try again."
        self.latest = self.latest and replace(self.latest, activity=None)

    def frame(self, body: Sequence[Text], top: int, room: int, width: int) -> list[Text]:
        """Return the screen's rows, with `room` rows of the body from `top` on."""
        visible, below = body[top : top + room], len(body) - top - room
        more = f"{'  ↑' * bool(top)}{f'  ↓ {below} more' * (below > 0)}"
        status = self._status()
        status.truncate(width - len(more), overflow="ellipsis", pad=True)
        named = (Text.assemble((key, "bold"), f" {name}") for key, name in self._keys())
        if len(keys := Text("  ").join(named)) > width:
            keys = Text(f"Keys: {' '.join(key for key, _ in self._keys())}")
        keys.truncate(width, pad=True)
        footer = [status.append(more, "bold not dim"), Text.assemble(keys, style="reverse")]
        return [*self._header(width), *visible, *[Text()] * (room - len(visible)), *footer]

    def body_inputs(self) -> object:
        """Return a value that changes whenever `body` would."""
        passed = self.latest and self.latest.passed
        states = self.latest and self.view is View.STEPS and self.latest.states
        running = self.is_stale, self._is_finishing(), self._shows_old_result(), passed, states
        hints = self.hints and (self.hints.step, self.hints.seen)
        return self.view, self.result, self.lessons, self.error, running, hints

    def _header(self, width: int) -> list[Text]:
        """Return the title, and the bar with a cell for each step."""
        steps = self.checklist.steps
        states = self.latest.states if self.latest else [State.OPEN] * len(steps)
        count = f"  {len(steps) - states.count(State.OPEN)} of {counted(len(steps), 'step')}"
        if old := states.count(State.OLD):
            count += f", {old} not rechecked"
        room = width - len("  24 of 24 steps, 24 not rechecked")  # so that the bar keeps its length
        size, bar = max(min(room // len(steps), _MAX_CELL), 1), Text()
        for step, state in zip(steps, states, strict=True):
            cell, _, _, style = _LOOKS[state]
            if step == self.step and state is State.OPEN:
                style = "red" if self._is_failing() else "cyan"
            bar.append(cell * (size - 1) + (" " if size > 2 else cell), style)
        title = Text(self.checklist.title, "bold")
        if self.view is View.RESULT and self._shows_old_result():
            title.append(_OLD_RESULT, "not bold yellow")
        return [title, bar.append(count)]

    def body(self, screens: Screens) -> Text:
        """Return the chosen view, which may be taller than the screen."""
        if self.error:
            return Text(wrap(self.error, screens.width), "red")
        if self.view is View.STEPS:
            return self._steps()
        if self.view is View.CHANGES:
            return self._changes(screens.width)
        if self.view is View.TASK and self.step:
            return highlight(screens.whole_task(self.checklist, self.step))
        if self.view is View.HINTS and self.hints:
            return highlight(screens.hint(self.hints, range(self.hints.seen)))
        return self._result(screens)

    def _status(self) -> Text:
        """Return the line about the running tests."""
        if self.message:
            return Text(self.message, "yellow")
        if self.lessons and not self.is_stale:
            return Text("Press n to go on.", "bold")
        if self.latest and (activity := describe_activity(self.latest)):
            return Text(f"{activity} …", "cyan" if self.is_stale else "dim")
        if self.is_stale and not self.error:
            return Text("Running …", "cyan")
        return Text("Save a file to run the tests again.", "dim")

    def _keys(self) -> list[tuple[str, str]]:
        """Return the keys that have an effect, with their names."""
        views = [View.HINTS, View.TASK] * bool(self.step) + [View.STEPS, View.CHANGES]
        keys = [view.value for view in views]
        keys += [("b", "browser")] * bool(self.failure) + [("r", "rerun"), ("q", "quit")]
        if self.view is not View.RESULT:
            return [*keys, ("Esc", "back")]
        if self.lessons:
            return [*keys, ("n", "go on")]
        return keys + [("n", "next lab")] * self.can_go_on

    def _is_failing(self) -> bool:
        progress = self.result and self.result.progress
        return bool(progress and progress.stage is Stage.WRITTEN)

    def _is_finishing(self) -> bool:
        activity = self.latest and self.latest.activity
        return bool(activity and activity.task is Task.SEARCH)

    def _shows_old_result(self) -> bool:
        """Return whether the unfinished step from before the save stays in view while its tests run."""
        progress = self.result and self.result.progress
        if not (self.is_stale and progress and self.latest) or self.lessons or self.error:
            return False
        return self.latest.states[progress.index] is State.OPEN and not self.latest.passed

    def _result(self, screens: Screens) -> Text:
        if self.lessons:
            parts = screens.finished_line(self.lessons), *screens.lessons(self.lessons)
            return highlight("\n\n".join(filter(None, parts)))
        if self.is_stale and self.latest and (self.latest.passed or self._is_finishing()):
            lines = [screens.finished_line(self.latest), _FINISHING * self._is_finishing()]
            return highlight(wrap("\n".join(filter(None, lines)), screens.width))
        if self.result is None or (self.is_stale and not self._shows_old_result()):
            return Text()
        if not self.result.progress:
            return highlight(screens.ending(self.result, self.following))
        text = screens.step(self.result)
        return Text(text, "dim") if self.is_stale else highlight(text)

    def _steps(self) -> Text:
        steps, rows = self.checklist.steps, []
        states = self.latest.states if self.latest else [State.OPEN] * len(steps)
        for step, state in zip(steps, states, strict=True):
            _, mark, remark, style = _LOOKS[state]
            if step == self.step and state is State.OPEN:
                mark, remark, style = ">", "failing" if self._is_failing() else "next", "bold"
            rows.append(Text(f"{mark} {step.title}{remark and f'  ({remark})'}", style))
        return Text("\n").join(rows)

    def _changes(self, width: int) -> Text:
        if self.result is None or (edit := self.result.recent_edit) is None:
            return Text("You have changed nothing yet.")
        heading = Text(wrap(f"Your changes {edit.describe() or edit.since}", width), "bold")
        lines = (
            _wrap_code(text, width) if text[0] in " +-" else f"\n{text}"
            for text in diff_lines(edit.old, edit.new)
        )
        return Text("\n").join([heading, _highlight_changes("\n".join(lines))])


def _wrap_code(line: str, width: int) -> str:
    """Indent a line of a difference. Each row of a long one has its mark, and so its color."""
    mark, code = f"  {line[:2]:2}", line[2:]
    return "\n".join(mark + row for row in wrap(code, width - len(mark), strict=True).split("\n"))


def _highlight_changes(lines: str) -> Text:
    """Color the places and the changed lines of a difference."""
    text = Text(lines)
    for pattern, style in ((r"\S.*", "cyan"), (r"  \+.*", "green"), (r"  -.*", "red")):
        text.highlight_regex(f"(?m)^{pattern}", style)
    return text
