"""Compares the reader's files with a failed test's baseline, which `workspace/baselines.js` keeps."""

from __future__ import annotations

from functools import lru_cache

import msgspec

from autograder.grading.progress.changes import Edit, Files

_MAX_DIFF_LINES = 40  # because each failure's result is saved
_Texts = tuple[tuple[str, str], ...]  # the name and text of each file


class Baselines(msgspec.Struct, frozen=True):
    """The baselines of the requested tests that have one."""

    texts: list[str] = []
    copies: dict[str, dict[str, int]] = {}  # by test, the index of each file's text
    steps: dict[str, str] = {}  # by test, the `Edit.step`, or "" if the test itself has passed

    def last_pass(self, test: str, files: Files) -> Edit | None:
        """Return a test's baseline, if it has one, with the same files among `files`."""
        if test not in self.copies:
            return None
        step, old = self.steps[test], {name: self.texts[n] for name, n in self.copies[test].items()}
        return Edit(old, {name: files.get(name, "") for name in old}, step, is_regression=not step)

    def describe_edit(self, test: str, files: Files, is_at_stub: bool) -> dict[str, object] | None:
        """Return the `edit` of a failed test's result, or None if the test has no baseline."""
        if (edit := self.last_pass(test, files)) is None:
            return None
        changed, diff = _compare((*edit.old.items(),), (*edit.new.items(),), edit.step)
        return {"step": edit.step, "changed": "" if is_at_stub else changed, "diff": diff}


@lru_cache(maxsize=8)  # most failures of a run have the same baseline
def _compare(old: _Texts, new: _Texts, step: str) -> tuple[str, list[str]]:
    """Return the field `changed` and a regression's diff."""
    edit = Edit(dict(old), dict(new), step, is_regression=not step)
    return edit.describe(), edit.quote(_MAX_DIFF_LINES) if edit.is_regression else []
