"""The stored rows of a lab's imports, in `.BATCH.imports/LAB.csv` beside each batch of submissions.

`RESULTS/LAB/import.csv` is a copy for people, who may edit or delete it. It is read only if there is
no record, because an earlier release imported the lab.
"""

from __future__ import annotations

import csv
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path

from autograder.course.errors import CourseError
from autograder.course.files import private_directory, reading, writing_csv
from autograder.course.spreadsheets.csv_table import TableError, read_table
from autograder.course.submissions.batches import batches_of
from autograder.course.submissions.import_log import log_directory

HEADER: tuple[str, ...] = "file", "student", "result", "reason", "saved as"
HEADER += "submitted", "late", "download", "account", "upload"
Row = dict[str, str]
_IN_BATCH = "./"  # starts a recorded path that is relative to its batch


def read_rows(copy: Path, lab: str, batch: Path | None = None) -> dict[Path, list[Row]]:
    """Return the rows of `batch` and the lab's other batches. Raises `CourseError` if damaged."""
    results = copy.parent.parent
    known = batches_of(results, lab)
    default = batch or next(iter(known), results)
    batches = {each.resolve(): each for each in [*known, default]}.values()
    recorded = {each: _read_record(each, lab) for each in batches if _record(each, lab).exists()}
    rows = {each: recorded.get(each, []) for each in batches}
    for row in () if recorded else _read_copy(copy):
        if found := _find_batch(row, lab, rows):
            rows[found[0]].append(row | {"saved as": str(Path(*found))})
        else:
            rows[default].append(row)
    return rows


def write_rows(copy: Path, lab: str, rows: Mapping[Path, Sequence[Row]]) -> None:
    """Replace the record of each batch, and the copy."""
    for batch, own in rows.items():
        record = _record(batch, lab)
        if own != (_read_record(batch, lab) if record.exists() else []):
            _write(record, (_relative(row, batch) for row in own))
    _write(copy, (row for own in rows.values() for row in own))


def _record(batch: Path, lab: str) -> Path:
    return log_directory(batch) / f"{lab}.csv"


def _relative(row: Row, batch: Path) -> Row:
    path = Path(row["saved as"])
    if row["saved as"] and path.is_relative_to(batch):
        return row | {"saved as": f"{_IN_BATCH}{path.relative_to(batch)}"}
    return row


def _write(file: Path, rows: Iterable[Row]) -> None:
    private_directory(file.parent)
    with writing_csv(file) as sheet:
        sheet.writerows([HEADER, *(row.values() for row in rows)])


def _read_record(batch: Path, lab: str) -> list[Row]:
    file = _record(batch, lab)
    with reading(file, "import each download again"):
        with file.open(encoding="utf-8-sig", newline="") as opened:
            header, *lines = csv.reader(opened, strict=True)
        columns = {key: header.index(key) for key in HEADER}
        rows = [{key: line[column] for key, column in columns.items()} for line in lines]
    for row in rows:
        if row["saved as"].startswith(_IN_BATCH):
            row["saved as"] = str(batch / row["saved as"])
    return rows


def _read_copy(file: Path) -> list[Row]:
    if not file.exists():
        return []
    try:
        header, *lines = [row.raw for row in read_table(file).rows if row] or [()]
    except TableError as error:
        raise CourseError(str(error)) from None
    rows = (dict(zip(header, line, strict=False)) for line in lines)
    return [{key: row.get(key, "") for key in HEADER} for row in rows]


def _find_batch(row: Row, lab: str, batches: Collection[Path]) -> tuple[Path, Path] | None:
    """Split the path in a row of the copy into its batch and the rest. The course may have moved."""
    path = Path(row["saved as"])
    for top in path.parents:
        if path.is_relative_to(top / row["student"] / lab):
            same = [each for each in batches if each.resolve() == top.resolve()]
            for batch in same or (each for each in batches if each.name == top.name):
                return batch, path.relative_to(top)
    return None
