"""The text of a step for the terminal: its task, its rules and its hints, in the student's mode."""

from __future__ import annotations

import html
import re
from contextlib import suppress
from pathlib import Path

import msgspec

from autograder.base.catalog import Lab
from autograder.base.shell import quote_path, relative_path
from autograder.base.steps import Mode, Step
from autograder.course.stubs.excerpts import split_rule
from autograder.course.stubs.guidance import guidance_in
from autograder.grading.handout_rules import HINTS_FILE, Rule, own_hints, rules_in
from autograder.grading.notebook.file_sync import read_text
from autograder.grading.progress.memory import CACHE_DIR

APPROACH = "Approach:"
HANDOUT = "README.md"
_APPROACH_HINT = "the approach"
_BLOCK = re.compile(r"- |\d+\. |\||```")  # the start of a list, a table or code
_HINT = re.compile(
    r"(?s)<summary>Hint: (.*?)</summary>\s*<blockquote>(.*?)</blockquote>\s*</details>"
)


def task_text(root: Path, lab: Lab, step: Step) -> str:
    """Return the Markdown of a step's goal, followed by its approach if the student is guided."""
    if _approach_mode(root, lab, step) != "guided":
        return step.text
    separator = "\n\n" if _BLOCK.match(step.approach) else " "
    return f"{step.text}\n\n{APPROACH}{separator}{step.approach}"


def _approach_mode(root: Path, lab: Lab, step: Step) -> Mode | None:
    """Return the student's mode, or None if the step has no approach or the course withholds it."""
    guidance = guidance_in([root / lab.name, lab.given_dir])
    return guidance.mode if step.approach and guidance.approaches else None


def rule_texts(root: Path, lab: Lab, step: Step) -> list[str]:
    """Return the Markdown of each rule that a step shows or tests."""
    rules = rules_in(read_text(lab.given_dir / HANDOUT) or "")
    handout = quote_path(relative_path(root / lab.name / HANDOUT))
    labels = *step.rules, *step.included
    return [_rule_text(step, rule, handout) for rule in rules if rule.label in labels]


def _rule_text(step: Step, rule: Rule, handout: str) -> str:
    """Return a rule's opening and the step's clauses, followed by the other clauses' titles."""
    paragraphs = [rule.label, split_rule(rule, step.clauses)[0]]
    if others := [title for title in rule.clauses if title not in step.clauses]:
        paragraphs.append(f"Other special cases, in {handout}: {'; '.join(others)}.")
    return "\n\n".join(paragraphs)


class Hints:
    """A step's hints, and the number that the student has seen.

    They come from the student's own hints file, which has only the hints that the course gives. In the
    mode `design`, the first hint is the approach.

    Attributes:
        texts: The title and the Markdown of each hint.
        has_approach: Whether the first one is the approach.
    """

    def __init__(self, root: Path, lab: Lab, step: Step) -> None:
        self.step = step
        self.has_approach = _approach_mode(root, lab, step) == "design"
        self.texts = [(_APPROACH_HINT, step.approach)] * self.has_approach
        if file := read_text(root / lab.name / HINTS_FILE):
            self.texts += own_hints(file) if lab.directory else _folded_hints(file, step)
        self._key = "" if lab.directory else step.name  # an own lab's steps share their hints
        self._path = root / lab.name / CACHE_DIR / "hints.json"
        try:
            self._counts = msgspec.json.decode(self._path.read_bytes(), type=dict[str, int])
        except (OSError, ValueError):
            self._counts = {}

    @property
    def seen(self) -> int:
        """The number of hints that have been shown."""
        return min(max(self._counts.get(self._key, 0), 0), len(self.texts))

    def reveal(self) -> range:
        """Return the index of the next hint or, after the last one, the indexes of all."""
        seen = self.seen
        if seen == len(self.texts):
            return range(seen)
        self._counts[self._key] = seen + 1
        with suppress(OSError):
            self._path.parent.mkdir(exist_ok=True)
            self._path.write_bytes(msgspec.json.encode(self._counts))
        return range(seen, seen + 1)


def _folded_hints(file: str, step: Step) -> list[tuple[str, str]]:
    section = file.partition(f"\n## {step.title}\n")[2].partition("\n## ")[0]
    hints = ((html.unescape(title), text.strip()) for title, text in _HINT.findall(section))
    return [hint for hint in hints if hint[0] != _APPROACH_HINT]
