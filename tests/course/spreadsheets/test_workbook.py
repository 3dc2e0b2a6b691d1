"""Workbooks are read correctly, and those past a limit are rejected."""

from __future__ import annotations

import random
import re
import tracemalloc
import zipfile
from datetime import date, datetime
from io import BytesIO
from pathlib import Path

import openpyxl
import pytest

from autograder.course.lms.roster import read_roster
from autograder.course.settings.checkoff_scores import read_checkoff_scores
from autograder.course.spreadsheets import xlsx_reader as workbook
from autograder.course.spreadsheets.csv_table import TableError
from autograder.course.spreadsheets.xlsx_reader import WorkbookError, read_sheets

SHEET, STYLES = "xl/worksheets/sheet1.xml", "xl/styles.xml"


def parts_of(book: openpyxl.Workbook) -> dict[str, str]:
    book.save(data := BytesIO())
    with zipfile.ZipFile(data) as archive:
        return {name: archive.read(name).decode() for name in archive.namelist()}


def packed(parts: dict[str, str]) -> bytes:
    with zipfile.ZipFile(data := BytesIO(), "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in parts.items():
            archive.writestr(name, text)
    return data.getvalue()


def with_rows(rows: str) -> dict[str, str]:
    """Return the parts of a workbook with this XML as its rows, although it states the size A1:A1."""
    parts = parts_of(openpyxl.Workbook())
    data = f"<sheetData>{rows}</sheetData>"
    return parts | {SHEET: re.sub("<sheetData ?/>|<sheetData></sheetData>", data, parts[SHEET])}


def test_rich_text_formulas_and_inline_strings_are_read() -> None:
    name = '<is><r><t>山</t></r><r><t>田</t></r><rPh sb="0" eb="2"><t>ヤマダ</t></rPh></is>'
    cells = f'<c t="inlineStr">{name}</c><c><f>1+1</f><v>2</v></c><c r="D1" t="str"><v>a</v></c>'
    assert read_sheets(packed(with_rows(f"<row>{cells}</row>"))) == [
        ("Sheet", [["山田", "2", "a"]])
    ]


@pytest.mark.parametrize(
    ("kind", "stored", "text"),
    [
        ("n", "2.0417001E7", "20417001"),
        ("n", "2.5E-1", "0.25"),
        ("str", "1E7", "1E7"),
        ("str", "alee_x000D_", "alee\r"),
        ("str", "a_x005F_x000D_", "a_x000D_"),
        ("b", "0", "FALSE"),
        ("e", "#N/A", "#N/A"),
    ],
)
def test_stored_values_are_decoded(kind: str, stored: str, text: str) -> None:
    parts = with_rows(f'<row><c t="{kind}"><v>{stored}</v></c></row>')
    assert read_sheets(packed(parts)) == [("Sheet", [[text]])]


@pytest.mark.parametrize(
    ("value", "shown", "text"),
    [
        (0.1, "0%", "10%"),
        (10, '0"%"', "10"),
        (date(2026, 11, 6), "[$-x-sysdate]dddd, mmmm dd, yyyy", "2026-11-06"),
        (datetime(2026, 11, 6), "m/d/yy h:mm", "2026-11-06 00:00:00"),
        (46332.999305, "m/d/yy", "2026-11-06 23:59:00"),
    ],
)
def test_a_number_is_read_as_its_format_shows_it(value: object, shown: str, text: str) -> None:
    book = openpyxl.Workbook()
    book.active.cell(1, 1, value).number_format = shown
    assert read_sheets(packed(parts_of(book))) == [("Sheet", [[text]])]


def test_the_default_date_format_of_a_japanese_excel_is_known() -> None:
    book = openpyxl.Workbook()
    book.active.cell(1, 1, 46332).number_format = "mm-dd-yy"
    parts = parts_of(book)
    parts[STYLES] = parts[STYLES].replace('numFmtId="14"', 'numFmtId="56"')
    assert read_sheets(packed(parts)) == [("Sheet", [["2026-11-06"]])]


def test_a_hidden_row_counts_but_a_hidden_sheet_does_not() -> None:
    book = openpyxl.Workbook()
    for student, state in ("al", "visible"), ("bo", "hidden"):
        sheet = book.create_sheet()
        sheet.append(["student", "lab", "score"])
        sheet.append([student, "lock", 70])
        sheet.sheet_state, sheet.row_dimensions[2].hidden = state, True
    book.save("scores.xlsx")
    assert read_checkoff_scores(Path("scores.xlsx"), "lock") == {"al": 70}


def test_random_workbooks_are_read_as_openpyxl_wrote_them() -> None:
    rng, values = random.Random(1), [None, None, "<a&b>", "山田", "007", "a\nb", 0, 20417001, 7.5]
    book, expected = openpyxl.Workbook(), []
    for number in range(20):
        rows = [["key", *rng.choices(values, k=29)] for _ in range(rng.randrange(5))]
        rows.append(["last"] * 30)
        sheet = book.create_sheet(str(number))
        for row in rows:
            sheet.append(row)
        expected.append((str(number), [["" if v is None else str(v) for v in r] for r in rows]))
    book.save(data := BytesIO())
    assert read_sheets(data.getvalue())[1:] == expected


@pytest.mark.parametrize("value", [None, "x"], ids=["formatted", "filled"])
def test_a_cell_in_the_far_corner_costs_no_memory(value: str | None) -> None:
    book = openpyxl.Workbook()
    book.active.append(["Username", "Name"])
    book.active.append(["alee", "Anna Lee"])
    book.active.cell(1_048_576, 16_384, value).number_format = "0.0"
    book.save("roster.xlsx")
    tracemalloc.start()
    try:
        people, _ = read_roster(Path("roster.xlsx"))
        assert tracemalloc.get_traced_memory()[1] < 20 << 20  # the read buffer is 16 MiB
    finally:
        tracemalloc.stop()
    assert [person.shown for person in people] == ["Anna Lee (alee)"]


def test_the_first_visible_sheet_with_students_is_read() -> None:
    book = openpyxl.Workbook()
    book.active.append(["How to use this file"])
    for title, state in (("Last year", "hidden"), ("Class", "visible"), ("Dropped", "visible")):
        sheet = book.create_sheet(title)
        sheet.sheet_state = state
        sheet.append(["Username"])
        sheet.append([title.lower()])
    book.save("roster.xlsx")
    people, name = read_roster(Path("roster.xlsx"))
    assert ([person.key for person in people], name) == (["class"], "Class")


@pytest.mark.parametrize(
    ("rows", "message"),
    [
        (" " * 3_000_000, "unpacks to more than 2 MiB"),
        (f"<row>{'<c><v>1</v></c>' * 2_000}</row>{'<row><c><v>1</v></c></row>' * 1_500}", "cells"),
        ("<row>", "not a readable"),
    ],
    ids=["bytes", "cells", "damaged"],
)
def test_a_workbook_past_a_limit_is_rejected(
    rows: str, message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(workbook, "MAX_UNPACKED_BYTES", 2 << 20)
    with pytest.raises(WorkbookError, match=message):
        read_sheets(packed(with_rows(rows)))


def test_a_text_table_past_the_limit_is_rejected() -> None:
    Path("roster.csv").write_text("Name,Email\n" + "," * workbook.MAX_CELLS)
    with pytest.raises(TableError, match="more than 2,000,000 cells"):
        read_roster(Path("roster.csv"))


def test_damage_raises_nothing_but_a_workbook_error() -> None:
    rng, rejected, parts = random.Random(1), 0, with_rows("<row><c><v>1</v></c></row>")
    for _ in range(100):
        name, text = rng.choice(list(parts.items()))
        at = rng.randrange(len(text))
        data = bytearray(
            packed(parts | {name: text[:at] + rng.choice(["", "9", "-", "<"]) + text[at + 1 :]})
        )
        data[rng.randrange(len(data))] ^= rng.choice([0, 1, 128])
        try:
            read_sheets(bytes(data))
        except WorkbookError:
            rejected += 1
    assert 0 < rejected < 100
