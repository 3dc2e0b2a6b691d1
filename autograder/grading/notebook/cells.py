"""Parsing of a lab's notebook, and extraction of the files that its cells write.

A submitted notebook is untrusted. It is decoded against a schema, its outputs are skipped, and the
points in its metadata are never used.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import PurePosixPath
from typing import Any

import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.base.text_files import decode_text, encoding_of
from autograder.grading.notebook.magics import Header as Header
from autograder.grading.notebook.magics import Piece, split_cell
from autograder.grading.notebook.magics import split_header as split_header
from autograder.grading.notebook.versions import origin_of, version_of
from autograder.grading.source_text import defined_names, main_definition

MAX_NOTEBOOK_BYTES = 32 << 20  # including images
MAX_NOTEBOOKS = 3  # that are searched for one lab
MAX_CELLS = 100_000  # later cells are ignored
_MAX_REPAIR_BYTES = 4 << 20  # larger notebooks must be strict JSON
_MAX_SOURCE_BYTES = 4 << 20  # a longer cell counts as empty
_FENCED = re.compile(r"(?:```|~~~)[^\n]*\n(.*)\n(?:```|~~~)", re.DOTALL)
PYTHON_FILE = re.compile(r"[A-Za-z_][A-Za-z_0-9]{0,99}\.py")


class InvalidNotebook(Exception):
    """The data is not a notebook. The message continues a sentence that starts with the file's name."""


@dataclass(frozen=True)
class Cell:
    """A notebook cell. `id` is nbgrader's `grade_id`, or "" if the cell has none."""

    is_code: bool
    source: str
    id: str
    graded: bool
    has_outputs: bool
    is_released: bool = False  # by nbgrader, so the instructor added it and not the student


@dataclass(frozen=True)
class Notebook:
    """The relevant parts of a notebook. `cells` may be truncated, and `total` counts all cells."""

    cells: Sequence[Cell]
    total: int
    language: str  # the kernel's language, or "" if unspecified
    stubs: Mapping[str, str]  # by file, the fingerprint of the stub it was generated with


# --- names ----------------------------------------------------------------------------------------


def file_id(file: str) -> str:
    """Return the nbgrader ID of the cell that writes a lab file."""
    return f"file-{PurePosixPath(file).stem}"


def check_id(module: str) -> str:
    """Return the nbgrader ID of the graded cell for a test module, such as `test_losses`."""
    return f"check-{module}"


def expected_ids(lab: Lab) -> list[str]:
    """Return the IDs of a lab's file cells, followed by those of its graded cells."""
    return [*map(file_id, lab.files), *(check_id(path.stem) for path in lab.suite)]


def files_first(ids: list[str]) -> list[str]:
    """Move the IDs of file cells to the front. Their places among the checks vary between releases."""
    return sorted(ids, key=lambda id: id.startswith(check_id("")))


def resolve_file(name: str, lab: Lab) -> str | None:
    """Return the lab file or helper module that `%%labfile name` refers to, or None.

    Only the last two parts of the path count, so `../kv/server.py` is always `kv/server.py`.
    """
    parts = [part for part in name.replace("\\", "/").split("/") if part not in ("", ".")]
    folder, base = parts[-2] if len(parts) > 1 else lab.name, parts[-1] if parts else ""
    if folder in LABS and folder != lab.name:
        file = f"{folder}/{base}"
        return file if file in LABS[folder].files else None
    file = f"{lab.name}/{base}"
    if file.lower() in lab.files:
        return file.lower()
    return file if folder == lab.name and PYTHON_FILE.fullmatch(base) else None


# --- decoding -------------------------------------------------------------------------------------

_EMPTY = msgspec.Raw(b"{}")


class RawCell(msgspec.Struct):
    """A cell of an `.ipynb` file, with all fields except `cell_type` left as unparsed JSON.

    `cell_type` is required so that a list of many tiny cells cannot take far more memory than the
    file's size.
    """

    cell_type: str
    source: msgspec.Raw = _EMPTY
    input: msgspec.Raw = _EMPTY  # a code cell's source before nbformat 4
    metadata: msgspec.Raw = _EMPTY
    outputs: msgspec.Raw = _EMPTY


class RawWorksheet(msgspec.Struct):
    """A group of cells, used before nbformat 4."""

    cells: list[RawCell]


class RawNotebook(msgspec.Struct):
    """An `.ipynb` file, with the contents of its cells and its metadata left as unparsed JSON."""

    cells: list[RawCell] | None = None
    worksheets: list[RawWorksheet] | None = None
    metadata: msgspec.Raw = _EMPTY

    def all_cells(self) -> list[RawCell]:
        """Return the cells in any format version. Raise `InvalidNotebook` if there is no cell list."""
        if self.cells is None and self.worksheets is None:
            raise InvalidNotebook("is not a valid notebook: it has no cells")
        return self.cells or [cell for sheet in self.worksheets or [] for cell in sheet.cells]


class NbgraderMetadata(msgspec.Struct, frozen=True):
    """The relevant part of a cell's nbgrader metadata."""

    grade_id: str = ""
    grade: bool = False
    checksum: msgspec.Raw = _EMPTY


class CellMetadata(msgspec.Struct, frozen=True):
    """The metadata of a cell."""

    nbgrader: NbgraderMetadata = NbgraderMetadata()


class Kernel(msgspec.Struct, frozen=True):
    """A notebook's `kernelspec` metadata."""

    name: str = ""
    language: str = ""


class Language(msgspec.Struct, frozen=True):
    """A notebook's `language_info` metadata."""

    name: str = ""


class AutograderMetadata(msgspec.Struct, frozen=True):
    """The fingerprints of a notebook's stubs. They are never used to grade a submission."""

    stubs: dict[str, str] = {}


class NotebookMetadata(msgspec.Struct, frozen=True):
    """The metadata of a notebook."""

    kernelspec: Kernel = Kernel()
    language_info: Language = Language()
    autograder: AutograderMetadata = AutograderMetadata()


def parse(data: bytes) -> Notebook:
    """Parse the contents of an `.ipynb` file. Raise `InvalidNotebook` if it is not a notebook."""
    if encoding_of(data) != "utf-8":
        data = decode_text(data, "replace").encode()
    raw = _decode_notebook(data)
    metadata = _decode_or_default(raw.metadata, _read_notebook_metadata, NotebookMetadata())
    all_cells = raw.all_cells()
    cells = [_decode_cell(cell) for cell in islice(all_cells, MAX_CELLS)]
    kernel = metadata.kernelspec
    language = kernel.language or metadata.language_info.name or kernel.name
    return Notebook(cells, len(all_cells), language, metadata.autograder.stubs)


# Create the decoders at import time, while there is only one thread: msgspec can crash if
# several threads use a type for the first time concurrently.
_read_notebook = msgspec.json.Decoder(RawNotebook).decode
_read_notebook_metadata = msgspec.json.Decoder(NotebookMetadata).decode
_read_cell_metadata = msgspec.json.Decoder(CellMetadata).decode
_read_source = msgspec.json.Decoder(str | list[str]).decode


def _decode_notebook(data: bytes) -> RawNotebook:
    """Decode a notebook's outer structure, repairing its JSON if necessary."""
    try:
        try:
            return _read_notebook(data)
        except (msgspec.MsgspecError, UnicodeError):
            if len(data) > _MAX_REPAIR_BYTES:
                raise
            return _read_notebook(_repair_json(data))
    except RecursionError:
        raise InvalidNotebook("is not a valid notebook: its lists are nested too deeply") from None
    except ValueError as error:
        raise InvalidNotebook(f"is not a valid notebook: {error}") from None


def _repair_json(data: bytes) -> bytes:
    """Convert to strict JSON. Jupyter can write NaN, and strings truncated inside a character."""
    loose = json.loads(data.decode("utf-8", "replace"), parse_constant=lambda name: None)
    return json.dumps(loose, ensure_ascii=False).encode("utf-8", "replace")


def _decode_cell(raw: RawCell) -> Cell:
    """Decode a cell, using defaults for its invalid parts."""
    text = raw.source if raw.source != _EMPTY else raw.input
    large = len(memoryview(text)) > _MAX_SOURCE_BYTES
    source = "" if large else _decode_or_default(text, _read_source, "")
    grading = _decode_or_default(raw.metadata, _read_cell_metadata, CellMetadata()).nbgrader
    return Cell(
        is_code=raw.cell_type == "code",
        source=source if isinstance(source, str) else "".join(source),
        id=grading.grade_id,
        graded=grading.grade,
        has_outputs=bytes(memoryview(raw.outputs)[:3]) not in (b"{}", b"[]"),
        is_released=grading.checksum != _EMPTY,
    )


def _decode_or_default(raw: msgspec.Raw, read: Callable[[msgspec.Raw], Any], otherwise: Any) -> Any:
    try:
        return read(raw)
    except (msgspec.MsgspecError, UnicodeError, RecursionError):
        return otherwise


# --- files ----------------------------------------------------------------------------------------


@dataclass
class WrittenFile:
    """The text that one cell, or several related cells, write to a file.

    Each of `notes` continues a sentence that starts with "A cell of FILE".
    """

    file: str
    id: str
    parts: list[str]
    notes: list[str]
    is_run: bool = True  # whether running the notebook would write it
    origin: str = ""  # the version of the file that was loaded into the cell, if any
    magic: str = ""  # such as "%%labfile", or "" if running the cell writes nothing
    is_split: bool = False  # whether later parts are in cells that write nothing

    @property
    def text(self) -> str:
        """The joined parts, each starting on a new line."""
        return "\n".join(part.removesuffix("\n") for part in self.parts) + "\n"

    @property
    def is_loaded(self) -> bool:
        """Whether the text was loaded from the file, and has not been edited since."""
        return bool(self.origin) and self.origin == version_of(self.text)


def written_files(notebook: Notebook, lab: Lab) -> list[WrittenFile]:
    """Return the files that a notebook's cells write, in cell order.

    Texts that a kernel would not write come first. These are from non-code cells and from cells
    whose `%%labfile` line is commented out.
    """
    ids = {file_id(file): file for file in lab.files}
    files: list[WrittenFile] = []
    latest: dict[str, WrittenFile] = {}
    last: WrittenFile | None = None  # the file that the previous code cell wrote
    for cell in notebook.cells:
        origin = origin_of(cell.source)
        for piece in split_cell(cell.source if cell.is_code else _strip_fence(cell.source)):
            header, text = piece.header, piece.text
            file = (resolve_file(header.name, lab) if header else None) or ids.get(cell.id)
            if not cell.is_code and file is None:
                continue
            if last and header is None and _is_continuation(cell, last):
                last.parts.append(text)
                last.notes.append("was split, and its parts were joined")
                last.is_split = True
            elif file is None or not text.strip():
                last = None
            elif header and header.append and file in latest:
                latest[file].parts.append(text)
            else:
                notes = _describe_irregularities(piece, cell, lab, file)
                is_run = cell.is_code and not piece.is_off
                last = latest[file] = WrittenFile(file, cell.id, [text], notes, is_run, origin)
                if header and is_run and not piece.is_low:
                    last.magic = cell.source[:100].lstrip().partition(" ")[0]
                files.append(last)
    return sorted(files, key=lambda written: written.is_run)


def unlabeled_cells(notebook: Notebook, lab: Lab) -> Iterator[tuple[str, str]]:
    """Yield (file, text) for each cell that defines a lab file's main class or function.

    Only code cells that write no lab file count, such as one whose `%%labfile` line and ID are gone.
    """
    files = {main_definition(file): file for file in lab.files}
    ids = set(map(file_id, lab.files))
    for cell in notebook.cells:
        for name in files.keys() & defined_names(cell.source) if cell.is_code else ():
            header, text, *_ = split_cell(cell.source)[0]
            is_used = resolve_file(header.name, lab) in lab.files if header else cell.id in ids
            # an indented cell is the remainder of a split cell
            if not is_used and not text[:1].isspace():
                yield files[name], text.removesuffix("\n") + "\n"


def _strip_fence(source: str) -> str:
    """Remove the code fence around a Markdown cell, if it has one."""
    match = _FENCED.fullmatch(source.strip())
    return match[1] if match else source


def _is_continuation(cell: Cell, last: WrittenFile) -> bool:
    """Return whether a cell is the remainder of a split cell: it has the same ID or starts indented."""
    if cell.source == last.parts[0]:
        return False
    blank = cell.source[: len(cell.source) - len(cell.source.lstrip())]
    return (cell.id != "" and cell.id == last.id) or blank.endswith((" ", "\t"))


def _describe_irregularities(piece: Piece, cell: Cell, lab: Lab, file: str) -> list[str]:
    """Return notes on anything unusual about the cell that writes a file."""
    notes = [] if cell.is_code else ["is not a code cell, but was treated as one"]
    if piece.is_low or piece.is_off:
        notes.append("has other text above its %% line, so Jupyter cannot run it")
    if piece.header is None:
        notes.append("has no %%labfile or %%writefile line, and was identified by its ID")
    elif piece.header.name not in (PurePosixPath(file).name, file):
        notes.append("writes to another name, but was used for this file")
    elif file in lab.files and cell.id != file_id(file):
        notes.append("has lost its ID, and was identified by its first line")
    return notes
