"""The screens of `autograder next`: a step's task, hints or failure, a lesson, and the end of a lab."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

from rich.text import Text

from autograder.base.catalog import Lab
from autograder.base.main_path import MAIN_LABS, WARM_UP, chapters_before, lab_label
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.base.shell import quote_path, relative_path
from autograder.base.steps import HARDENING, Step
from autograder.base.verdict import Verdict
from autograder.base.wording import counted
from autograder.cli.next.tasks import APPROACH, HANDOUT, Hints, rule_texts, task_text
from autograder.cluster.runner.decorators import ON_OWN_LAYERS
from autograder.grading.course_points import for_practice, milestone_tests, with_cap
from autograder.grading.notebook.file_sync import sync_warnings
from autograder.grading.progress.changes import PASSED_BEFORE
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.standing import Standing, State, Task
from autograder.grading.progress.walk import MAX_ROUNDS
from autograder.grading.source_warnings import OUTDATED, find_notices, is_outdated
from autograder.grading.tests import Listing, all_tests
from autograder.report.failure_text import LINK
from autograder.report.progress import (
    IF_WRITTEN,
    Progress,
    Stage,
    error_lines,
    list_stubs,
    name_steps,
    step_report,
    unfinished_lines,
)
from autograder.report.short_report import ROWS, advice_lines, count_rows
from autograder.report.summary import describe_total, describe_unavailable, is_stub, problem_lines
from autograder.report.terminal import highlight_report
from autograder.report.traceback_text import format_traceback
from autograder.report.wrapping import LABEL_WIDTH, format_fields, wrap, wrap_fields

_MAX_WIDTH = 100  # of a task's text
_MAX_NOTICES, _MAX_FRAMES = 2, 4
_KEPT_SEED = "It was found on a fresh seed, as in grading. That seed is kept until it passes."
_OLD = "Passed with older code or tests, and not run again:"
_STUB_LINE = "`raise NotImplementedError`"
_SUBMIT = "Nothing has been submitted. Unless your course asks for something else, upload a zip:"


@dataclass(frozen=True)
class Screens:
    """The layout of the screens as plain text.

    Attributes:
        root: The student's solution directory.
        command: The command as the student typed it, without options.
        width: The terminal's width.
        rows: The height to fit.
        is_live: Whether the screens are for the live terminal, which has a progress bar and keys.
        finished: The names of the earlier labs that this run has found to be finished.
    """

    root: Path
    command: str
    width: int
    rows: int = ROWS
    is_live: bool = False
    finished: Sequence[str] = ()

    @property
    def _width(self) -> int:
        return min(self.width, _MAX_WIDTH)

    def step(self, standing: Standing) -> str:
        """Return the finished steps, and then the unfinished step's task, its failure, or both."""
        progress, lab = standing.progress, standing.checklist.lab
        assert progress is not None
        step, head, notices = progress.step, self._heading(standing), self._notices(lab)
        if progress.stage is Stage.UNWRITTEN:
            head += [*error_lines(progress), f"Next: {step.label}", ""]
            text, fields = (
                wrap("\n".join(head), self._width),
                self._task_fields(standing.checklist, progress),
            )
            if self.is_live:  # it can scroll, so the task is whole and comes last
                task = self._markdown(task_text(self.root, lab, step))
                return "\n".join([*notices, text.rstrip(), fields, "", *task])
            tail = ["", fields, *notices]
            room = self.rows - count_rows("\n".join([text, *tail]), self._width)
            return "\n".join([text, *self._task(lab, step, room), *tail])
        if progress.stage is Stage.UNKNOWN:
            task = self._task(lab, step, self.rows // 4)
            head += [f"Next: {step.label}", *task, "", *unfinished_lines(progress), IF_WRITTEN]
        else:
            head += [*self._failing(standing, step), *unfinished_lines(progress)]
        extra = {"changed": standing.edit.describe() if standing.edit else ""}
        if self.is_live:  # it scrolls, which on a small screen is better than cutting the evidence
            head, closing, rows = [*notices, *head], "", max(self.rows, ROWS)
            extra |= dict.fromkeys(("test", "repeat", "at fault"), "")
        else:
            extra[LINK] = standing.page.as_uri() if standing.page else ""
            closing, rows = "\n".join([self._failure_fields(standing, step), *notices]), self.rows
        heading = "\n".join(head)
        return step_report(
            lab.name, heading, progress, standing.advice, self.width, closing, extra, rows
        ).rstrip()

    def finished_line(self, standing: Standing) -> str:
        """Name the steps that the newest code has finished, except for its lessons, or return ""."""
        steps = [step for step in standing.passed if step not in standing.lessons]
        return "".join(self._list("Finished:", steps, standing.checklist))

    def lessons(self, standing: Standing) -> list[str]:
        """Return the task of each step that has passed without new code."""
        texts = []
        for step in standing.lessons:
            heading = f"Passes already: {step.label}. Here is its lesson:"
            task = self._markdown(task_text(self.root, standing.checklist.lab, step))
            texts.append("\n".join([wrap(heading, self._width), "", *task]))
        return texts

    def lessons_before_step(self, standing: Standing) -> str:
        """Return the lessons, which leave no room for the unfinished step."""
        assert standing.progress is not None
        then = f"Run `{self.command}` again for {standing.progress.step.label}."
        head = "\n".join(self._heading(standing))
        return "\n".join(
            [head, "\n\n".join([*self.lessons(standing), format_fields(("then", then))])]
        )

    def whole_task(self, checklist: Checklist, step: Step) -> str:
        """Return a step's task without cutting it, followed by its rules."""
        lab = checklist.lab
        texts = [task_text(self.root, lab, step), *rule_texts(self.root, lab, step)]
        fields = format_fields(("files", self._files(step)), ("hints", self._hints(lab, step)))
        head = (
            [f"Task: {step.label}", ""]
            if self.is_live
            else [checklist.title, "", f"Next: {step.label}", ""]
        )
        return "\n".join([*head, *self._markdown("\n\n".join(texts)), "", fields])

    def hint(self, hints: Hints, indexes: range) -> str:
        """Return some of a step's hints, and the way to get the next one."""
        if not hints.texts:
            return f"There are no hints for {hints.step.label}."
        again = "Press h" if self.is_live else f"Run `{self.command} --hint`"
        more = f"{again} for the next hint, which gives away more."
        last = more if hints.seen < len(hints.texts) else "That was the last hint."
        return "\n\n".join([*self.hint_blocks(hints, indexes), wrap(last, self._width)])

    def hint_blocks(self, hints: Hints, indexes: range) -> list[str]:
        """Return each of these hints below its heading."""
        blocks = []
        for index in indexes:
            title, text = (block(each, MAX_EVIDENCE) for each in hints.texts[index])
            heading = f"Hint {index + 1} of {len(hints.texts)} for {hints.step.label}: {title}"
            blocks.append("\n".join([wrap(heading, self._width), "", *self._markdown(text)]))
        return blocks

    def ending(self, standing: Standing, following: Lab | None) -> str:
        """Return a finished lab's total, how to submit it, and the next lab."""
        checklist, lab = standing.checklist, standing.checklist.lab
        result = with_cap(
            Listing.of(lab).verdict(standing.verdicts, lambda name: ""), lab.safety_cap
        )
        steps = len(checklist.steps)
        title = f"{checklist.title} ({steps} of {counted(steps, 'step')})"
        lines = [
            *self._also_finished(),
            "" if self.is_live else title,
            f"Finished: {checklist.name}, with {describe_total(result)}.",
            *([] if checklist.name == WARM_UP else for_practice(lab, self.root).notes),
            describe_unavailable(result),
            *problem_lines(lab.name, [test for test in result.optional if not test.hardening]),
            *advice_lines(standing.advice),
            *self._notices(lab),
        ]
        fields = format_fields(self._seeds(standing), *self._ending_fields(checklist, following))
        text = wrap("\n".join(filter(None, lines)), self._width)
        return f"{text}\n\n{wrap_fields(fields, self._width)}"

    def _seeds(self, standing: Standing) -> tuple[str, str]:
        text = f"The lab's tests have passed {counted(standing.rounds, 'round')} of fresh seeds."
        if standing.rounds >= MAX_ROUNDS:
            return "seeds", f"{text} The search ends there. Grading uses other seeds."
        search = "the search goes on" if self.is_live else f"`{self.command} --watch` searches on"
        return "seeds", f"{text} Grading uses other seeds, so {search}, up to {MAX_ROUNDS} rounds."

    def _ending_fields(
        self, checklist: Checklist, following: Lab | None
    ) -> Iterator[tuple[str, str]]:
        lab, path = checklist.lab, self._path(checklist.lab.name)
        if any(test.name.endswith(ON_OWN_LAYERS) for test in all_tests(lab)) and not lab.milestone:
            yield "try", f"Run it on your own Raft: `pytest {path} --own-layers`"
        has_free_hardening = any(t.is_hardening and not t.counts for t in all_tests(lab))
        if has_free_hardening and not lab.milestone and checklist.name != WARM_UP:
            section = f"The cases in the last section of {path}/{HANDOUT} are optional"
            yield "harden", f"{section}:\n`pytest {path} --step {HARDENING}`"
        if checklist.name != WARM_UP:
            # A zip inside the lab's directory would contain itself.
            is_inside = Path.cwd().is_relative_to(self.root / lab.name)
            root = Path(relative_path(self.root))
            archive = quote_path((root if is_inside else Path()) / f"{lab.assignment}.zip")
            folder = quote_path(root / lab.name)
            yield "submit", f"{_SUBMIT}\n`python -m zipfile -c {archive} {folder}`"
        if following:
            way = "Press n to begin it." if self.is_live else f"`autograder next {following.name}`"
            yield "next", f"{lab_label(following)}: {following.title}\n{way}"
        elif checklist.name == [*MAIN_LABS][-1]:
            yield "next", "That was the last main lab. `autograder labs` lists the extra ones."

    def _heading(self, standing: Standing) -> list[str]:
        """Return the lines about the steps before the unfinished one, followed by an empty one."""
        assert standing.progress is not None
        checklist, index = standing.checklist, standing.progress.index
        earlier, lines = checklist.steps[:index], self._also_finished()
        old = [step for step in standing.steps_in(State.OLD) if step in earlier]
        finished = [step for step in earlier if step not in old]
        if self.is_live:  # its bar shows the rest
            finished = [step for step in finished if step in standing.passed]
        else:
            count = f"{index} of {counted(len(checklist.steps), 'step')}"
            lines.append(f"{checklist.title} ({count} {'passed' if old else 'finished'})")
            lines += self._list(_OLD, old, checklist)
        lines += self._list("Finished:", finished, checklist)
        if not checklist.lab.milestone:
            lines += self._milestones(checklist.lab, earlier)
        return [*lines, ""] if lines else []

    def _milestones(self, lab: Lab, steps: Sequence[Step]) -> Iterator[str]:
        passed = {name for step in steps for name in step.tests}
        before = {name for step in steps[:-1] for name in step.tests}
        for name, tests in milestone_tests(lab, self.root).items():
            if tests <= passed and not tests <= before:
                yield f"That completes a milestone. To submit it: `autograder next {lab.name}-{name}`"

    def _failing(self, standing: Standing, step: Step) -> list[str]:
        if (edit := standing.edit) and edit.is_regression:
            lines = (f"  {text}" for text in edit.quote(max(self.rows // 5, 4), self._width - 2))
            return [f"Failing: {step.label}. {PASSED_BEFORE}", *lines]
        return [f"Failing: {step.label}", *[_KEPT_SEED] * standing.is_on_kept_seed]

    def _failure_fields(self, standing: Standing, step: Step) -> str:
        names = standing.checklist.required.intersection(step.tests)
        untested = len(names - standing.verdicts.keys())
        return format_fields(
            ("not run", f"{counted(untested, 'other test')} of this step" * bool(untested)),
            ("hints", self._hints(standing.checklist.lab, step)),
            ("reread", f"{self.command} --task"),
        )

    def _also_finished(self) -> list[str]:
        return [f"Finished earlier: {', '.join(self.finished)}"] if self.finished else []

    def _list(self, label: str, steps: Sequence[Step], checklist: Checklist) -> list[str]:
        """Name steps with their titles, or as ranges if those would not fit a row."""
        text = f"{label} {', '.join(step.label for step in steps)}"
        if len(text) > self._width:
            runs = groupby(checklist.steps, key=steps.__contains__)
            text = f"{label} {', '.join(name_steps([*run]) for is_named, run in runs if is_named)}"
        return [text] if steps else []

    def _markdown(self, text: str) -> list[str]:
        from autograder.report.plain_markdown import markdown_rows  # slow to import

        return markdown_rows(text, self._width)

    def _task(self, lab: Lab, step: Step, room: int) -> list[str]:
        rows = self._markdown(task_text(self.root, lab, step))
        if len(filled := [row for row in rows if row]) <= room:
            while len(rows) > room:  # the first blank rows go, so that the approach stays apart
                rows.remove("")
            return rows
        # End at a paragraph if one fits, so that no table or list is left half shown.
        ends = [sum(map(bool, rows[:number])) for number, row in enumerate(rows) if not row]
        end = max((each for each in ends if each < room), default=max(room - 1, 1))
        hides_approach = any(row.startswith(APPROACH) for row in filled[end:])
        rest = "the rest, with the approach" if hides_approach else "the rest"
        way = "Press t for" if self.is_live else f"`{self.command} --task` prints"
        return [*filled[:end], f"… {way} {rest}."]

    def _task_fields(self, checklist: Checklist, progress: Progress) -> str:
        lab, step = checklist.lab, progress.step
        is_new_page = not progress.index or progress.steps[progress.index - 1].page != step.page
        chapters = chapters_before(step.page) if is_new_page else []
        stubs, tests = list_stubs(progress), len(checklist.required.intersection(step.tests))
        passing = sum(test.verdict is Verdict.PASS for test in progress.tests)
        fields = [
            ("read", f"in the book: {'; '.join(chapters)}" if chapters else ""),
            ("files", self._files(step)),
            ("stubs", stubs if self.is_live else stubs and f"{_STUB_LINE} remains in {stubs}."),
            ("tests", f"{passing} of the step's {tests} pass so far" * bool(passing)),
            ("reached", _path_to_stub(progress, self._width - LABEL_WIDTH)),
        ]
        if not self.is_live:
            then = f"Run `{self.command}` again. With `--watch`, it runs at each save."
            if not any(map(is_stub, progress.tests)):
                check = f"pytest {self._path(lab.name)} --step {step.name}"
                then += f"\nIf you have written this step already, `{check}` shows why it fails."
            rules = f"{self._path(lab.name, HANDOUT)}, or `{self.command} --task`"
            fields += [("rules", rules), ("hints", self._hints(lab, step)), ("then", then)]
        return wrap_fields(format_fields(*fields), self._width)

    def _files(self, step: Step) -> str:
        return ", ".join(map(self._path, step.files))

    def _hints(self, lab: Lab, step: Step) -> str:
        hints = Hints(self.root, lab, step)
        remark = " (the first is the approach)" if hints.has_approach else ""
        return f"{self.command} --hint{remark}" if hints.texts and not self.is_live else ""

    def _notices(self, lab: Lab) -> list[str]:
        differences = sync_warnings(self.root / lab.name, lab, cells_count=True)
        notices = [*differences, *find_notices(self.root, [lab.name])][:_MAX_NOTICES]
        notices += [OUTDATED] if is_outdated(self.root) else []
        return [wrap(f"Warning: {line(each, MAX_SENTENCE)}", self._width) for each in notices]

    def _path(self, *parts: str) -> str:
        return quote_path(relative_path(self.root.joinpath(*parts)))


def describe_activity(standing: Standing) -> str:
    """Describe the running tests in one line, or return "" if there are none."""
    if (activity := standing.activity) is None:
        return ""
    count = f"{activity.done} of {counted(activity.total, 'test')} done"
    return {
        Task.REPEAT: f"Running {activity.test}",
        Task.EXPLAIN: "Replaying the failure to find its code",
        Task.STEP: f"Running step {activity.step.name}: {count}",
        Task.REST: f"Checking the rest of step {activity.step.name}: {count}",
        Task.RECHECK: f"Rechecking earlier steps, at {activity.step.name}: {count}",
        Task.SEARCH: f"Trying fresh seeds, round {standing.rounds + 1}: {count}",
    }[activity.task]


def highlight(screen: str) -> Text:
    """Color a screen's headings, commands and changed lines."""
    text = highlight_report(Text(screen))
    text.highlight_regex(r"(?m)^.* \(\d+ of \d+ steps?( finished| passed)?\)$", "bold")
    text.highlight_regex(rf"(?m)^({APPROACH}|(Hint \d|Task:).*)", "bold")
    text.highlight_regex(r"(?m)^Passes already:.*", "bold green")
    text.highlight_regex(f"(?m)^{_OLD}.*", "yellow")
    text.highlight_regex(r"`[^`\n]+`", "cyan")
    text.highlight_regex(r"(?m)^  \+ .*", "green")
    text.highlight_regex(r"(?m)^  - .*", "red")
    return text


def _path_to_stub(progress: Progress, width: int) -> str:
    """Return the student's calls that led to a stub, or "" if the test itself called each stub.

    A call of a later step's stub is a mistake in this step, and its place is the only clue.
    """
    for failure in (test.failure for test in progress.tests if test.failure and test.failure.stub):
        stack = failure.traceback or next(iter(failure.failed_tasks), None)
        if stack and len(stack.raised.frames) > 1:
            later = progress.steps[progress.index + 1 :]
            owners = (s for s in later if any(x.endswith(f":{failure.stub}") for x in s.stubs))
            remark = "".join(f"\nThat stub can wait until {step.label}." for step in owners)
            return format_traceback(stack, stack.raised.text, width, _MAX_FRAMES) + remark
    return ""
