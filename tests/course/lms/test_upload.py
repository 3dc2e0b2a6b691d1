"""The file that `autograder marks` names for the upload can change no grade but the lab's final ones."""

import re
from pathlib import Path

import pytest

from tests.course.lms.imports import SAMPLES
from tests.course.lms.test_marks import mark, results  # noqa: F401  (a fixture)

CANVAS = """\
Student,ID,SIS User ID,SIS Login ID,Integration ID,Section,Notes,Essay (1),Lock (7),Override Score
,,,,,,,Manual Posting,,
    Points Possible,,,,,,,50,100,
"O, Zoë",1,01,zoneill,i1,A,ill,31,,88
Talvikki,2,02,talvikki,i2,A,,32,,
Typed,3,03,tokafor,i3,A,,33,50,
Held,4,04,tnguyen,i4,A,,34,,
Absent,5,05,jvdveen,i5,A,,35,,
Excused,6,06,lhaddad,i6,A,,36,EX,
"Student, Test",7,,abc,,A,,,,
"""
HEAD = """\
Student,ID,SIS User ID,SIS Login ID,Integration ID,Section,Lock (7)
    Points Possible,,,,,,100
"""
FILLED, REPLACED = (
    '"O, Zoë",1,01,zoneill,i1,A,75\nTalvikki,2,02,talvikki,i2,A,100\n',
    "Typed,3,03,tokafor,i3,A,33\n",
)


def uploads(*words, encoding="utf-8"):
    """Run the command, and return the text of each file that it names for the upload."""
    output = " ".join(mark("book.csv", *words).output.split())
    files = re.findall(r"[Uu]pload (\S+\.csv)", output)
    return [Path(file).read_bytes().decode(encoding) for file in files]


def test_canvas_gets_only_the_labs_final_grades():
    Path("book.csv").write_text(CANVAS, "utf-8")
    assert uploads("--dry-run") == []
    assert uploads() == [HEAD + FILLED]
    assert uploads() == [HEAD + FILLED]  # the first file may not have been uploaded


def test_a_later_run_does_not_send_the_earlier_grades_again():
    Path("book.csv").write_text(CANVAS, "utf-8")
    uploads()
    assert uploads("--overwrite") == [HEAD + REPLACED, HEAD + FILLED + REPLACED]
    uploads()
    assert [file.name for file in Path("results/lock").glob("*.csv")] == ["book-upload.csv"]


def test_no_outdated_file_remains_without_a_final_grade():
    Path("book.csv").write_text(CANVAS, "utf-8")
    uploads()
    Path("book.csv").write_text(f"{HEAD}Held,4,04,tnguyen,i4,A,5\n")
    assert uploads() == []
    assert not list(Path("results/lock").glob("*.csv"))


GRADEBOOKS = {
    "Canvas with semicolons": (
        (
            "\ufeffLastName;FirstName;ID;SIS Login ID;Section;Quiz (1);Lock (7)\r\n"
            "    Points Possible;;;;;5,00;10,00\r\nO;Zoë;1;zoneill;A;2,5;\r\n"
        ),
        (
            "\ufeffLastName;FirstName;ID;SIS Login ID;Section;Lock (7)\r\n"
            "    Points Possible;;;;;10,00\r\nO;Zoë;1;zoneill;A;7,5\r\n"
        ),
    ),
    "Moodle": (
        (
            "Email address,Quiz: One (Real),Assignment: Lock (Real),Last downloaded from this course\n"
            "zoneill@uni.example,3,-,1794299400\ntnguyen@uni.example,4,-,1794299400\n"
        ),
        (
            "Email address,Assignment: Lock (Real),Last downloaded from this course\n"
            "zoneill@uni.example,75,1794299400\n"
        ),
    ),
    "Blackboard": (
        (
            '"Username"\t"Availability"\t"Lock [Total Pts: 10 Score] |2"\t"Quiz [Total Pts: 5 Score] |3"\n'
            '"zoneill"\t"Yes"\t""\t"4"\n'
        ),
        '"Username"\t"Lock [Total Pts: 10 Score] |2"\n"zoneill"\t"7.5"\n',
    ),
    "Brightspace": (
        (
            "Username,Last Name,Email,Lock Points Grade <Numeric MaxPoints:10>,Quiz Points Grade,"
            "End-of-Line Indicator\n#zoneill,O,z@uni.example,,4,#\n"
        ),
        "Username,Lock Points Grade <Numeric MaxPoints:10>,End-of-Line Indicator\n#zoneill,7.5,#\n",
    ),
}


@pytest.mark.parametrize("platform", GRADEBOOKS)
def test_each_platform_keeps_its_format_and_the_columns_that_it_needs(platform):
    exported, expected = GRADEBOOKS[platform]
    encoding = "utf-16" if platform == "Blackboard" else "utf-8"
    Path("book.csv").write_bytes(exported.encode(encoding))
    assert uploads(encoding=encoding) == [expected]


def test_moodles_worksheet_is_uploaded_itself():
    Path("book.csv").write_bytes((SAMPLES / "moodle/worksheet.csv").read_bytes())
    assert "Upload book.csv." in mark("book.csv").output
    assert not list(Path("results/lock").glob("*.csv"))
