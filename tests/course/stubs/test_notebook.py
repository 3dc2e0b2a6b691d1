"""Generation of a lab's notebook from its chapters and stubs."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import nbformat
import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY, Lab
from autograder.course.stubs import StubsError, build, check
from autograder.course.stubs.notebook import build_notebook, build_notebooks
from autograder.grading.fingerprints import fingerprint
from autograder.grading.notebook import cells
from autograder.grading.tests import list_tests

LAB = LABS["lock"]
TEXT = (REPOSITORY / "book" / "lock_lab.md").read_text(encoding="utf-8")
TEXT = TEXT.replace("[](lock.md)", "the chapter")  # whose title differs in the small books here
TEXT = TEXT.replace("```{after-you-pass} lock\n```", "")  # those books have no design notes
STUBS = {file: (GIVEN / file).read_bytes() for lab in LABS.values() for file in lab.files}
STUBS |= {f"{lab}/README.md": (GIVEN / lab / "README.md").read_bytes() for lab in LABS}
[FILE_BLOCK] = re.findall(r"(?s):::\{dropdown\} Your file.*?\n:::", TEXT)


def parsed(lab: Lab) -> dict[str, Any]:
    built: dict[str, Any] = json.loads((GIVEN / lab.name / f"{lab.name}.ipynb").read_bytes())
    return built


def graded(notebook: dict[str, Any]) -> dict[str, dict[str, Any]]:
    """Return the cells' nbgrader metadata by ID."""
    found = [cell["metadata"].get("nbgrader") for cell in notebook["cells"]]
    return {each["grade_id"]: each for each in found if each}


@pytest.mark.parametrize("lab", LABS.values(), ids=LABS)
def test_every_lab_has_a_valid_notebook(lab: Lab) -> None:
    text = (GIVEN / lab.name / f"{lab.name}.ipynb").read_text(encoding="utf-8")
    read = nbformat.reads(text, as_version=nbformat.NO_CONVERT)
    nbformat.validate(read)
    # Saving the notebook in Jupyter does not change it.
    assert nbformat.writes(read) + "\n" == text


@pytest.mark.parametrize("lab", LABS.values(), ids=LABS)
def test_each_file_has_a_cell_with_exactly_its_stub(lab: Lab) -> None:
    written = cells.written_files(
        cells.parse((GIVEN / lab.name / f"{lab.name}.ipynb").read_bytes()), lab
    )
    assert {each.file: each.text.encode() for each in written} == {f: STUBS[f] for f in lab.files}
    assert all(each.notes == [] for each in written)


@pytest.mark.parametrize("lab", LABS.values(), ids=LABS)
def test_each_module_has_a_locked_cell_worth_its_points(lab: Lab) -> None:
    found = graded(parsed(lab))
    assert cells.files_first(list(found)) == cells.expected_ids(lab)
    checks = {id: each for id, each in found.items() if each["grade"]}
    assert list(checks) == [f"check-{path.stem}" for path in lab.suite]
    assert sum(each["points"] for each in checks.values()) == 100
    assert sum(test.points for test in list_tests(lab)) == 100
    assert all(each["locked"] and not each["solution"] for each in checks.values())
    files = [each for id, each in found.items() if id not in checks]
    assert all(each["solution"] and not each["locked"] for each in files)
    assert {each["schema_version"] for each in found.values()} == {3}


@pytest.mark.slow
def test_generation_is_deterministic() -> None:
    built = build_notebooks(REPOSITORY / "book", STUBS)["lock/lock.ipynb"]
    assert built == build_notebooks(REPOSITORY / "book", STUBS)["lock/lock.ipynb"]
    assert built == (GIVEN / "lock" / "lock.ipynb").read_bytes()


def test_a_notebook_records_its_stubs_fingerprints() -> None:
    known = cells.parse(build_notebook(LAB, [TEXT], STUBS)).stubs
    assert known == {"lock/lock.py": fingerprint(STUBS["lock/lock.py"].decode())}
    assert fingerprint("a\n\n") == fingerprint("a") != fingerprint("b")


@pytest.mark.parametrize(
    ("old", "new", "sentence"),
    [
        ('check("lock", "pace")', "1 + 1", "needs the cells"),
        ('check("lock", "pace")', 'check("lock", "maybe")', "needs the cells"),
        ('check("lock", "pace")', 'check("kv", "pace")', "checks 'kv'"),
        ("../labs/lock/lock.py", "../labs/kv/messages.py", "kv/messages.py, which students do not"),
        (FILE_BLOCK, "", "needs the cells"),
    ],
)
def test_a_missing_or_duplicated_cell_is_rejected(old: str, new: str, sentence: str) -> None:
    assert old in TEXT
    with pytest.raises(StubsError, match=re.escape(sentence)):
        build_notebook(LAB, [TEXT.replace(old, new)], STUBS)


ONLY_BOOK = """
+++ {"tags": ["book"]}

See [](kv.md), and {term}`clerk`.

:::{dropdown} Hint: where to begin
With the clerk.
:::

```{code-cell} ipython3
:tags: [book, hide-input]

from book.figures import suite_table
```

+++ {"tags": ["book"]}

What the picture shows.

+++

Said in both.

"""


def beginning_with(text: str) -> str:
    """Return the lab's chapter with `text` inserted at the start."""
    _, settings, rest = TEXT.split("---\n", 2)
    return f"---\n{settings}---\n\n{text}\n\n{rest}"


def test_book_only_content_is_omitted() -> None:
    built = build_notebook(LAB, [beginning_with(ONLY_BOOK)], STUBS)
    first = "".join(json.loads(built)["cells"][0]["source"])
    assert first.startswith("Said in both.")
    text = built.decode()
    assert [
        word
        for word in ("clerk`", "where to begin", "suite_table", "picture shows")
        if word in text
    ] == []


def test_cell_tags_are_not_copied() -> None:
    without = TEXT.replace(":tags: [skip-execution]\n\n", "")
    assert without != TEXT
    assert build_notebook(LAB, [without], STUBS) == build_notebook(LAB, [TEXT], STUBS)


@pytest.mark.parametrize(
    "text",
    [
        ":::{dropdown} Hint\nBegin.\n:::",
        "```{include} ../labs/lock/README.md\n```",
        "A {term}`clerk`.",
        "See [](kv.md).",
    ],
)
def test_myst_syntax_is_rejected(text: str) -> None:
    with pytest.raises(StubsError, match=re.escape(text.partition("\n")[0][-8:])):
        build_notebook(LAB, [beginning_with(text)], STUBS)


def test_an_unknown_test_module_is_rejected() -> None:
    with pytest.raises(StubsError, match="no tests that match 'nothing'"):
        build_notebook(LAB, [TEXT.replace('"pace"', '"nothing"')], STUBS)


def test_only_labs_with_a_chapter_get_a_notebook(tmp_path: Path) -> None:
    (tmp_path / "lock.md").write_text(TEXT, encoding="utf-8")
    assert set(build_notebooks(tmp_path, STUBS)) == {
        f"lock/{name}" for name in ("lock.ipynb", "HINTS.md", "steps.json")
    }


TOC = """
parts:
  - chapters:
      - file: lock
        sections:
          - file: lock_pace
  - chapters:
      - file: order
      - file: lock_last
"""


def test_several_pages_make_one_notebook_in_the_order_of_the_book(tmp_path: Path) -> None:
    _, settings, _ = TEXT.split("---\n", 2)
    head = f"---\n{settings}---\n\n"
    place = TEXT.index("The second measures how fast")
    for name, text in {
        "_toc.yml": TOC,
        "lock.md": TEXT[:place],
        "lock_pace.md": head + TEXT[place:],
        "lock_last.md": head + "The end.\n",
        "order.md": "Of no lab.\n",
    }.items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    built = build_notebooks(tmp_path, STUBS)["lock/lock.ipynb"]
    one_page = build_notebook(LAB, [TEXT], STUBS)
    assert sources_in(built) == [*sources_in(one_page), "The end."]


def sources_in(notebook: bytes) -> list[str]:
    """Return the source of each cell."""
    return ["".join(cell["source"]) for cell in json.loads(notebook)["cells"]]


def test_check_detects_a_stale_notebook(tmp_path: Path) -> None:
    for name, content in {
        "solutions/lock/lock.py": STUBS["lock/lock.py"],
        "solutions/lock/README.md": STUBS["lock/README.md"],
        "book/lock.md": TEXT.encode(),
    }.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    build(tmp_path / "solutions", tmp_path / "labs")
    assert check(tmp_path / "solutions", tmp_path / "labs") == []
    (tmp_path / "book" / "lock.md").write_text(beginning_with("Read this first."))
    (message,) = check(tmp_path / "solutions", tmp_path / "labs")
    assert "lock.ipynb differs" in message


def with_named_check(name: str) -> str:
    return f'{TEXT}\n```{{code-cell}}\ncheck(\n    "lock",\n    tests=["{name}"],\n)\n```\n'


def test_check_of_named_tests_is_an_ungraded_cell() -> None:
    text = with_named_check("test_many_clients")
    *others, added, _rules = nbformat.reads(build_notebook(LAB, [text], STUBS).decode(), 4).cells
    assert "tests=" in added.source
    assert added.metadata == {}
    original = nbformat.reads(build_notebook(LAB, [TEXT], STUBS).decode(), 4).cells
    assert [c.id for c in others if c.metadata] == [c.id for c in original if c.metadata]


def test_unknown_test_name_fails_the_build() -> None:
    with pytest.raises(StubsError, match="lock has no test named 'test_typo'"):
        build_notebook(LAB, [with_named_check("test_typo")], STUBS)
