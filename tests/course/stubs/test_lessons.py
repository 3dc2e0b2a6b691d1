"""Each main lab's notebook is a lesson: setup, demos, steps with their rules, and an ending."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.base.main_path import MAIN_LABS
from autograder.course.stubs import StubsError
from autograder.course.stubs.excerpts import select_rules
from autograder.course.stubs.guidance import without_outlines
from autograder.course.stubs.notebook import pages_of
from autograder.course.stubs.steps import RULES_DIRECTIVE
from autograder.course.submission_files.notebooks import _cell_warnings
from autograder.grading.notebook import cells


def notebook_of(lab: str) -> bytes:
    return (GIVEN / lab / f"{lab}.ipynb").read_bytes()


def sources(notebook: bytes, kind: str) -> list[str]:
    return ["".join(c["source"]) for c in json.loads(notebook)["cells"] if c["cell_type"] == kind]


@pytest.mark.parametrize("lab", LABS)
def test_first_code_cell_is_the_setup(lab):
    assert sources(notebook_of(lab), "code")[0].endswith(f'open_lab("{lab}")')


@pytest.mark.parametrize("lab", MAIN_LABS)
def test_demos_precede_the_first_check_and_the_total(lab):
    code = sources(notebook_of(lab), "code")
    calls = re.findall(r"(?m)^(demo|check)\(", "\n".join(code))
    assert calls[:2] == calls[-2:] == ["demo", "check"]
    assert code[-1] == f'check("{lab}")'


@pytest.mark.parametrize("lab", MAIN_LABS)
def test_every_numbered_rule_is_included_in_a_step(lab):
    pages = "".join(page.read_text("utf-8") for page in pages_of(lab, REPOSITORY / "book"))
    included = {n for match in RULES_DIRECTIVE.finditer(pages) for n in match["names"].split(", ")}
    assert included >= {str(r.number) for r in LABS[lab].rules if r.number and r.section == "Rules"}


def test_unknown_rule_is_rejected():
    with pytest.raises(StubsError, match="no rule or section '2'"):
        select_rules("## Rules\n\n1. One.\n\n## Steps\n\n2. Two.\n", "1, 2")


@pytest.mark.parametrize("lab", MAIN_LABS)
def test_design_notes_are_omitted_with_the_outlines(lab):
    notebook = notebook_of(lab)
    assert b"A rejected alternative" in notebook
    assert b"Details of the reference" not in notebook
    [stripped] = without_outlines({Path("a.ipynb"): notebook}).values()
    assert not re.search(b"After you pass|A rejected alternative", stripped)
    assert b"What comes next" in stripped


def test_later_steps_link_to_their_files():
    [step] = (text for text in sources(notebook_of("mapreduce"), "markdown") if "## Step 5" in text)
    assert "[coordinator.py](coordinator.py)" in step


def test_a_check_of_only_hardening_may_be_among_the_others_as_in_released_notebooks():
    current = json.loads(notebook_of("mapreduce"))
    order = current["cells"]
    [network] = (cell for cell in order if cell["id"] == "check-test_network")
    [end] = (cell for cell in order if cell["id"] == "check-test_end")
    order.remove(network)
    order.insert(order.index(end), network)

    notebook = cells.parse(json.dumps(current).encode())

    assert list(_cell_warnings(notebook, LABS["mapreduce"], ("mapreduce.ipynb",))) == []


def test_files_may_precede_all_checks_as_in_released_notebooks():
    current = json.loads(notebook_of("replicated"))
    released = sorted(current["cells"], key=lambda cell: not cell["id"].startswith("file-"))

    def warnings(order):
        notebook = cells.parse(json.dumps(current | {"cells": order}).encode())
        return "".join(_cell_warnings(notebook, LABS["replicated"], ("replicated.ipynb",)))

    assert warnings(current["cells"]) == warnings(released) == ""
    assert "Cells were moved" in warnings(released[::-1])
