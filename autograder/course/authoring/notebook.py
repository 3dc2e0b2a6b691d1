"""The notebook of an own lab: its handout, a cell for each stub, and a check for each test module."""

from __future__ import annotations

import inspect
from collections.abc import Iterator

from autograder.base.catalog import Lab
from autograder.course.authoring.source import HANDOUT
from autograder.course.stubs.myst import PageCell
from autograder.course.stubs.notebook import build_plain_notebook
from autograder.course.stubs.steps import fold
from autograder.grading.handout_rules import HINTS_FILE, own_hints
from autograder.grading.tests import tests_of

_SETUP_TEXT = """\
## Your code

Run the next cell first, and again after each restart of the kernel. Keep this notebook in the
directory `{lab}`.

A cell that starts with `%%labfile` saves one of your files, so run it after each edit. You may edit
the file itself instead."""
_SETUP_CODE = """\
%load_ext autograder.notebook
from autograder.notebook import check, open_lab

open_lab("{lab}")"""


def build_notebook(lab: Lab) -> bytes:
    """Return the contents of the `.ipynb` file for a lab whose directory has the stubs."""
    start = [
        _text((lab.given_dir / HANDOUT).read_text("utf-8")),
        _text(_SETUP_TEXT.format(lab=lab.name)),
        PageCell(True, _SETUP_CODE.format(lab=lab.name), []),
    ]
    return build_plain_notebook(lab, start, [*_hints(lab), *_checks(lab)])


def _hints(lab: Lab) -> Iterator[PageCell]:
    """Yield a cell in which each section of the hints file is folded, if the lab has that file."""
    if (file := lab.given_dir / HINTS_FILE).is_file():
        folded = [fold(title, text) for title, text in own_hints(file.read_text("utf-8"))]
        yield _text("\n\n".join(["## Hints", *folded]))


def _checks(lab: Lab) -> Iterator[PageCell]:
    for module in lab.modules:
        part, purpose = module.removeprefix("test_"), inspect.getdoc(lab.module(module)) or ""
        tests = "\n".join(f"- `{test.name}`: {test.promise}" for test in tests_of(lab, module))
        yield _text(f"## Tests in [{module}.py]({module}.py)\n\n{purpose}\n\n{tests}")
        yield PageCell(True, f'check("{lab.name}", "{part}")', [])


def _text(markdown: str) -> PageCell:
    return PageCell(False, markdown.strip(), [])
