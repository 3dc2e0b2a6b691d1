"""Reading of `.xlsx` workbooks as rows of text. openpyxl is slow to import, so it loads on first use."""

from __future__ import annotations

import functools
import re
import warnings
import zipfile
from contextlib import closing
from datetime import datetime, time, timedelta
from io import BytesIO
from typing import Any

MAX_UNPACKED_BYTES = 64 << 20
MAX_CELLS = 2_000_000  # non-empty rows times non-empty columns, for one sheet
_LITERAL = re.compile(r'"[^"]*"|[\\_*].|\[[^\]]*\]')  # in a number format
# The built-in date formats of East Asian versions of Excel, which openpyxl takes for plain numbers.
_ASIAN_DATES = {*range(27, 32), 36, *range(50, 59)}


class WorkbookError(Exception):
    """A workbook is damaged or exceeds a limit. The message follows the file's name."""


@functools.lru_cache(maxsize=1)  # several checks read the class's table before it is replaced
def read_sheets(data: bytes) -> list[tuple[str, list[list[str]]]]:
    """Return the name and the rows of each visible sheet, without empty rows and columns.

    Raises:
        WorkbookError: The workbook is damaged or exceeds a limit.
    """
    from openpyxl import load_workbook

    try:
        with zipfile.ZipFile(BytesIO(data)) as archive:
            if sum(part.file_size for part in archive.infolist()) > MAX_UNPACKED_BYTES:
                raise WorkbookError(f"unpacks to more than {MAX_UNPACKED_BYTES >> 20} MiB")
        with (
            warnings.catch_warnings(action="ignore"),  # about features that saving would lose
            closing(load_workbook(BytesIO(data), read_only=True, data_only=True)) as book,
        ):
            if not book.worksheets:  # openpyxl finds none in the format Strict Open XML
                raise ValueError("no sheet")
            visible = (sheet for sheet in book.worksheets if sheet.sheet_state == "visible")
            return [(sheet.title, _rows(sheet)) for sheet in visible]
    except WorkbookError:
        raise
    except Exception:  # openpyxl has no error of its own for a damaged file
        raise WorkbookError("is not a readable .xlsx workbook") from None


def _rows(sheet: Any) -> list[list[str]]:
    sheet.reset_dimensions()  # the stated size may be wrong, or include a million empty rows
    rows: list[dict[int, str]] = []
    columns: set[int] = set()
    for cells in filter(None, sheet.iter_rows()):
        texts = ((cell.column, _text(cell)) for cell in cells if cell.value is not None)
        if row := {column: text for column, text in texts if text.strip()}:
            rows.append(row)
            columns.update(row)
            if len(rows) * len(columns) > MAX_CELLS:
                raise WorkbookError(f"has a sheet with more than {MAX_CELLS:,} cells")
    order = sorted(columns)
    return [[row.get(column, "") for column in order] for row in rows]


def _text(cell: Any) -> str:
    """Return a cell's value as text. A time is in ISO 8601, and a percentage ends in `%`."""
    from openpyxl.utils import datetime as excel_times
    from openpyxl.utils import escape

    value = cell.value
    if isinstance(value, str):
        return str(escape.unescape(value))
    if isinstance(value, bool):
        return str(value).upper()
    if cell.data_type == "n" and cell.style_array.numFmtId in _ASIAN_DATES:
        value = excel_times.from_excel(value, cell.parent.parent.epoch)
    shown = _LITERAL.sub("", cell.number_format.lower())
    if isinstance(value, datetime):
        moment = (value + timedelta(seconds=0.5)).replace(microsecond=0)
        return str(moment if "h" in shown or moment.time() != time() else moment.date())
    if "%" in shown:
        return f"{value * 100:.10g}%"
    return str(value).removesuffix(".0")  # some programs store the ID 20417001 as 2.0417001E7
