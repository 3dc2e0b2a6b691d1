"""Export of the class table as an Excel workbook, which unlike CSV opens the same in every locale."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from autograder.course.files import writing_private

Value = str | float


@contextmanager
def writing_workbook(file: Path) -> Iterator[Callable[[Sequence[Value]], None]]:
    """Yield a function that appends a row, and save the workbook atomically at the end."""
    from openpyxl import Workbook
    from openpyxl.cell import WriteOnlyCell

    book = Workbook(write_only=True)
    sheet = book.create_sheet("class")
    sheet.freeze_panes = "B2"

    def add(row: Sequence[Value]) -> None:
        cells = [WriteOnlyCell(sheet, value) for value in row]
        for cell, value in zip(cells, row, strict=True):
            cell.data_type = "s" if isinstance(value, str) else "n"  # never a formula
        sheet.append(cells)

    try:
        yield add
    except BaseException:
        sheet.close()
        raise
    with writing_private(file) as opened:
        book.save(opened.buffer)
