"""Reading of a table that an instructor maintains, whose columns have fixed names."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise
from pathlib import Path

from autograder.course.spreadsheets.csv_table import (
    Row,
    TableError,
    read_tables,
    require_fit,
    too_many_cells,
)

Record = dict[str, str]  # a row's cells, by the name of the column


def column_name(label: str) -> str:
    """Return the name that a header's cell gives to its column, such as `submitted_at`."""
    return re.sub(r"[\s-]+", "_", label.lower())


def read_records(
    file: Path,
    required: Sequence[str],
    optional: Sequence[str] | None = None,
    is_extra: Callable[[str], bool] = lambda name: False,
) -> Iterator[Record]:
    """Yield the rows below the header of every visible sheet that has the required columns.

    With `optional`, no entry may be overlooked: any other column is an error unless it `is_extra`,
    as is an entry that has no header above it.

    Raises:
        TableError: If the file is unreadable, or its header or the shape of a row is wrong.
    """
    needs, found = f"one column each for {', '.join(required)}", False
    for sheet, rows in read_tables(file):
        header = Row([])
        names: list[str] = []
        for row in rows:
            labels = list(map(column_name, row))
            place = f"{file}: the row {','.join(row):.200}"
            place += f" on the sheet {sheet!r:.40}" if sheet else ""
            if all(labels.count(name) == 1 for name in required):
                header, names, found = row, labels, True
                if optional:
                    _check_labels(place, labels, [*required, *optional], is_extra)
            elif header:
                require_fit(file, header, row)
                unnamed = [cell for name, cell in zip(names, row, strict=False) if not name]
                # An unquoted number such as 2,5 adds a cell, and may push an empty one off the end.
                is_split = row[len(header) :] and any(
                    whole.isdigit() and re.fullmatch(r"\d\d?", part)
                    for whole, part in pairwise(row)
                )
                if is_split or (optional and any(unnamed)):
                    raise too_many_cells(file, row)
                yield dict.fromkeys(names, "") | dict(zip(names, row, strict=False))
            elif optional and sum(map(bool, row)) > len(required):
                raise TableError(f"{place} needs to be, or to follow, a header with {needs}.")
    if not found:
        raise TableError(f"{file} needs {needs}.")


def _check_labels(
    place: str, labels: list[str], known: list[str], is_extra: Callable[[str], bool]
) -> None:
    for label in filter(None, labels):
        if label not in known and not is_extra(label):
            raise TableError(
                f"{place} has the column {label!r}. Expected {', '.join(known)}. "
                f"If it should have no effect, name it 'note: {label}'."
            )
        if labels.count(label) > 1:
            raise TableError(f"{place} has the column {label!r} twice.")
