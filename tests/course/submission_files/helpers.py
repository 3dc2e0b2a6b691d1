"""Sample submissions: the kv lab's released notebook, filled in and then altered in various ways."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from autograder.base.catalog import GIVEN, LABS
from autograder.course.submission_files import Submission, collect

LAB = LABS["kv"]
SERVER, CLERK = LAB.files
STUBS = {file: (GIVEN / file).read_bytes() for file in LAB.files}
SOLVED = {file: text + b"\nSOLVED = True\n" for file, text in STUBS.items()}
OTHER = {file: text + b"\nOTHER = True\n" for file, text in STUBS.items()}

Cell = dict[str, Any]


def handout_notebook() -> dict[str, Any]:
    notebook: dict[str, Any] = json.loads((GIVEN / "kv" / "kv.ipynb").read_text(encoding="utf-8"))
    return notebook


def filled(texts: dict[str, bytes] = SOLVED) -> dict[str, Any]:
    """Return the lab's notebook with these texts in its cells, and one output."""
    notebook = handout_notebook()
    for file, text in texts.items():
        fill(cell(notebook, f"file-{Path(file).stem}"), file, text)
    output = {"output_type": "stream", "name": "stdout", "text": "Overwriting"}
    cell(notebook, "file-server")["outputs"] = [output]
    return notebook


def fill(cell: Cell, file: str, text: bytes) -> None:
    source = f"%%writefile {Path(file).name}\n{text.decode().removesuffix(chr(10))}"
    cell["source"] = source.splitlines(keepends=True)


def cell(notebook: dict[str, Any], id: str) -> Cell:
    (result,) = (each for each in notebook["cells"] if each["id"] == id)
    assert isinstance(result, dict)
    return result


def code(source: str, **nbgrader: Any) -> Cell:
    metadata = {"nbgrader": nbgrader} if nbgrader else {}
    made: Cell = {"cell_type": "code", "metadata": metadata, "source": source, "outputs": []}
    return made


def json_of(notebook: dict[str, Any]) -> bytes:
    return json.dumps(notebook).encode()


def save(folder: Path, notebook: dict[str, Any], name: str = "kv.ipynb") -> None:
    write(folder, {name: json_of(notebook)})


def write(folder: Path, files: dict[str, bytes]) -> None:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def collect_checked(folder: Path) -> Submission:
    """Collect a submission, and assert the invariants that hold for every result."""
    result = collect(folder, LAB)
    for text in result.files.values():
        assert b"\r" not in text
        assert not text.startswith(b"\xef\xbb\xbf")
    assert all(each.endswith(".") and "\n" not in each for each in result.warnings)
    assert len(set(result.warnings)) == len(result.warnings)
    return result


def warned(result: Submission, *words: str) -> bool:
    """Return whether one warning contains all of these words."""
    return any(all(word in each for word in words) for each in result.warnings)
