"""Copies Python, the page scripts and the course's public code into a built site."""

from __future__ import annotations

import gzip
import io
import json
import shutil
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from zipfile import ZipFile, ZipInfo

from autograder.base.catalog import own_files
from autograder.base.version import STAMP_FILE, version_stamp
from autograder.course.distribution.export import sources
from autograder.course.lab_files import is_public

HERE = Path(__file__).parent
RUNTIME = HERE / "runtime"
SCRIPTS = tuple(sorted(path.name for path in HERE.iterdir() if path.suffix in (".js", ".css")))
SITE_DIRECTORY = "_static/browser"
COURSE = "course.zip.gz"
LIBRARY = "python_stdlib.zip.gz"
PACKAGES = "packages.zip.gz"
LAB_DATA = "labs.json.gz"
LICENSES = "LICENSES.txt"
# Downloaded when Python starts. Few suites need the lazy packages, so those are loaded on import.
STARTUP_FILES = ("pyodide.asm.wasm.gz", "pyodide.asm.mjs.gz", LIBRARY, PACKAGES, COURSE)
LAZY_PACKAGES = ("networkx",)
# The autograder, the provided code and the modules that cells import. Students may see all of it.
PARTS = (
    "autograder", "labs", "book/figures", "book/programs", "book/recordings", "book/static",
)  # fmt: skip
# Packages of the autograder that cannot run in a browser.
LEFT_OUT = ("cli", "course", "nbgrading", "services")
UNUSED_FILES = (
    "*.ipynb", "*.md", "*.proto", "*.pyi", "checkoff.toml",
    "suites/*/pictures/recordings/*.json",  # a workspace fetches one when it shows it
    # Only commands import these.
    "__main__.py", "report/terminal.py", "grading/debugger.py",
    "notebook/nbval_support.py", "hosts/stdio.py",
    "maelstrom/options.py", "maelstrom/overload.py", "maelstrom/results.py", "maelstrom/standalone.py",
    # These start processes, or run in a node's own process.
    "grading/parallel.py", "scenarios/sigkill.py", "hosts/standalone_processes.py", "hosts/pickling.py",
    "progress/tester.py", "progress/tester_process.py", "progress/walk.py", "progress/standing.py",
    "hosts/child_main.py", "hosts/landlock_compat.py", "hosts/real_time_process.py", "hosts/torn_writes.py",
)  # fmt: skip
ZIP_TIMESTAMP = (2000, 1, 1, 0, 0, 0)  # fixed, so that archives are reproducible


def pack(project: Path, html: Path) -> None:
    """Write everything that pages load on demand into the site at `html`."""
    directory = html / SITE_DIRECTORY
    directory.mkdir(parents=True, exist_ok=True)
    for file in [*RUNTIME.iterdir(), *(HERE / name for name in SCRIPTS)]:
        shutil.copyfile(file, directory / file.name)
    # The byte order mark gives browsers the encoding if the host does not.
    (directory / LICENSES).write_text(licenses(project), encoding="utf-8-sig")
    (directory / COURSE).write_bytes(_course_archive(project))
    stubs = {name: (project / "labs" / name).read_text(encoding="utf-8") for name in own_files()}
    data = json.dumps({"stubs": stubs})
    (directory / LAB_DATA).write_bytes(gzip.compress(data.encode(), mtime=0))
    sizes = {name: (directory / name).stat().st_size for name in STARTUP_FILES}
    manifest = {"files": sizes, "lazy": LAZY_PACKAGES}
    (directory / "files.json").write_text(json.dumps(manifest), encoding="utf-8")


def missing_files_notice() -> str:
    """Return the script that must come before a page's other scripts and its style sheets."""
    _, *lines = (HERE / "missing_files.js").read_text(encoding="utf-8").splitlines()
    return f"<script>{' '.join(map(str.strip, lines))}</script>"


def _course_archive(project: Path) -> bytes:
    return solid_archive(
        (
            path.relative_to(project).as_posix(),
            version_stamp() if path == project / STAMP_FILE else path.read_bytes(),
        )
        for path in files(project)
    )


def open_archive(name: str) -> ZipFile:
    """Open one of the runtime's archives, which may be solid."""
    data = (RUNTIME / name).read_bytes()
    return ZipFile(io.BytesIO(gzip.decompress(data) if name.endswith(".gz") else data))


def write_importable(project: Path, file: Path) -> None:
    """List the names of the browser's packages and the paths of its course files, for `needs.py`."""
    names = set(sys.stdlib_module_names)
    for packed in (PACKAGES, *(f"{package}.zip" for package in LAZY_PACKAGES)):
        with open_archive(packed) as archive:
            names.update(Path(name).parts[0].removesuffix(".py") for name in archive.namelist())
    file.write_text("\n".join([*sorted(names), *map(str, files(project))]), encoding="utf-8")


def solid_archive(members: Iterable[tuple[str, str | bytes]]) -> bytes:
    """Zip files and compress the archive as a whole, which is smaller than file by file."""
    buffer = io.BytesIO()
    with ZipFile(buffer, "w") as archive:
        for name, data in members:
            archive.writestr(ZipInfo(name, ZIP_TIMESTAMP), data)
    return gzip.compress(buffer.getvalue(), mtime=0)


def licenses(project: Path) -> str:
    """Join the licenses of the code compiled into the runtime, of its packages, and of the course."""
    notices, packages, course = (
        path.read_text(encoding="utf-8")
        for path in (HERE / "NOTICES.txt", RUNTIME / LICENSES, project / "LICENSE")
    )
    return f"{notices}\n\n{packages}This course\n{'=' * 78}\n{course}"


def files(project: Path) -> Iterator[Path]:
    """Yield the project's files that go into the course archive."""
    for name in ("book/__init__.py", "pyproject.toml"):
        yield project / name
    for name in ("__init__.py", "import_graph.py"):
        yield project / "book/tooling" / name
    for name in ("__init__", "analysis", "bytecode", "edits", "runner", "testing"):
        yield project / f"book/browser/{name}.py"
    yield from sorted((project / "book/recordings").glob("*.jsonl"))
    for part in PARTS:
        for path in sources(project / part):
            relative = path.relative_to(project)
            left_out = part == "autograder" and relative.parts[1] in LEFT_OUT
            if is_public(relative) and not left_out and not any(map(path.match, UNUSED_FILES)):
                yield path
