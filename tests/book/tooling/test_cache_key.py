"""A chapter's cache key changes exactly when something that its cells depend on changes."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import pytest

from book.tooling.cache_key import cache_key
from tests.helpers import write_root

CHAPTER = """
# Stock

```{code-cell} ipython3
:tags: [hide-input]

from autograder.cluster import rules
from book.figures import mutant, run

run("shelf/shelf.py:Shelf", text="story.md")
with mutant("kv/slow") as root:
    run(suite["test_put"], root=root)
```

```{code-cell} ipython3
:tags: [skip-execution]

check("lock")
```
"""
FILES = {
    "book/stock.md": CHAPTER,
    "book/story.md": "Once upon a time",
    "book/figures/__init__.py": "from book.figures.bars import bars",
    "book/figures/bars.py": "",
    "book/static/bars.css": "",
    "book/programs/shelf/shelf.py": "from wood.wood import Wood",
    "book/programs/wood/wood.py": "",
    "autograder/cluster/__init__.py": "",
    "autograder/cluster/rules.py": "from autograder.seeds import stream",
    "autograder/seeds.py": "",
    "autograder/suites/kv/test_store.py": "",
    "autograder/suites/kv/apps/user.py": "",
    "autograder/suites/kv/pictures/recordings/example.json": "",
    "solutions/kv/clerk.py": "",
    "labs/kv/clerk.py": "",
    "tests/mutants/kv/slow.toml": "",
    "autograder/_metadata/requirements.txt": "msgspec==0.19.0",
}
UNRELATED = {
    "_config.yml": "html_css_files: [site.css]",
    "book/_toc.yml": "",
    "book/other.md": "",
    "book/static/site.css": "",
    "book/programs/oven/oven.py": "",
    "autograder/course/runner/batch.py": "",
    "autograder/suites/lock/test_lock.py": "",
    "solutions/lock/lock.py": "",
    "tests/mutants/kv/quick.toml": "",
}


def _key(directory: Path, files: Mapping[str, str]) -> str:
    """Return the cache key of the chapter in a project with these files."""
    return cache_key(write_root(directory, files) / "book" / "stock.md")


def _key_changes(directory: Path, file: str, old: str = "", new: str = "# changed\n") -> bool:
    """Return whether replacing `old` with `new` in a file changes the chapter's key."""
    before = {**FILES, **UNRELATED}
    after = {**before, file: before[file].replace(old, new, 1)}
    assert after != before
    return _key(directory / "before", before) != _key(directory / "after", after)


@pytest.mark.parametrize("file", sorted(FILES.keys() - {"book/stock.md"}))
def test_dependency_changes_the_key(tmp_path: Path, file: str) -> None:
    assert _key_changes(tmp_path, file)


@pytest.mark.parametrize("file", sorted(UNRELATED.keys() - {"_config.yml"}))
def test_unrelated_file_does_not_change_the_key(tmp_path: Path, file: str) -> None:
    assert not _key_changes(tmp_path, file)


@pytest.mark.parametrize(
    ("old", "new", "changes"),
    [
        ("# Stock", "# The stock", False),
        ('check("lock")', 'check("lock", "pace")', False),
        ("run(suite", "print(suite", True),
        ("shelf/shelf.py", "oven/oven.py", True),
    ],
)
def test_only_executed_cells_of_the_chapter_count(
    tmp_path: Path, old: str, new: str, changes: bool
) -> None:
    assert _key_changes(tmp_path, "book/stock.md", old, new) is changes


def test_cell_that_names_no_lab_depends_on_all_solutions(tmp_path: Path) -> None:
    cell = '```{code-cell} ipython3\nrun(root=REPOSITORY / "solutions")\n```\n'
    files = {**FILES, **UNRELATED, "book/stock.md": cell}
    other = {**files, "solutions/lock/lock.py": "# changed"}
    assert _key(tmp_path / "before", files) != _key(tmp_path / "after", other)


@pytest.mark.parametrize("cell", ["%run story.md", "!cat story.md", "run("])
def test_magics_and_invalid_python_are_handled(tmp_path: Path, cell: str) -> None:
    files = {**FILES, **UNRELATED, "book/stock.md": f"```{{code-cell}} ipython3\n{cell}\n```\n"}
    other = {**files, "book/story.md": "There was a king"}
    same = _key(tmp_path / "before", files) == _key(tmp_path / "after", other)
    assert same is ("story.md" not in cell)


@pytest.mark.parametrize("file", ["labs/kv/kv.ipynb", "labs/kv/steps.json"])
def test_cell_that_runs_pytest_depends_on_the_lab_files_that_it_reads(
    tmp_path: Path, file: str
) -> None:
    cell = '```{code-cell} ipython3\nrun(["pytest", "kv", "--step", "1"])\n```\n'
    files = {**FILES, **UNRELATED, "book/stock.md": cell, file: "[]"}
    other = {**files, file: "[{}]"}
    assert _key(tmp_path / "before", files) != _key(tmp_path / "after", other)
