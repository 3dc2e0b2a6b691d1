"""An edited grade in a generated table stops the commands, and a table that was only saved does not."""

import csv
import json
import re
import shutil
from pathlib import Path

import openpyxl
import pytest

from tests.course.grades.evidence.steps import (
    ALEE,
    BKIM,
    CDIAZ,
    FLAWED,
    GOOD,
    collect,
    configure,
    grade,
    marks,
    run,
    zipped,
)
from tests.course.term import write

TABLE, WORKBOOK, JSON = (Path(f"results/lock/class.{kind}") for kind in ("csv", "xlsx", "json"))
GRADE_CLASS = "grade-class submitted --lab lock"
COMMANDS = (
    GRADE_CLASS,
    "marks --lab lock --into book.csv --overwrite",
    "feedback submitted --lab lock --roster roster.csv",
)
BONUS = 'adjustments.alee = { points = -87.5, reason = "Copied." }'


@pytest.fixture(autouse=True)
def graded(course):
    collect(zipped({ALEE: GOOD} | BKIM | CDIAZ, 10))
    assert grade() == "100"


def read():
    with TABLE.open(encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))


def save(rows, encoding="utf-8", **dialect):
    with TABLE.open("w", encoding=encoding, newline="") as file:
        csv.writer(file, **dialect).writerows([rows[0].keys(), *(row.values() for row in rows)])


def edit(name="alee", **cells):
    save([row | cells if row["student"] == name else row for row in read()])


def edit_workbook():
    book = openpyxl.load_workbook(WORKBOOK)
    book.active["B2"] = 85
    book.save(WORKBOOK)


def edit_json():
    table = json.loads(JSON.read_text())
    table["students"][0]["final_points"] = 85
    JSON.write_text(json.dumps(table))


def edit_test():
    name, points = next(each for each in read()[0].items() if each[0].startswith("test_"))
    edit(**{name: int(points) - 15})


EDITS = {
    "final_points": (TABLE, lambda: edit(final_points=85)),
    "points": (TABLE, lambda: edit(points="85,0")),
    "both": (TABLE, lambda: edit(points=90, final_points=85)),
    "test": (TABLE, edit_test),
    "workbook": (WORKBOOK, edit_workbook),
    "json": (JSON, edit_json),
}


def enter_as_shown(output):
    entry = re.search(r"^  \[labs.*\n(?:  .*\n)+", output, re.MULTILINE)[0]
    Path("course.toml").write_text(f"{Path('course.toml').read_text()}\n{entry}")


@pytest.mark.parametrize(("file", "change"), EDITS.values(), ids=EDITS)
def test_an_edit_stops_every_command_until_its_adjustment_is_entered(file, change):
    change()
    files = TABLE, WORKBOOK, JSON, Path("book.csv"), Path("results/lock/students/alee.html")
    before = [each.read_bytes() for each in files if each.exists()]
    for command in COMMANDS:
        stopped = run(command)
        assert stopped.exit_code == 2
        assert f"alee in {file.name}" in stopped.output
        assert "bkim in" not in stopped.output
    assert [each.read_bytes() for each in files if each.exists()] == before
    enter_as_shown(stopped.output)
    assert grade() == "85"
    assert [run(command).exit_code for command in COMMANDS] == [0, 0, 0]


@pytest.mark.parametrize(("file", "change"), EDITS.values(), ids=EDITS)
def test_deleting_the_table_discards_an_edit(file, change):
    change()
    assert f"delete {file}." in run(GRADE_CLASS).output
    file.unlink()
    assert grade() == "100"


def test_the_entry_for_a_table_of_exceptions_replaces_an_earlier_adjustment():
    configure(top='timezone = "UTC"\nexceptions = "exceptions.csv"')
    Path("exceptions.csv").write_text("student,lab,adjustment,reason\nalee,lock,-10,Style.\n")
    assert grade() == "90"
    edit(final_points=92.5)
    output = run(GRADE_CLASS).output
    assert "-7.5 in place of -10" in output
    Path("exceptions.csv").write_text("\n".join(re.findall(r"^  (\w+,.*)", output, re.MULTILINE)))
    assert grade() == "92.5"


def test_another_adjustment_than_the_edit_still_stops():
    edit(final_points=85)
    configure(BONUS)
    assert "The grade is 12.5" in run(GRADE_CLASS).output


@pytest.mark.parametrize("cell", ["EX", "", "85 (regrade)", "-3"])
def test_an_edit_that_no_adjustment_expresses_stops_too(cell):
    edit(final_points=cell)
    assert "not a number of points" in run(GRADE_CLASS).output
    assert read()[0]["final_points"] == cell


def test_an_added_student_stops():
    rows = read()
    save([*rows, dict.fromkeys(rows[0], "") | {"student": "dwu", "final_points": "70"}])
    assert "dwu in class.csv: final_points empty -> 70" in run(GRADE_CLASS).output


def test_an_edit_is_noticed_without_the_json():
    edit(final_points=85)
    JSON.unlink()
    assert "final_points 100 -> 85" in run(GRADE_CLASS).output


def test_a_table_that_cannot_be_compared_is_kept():
    WORKBOOK.write_bytes(b"PK\x03 cut off")
    assert (run(GRADE_CLASS).exit_code, WORKBOOK.read_bytes()) == (2, b"PK\x03 cut off")


def test_an_added_column_stops_nothing_and_is_kept():
    save([row | {"my notes": "see me"} for row in read()])
    assert "class.csv.1.bak" in run(GRADE_CLASS).output
    assert "see me" in Path(f"{TABLE}.1.bak").read_text()
    assert ".bak" not in run(GRADE_CLASS).output


def numbers(form):
    def shown(cell):
        return form(float(cell)) if re.fullmatch(r"[\d.]{1,5}", cell) else cell

    return [{name: shown(cell) for name, cell in row.items()} for row in read()]


SAVED = {
    "unquoted": lambda: save(read(), "utf-8-sig", lineterminator="\n"),
    "german": lambda: save(
        numbers(lambda n: f"{n:.2f}".replace(".", ",")), "cp1252", delimiter=";"
    ),
    "unicode text": lambda: save(numbers(str), "utf-16", delimiter="\t"),
    "sorted": lambda: save([dict(sorted(row.items())) for row in reversed(read())]),
    "filtered": lambda: save(read()[1:]),
    "date": lambda: edit(final_points="12. Mai"),
    "numeric date": lambda: edit(final_points="12.05.2027"),
    "workbook": lambda: openpyxl.load_workbook(WORKBOOK).save(WORKBOOK),
}


@pytest.mark.parametrize("save_again", SAVED.values(), ids=SAVED)
def test_saving_a_table_again_stops_nothing(save_again):
    configure(BONUS)
    assert grade() == "12.5"
    save_again()
    assert [run(command).exit_code for command in reversed(COMMANDS)] == [0, 0, 0]
    assert not list(TABLE.parent.glob("*.bak"))


@pytest.mark.parametrize(
    ("name", "shown"),
    [("00417", "417"), ("123456789012", "1.23457E+11"), ("mar1", "01-Mar"), ("zoë", "zoÃ«")],
)
def test_a_reformatted_name_is_recognized(name, shown):
    write(Path("submitted"), {f"{name}/lock/lock.py": FLAWED})
    marks()
    edit(name, student=shown)
    shutil.copy(TABLE, "saved.csv")
    assert run(GRADE_CLASS).exit_code != 2
    shutil.copy("saved.csv", TABLE)
    edit(shown, final_points=1)
    assert f"{name} in class.csv" in run(GRADE_CLASS).output
