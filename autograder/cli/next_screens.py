"""The screens of `autograder next`: a step's task, its failure, and the end of a lab."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from rich.console import Console
from rich.text import Text

from autograder.base.catalog import Lab
from autograder.base.main_path import MAIN_LABS, WARM_UP, chapters_before, lab_label
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.shell import quote_path, relative_path
from autograder.base.steps import Step
from autograder.base.wording import counted
from autograder.cluster.runner.decorators import ON_OWN_LAYERS
from autograder.course.stubs.excerpts import split_rule
from autograder.course.stubs.guidance import Guidance, guidance_in
from autograder.grading.course_points import for_practice, milestone_tests, with_cap
from autograder.grading.handout_rules import HINTS_FILE, Rule, rules_in
from autograder.grading.notebook.file_sync import read_text, sync_warnings
from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.walk import Walk
from autograder.grading.source_warnings import OUTDATED, find_notices, is_outdated
from autograder.grading.tests import all_tests, lab_verdict
from autograder.report.plain_markdown import markdown_rows
from autograder.report.progress import (
    IF_WRITTEN,
    Progress,
    Stage,
    list_stubs,
    name_steps,
    step_report,
)
from autograder.report.short_report import ROWS, advice_lines, count_rows
from autograder.report.summary import describe_total, describe_unavailable, is_stub, problem_lines
from autograder.report.terminal import highlight_report
from autograder.report.traceback_text import format_traceback
from autograder.report.wrapping import LABEL_WIDTH, format_fields, wrap, wrap_fields

_MAX_WIDTH = 100  # of a task's text
_BESIDE_FAILURE = 9  # rows of a task that shares the screen with a failure
_MAX_NOTICES, _MAX_FRAMES = 2, 4
_BLOCK = re.compile(r"- |\d+\. |\||```")  # the start of a list, a table or code
_APPROACH = "Approach:"
_HANDOUT = "README.md"
_SUBMIT = "Nothing has been submitted. Unless your course asks for something else, upload a zip:"


@dataclass
class Screens:
    """The printer of the screens.

    Attributes:
        root: The student's solution directory.
        command: The command as the student typed it.
        passed: The names of the labs that this run has found to be finished already.
    """

    console: Console
    root: Path
    command: str
    passed: list[str] = field(default_factory=list)

    @property
    def _width(self) -> int:
        return min(self.console.width, _MAX_WIDTH)

    def show_passed(self, checklist: Checklist) -> None:
        """Mention a finished lab at the top of the following screen."""
        self.passed.append(checklist.name)

    def show_step(self, walk: Walk, progress: Progress) -> None:
        """Print the finished steps, and then the unfinished step's task, its failure, or both."""
        checklist, step = walk.checklist, progress.step
        head = [*self._heading(walk, progress), ""]
        notices = self._notices(checklist.lab)
        if progress.stage is Stage.UNWRITTEN:
            head.append(f"Next: {step.label}")
            tail = ["", self._task_fields(checklist, progress), *notices]
            room = ROWS - 1 - count_rows("\n".join([*head, *tail]), self._width)
            self._print("\n".join([*head, "", *self._task(checklist.lab, step, room), *tail]))
            return
        if progress.stage is Stage.UNKNOWN:
            task = self._task(checklist.lab, step, _BESIDE_FAILURE)
            head += [f"Next: {step.label}", *task, "", IF_WRITTEN]
        else:
            head.append(f"Failing: {step.label}")
        fields = ("hints", self._hints(checklist.lab, step)), ("reread", f"{self.command} --task")
        closing = "\n".join([format_fields(*fields), *notices])
        lab, width = checklist.lab.name, self.console.width
        heading = "\n".join(head)
        self._print(step_report(lab, heading, progress, walk.advice, width, closing))

    def show_whole_task(self, checklist: Checklist, step: Step) -> None:
        """Print a step's task without cutting it, followed by its rules."""
        handout = read_text(checklist.lab.given_dir / _HANDOUT) or ""
        rules = (rule for rule in rules_in(handout) if rule.label in (*step.rules, *step.included))
        texts = [self._task_text(checklist.lab, step)]
        texts += (self._rule_text(checklist.lab, step, rule) for rule in rules)
        rows = markdown_rows("\n\n".join(texts), self._width)
        fields = ("files", self._files(step)), ("hints", self._hints(checklist.lab, step))
        heading = f"{checklist.title}\n\nNext: {step.label}\n"
        self._print("\n".join([heading, *rows, "", format_fields(*fields)]))

    def show_ending(self, walk: Walk, following: Lab | None) -> None:
        """Print a finished lab's total, how to submit it, and the next lab."""
        checklist, lab = walk.checklist, walk.checklist.lab
        result = with_cap(lab_verdict(lab, walk.verdicts, lambda name: ""), lab.safety_cap)
        lines = [
            *self._also_finished(),
            f"{checklist.title} ({len(checklist.steps)} of {counted(len(checklist.steps), 'step')})",
            f"Finished: {checklist.name}, with {describe_total(result)}.",
            *([] if checklist.name == WARM_UP else for_practice(lab, self.root).notes),
            describe_unavailable(result),
            *problem_lines(lab.name, result.optional),
            *advice_lines(walk.advice),
            *self._notices(lab),
        ]
        fields = format_fields(*self._ending_fields(checklist, following))
        text = wrap("\n".join(filter(None, lines)), self._width)
        self._print(f"{text}\n\n{wrap_fields(fields, self._width)}")

    def _ending_fields(
        self, checklist: Checklist, following: Lab | None
    ) -> Iterator[tuple[str, str]]:
        lab, path = checklist.lab, self._path(checklist.lab.name)
        if any(test.name.endswith(ON_OWN_LAYERS) for test in all_tests(lab)) and not lab.milestone:
            yield "try", f"Run it on your own Raft: `pytest {path} --own-layers`"
        if checklist.name != WARM_UP:
            # A zip inside the lab's directory would contain itself.
            is_inside = Path.cwd().is_relative_to(self.root / lab.name)
            root = Path(relative_path(self.root))
            archive = quote_path((root if is_inside else Path()) / f"{lab.assignment}.zip")
            folder = quote_path(root / lab.name)
            yield "submit", f"{_SUBMIT}\n`python -m zipfile -c {archive} {folder}`"
        if following:
            yield (
                "next",
                f"{lab_label(following)}: {following.title}\n`autograder next {following.name}`",
            )
        elif checklist.name == [*MAIN_LABS][-1]:
            yield "next", "That was the last main lab. `autograder labs` lists the extra ones."

    def _heading(self, walk: Walk, progress: Progress) -> Iterator[str]:
        steps, index = progress.steps, progress.index
        yield from self._also_finished()
        yield f"{walk.checklist.title} ({index} of {counted(len(steps), 'step')} finished)"
        if earlier := steps[: walk.skipped]:
            yield f"Finished earlier: {self._list(earlier)}"
        if now := steps[walk.skipped : index]:
            yield f"Finished: {self._list(now)}"
        lab = walk.checklist.lab
        passed = {name for step in steps[:index] for name in step.tests}
        before = {name for step in steps[: max(index - 1, 0)] for name in step.tests}
        for name, tests in milestone_tests(lab, self.root).items():
            if tests <= passed and not tests <= before and not lab.milestone:
                yield f"That completes a milestone. To submit it: `autograder next {lab.name}-{name}`"

    def _also_finished(self) -> list[str]:
        return [f"Finished earlier: {', '.join(self.passed)}"] if self.passed else []

    def _list(self, steps: Sequence[Step]) -> str:
        """Name steps with their titles, or as a range if those would not fit a row."""
        titles = ", ".join(step.label for step in steps)
        return titles if len(f"Finished earlier: {titles}") <= self._width else name_steps(steps)

    def _guidance(self, lab: Lab) -> Guidance:
        return guidance_in([self.root / lab.name, lab.given_dir])

    def _task_text(self, lab: Lab, step: Step) -> str:
        """Return a step's goal, followed by its approach if the student is guided."""
        guidance = self._guidance(lab)
        if not (step.approach and guidance.approaches and guidance.mode == "guided"):
            return step.text
        separator = "\n\n" if _BLOCK.match(step.approach) else " "
        return f"{step.text}\n\n{_APPROACH}{separator}{step.approach}"

    def _rule_text(self, lab: Lab, step: Step, rule: Rule) -> str:
        """Return a rule's opening and the step's clauses, followed by the other clauses' titles."""
        paragraphs = [rule.label, split_rule(rule, step.clauses)[0]]
        if others := [title for title in rule.clauses if title not in step.clauses]:
            handout = self._path(lab.name, _HANDOUT)
            paragraphs.append(f"Other special cases, in {handout}: {'; '.join(others)}.")
        return "\n\n".join(paragraphs)

    def _task(self, lab: Lab, step: Step, room: int) -> list[str]:
        rows = markdown_rows(self._task_text(lab, step), self._width)
        if len(filled := [row for row in rows if row]) <= room:
            while len(rows) > room:  # the first blank rows go, so that the approach stays apart
                rows.remove("")
            return rows
        # End at a paragraph if one fits, so that no table or list is left half shown.
        ends = [sum(map(bool, rows[:number])) for number, row in enumerate(rows) if not row]
        end = max((each for each in ends if each < room), default=max(room - 1, 1))
        hides_approach = any(row.startswith(_APPROACH) for row in filled[end:])
        rest = "the rest, with the approach" if hides_approach else "the rest"
        return [*filled[:end], f"… `{self.command} --task` prints {rest}."]

    def _task_fields(self, checklist: Checklist, progress: Progress) -> str:
        lab, step = checklist.lab, progress.step
        is_new_page = not progress.index or progress.steps[progress.index - 1].page != step.page
        chapters = chapters_before(step.page) if is_new_page else []
        stubs = list_stubs(progress)
        then = f"Run `{self.command}` again."
        if not any(map(is_stub, progress.tests)):
            check = f"pytest {self._path(lab.name)} --step {step.name}"
            then += f"\nIf you have written this step already, `{check}` shows why it fails."
        fields = format_fields(
            ("read", f"in the book: {'; '.join(chapters)}" if chapters else ""),
            ("files", self._files(step)),
            ("stubs", stubs and f"`raise NotImplementedError` remains in {stubs}."),
            ("reached", _path_to_stub(progress, self._width - LABEL_WIDTH)),
            ("rules", f"{self._path(lab.name, _HANDOUT)}, or `{self.command} --task`"),
            ("hints", self._hints(lab, step)),
            ("then", then),
        )
        return wrap_fields(fields, self._width)

    def _files(self, step: Step) -> str:
        return ", ".join(map(self._path, step.files))

    def _hints(self, lab: Lab, step: Step) -> str:
        """Return the place of a step's hints, or of all hints if the step has no heading there."""
        if (hints := read_text(self.root / lab.name / HINTS_FILE)) is None:
            return ""
        heading = re.search(rf"(?m)^## {re.escape(step.title)}$", hints)
        number = f":{hints.count(chr(10), 0, heading.start()) + 1}" if heading else ""
        is_folded = step.approach and self._guidance(lab).mode == "design"
        remark = " (the first is the approach)" if is_folded else ""
        return self._path(lab.name, HINTS_FILE) + number + remark

    def _notices(self, lab: Lab) -> list[str]:
        differences = sync_warnings(self.root / lab.name, lab, cells_count=True)
        notices = [*differences, *find_notices(self.root, [lab.name])][:_MAX_NOTICES]
        notices += [OUTDATED] if is_outdated(self.root) else []
        return [wrap(f"Warning: {line(each, MAX_SENTENCE)}", self._width) for each in notices]

    def _path(self, *parts: str) -> str:
        return quote_path(relative_path(self.root.joinpath(*parts)))

    def _print(self, screen: str) -> None:
        text = highlight_report(Text(screen))
        text.highlight_regex(r"(?m)^.* \(\d+ of \d+ steps?( finished)?\)$", "bold")
        text.highlight_regex(f"(?m)^{_APPROACH}", "bold")
        text.highlight_regex(r"`[^`\n]+`", "cyan")
        self.console.print(text, soft_wrap=True)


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
