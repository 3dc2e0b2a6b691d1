"""A step's approach and its rules' clauses in the generated files, in each mode and when left out."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import BUILT_IN, GIVEN, LABS, REPOSITORY
from autograder.base.steps import steps_of
from autograder.course.stubs import StubsError, build
from autograder.course.stubs.excerpts import select_clauses, select_rules
from autograder.course.stubs.guidance import Guidance, guidance_in, with_mode
from autograder.course.stubs.myst import cells_of
from autograder.course.stubs.steps import find_steps, list_steps, render_rules

NOTEBOOK, HINTS, STEPS = Path("lab.ipynb"), Path("HINTS.md"), Path("steps.json")
HANDOUT = """
## Rules

1. **Persistence.** Save first.
   - **Full disk.** Fail.
   - **Old records.** Skip.
"""
APPROACH = ":::{approach}\nLoop in\n`lock.py`.\n:::\n"
CHECK = '```{code-cell} ipython3\ncheck("lock", "locks")\n```\n'
DEMO = "```{code-cell} ipython3\n:tags: [demo]\n\ndemo(f)\n```\n"


def files_of(lab: str) -> dict[Path, bytes]:
    names = {NOTEBOOK: f"{lab}.ipynb", HINTS: HINTS, STEPS: STEPS}
    return {path: (GIVEN / lab / name).read_bytes() for path, name in names.items()}


def cells_in(files: dict[Path, bytes], kind: str) -> list[dict]:
    return [cell for cell in json.loads(files[NOTEBOOK])["cells"] if cell["cell_type"] == kind]


def titles_in(text: str) -> list[str]:
    return re.findall("<summary>(.*?)</summary>", text)


def step_from(text: str):
    sections = find_steps(LABS["lock"], list(cells_of(text)), HANDOUT, REPOSITORY / "book")
    [step] = list_steps(LABS["lock"], sections, {"lock/lock.py": b""})
    return step


def test_goal_approach_and_clauses_are_separate():
    rules = "```{rules} lock 1\n:clauses: Full disk\n:folded:\n```\n"
    step = step_from(f"## Step 1: a\n\nExclude.\n\n{rules}\n{APPROACH}\n{DEMO}\n{CHECK}")
    assert (step.text, step.approach) == ("Exclude.", "Loop in `lock.py`.")
    assert step.clauses == ("Full disk",)


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (f"## Step 1: a\n\n{APPROACH}\n{APPROACH}", "may have one approach"),
        (f'## Step 1: a\n\n+++ {{"tags": ["book"]}}\n\n{APPROACH}', "tagged `book`"),
        (f"## Before\n\n{APPROACH}\n## Step 1: a\n", "has an approach, but no check"),
        ("## Step 1: a\n\n```{rules} lock 1\n:clauses: Full\n```\n", "'Full' is not a clause"),
    ],
)
def test_mistakes_in_a_page_are_rejected(text, error):
    with pytest.raises(StubsError, match=error):
        step_from(f"{text}\n{CHECK}")


def test_rule_shows_its_opening_and_the_steps_clauses_and_folds_the_rest():
    rules = select_rules(HANDOUT, "1")
    shown, folded = render_rules(rules, True, select_clauses(rules, "Old records")).split(
        "<details>"
    )
    assert ("Save first." in shown, "Skip." in shown, "Fail." in shown) == (True, True, False)
    assert (titles_in(folded), "Fail." in folded) == (["Other special cases"], True)
    assert titles_in(render_rules(rules)) == ["Rule 1: Persistence", "Special cases"]


@pytest.mark.parametrize("lab", BUILT_IN)
def test_every_step_has_a_goal_and_an_approach(lab):
    steps = steps_of(LABS[lab])
    assert steps
    assert [step.name for step in steps if not (step.text and step.approach)] == []
    assert [step.name for step in steps if re.search(r"\b\d+\s+lines", step.text)] == []


@pytest.mark.parametrize("lab", BUILT_IN)
@pytest.mark.parametrize("guidance", [Guidance(mode="design"), Guidance(approaches=False)])
def test_code_cells_and_tests_are_the_same_with_any_guidance(lab, guidance):
    def graded(files):
        steps = [step | {"approach": "", "mode": ""} for step in json.loads(files[STEPS])]
        return cells_in(files, "code"), json.loads(files[NOTEBOOK])["metadata"], steps

    assert graded(guidance.apply(files_of(lab))) == graded(files_of(lab))


@pytest.mark.parametrize("lab", BUILT_IN)
def test_design_mode_makes_each_approach_the_first_hint_and_is_reversible(lab):
    guided = files_of(lab)
    design = with_mode(guided, "design")
    steps = steps_of(LABS[lab])
    cells = {cell["id"]: "".join(cell["source"]) for cell in cells_in(design, "markdown")}
    sections = re.split(r"(?m)^## ", design[HINTS].decode())[1:]
    for number, (step, section) in enumerate(zip(steps, sections, strict=True), 1):
        for text in (cells.get(f"hints-{number}", ""), section):
            assert (titles_in(text)[:1] == ["Hint: the approach"]) == bool(step.approach)
    assert not re.search(r"<details open>\n<summary>(Approach|Notes on)", "".join(cells.values()))
    assert all(re.sub("<!--.*?-->", "", text).strip() for text in cells.values())
    assert with_mode(design, "design") == design
    assert with_mode(design, "guided") == guided


def test_approach_is_folded_in_place_if_the_student_deleted_the_hints():
    notebook = json.loads(files_of("raft")[NOTEBOOK])
    notebook["cells"] = [cell for cell in notebook["cells"] if not cell["id"].startswith("hints")]
    guided = {NOTEBOOK: json.dumps(notebook).encode()}
    design = with_mode(guided, "design")
    assert design[NOTEBOOK].count(b">Hint: the approach<") == guided[NOTEBOOK].count(b">Approach<")
    assert json.loads(with_mode(design, "guided")[NOTEBOOK]) == notebook


@pytest.mark.parametrize("data", [b"", b"[1]", b'{"cells": [{}]}', b"\xff"])
def test_damaged_files_are_left_alone(data):
    files = dict.fromkeys([NOTEBOOK, HINTS, STEPS], data)
    assert Guidance(approaches=False, mode="design").apply(files) == files


@pytest.mark.parametrize("lab", BUILT_IN)
@pytest.mark.parametrize("mode", ["guided", "design"])
def test_nothing_is_left_of_omitted_approaches(lab, mode):
    files = Guidance(approaches=False).apply(with_mode(files_of(lab), mode))
    traces = rb'>Approach<|the approach<|<!-- approach|"approach"|an outline<|After you pass|--mode'
    assert not re.search(traces, b"".join(files.values()))
    assert b"Hint: the idea" in files[HINTS]
    assert with_mode(files, "design") == files


def test_edition_sets_the_mode_or_omits_the_approaches(tmp_path):
    shutil.copytree(REPOSITORY / "solutions/lock", tmp_path / "solutions/lock")
    (tmp_path / "book").mkdir()
    shutil.copy(REPOSITORY / "book/lock_lab.md", tmp_path / "book/lock.md")

    def generate(setting: str) -> Guidance:
        (tmp_path / "_config.yml").write_text(f"sphinx: {{config: {{{setting}}}}}")
        build(tmp_path / "solutions", tmp_path / "labs")
        return guidance_in([tmp_path / "labs/lock"])

    assert generate("book_mode: design") == Guidance(mode="design")
    assert generate("book_approaches: false") == Guidance(approaches=False)
    with pytest.raises(StubsError, match="'hard', but must be guided or design"):
        generate("book_mode: hard")
