"""Reading of tables from CSV files and workbooks, and editing of CSV files."""

from __future__ import annotations

import csv
import io
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from autograder.base.text_files import NotText, decode_text, encoding_of
from autograder.course.spreadsheets.xlsx_reader import MAX_CELLS, WorkbookError, read_sheets

_SEPARATORS = ",;\t|"
_MAX_TABLE_BYTES = 16 << 20
_SAMPLE_LENGTH = 1 << 16  # characters used to choose the separator
_XLS_SIGNATURE, _XLSX_SIGNATURE = b"\xd0\xcf\x11\xe0", b"PK\x03"
_SEPARATOR_LINE = re.compile(r'"?sep=([^"\r\n])"?[\r\n]', re.IGNORECASE)  # Excel's convention

Rows = Sequence[Sequence[str]]
Place = tuple[int, int]  # row and column


class TableError(Exception):
    """A table is unreadable or unusable. The message is meant for the user."""


class Row(list[str]):
    """A row's values without the whitespace around them, which `raw` retains."""

    def __init__(self, raw: Sequence[str]) -> None:
        super().__init__(map(str.strip, raw))
        self.raw = raw

    @property
    def has_indented_cell(self) -> bool:
        """Whether a value follows its separator after a space, as `Béla` in `Müller, Béla,s1`."""
        return any(cell.startswith(" ") and cell.strip() for cell in self.raw[1:])


@dataclass(frozen=True)
class Table:
    """A CSV file's rows, and the format in which to write them back."""

    rows: Sequence[Row]
    encoding: str
    separator: str
    newline: str
    quotes_all: bool

    def changed(self, values: Mapping[Place, str]) -> Table:
        """Return the table with new values in some cells.

        Short rows are padded if needed, because Excel omits empty cells at the end of a row.
        """
        rows = list(self.rows)
        for (row, column), value in values.items():
            cells = [*rows[row].raw, *[""] * (column + 1 - len(rows[row]))]
            cells[column] = value
            rows[row] = Row(cells)
        return replace(self, rows=rows)

    def excerpt(self, rows: Iterable[int], columns: Sequence[int]) -> Table:
        """Return a table with only these rows and columns."""
        cells = (dict(enumerate(self.rows[row].raw)) for row in rows)
        return replace(self, rows=[Row([each.get(n, "") for n in columns]) for each in cells])

    def encode(self) -> bytes:
        """Return the contents of a file with this table."""
        text = io.StringIO()
        writer = csv.writer(
            text,
            delimiter=self.separator,
            lineterminator=self.newline,
            quoting=csv.QUOTE_ALL if self.quotes_all else csv.QUOTE_MINIMAL,
        )
        writer.writerows(row.raw for row in self.rows)
        return text.getvalue().encode(self.encoding)


def read_table(file: Path) -> Table:
    """Read a CSV file. Raise `TableError` if it is unreadable, too large, or a workbook."""
    data = _read_bytes(file)
    if data.startswith(_XLSX_SIGNATURE):
        raise TableError(f"{file} is a workbook: export the gradebook as .csv.")
    return _parse_table(file, data, "CSV UTF-8")


def read_tables(file: Path) -> Iterator[tuple[str, list[Row]]]:
    """Yield the name and the non-empty rows of each sheet. A CSV file is one sheet without a name.

    Raises:
        TableError: The file cannot be read, or exceeds a limit.
    """
    data = _read_bytes(file)
    if not data.startswith(_XLSX_SIGNATURE):
        table = _parse_table(file, data, "CSV UTF-8, or as an .xlsx workbook")
        yield "", list(filter(any, table.rows))
        return
    try:
        for name, rows in read_sheets(data):
            yield name, list(map(Row, rows))
    except WorkbookError as error:
        raise TableError(f"{file} {error}: save it as CSV UTF-8.") from None


def require_fit(file: Path, header: Row, row: Row) -> None:
    """Raise `TableError` if a row has more cells than its header, because a value was split.

    An empty cell past the last column is usually a stray separator, and a cell without a label a remark.
    But a split `Müller, Béla` also pushes a cell there, and then shows by its space.
    """
    labeled = max((n + 1 for n, label in enumerate(header) if label), default=0)
    may_be_split = len(row) > len(header) or any(row[labeled:])
    if any(row[len(header) :]) or (
        may_be_split and row.has_indented_cell and not header.has_indented_cell
    ):
        raise too_many_cells(file, row)


def too_many_cells(file: Path, row: Row) -> TableError:
    """Return the error for a row with a cell that belongs to no column."""
    return TableError(
        f"{file}: the row {','.join(row.raw)!r:.200} has more cells than the header. "
        "Put quotation marks around a value that contains a comma, or label every column."
    )


def _read_bytes(file: Path) -> bytes:
    """Return a file's contents. Raise `TableError` if it is unreadable, too large, or an old `.xls`."""
    try:
        with file.open("rb") as opened:
            data = opened.read(_MAX_TABLE_BYTES + 1)
    except OSError as error:
        raise TableError(f"{file} cannot be read: {error.strerror}.") from None
    if len(data) > _MAX_TABLE_BYTES:
        raise TableError(f"{file} is larger than the limit of {_MAX_TABLE_BYTES >> 20} MiB.")
    if data.startswith(_XLS_SIGNATURE):
        raise TableError(f"{file} is in an old Excel format: save it as CSV UTF-8.")
    return data


def _parse_table(file: Path, data: bytes, save_as: str) -> Table:
    try:
        text = decode_text(data, keep_newlines=True)  # a cell may contain some
    except NotText as error:
        raise TableError(f"{file}: {error.problem}: save the file as {save_as}.") from None
    separator = _separator_of(text[:_SAMPLE_LENGTH])
    if text.count(separator) + max(text.count("\n"), text.count("\r")) > MAX_CELLS:
        raise TableError(f"{file} has more than {MAX_CELLS:,} cells.")
    rows = list(map(Row, _split(text, separator)))
    _require_closed_quotes(file, text, separator)
    quotes_all = bool(rows) and text.startswith(separator.join(f'"{c}"' for c in rows[0].raw))
    newline = "\r\n" if "\r" in text else "\n"
    return Table(rows, encoding_of(data), separator, newline, quotes_all)


def _split(text: str, separator: str) -> Iterator[list[str]]:
    csv.field_size_limit(_MAX_TABLE_BYTES)  # a cell of Moodle's worksheet may hold a whole essay
    return csv.reader(io.StringIO(text, newline=""), delimiter=separator)


def _require_closed_quotes(file: Path, text: str, separator: str) -> None:
    """Raise `TableError` if a stray quotation mark has merged several lines into one cell.

    Within one line, as in `"Annie" in class`, it loses nothing and is accepted.
    """
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator, strict=True)
    while True:
        first = reader.line_num + 1
        try:
            next(reader)
        except StopIteration:
            return
        except csv.Error:
            if reader.line_num > first:
                raise TableError(
                    f"{file}: line {first} has an unclosed quotation mark. "
                    "Close it at the end of its cell."
                ) from None


def _separator_of(sample: str) -> str:
    """Return the separator that the first line names, or that gives most cells in rows of one width.

    `csv.Sniffer` gives up on a table with a title, or with rows that omit their last cells.
    """

    def score(separator: str) -> int:
        widths = Counter(len(row) for row in _split(sample, separator) if len(row) > 1)
        return max((width * rows for width, rows in widths.items()), default=0)

    return named[1] if (named := _SEPARATOR_LINE.match(sample)) else max(_SEPARATORS, key=score)
