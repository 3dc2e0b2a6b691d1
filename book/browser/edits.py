"""Compares the reader's files with a failed test's baseline, which `workspace/baselines.js` keeps."""

from __future__ import annotations

from functools import lru_cache

import msgspec

from autograder.grading.progress import changes
from autograder.grading.progress.changes import Files, describe_changes, diff_lines

_CONTEXT = 1  # unchanged lines around each changed place
_MAX_DIFF_LINES = 40  # because each failure's result is saved


class Edit(msgspec.Struct):
    """The difference between a test's baseline and the tested files."""

    step: str  # the name of the step that the baseline finished, or "" if it passed the test itself
    changed: str  # the text of the field with that label, or ""
    diff: list[str]  # empty unless the test itself has passed


class Baselines(msgspec.Struct, frozen=True):
    """The baselines of the requested tests that have one."""

    texts: list[str] = []
    copies: dict[str, dict[str, int]] = {}  # by test, the index of each file's text
    steps: dict[str, str] = {}  # by test, the `Edit.step`

    def last_pass(self, test: str, files: Files) -> changes.Edit | None:
        """Return a test's baseline, if it has one, with the same files among `files`."""
        if test not in self.copies:
            return None
        step, old = self.steps[test], {name: self.texts[n] for name, n in self.copies[test].items()}
        since = f"since step {step} passed" if step else "since this test passed"
        return changes.Edit(old, {name: files.get(name, "") for name in old}, since, not step)

    def edit_since(self, test: str, files: Files, is_at_stub: bool) -> Edit | None:
        """Compare a test's baseline, if it has one, with the same files among `files`."""
        if test not in self.copies:
            return None
        step, copy = self.steps[test], self.copies[test]
        versions = ((name, self.texts[index], files.get(name, "")) for name, index in copy.items())
        names, diff = _compare(tuple(versions))
        since = f"step {step}" if step else "this test"
        changed = f"since {since} passed: {names}" if names and not is_at_stub else ""
        return Edit(step, changed, [] if step else diff)


@lru_cache(maxsize=8)  # most failures of a run have the same baseline
def _compare(versions: tuple[tuple[str, str, str], ...]) -> tuple[str, list[str]]:
    """Return the changed definitions and the diff, given each file's name, old text and new text."""
    old = {name: text for name, text, _ in versions}
    new = {name: text for name, _, text in versions}
    diff = list(diff_lines(old, new, _CONTEXT))
    if (omitted := len(diff) - _MAX_DIFF_LINES) > 1:
        diff[_MAX_DIFF_LINES:] = [f"… {omitted} more lines are not shown."]
    return describe_changes(old, new), diff
