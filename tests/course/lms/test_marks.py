"""`autograder marks`: the lab's column of an exported gradebook changes, and nothing else."""

from __future__ import annotations

import csv
import io
import json
import random
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from autograder.base.catalog import LABS
from autograder.cli.marks import marks_command
from autograder.course.lms.columns import find_column
from autograder.course.spreadsheets.csv_table import TableError, read_table
from tests.course.lms.imports import ROSTERS, SAMPLES

POINTS = {
    "zoneill": 75,
    "talvikki": 100,
    "tokafor": 33,
    "mfernan": 0,
    "mfernan2": 90,
    "lhaddad": 100,
}
# the platforms that can import a gradebook
BOOKS = ["canvas", "moodle", "blackboard", "brightspace", "google"]


@pytest.fixture(autouse=True)
def results(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Create a graded class in which `tnguyen` is undecided and `jvdveen` submitted nothing."""
    monkeypatch.chdir(tmp_path)
    rows = [{"student": name, "points": p, "max_points": 100} for name, p in POINTS.items()]
    rows.append({"student": "tnguyen", "points": 5, "max_points": 100, "undecided_points": 10})
    file = tmp_path / "results" / "lock" / "class.json"
    file.parent.mkdir(parents=True)
    file.write_text(json.dumps({"lab": "lock", "students": rows}))
    return file


def mark(file: str, *words: str) -> Result:
    return CliRunner().invoke(marks_command, ["--lab", "lock", "--into", file, *words])


@pytest.mark.parametrize("platform", [*BOOKS, "moodle's gradebook"])
def test_only_the_labs_column_changes(platform: str) -> None:
    name = f"{platform}/{ROSTERS.get(platform)}"
    before = (SAMPLES / "moodle/CS1 Grades.csv" if "'" in platform else SAMPLES / name).read_bytes()
    Path("book").write_bytes(before)
    result = mark("book")
    assert result.exit_code == 3, result.output  # one student's grade is undecided
    encoding = "utf-16" if platform == "blackboard" else "utf-8"
    old, new = before.decode(encoding), Path("book").read_bytes().decode(encoding)
    if platform.startswith("moodle"):  # it quotes cells that do not need it
        old, new = ("\n".join(map(",".join, csv.reader(io.StringIO(each)))) for each in (old, new))
    changed = [
        pair for pair in zip(old.split("\n"), new.split("\n"), strict=True) if pair[0] != pair[1]
    ]
    whole = 100 if "'" in platform else 10
    marks = [f"{points * whole / 100:g}" for points in POINTS.values()]
    assert len(changed) == len(marks)
    for (was, now), value in zip(changed, marks, strict=True):
        begin = next(
            (n for n, (a, b) in enumerate(zip(was, now, strict=False)) if a != b), len(was)
        )
        rest = was[begin:].removeprefix("-")  # Moodle's notation for no grade
        assert now == f"{was[:begin]}{value}{rest}"


def test_a_decimal_comma_is_preserved() -> None:
    Path("book.csv").write_text(
        "Benutzername;Lock\nPoints Possible;10,00\nzoneill;\ntalvikki;3,5\n"
    )
    assert "out of 10" in mark("book.csv", "--overwrite").output
    assert Path("book.csv").read_text().splitlines()[2:] == ["zoneill;7,5", "talvikki;10"]


def test_the_column_and_its_maximum_can_be_specified() -> None:
    Path("book.csv").write_text("Username,Lock one,Lock two\nzoneill,,\n")
    before = Path("book.csv").read_bytes()
    result = mark("book.csv")
    assert (result.exit_code, Path("book.csv").read_bytes()) == (2, before)
    assert (
        "2 columns fit 'Lock': name one with --column. The columns are 'Lock one', 'Lock two'"
        in (result.output)
    )
    mark("book.csv", "--column", "lock two", "--out-of", "20")
    assert Path("book.csv").read_text().splitlines()[1] == "zoneill,,15"


GRADEBOOKS = {  # {} is where the points belong
    "Canvas": """\
Student,ID,SIS Login ID,Section,Lock (7),Lock Current Score,Lock Final Score
    Points Possible,,,,20.00,(läs endast),(läs endast)
Zoë,1,zoneill,A,{},,
""",
    "Blackboard": """\
Username,Lock total [Total Pts: up to 20 Score] |1,Lock [Total Pts: 20 Score] |2,Lock [Total Pts: 0 Text] |3
zoneill,,{},
""",
    "Brightspace": """\
Username,Lock Points Grade <Numeric MaxPoints:20 Weight:5 Category:Labs>,Lock Subtotal Numerator
#zoneill,{},
""",
    "Moodle": """\
Identifier,Username,Grade (Lock),Maximum grade,Feedback comments
Participant 81,zoneill,{},20.00,
Participant 82,jvdveen,,20.00,
""",
    "Moodle in Japanese": """\
識別子,メールアドレス,評点,最大評点
参加者81,zoneill@uni.example,{},20
""",
}


@pytest.mark.parametrize("text", GRADEBOOKS.values(), ids=GRADEBOOKS)
def test_the_column_with_the_points_is_found_among_its_totals(text: str) -> None:
    Path("book.csv").write_text(text.format(""), "utf-8")
    assert "out of 20" in mark("book.csv").output
    assert Path("book.csv").read_text("utf-8") == text.format("15")


def test_moodle_writes_a_grade_in_several_forms() -> None:
    head = "Username,Assignment: Lock (Real),Assignment: Lock (Percentage),Feedback: Lock\n"
    Path("book.csv").write_text(f"{head}zoneill,-,-,\n")
    mark("book.csv", "--out-of", "10")
    assert Path("book.csv").read_text() == f"{head}zoneill,7.5,-,\n"


def test_the_column_of_a_declared_milestone_is_not_the_labs() -> None:
    rows = [["Username", "lock-first (8)", "Lock (9)"], ["zoneill", "", ""]]
    column = find_column(rows, 0, [1], replace(LABS["lock"], milestones=("first",)), "")
    assert (column.title, column.is_guess) == ("Lock (9)", False)


def test_two_matching_columns_need_a_choice() -> None:
    text = "Username,Lock [EXTRA] [Total Pts: 4 Score] |1,Lock [Total Pts: 9 Score] |2\nzoneill,,\n"
    Path("book.csv").write_text(text)
    assert "2 columns fit 'Lock'" in mark("book.csv").output
    assert Path("book.csv").read_text() == text


def test_a_category_named_after_the_lab_does_not_select_a_column() -> None:
    quiz = "Quiz Points Grade <Numeric MaxPoints:5 Category:Lock CategoryWeight:10>"
    text = f"Username,{quiz}\n#zoneill,4\n"
    Path("book.csv").write_text(text)
    assert "No column fits 'Lock'" in mark("book.csv").output
    assert Path("book.csv").read_text() == text


@pytest.mark.parametrize("most", ["", "NaN", '"1,000"', '"1,000.00"'])
def test_a_missing_maximum_is_reported(most: str) -> None:
    Path("book.csv").write_text(f"Username,Lock\nPoints Possible,{most}\nzoneill,\n")
    message = "unclear maximum" if most else "not scaled. Confirm that with --out-of 100"
    assert message in mark("book.csv").output
    assert Path("book.csv").read_text().endswith("zoneill,\n" if most else "zoneill,75\n")
    assert "not scaled" not in mark("book.csv", "--out-of", "10", "--overwrite").output
    assert Path("book.csv").read_text().endswith("zoneill,7.5\n")


def test_a_short_row_gets_a_grade() -> None:
    Path("book.csv").write_text(
        "Username,Name,Quiz,Lock,Total\nzoneill,Zoë\ntalvikki,T,1,,\n", "utf-8"
    )
    assert "Wrote 2 grades" in mark("book.csv").output
    assert Path("book.csv").read_text("utf-8").splitlines()[1:] == [
        "zoneill,Zoë,,75",
        "talvikki,T,1,100,",
    ]


def test_a_student_in_two_sections_gets_the_grade_in_both_rows() -> None:
    Path("book.csv").write_text("Username,Section,Lock\nzoneill,A,\nzoneill,B,\n")
    output = mark("book.csv").output
    assert "Wrote 2 grades" in output
    assert "Not graded" not in output


def test_an_excused_student_stays_excused() -> None:
    Path("book.csv").write_text("Username,Lock\nzoneill,EX\ntalvikki,N/A\ntokafor,\n")
    assert "Excused or not assigned, so unchanged (2): zoneill" in (mark("book.csv").output)
    assert Path("book.csv").read_text() == "Username,Lock\nzoneill,EX\ntalvikki,N/A\ntokafor,33\n"


def test_namesakes_do_not_get_each_others_grades(results: Path) -> None:
    rows = [{"student": "Maria Fernandes", "points": 50, "max_points": 100}]
    results.write_text(json.dumps({"lab": "lock", "students": rows}))
    Path("book.csv").write_text("Username,Name,Lock\nm1,Maria Fernandes,\nm2,Maria Fernandes,\n")
    assert "No cell changed" in mark("book.csv").output
    Path("book.csv").write_text("Name,Lock\nMaria Fernandes,\nMaria Fernandes,\n")
    assert "No cell changed" in mark("book.csv").output


@pytest.mark.parametrize(("before", "after"), [(0o664, 0o660), (0o644, 0o600)])
def test_a_filled_gradebook_is_private_unless_its_group_edits_it(before: int, after: int) -> None:
    Path("book.csv").write_text("Username,Lock\nzoneill,\n")
    Path("book.csv").chmod(before)
    mark("book.csv")
    assert [file.stat().st_mode & 0o777 for file in Path().glob("book.csv*")] == [after, after]


def test_students_without_a_grade_are_listed() -> None:
    Path("book.csv").write_text("Username,Lock\nzoneill,\ntnguyen,\njvdveen,5\n")
    output = mark("book.csv").output
    assert "tnguyen: 10 points undecided" in output
    assert "Not graded, so unchanged (1): jvdveen" in output
    assert "Graded, but not in the gradebook (5):\n  talvikki" in output
    assert "To give a zero" in output
    assert "Each student needs one directory" in output


def test_an_ungraded_class_is_reported(results: Path) -> None:
    results.unlink()
    Path("book.csv").write_text("Username,Lock\nzoneill,\n")
    assert "There is no results/lock/class.json: grade the class first." in mark("book.csv").output


# ---- tables --------------------------------------------------------------------------------------


def texts(number: int) -> list[str]:
    random_ = random.Random(7)
    parts = ["a", "b ", ",", ",", ";", '"', '""', "\n", "\r\n", "é"]
    return ["".join(random_.choices(parts, k=random_.randrange(1, 14))) for _ in range(number)]


def test_a_changed_cell_is_the_only_one_that_changes() -> None:
    file, value = Path("table.csv"), 'x,"y"\n'
    for text in texts(500):
        file.write_bytes(f"sep=,\n{text}".encode())
        try:
            table = read_table(file)
        except TableError:  # it has an unclosed quotation mark
            with pytest.raises(csv.Error):
                list(csv.reader(io.StringIO(text, newline=""), strict=True))
            continue
        rows = [list(row.raw) for row in table.rows]
        rows[-1][:1] = [value]
        changed = table.changed({(len(rows) - 1, 0): value}).encode().decode()
        assert list(csv.reader(io.StringIO(changed, newline=""))) == rows, repr(text)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
def test_a_table_keeps_its_encoding(encoding: str) -> None:
    data = "Name;Café\r\nZoë;1\r\n".encode(encoding)
    Path("table.csv").write_bytes(data)
    table = read_table(Path("table.csv"))
    assert (table.separator, table.rows[1]) == (";", ["Zoë", "1"])
    assert table.encode() == data
