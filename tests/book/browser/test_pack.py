"""The files that pages download in order to run Python."""

from __future__ import annotations

import subprocess

from autograder.base.catalog import REPOSITORY
from book.browser import pack
from book.tooling.import_graph import imports_of
from tests.book.site import BOOK, Site
from tests.book.test_site import secret_lines

DOWNLOAD_LIMIT = 10_500_000  # bytes


def test_download_is_within_the_limit(site: Site) -> None:
    directory = site.html / pack.SITE_DIRECTORY
    names = (*pack.STARTUP_FILES, *pack.SCRIPTS, pack.LAB_DATA, "pyodide.js", "editor.js.gz")
    files = [*(directory / name for name in names), *(directory / "workspace").iterdir()]
    assert sum(file.stat().st_size for file in files) <= DOWNLOAD_LIMIT


def test_download_contains_no_solution() -> None:
    """Only the book's own code is checked, because students have all the rest anyway."""
    paths = [
        path for path in pack.files(REPOSITORY) if BOOK in path.parents and path.suffix == ".py"
    ]
    published = "\n".join(path.read_text(encoding="utf-8") for path in paths)
    solutions = sorted((REPOSITORY / "solutions").rglob("*.py"))
    assert [line for file in solutions for line in secret_lines(file) if line in published] == []


def test_downloaded_code_does_not_depend_on_tests() -> None:
    """The browser has no `tests` package, which holds the mutants."""
    paths = [path.relative_to(REPOSITORY) for path in pack.files(REPOSITORY)]
    assert [path for path in paths if path.parts[0] in ("tests", "solutions")] == []
    for path in (path for path in paths if path.suffix == ".py"):
        modules = imports_of(path, REPOSITORY, set())
        assert "tests" not in {module.partition(".")[0] for module in modules}, path


def test_runtime_matches_its_hashes() -> None:
    result = subprocess.run(
        ["sha256sum", "--check", "--quiet", "SHA256SUMS"],
        cwd=pack.RUNTIME,
        capture_output=True,
        text=True,
    )
    assert result.returncode == 0, result.stdout
