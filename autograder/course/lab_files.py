"""The files in `labs/` that students may receive, and the recognition of work in them.

People work in `labs/` and `solutions/`, and leave copies of solutions there under any name. So only the
files that the catalog declares are published, and only while nobody has worked in them.

`setup.py` imports this module, so it needs only the standard library.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection
from pathlib import Path
from typing import Any

from autograder.base.catalog import BUILT_IN, Lab
from autograder.grading.fingerprints import FINGERPRINTS_FILE, fingerprint, is_handout_version
from autograder.grading.source_text import defined_names, main_definition, normalize

GENERATED_ID = re.compile(r"figure|(?:code|markdown|file|check|rules|hints)-\w+")  # of a cell
SAVED_WORK_DIR = "saved-work"  # beside labs/
_LIBRARY = "node"
_SHARED_FILES = frozenset({"DEBUGGING.md", "LIMITS.md", "README.md", "__init__.py", "py.typed"}) | {
    FINGERPRINTS_FILE
}


def files_from_solution(lab: Lab) -> list[str]:
    """Return the names in `labs/` of a built-in lab's stubs, provided files and handout."""
    return [*lab.files, *(f"{lab.name}/{name}" for name in (*lab.provided, "README.md"))]


def declared_files(lab: Lab) -> list[str]:
    """Return the names in `labs/` of all of a built-in lab's files."""
    from_book = (f"{lab.name}.ipynb", "HINTS.md", "steps.json")
    return [*files_from_solution(lab), *(f"{lab.name}/{name}" for name in from_book)]


def is_public(path: Path) -> bool:
    """Return False for a project-relative path in `labs/` that is not part of the course."""
    top, *parts = path.parts
    if top != "labs":
        return True
    if parts[0] in BUILT_IN:
        return "/".join(parts) in declared_files(BUILT_IN[parts[0]])
    return parts[0] == _LIBRARY or "/".join(parts) in _SHARED_FILES


def files_with_work(labs: Path) -> list[Path]:
    """Return the labs' Python files and notebooks in which somebody has worked."""
    return [
        labs / name
        for lab in BUILT_IN.values()
        for name in declared_files(lab)
        if (labs / name).is_file() and has_work(lab, name, (labs / name).read_bytes())
    ]


def has_work(lab: Lab, name: str, data: bytes) -> bool:
    """Return whether a file such as `kv/server.py` is edited code, or a notebook that was used."""
    if name.endswith(".py"):
        return not is_handout_version(normalize(data)[0].decode(errors="replace"), name)
    if not name.endswith(".ipynb"):
        return False
    try:
        notebook = json.loads(data)
        stubs = notebook["metadata"]["autograder"]["stubs"].values()
        return any(_is_used(cell, lab, stubs) for cell in notebook["cells"])
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        return True  # it may contain anything


def defines_solution(text: str, lab: Lab) -> bool:
    """Return whether code defines the main class or function of a file that students write."""
    return not {*map(main_definition, lab.files)}.isdisjoint(defined_names(text))


def _is_used(cell: dict[str, Any], lab: Lab, stubs: Collection[str]) -> bool:
    source = "".join(cell["source"])
    if cell.get("outputs"):  # a failure's report quotes the code
        return True
    if not GENERATED_ID.fullmatch(cell["id"]):
        return bool(source.strip())
    if cell["id"].startswith("file-"):
        return fingerprint(source.partition("\n")[2]) not in stubs
    return cell["cell_type"] == "code" and defines_solution(source, lab)
