"""`autograder import`: a platform's download becomes one directory per student.

`samples/` has each platform's download and gradebook for a fictional class with difficult names.
`expected.json` lists the owner of each file.
"""

from __future__ import annotations

import csv
import shutil
import zipfile
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

import pytest

from autograder.course.lms.platform_naming import parse_yaml_scalar
from autograder.course.nbgrader.staging import read_timestamp
from tests.course.lms.imports import (
    CANVAS,
    CLASS,
    EXPECTED,
    ROSTERS,
    SAMPLES,
    answer,
    bring_in,
    files,
    students,
)


@pytest.fixture(params=["zip", "folder"])
def download(request: pytest.FixtureRequest, tmp_path: Path) -> Callable[[str], Path]:
    """Return a sample download, zipped or unpacked."""

    def place(name: str) -> Path:
        if request.param == "zip":
            return SAMPLES / name
        with zipfile.ZipFile(SAMPLES / name) as archive:
            archive.extractall(tmp_path / "unpacked")
        return tmp_path / "unpacked"

    return place


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", EXPECTED)
def test_each_student_gets_their_latest_files(download: Callable[[str], Path], name: str) -> None:
    platform, expected = name.partition("/")[0], EXPECTED[name]
    result = bring_in(download(name), "--roster", SAMPLES / platform / ROSTERS[platform])
    assert result.exit_code == (3 if expected["ask"] else 0), result.output
    with zipfile.ZipFile(SAMPLES / name) as archive:
        for student, own in expected["students"].items():
            assert files(student) == sorted(map(archive.read, own["current"])), student
    assert not expected["students"] or students() == expected["students"].keys()
    asked = {each["entry"] for each in expected["ask"]}
    message = result.output.partition("about who owns a submission:")[2]
    assert all(entry in message or entry.rpartition("/")[0] in message for entry in asked)


def test_students_without_a_submission_are_listed() -> None:
    message = bring_in(CANVAS, "--roster", CLASS).output
    assert "No submission (1): van der Veen, Joost (jvdveen)" in message


def test_students_are_kept_apart_without_a_roster() -> None:
    assert bring_in(CANVAS).exit_code == 0
    assert {"fernandesmaria 20456", "fernandesmaria 20469"} <= students()


def test_answers_assign_the_remaining_submissions() -> None:
    """The table is saved in the format of a German Excel."""
    words = (
        SAMPLES / "moodle" / "CS1-Lock-4402.zip",
        "--roster",
        SAMPLES / "moodle" / "CS1 Grades.csv",
    )
    assert bring_in(*words).exit_code == 3
    with open("whose.csv", newline="", encoding="utf-8-sig") as table:
        rows = list(csv.reader(table))
    assert [row[:3] for row in rows[1:]] == [
        ["Maria Fernandes_812321", "equal names", "mfernan, mfernan2"],
        ["Maria Fernandes_812328", "equal names", "mfernan, mfernan2"],
    ]
    rows[1][-1], rows[2][-1] = "mfernan", "mfernan2"
    Path("whose.csv").write_bytes("\r\n".join(map(";".join, rows)).encode("cp1252"))
    assert bring_in(*words).exit_code == 0
    assert files("mfernan") != files("mfernan2") != []


def test_anonymous_files_can_be_assigned() -> None:
    drive = SAMPLES / "google" / "drive-download-20261110T083000Z-1-001.zip"
    assert bring_in(drive).exit_code == 3
    answer({"Lock/lock.py": "ann", "Lock/notes.txt": "ann"})
    assert bring_in(drive).exit_code == 3
    assert len(files("ann")) == 2


def test_an_answer_names_a_student_on_the_roster_or_a_group() -> None:
    with zipfile.ZipFile("team.zip", "w") as archive:
        archive.writestr("Team 7_77_assignsubmission_file_lock.py", "a")
    words = "team.zip", "--roster", CLASS
    assert bring_in(*words).exit_code == 3
    for names, left in (
        ("tokafor, nobody", {"tokafor"}),
        ("tokafor; Talvikki", {"tokafor", "talvikki"}),
    ):
        Path("whose.csv").write_text(f'file,why,one of,student\nTeam 7_77,,,"{names}"\n')
        result = bring_in(*words)
        assert students() == left
        assert (
            ("nobody is not on the roster" in result.output)
            == (result.exit_code == 3)
            == ("nobody" in names)
        )


def test_a_known_member_keeps_the_submission_when_the_others_are_added() -> None:
    """Joost appears only in Gradescope's roster."""
    words = SAMPLES / "gradescope" / "submissions.zip", "--roster", "roster.csv"
    Path("roster.csv").write_text("Email\nmfernan@uni.example\njoost@elsewhere.example\n")
    assert "submission_391021233: jvdveen is not on the roster" in bring_in(*words).output
    Path("whose.csv").write_text("file,why,one of,student\nsubmission_391021233,,,joost\n")
    shutil.rmtree("submitted")
    bring_in(*words)
    assert files("joost") == files("mfernan") != []


@pytest.mark.parametrize(
    ("names", "others"), [("zoneill, talvikki, tokafor", {"talvikki", "tokafor"}), ("-", set())]
)
def test_import_asks_for_the_other_members_of_a_group_in_canvas(
    names: str, others: set[str]
) -> None:
    """Canvas gives the group's name and one member's ID."""
    with zipfile.ZipFile("team.zip", "w") as archive:
        archive.writestr("teamalpha_20417_816681_lock.py", "a")
    words = "team.zip", "--roster", CLASS
    result = bring_in(*words)
    assert (result.exit_code, students()) == (3, {"zoneill"})
    assert (
        "teamalpha_20417: may be a team: zoneill received it; enter the other members"
        in result.output
    )
    Path("whose.csv").write_text(f'file,why,one of,student\nteamalpha_20417,,,"{names}"\n')
    result = bring_in(*words)
    assert (result.exit_code, students()) == (0, {"zoneill", *others})
    assert all(files(student) == [b"a"] for student in students())
    assert "Several uploads" not in result.output


def test_the_submission_time_is_written_for_nbgrader() -> None:
    """Gradescope names the zone."""
    assert bring_in(SAMPLES / "gradescope" / "submissions.zip").exit_code == 0
    assert read_timestamp(Path("submitted/zoneill/lock")) == datetime(2026, 11, 9, 14)


@pytest.mark.parametrize(
    "names",
    [
        ("{} - Nov 9, 2026 1159 PM/lock.py", "{} - Nov 10, 2026 1205 AM/lock.py"),
        ("{} - Nov 9, 2026 1159 PM - lock.py", "{} - Nov 10, 2026 1205 AM - lock.py"),
        ("{}- 9 November, 2026 2359 - lock.py", "{}- 10 November, 2026 0005 - lock.py"),
    ],
)
def test_brightspace_uses_directories_or_long_file_names(names: tuple[str, str]) -> None:
    """The later submission comes first in the download."""
    with zipfile.ZipFile("all.zip", "w") as archive:
        for name, text in zip(reversed(names), ("late", "early"), strict=True):
            archive.writestr(name.format("81-12 - Ida-Marie Falk"), text)
    Path("roster.csv").write_text("Username,Last Name,First Name\n#ifalk,Falk,Ida-Marie\n")
    assert bring_in("all.zip", "--roster", "roster.csv").exit_code == 0
    assert files("ifalk") == [b"late"]
    assert [path.name for path in Path("submitted/ifalk/lock").glob("*.py")] == ["lock.py"]


EVENING = datetime(2026, 11, 9, 21, 47)
BRIGHTSPACE_TIMES = {
    "Nov 9, 2026 947 PM": EVENING,
    "Nov 9, 2026 9:47 PM": EVENING,
    "Nov 9, 2026 9_47 PM": EVENING,
    "Nov 9, 2026 9-47 PM": EVENING,
    "Nov 9, 2026 9\uf03a47 PM": EVENING,  # a colon that was stored on a Windows drive
    "Nov 9, 2026 9:47\u202fPM": EVENING,
    "Nov 9, 2026 947pm": EVENING,
    "Nov 9, 2026 947 PM (2)": EVENING,
    "2026-11-09 9:47 p.m.": EVENING,
    "Nov 9, 2026 9:47:05 PM": EVENING.replace(second=5),
    "Nov 9, 2026 12:05 AM": datetime(2026, 11, 9, 0, 5),
    "Nov 9, 2026 1205 PM": datetime(2026, 11, 9, 12, 5),
    "Monday, November 9, 2026 at 9:47 PM": EVENING,
    "9 November, 2026 21:47": EVENING,
    "9. November 2026, 21.47 Uhr": EVENING,
    "9 novembre 2026 21 h 47": EVENING,
    "mardi 10 novembre 2026 21h47": EVENING.replace(day=10),
    "9 de noviembre de 2026 9:47 p. m.": EVENING,
    "2026-11-09 21:47": EVENING,
    "2026-11-09 214705": EVENING.replace(second=5),
    "9 marraskuuta 2026 21.47": EVENING,  # Finnish for November, which begins like March
    "9 listopada 2026 21:47": None,  # November in Polish, October in Croatian
    "Nov 9, 2026 25:47": None,
}


@pytest.mark.parametrize("separator", ["/", " - "])
@pytest.mark.parametrize("date", BRIGHTSPACE_TIMES)
def test_brightspace_times_in_any_notation(date: str, separator: str) -> None:
    """A time that cannot be read does not hide the student's name."""
    with zipfile.ZipFile("all.zip", "w") as archive:
        archive.writestr(f"9001-77 - Anna Lee - {date}{separator}lock.py", "# by alee")
    Path("roster.csv").write_text("Username,First Name,Last Name\nalee,Anna,Lee\n")
    assert bring_in("all.zip", "--roster", "roster.csv").exit_code == 0
    assert Path("submitted/alee/lock/lock.py").read_text() == "# by alee"
    local = BRIGHTSPACE_TIMES[date]
    expected = local and local.astimezone(UTC).replace(tzinfo=None)
    assert read_timestamp(Path("submitted/alee/lock")) == expected


def test_a_file_without_a_platform_name_becomes_a_question() -> None:
    """The file was emailed and placed next to the others."""
    with zipfile.ZipFile("all.zip", "w") as archive:
        archive.writestr("Ida Falk_81_assignsubmission_file/lock.py", "a")
        archive.writestr("from ole/lock.py", "b")
        archive.writestr("notes.txt", "c")
    words = "all.zip", "--roster", "roster.csv"
    Path("roster.csv").write_text("Username,Name\nifalk,Ida Falk\nobrandt,Ole Brandt\n")
    result = bring_in(*words)
    assert (result.exit_code, "from ole/: the path names no student" in result.output) == (3, True)
    Path("whose.csv").write_text("file,why,one of,student\nfrom ole/lock.py,,,obrandt\n")
    assert bring_in(*words).exit_code == 3
    answer({"notes.txt": "-"})
    assert bring_in(*words).exit_code == 0
    assert (files("ifalk"), files("obrandt")) == ([b"a"], [b"b"])
    Path("roster.csv").write_text("Username,Name\nobrandt,Ole Brandt\n")
    for _ in range(2):  # earlier answers are kept when a new question is added
        assert "1 question about" in bring_in(*words).output


def test_without_a_roster_a_first_name_is_not_a_group() -> None:
    for name in ("Anne-Marie Li_1001", "Anne-Sophie Wu_1002"):
        folder = Path("download", f"{name}_assignsubmission_file")
        folder.mkdir(parents=True)
        folder.joinpath("lock.py").write_text(name)
    bring_in("download")
    assert students() == {"Anne-Marie Li 1001", "Anne-Sophie Wu 1002"}


def test_moodle_may_put_the_login_first() -> None:
    with zipfile.ZipFile("all.zip", "w") as archive:
        for login in ("z81", "z82"):
            archive.writestr(f"{login}_submission_Ida Falk__assignsubmission_file/lock.py", login)
    Path("roster.csv").write_text("Username,Name\nz81,Ida Falk\nz82,Ida Falk\n")
    assert bring_in("all.zip", "--roster", "roster.csv").exit_code == 0
    assert (files("z81"), files("z82")) == ([b"z81"], [b"z82"])


@pytest.mark.parametrize(
    ("names", "found"),
    [
        (["Lab A-Ann Lee", "Lab A-Mary-Ann Lee", "Lab A-Zoë O-Neill"], {"ann", "mary", "zoe"}),
        (["Ann Lee", "Lab-Ann Lee"], {"ann"}),
        (["Rose-Ann Lee"], set()),  # who has left the course
    ],
)
def test_moodle_may_put_the_group_first(names: list[str], found: set[str]) -> None:
    for number, name in enumerate(names):
        folder = Path("download", f"{name}_{1000 + number}_assignsubmission_file")
        folder.mkdir(parents=True)
        folder.joinpath("lock.py").write_text(name)
    Path("class.csv").write_text(
        "Name,Email\nAnn Lee,ann@u\nMary-Ann Lee,mary@u\nZoë O-Neill,zoe@u\n", encoding="utf-8"
    )
    bring_in("download", "--roster", "class.csv")
    assert {path.name for path in Path().glob("submitted/*")} == found


def test_other_files_may_be_next_to_an_unpacked_download() -> None:
    folder = Path("Ida Falk_81_assignsubmission_file")
    folder.mkdir()
    (folder / "lock.py").write_text("a")
    Path("roster.csv").write_text("Username,Name\nifalk,Ida Falk\n")
    for _ in range(2):  # the second time, the directory also contains `submitted`
        assert bring_in(".", "--roster", "roster.csv").exit_code == 0
    assert files("ifalk") == [b"a"]


def test_gradescope_may_name_a_student_last() -> None:
    with zipfile.ZipFile("export.zip", "w") as archive:
        archive.writestr("submission_1/lock.py", "a")
        archive.writestr(
            "submission_metadata.yml",
            "submission_1:\n  :submitters:\n"
            "  - :sid: '1'\n    :email: ida@uni.example\n    :name: Ida Falk\n"
            "  - :sid: '2'\n    :email: ole@uni.example\n    :name: Ole Brandt\n",
        )
    Path("roster.csv").write_text("SID,Username\n1,ifalk\n2,obrandt\n")
    assert bring_in("export.zip", "--roster", "roster.csv").exit_code == 0
    assert students() == {"ifalk", "obrandt"}


@pytest.mark.parametrize(
    ("text", "value"),
    [("'O''Neill'", "O'Neill"), ("'the Jones'''", "the Jones'"), ('"Zo\\xEB"', "Zoë"), ("~", "")],
)
def test_yaml_scalars_are_parsed(text: str, value: str) -> None:
    assert parse_yaml_scalar(text) == value


def test_logins_that_differ_in_punctuation_are_distinct() -> None:
    Path("roster.csv").write_text("Username\nann-b\nannb\n")
    with zipfile.ZipFile("two.zip", "w") as archive:
        for login in ("ann-b", "annb"):
            archive.writestr(f"Lock_{login}_attempt_2026-11-09-04-00-51_lock.py", login)
    assert bring_in("two.zip", "--roster", "roster.csv").exit_code == 0
    assert (files("ann-b"), files("annb")) == ([b"ann-b"], [b"annb"])


def test_a_damaged_file_is_reported() -> None:
    with zipfile.ZipFile("download.zip", "w") as archive:
        archive.writestr("ann_1_2_lock.py", "import asyncio")
    data = Path("download.zip").read_bytes()
    Path("download.zip").write_bytes(data.replace(b"asyncio", b"asyncia", 1))
    result = bring_in("download.zip")
    assert (
        result.exit_code,
        "ann_1_2_lock.py was left out: it cannot be unpacked" in result.output,
    ) == (2, True)


def test_a_later_submission_is_kept() -> None:
    """After a second download adds late work, importing the first again changes nothing."""
    name = "blackboard/gradebook_CS1_LockPuzzle_2026-11-10-08-30-00.zip"
    early = "Lock Puzzle_zoneill_attempt_2026-11-08-06-00-00"
    with zipfile.ZipFile(SAMPLES / name) as whole, zipfile.ZipFile("old.zip", "w") as old:
        for entry in (f"{early}.txt", f"{early}_lock.py"):
            old.writestr(entry, whole.read(entry))
    assert bring_in("old.zip").exit_code == 0
    before = files("zoneill")
    assert bring_in(SAMPLES / name).exit_code == 0
    latest = files("zoneill")
    assert latest != before
    assert "zoneill already has a later submission" in bring_in("old.zip").output
    assert files("zoneill") == latest


# ---- invalid input -------------------------------------------------------------------------------


def test_no_path_escapes_the_directory() -> None:
    with zipfile.ZipFile("odd.zip", "w") as archive:
        archive.writestr("../../x_1_2_lock.py", "out")
        archive.writestr("a_1_2_../../../../lock.py", "out")
        archive.writestr("con\\..\\b_3_4_lock.py", "out")
        archive.writestr("a.._5_6_lock.py", "in")
    bring_in("odd.zip")
    inside = {path for path in Path().rglob("*") if path.is_file() and path.name != "odd.zip"}
    assert inside
    inside = [path for path in inside if path.parent.name != ".submitted.imports"]
    assert all("submitted" in path.parts or path.suffix == ".csv" for path in inside)
    assert not any(path.is_file() for path in Path("..").glob("*lock.py"))


@pytest.mark.parametrize(
    ("content", "message"),
    [(b"", "is not a readable zip"), (b"PK\x03\x04 cut off", "is not a readable zip")],
)
def test_an_invalid_download_is_rejected_with_a_message(content: bytes, message: str) -> None:
    Path("download.zip").write_bytes(content)
    result = bring_in("download.zip")
    assert (result.exit_code, message in result.output) == (2, True)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"", "is empty"),
        (b"a,b\n1,2\n", "lists no students: it needs a column labeled Username, Email or Name"),
        (b"Username,Email\n", "lists no students"),
        (b"\xd0\xcf\x11\xe0", "is in an old Excel format: save it as CSV UTF-8"),
        (b"PK\x03\x04", "is not a readable .xlsx workbook: save it as CSV UTF-8"),
    ],
)
def test_an_invalid_roster_is_rejected_with_a_message(content: bytes, message: str) -> None:
    Path("roster").write_bytes(content)
    result = bring_in(CANVAS, "--roster", "roster")
    assert (result.exit_code, message in result.output) == (2, True), result.output


def test_an_unpacked_directory_may_contain_links(tmp_path: Path) -> None:
    folder = tmp_path / "unpacked"
    folder.mkdir()
    (folder / "ann_1_2_lock.py").write_text("a")
    (folder / "bob_3_4_lock.py").symlink_to(folder / "ann_1_2_lock.py")
    result = bring_in(folder)
    assert result.exit_code == 3
    assert "bob_3_4_lock.py was left out: links are not followed" in result.output
    assert students() == {"ann 1"}
    shutil.rmtree(folder)
