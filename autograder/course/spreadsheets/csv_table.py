"""Reading and editing of CSV tables in any encoding and with any separator.

A table records each cell's position in the text, so that editing some cells preserves all other bytes.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from autograder.course.spreadsheets.column_labels import kind_of
from autograder.course.spreadsheets.xlsx_reader import MAX_CELLS, WorkbookError, read_sheets
from autograder.grading.source_text import detect_utf16

_SEPARATORS = ",;\t|"
_MAX_TABLE_BYTES = 16 << 20  # bytes
_SAMPLE_LENGTH = 1 << 16  # characters used to detect the separator
_XLS_SIGNATURE = b"\xd0\xcf\x11\xe0"
_BYTE_ORDER_MARK = "\ufeff"
# A first line that names the separator.
_SEPARATOR_LINE = re.compile(r'\ufeff?"?sep=(.)"?\r?\n', re.IGNORECASE)
# Encodings in which spreadsheets save CSV: Western (Windows, Mac), Russian, Japanese, Chinese, Korean.
_CODE_PAGES = "cp1252", "latin-1", "mac-roman", "cp1251", "cp932", "gbk", "cp950", "cp949"

Rows = list[list[str]]
Place = tuple[int, int]  # row and column


class TableError(Exception):
    """A table is unreadable or unusable. The message is meant for the user."""


class Cell(NamedTuple):
    """A cell's value, and its span in the text, including any quotes."""

    value: str
    begin: int
    end: int


@dataclass(frozen=True)
class Table:
    """A CSV file's text, with its detected encoding and separator."""

    text: str
    encoding: str
    separator: str

    @cached_property
    def cells(self) -> list[list[Cell]]:
        """The cells, by row."""
        return parse_cells(self.text, self.separator)

    @property
    def rows(self) -> Rows:
        """The values by row, stripped of surrounding whitespace."""
        return [[cell.value.strip() for cell in row] for row in self.cells]

    def changed(self, values: Mapping[Place, str]) -> bytes:
        """Return the file's contents with new values in some cells and everything else unchanged.

        Short rows are padded if needed, because Excel omits empty cells at the end of a row.
        """
        parts, end = [], 0
        widths = [len(row) for row in self.cells]
        for (row, column), value in sorted(values.items()):
            cells, missing = self.cells[row], max(0, column + 1 - widths[row])
            cell = cells[column] if column < len(cells) else Cell("", cells[-1].end, cells[-1].end)
            parts += [self.text[end : cell.begin], self.separator * missing]
            parts.append(self._written(value, cell))
            end, widths[row] = cell.end, widths[row] + missing
        return "".join([*parts, self.text[end:]]).encode(self.encoding)

    def excerpt(self, rows: Iterable[int], columns: Sequence[int]) -> bytes:
        """Return the contents of a file with only these rows and columns, in the same format."""
        parts = [_BYTE_ORDER_MARK] if self.text.startswith(_BYTE_ORDER_MARK) else []
        newline = "\r\n" if "\r\n" in self.text else "\n"
        for row in rows:
            cells = {n: self.text[cell.begin : cell.end] for n, cell in enumerate(self.cells[row])}
            parts += [self.separator.join(cells.get(n, "") for n in columns), newline]
        return "".join(parts).encode(self.encoding)

    def _written(self, value: str, cell: Cell) -> str:
        """Quote a value if the cell was quoted before or the value requires it."""
        was_quoted = self.text[cell.begin : cell.end].startswith('"')
        if was_quoted or any(char in value for char in f'{self.separator}"\r\n'):
            return '"{}"'.format(value.replace('"', '""'))
        return value


def read_table(file: Path) -> Table:
    """Read a CSV file. Raise `TableError` if it is unreadable, too large, or a workbook."""
    data = _read_table_bytes(file)
    if data.startswith(b"PK\x03"):
        raise TableError(f"{file} is a workbook: export the gradebook as .csv.")
    return _parse_table(file, data)


def _parse_table(file: Path, data: bytes) -> Table:
    """Parse the content of a file as a text table. Raises `TableError` if it has too many cells."""
    text, encoding = _decode_table(data)
    if match := _SEPARATOR_LINE.match(text):
        separator = match[1]
    else:
        separator = max(
            _SEPARATORS,
            key=lambda candidate: _regularity(parse_cells(text[:_SAMPLE_LENGTH], candidate)),
        )
    if text.count(separator) + max(text.count("\n"), text.count("\r")) > MAX_CELLS:
        raise TableError(f"{file} has more than {MAX_CELLS:,} cells.")
    return Table(text, encoding, separator)


def _decode_table(data: bytes) -> tuple[str, str]:
    """Return the text, including any byte order mark, and its encoding.

    A file that is not Unicode is read in the code page in which most of its labels are known.
    """
    if detect_utf16(data):
        encoding = "utf-16-be" if data[:1] in (b"\xfe", b"\0") else "utf-16-le"
        return data.decode(encoding, "replace"), encoding
    with suppress(UnicodeDecodeError):
        return data.decode(), "utf-8"
    return max(_decodings(data), key=lambda each: _known_labels(each[0]))


def _decodings(data: bytes) -> Iterator[tuple[str, str]]:
    for encoding in _CODE_PAGES:
        with suppress(UnicodeDecodeError):
            yield data.decode(encoding), encoding


def _known_labels(text: str) -> int:
    return sum(kind_of(cell) is not None for cell in re.split(r"[,;\t|\r\n]", text[:2_000]))


def read_tables(file: Path, formatted: bool = False) -> Iterator[tuple[str, Rows]]:
    """Yield the name and the non-empty rows of each sheet. A text table is one sheet without a name.

    With `formatted`, a workbook's dates become ISO text, and its percentages end in `%`.

    Raises:
        TableError: The file cannot be read, or exceeds a limit.
    """
    data = _read_table_bytes(file)
    if not data.startswith(b"PK\x03"):
        yield "", [row for row in _parse_table(file, data).rows if any(row)]
        return
    try:
        yield from read_sheets(data, formatted)
    except WorkbookError as error:
        raise TableError(f"{file} {error}: save the list as .csv.") from None


def _read_table_bytes(file: Path) -> bytes:
    """Return a file's contents. Raise `TableError` if it is unreadable, too large, or an old `.xls`."""
    try:
        with file.open("rb") as opened:
            data = opened.read(_MAX_TABLE_BYTES + 1)
    except OSError as error:
        raise TableError(f"{file} cannot be read: {error.strerror}.") from None
    if len(data) > _MAX_TABLE_BYTES:
        raise TableError(f"{file} is larger than the limit of {_MAX_TABLE_BYTES >> 20} MiB.")
    if data.startswith(_XLS_SIGNATURE):
        raise TableError(f"{file} is in an old Excel format: save it as .csv.")
    return data


def parse_cells(text: str, separator: str) -> list[list[Cell]]:
    """Parse CSV text into rows of cells."""
    end = re.escape(separator)
    cell = re.compile(rf'(?:"((?:[^"]|"")*+)(?:"|\Z))?([^{end}\r\n]*)({end}|\r\n|\r|\n|\Z)')
    rows: list[list[Cell]] = [[]]
    position = 1 if text.startswith(_BYTE_ORDER_MARK) else 0
    while match := cell.match(text, position):
        value = (match[1] or "").replace('""', '"') + match[2]
        rows[-1].append(Cell(value, match.start(), match.end(2)))
        position = match.end()
        if match[3] == "":
            break
        if match[3] != separator:
            rows.append([])
            if position == len(text):
                rows.pop()
                break
    return rows


def _regularity(rows: list[list[Cell]]) -> int:
    """Score how table-like the rows are, in order to choose the CSV separator.

    The score is the largest total of cells in rows of equal length, ignoring rows with one cell.
    """
    lengths = Counter(len(row) for row in rows if len(row) > 1)
    return max((length * number for length, number in lengths.items()), default=0)
