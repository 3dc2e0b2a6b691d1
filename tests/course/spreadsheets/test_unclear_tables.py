"""A table that could be misread gets a message that names the file and the cause."""

import json
from pathlib import Path

import openpyxl
import pytest
from click.testing import CliRunner

from autograder.cli.marks import marks_command
from autograder.course.errors import CourseError
from autograder.course.lms.import_rows import read_rows
from autograder.course.lms.roster import read_roster
from autograder.course.lms.whose_csv import Answers
from autograder.course.settings.checkoff_scores import read_checkoff_scores
from autograder.course.settings.course_toml import SettingsError, read_settings
from autograder.course.settings.exceptions_table import add_exceptions
from autograder.course.spreadsheets.csv_table import TableError
from tests.course.lms.imports import CANVAS, bring_in

FILE = Path("table.csv")
ERRORS = TableError, SettingsError, CourseError
TABLES = {  # each has a place for a name
    "roster": ("Name,Username\n{},s1\n", read_roster),
    "names": ("Name\nAnna Lee\n{}\n", read_roster),
    "empty last column": ("Name,Username,Email\n{},s1,\n", read_roster),
    "exceptions": ("student,lab,name\ns1,lock,{}\n", lambda file: add_exceptions(file, {}, None)),
    "scores": ("lab,score,student\nlock,70,{}\n", lambda file: read_checkoff_scores(file, "lock")),
    "whose": ("file,student,note\nlock.py,{},asked\n", lambda file: Answers(file, "lock")),
}
CODE_PAGES = {"cp1250": "Łukasz Wiśniewski", "mac-roman": "Béla Müller", "cp1251": "Иван Петров"}


@pytest.mark.parametrize(("text", "read"), TABLES.values(), ids=TABLES)
@pytest.mark.parametrize(("encoding", "name"), CODE_PAGES.items())
def test_a_code_page_is_not_guessed(text, read, encoding, name):
    FILE.write_text(text.format(name), encoding)
    with pytest.raises(
        ERRORS, match=r"table.csv: line \d .* as CSV UTF-8, or as an .xlsx workbook"
    ):
        read(FILE)


@pytest.mark.parametrize(("text", "read"), TABLES.values(), ids=TABLES)
def test_a_comma_needs_quotation_marks(text, read):
    FILE.write_text(text.format('"Müller, Béla"'), "utf-8")
    read(FILE)
    FILE.write_text(text.format("Müller, Béla"), "utf-8")
    with pytest.raises(ERRORS, match=r"table.csv: .*Müller, Béla.* more cells than the header"):
        read(FILE)


@pytest.mark.parametrize(("text", "read"), TABLES.values(), ids=TABLES)
@pytest.mark.parametrize("later", ["Anna Lee", '"Lee, Anna"'])
def test_an_open_quotation_mark_does_not_hide_the_later_rows(text, read, later):
    last_row = text.splitlines(keepends=True)[-1]
    FILE.write_text(text.format('"Müller, Béla') + last_row.format(later), "utf-8")
    line = text.count("\n")
    with pytest.raises(ERRORS, match=rf"table.csv: line {line} has an unclosed quotation"):
        read(FILE)


@pytest.mark.parametrize(
    "rows", [[["Name"], ["Müller", "Béla"]], [["Name", "Username"], ["Müller", " Béla", "s1"]]]
)
def test_a_name_that_a_spreadsheet_has_split_is_noticed(rows):
    book = openpyxl.Workbook()
    for row in rows:
        book.active.append(row)
    book.save("roster.xlsx")
    with pytest.raises(TableError, match="more cells than the header"):
        read_roster(Path("roster.xlsx"))


@pytest.mark.parametrize(
    "text",
    [
        "Name;Username\nLee, Anna;alee\n",
        "sep=;\nName\nLee, Anna\n",
        "Name,Username\nAnna Lee,alee,\n",
        "Name, Username\nAnna Lee, alee,\n",
        "Name,Username,\nAnna Lee,alee,repeats the course\n",
        "Name\nAnna Lee,alee@u.example\n",
        'Name,Username,Note\nAnna Lee,alee,"Annie" in class\n',
        'Name,Username,Note\nAnna Lee,alee,"one line\nand another"\n',
        "Class list\nAnna Lee,alee@u.example\n",
        f"Name,Username,Online text\nAnna Lee,alee,{'x' * 200_000}\n",
    ],
    ids=lambda text: text[:40],
)
def test_a_roster_that_loses_nothing_is_read(text):
    FILE.write_text(text)
    assert [person.key for person in read_roster(FILE)[0]] in (["alee"], ["Lee, Anna"])


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        ("Name;Username;Lock\r\nŁukasz Nowak;s1;\r\n".encode("cp1250"), "CSV UTF-8"),
        ("Username,Name,Lock\r\ns1,Müller, Béla,\r\n".encode(), "more cells than the header"),
    ],
)
def test_import_and_marks_change_nothing(data, cause):
    FILE.write_bytes(data)
    Path("results/lock").mkdir(parents=True)
    grades = {"lab": "lock", "students": [{"student": "s1", "points": 5, "max_points": 100}]}
    Path("results/lock/class.json").write_text(json.dumps(grades))
    marks = CliRunner().invoke(marks_command, ["--lab", "lock", "--into", str(FILE), "--overwrite"])
    for done in marks, bring_in(CANVAS, "--roster", FILE):
        assert (done.exit_code, cause in " ".join(done.output.split())) == (2, True)
    assert (FILE.read_bytes(), Path("submitted").exists()) == (data, False)


def test_the_only_record_of_an_import_is_not_dropped():
    FILE.write_text("file;student\nlock.py;zoë\n", "cp1252")
    with pytest.raises(CourseError, match="CSV UTF-8"):
        read_rows(FILE, "lock")


def test_settings_in_a_code_page_must_be_saved_again():
    Path("course.toml").write_text("# für alle\n", "cp1252")
    with pytest.raises(SettingsError, match=r"course.toml: line 1 .* save the file as UTF-8"):
        read_settings(Path("course.toml"))
