"""Every file in a download is imported, or listed with the reason."""

from __future__ import annotations

import random
import warnings
import zipfile
from pathlib import Path

import pytest
from click.testing import Result

from autograder.base.catalog import LABS
from autograder.course.lms import merging
from autograder.course.submissions.students import collect_submission
from tests.course.lms.imports import bring_in, imported, pack, rows_of, run_import

ROSTER = 'Student,ID,SIS Login ID\n"Lee, Anna",101,alee\n"Kim, Bo",102,bkim\n'
UPLOADS = {  # the path of a file in Anna's upload number n
    "Brightspace": "9001-77 - Anna Lee - Nov 9, 2026 90{n} AM/{file}",
    "Brightspace in French": "9001-77 - Anna Lee - {n} déc. 2026 1630/{file}",
    "Blackboard": "Lab_alee_attempt_2026-11-09-09-0{n}-00_{file}",
    "Canvas": "leeanna_101_900{n}_{file}",
}


def uploads(pattern: str, *attempts: list[str]) -> dict[str, str]:
    """Return a download in which the latest upload comes first."""
    return {
        pattern.format(n=n, file=file): f"# {n}\n"
        for n, files in reversed(list(enumerate(attempts, 1)))
        for file in files
    }


def graded(lab: str) -> dict[str, bytes]:
    return collect_submission(Path("submitted/alee"), LABS[lab]).files


@pytest.mark.parametrize("pattern", UPLOADS.values(), ids=UPLOADS)
@pytest.mark.parametrize("resubmitted", ["clerk.py", "clerk-1.py"])
def test_the_latest_version_of_each_file_is_graded(pattern: str, resubmitted: str) -> None:
    result = run_import(
        uploads(pattern, ["server.py", "clerk.py"], [resubmitted]), ROSTER, lab="kv"
    )
    assert result.exit_code == 0
    assert graded("kv") == {"kv/server.py": b"# 1\n", "kv/clerk.py": b"# 2\n"}
    assert "Several uploads, the latest version of each file counts: alee" in result.output


def test_an_old_file_does_not_shadow_a_newer_zip() -> None:
    with zipfile.ZipFile("download.zip", "w") as archive:
        archive.writestr(UPLOADS["Blackboard"].format(n=1, file="lock.py"), "# old\n")
        archive.write(
            pack({"lock.py": "# new\n"}, "work.zip"),
            UPLOADS["Blackboard"].format(n=2, file="work.zip"),
        )
    result = bring_in("download.zip")
    assert (result.exit_code, graded("lock")) == (0, {"lock/lock.py": b"# new\n"})
    assert "lock.py was left out: replaced by a later upload" in result.output


def test_uploads_that_cannot_be_merged_are_flagged() -> None:
    with zipfile.ZipFile("download.zip", "w") as archive:
        old = pack({"kv/server.py": "# old\n", "kv/clerk.py": "# old\n"}, "old.zip")
        archive.write(old, UPLOADS["Blackboard"].format(n=1, file="old.zip"))
        new = pack({"clerk.py": "# new\n"}, "new.zip")
        archive.write(new, UPLOADS["Blackboard"].format(n=2, file="new.zip"))
    result = bring_in("download.zip", lab="kv")
    assert (result.exit_code, "which lacks kv/server.py" in result.output) == (3, True)
    assert graded("kv")["kv/clerk.py"] == b"# new\n"


def import_zips(*attempts: tuple[str, dict[str, str] | str], lab: str = "lock") -> Result:
    """Import Anna's uploads, each a name with a text or with the contents of a zip."""
    with zipfile.ZipFile("download.zip", "w") as archive:
        for n, (file, content) in enumerate(attempts, 1):
            data = content if isinstance(content, str) else Path(pack(content, "part")).read_bytes()
            archive.writestr(UPLOADS["Blackboard"].format(n=n, file=file), data)
    return bring_in("download.zip", lab=lab)


@pytest.mark.parametrize(("resubmitted", "code"), [({}, 3), ({"server.py": "# 2\n"}, 0)])
def test_a_zip_with_the_same_name_does_not_drop_code_silently(
    resubmitted: dict[str, str], code: int
) -> None:
    first, second = {"server.py": "# 1\n"}, {"clerk.py": "# 2\n", **resubmitted}
    result = import_zips(("work.zip", first), ("work.zip", second), lab="kv")
    assert (result.exit_code, "lacks kv/server.py" in result.output) == (code, code == 3)


@pytest.mark.parametrize(("text", "code"), [("from . import helper\n", 3), ("# 2\n", 0)])
@pytest.mark.parametrize(
    "first", [("old.zip", {"lock.py": "# 1\n", "helper.py": "# 1\n"}), ("helper.py", "# 1\n")]
)
def test_an_omitted_module_is_flagged_if_other_code_imports_it(
    first: tuple[str, dict[str, str] | str], text: str, code: int
) -> None:
    result = import_zips(first, ("new.zip", {"work/lock.py": text}))
    assert (result.exit_code, "lacks lock/helper.py" in result.output) == (code, code == 3)
    assert graded("lock")["lock/lock.py"] == text.encode()


def test_two_downloads_of_a_whole_clone_raise_no_warning() -> None:
    files = {"alee/labs/node.py": "# provided\n", "alee/labs/lock/lock.py": "import labs.node\n"}
    result = run_import(files, ROSTER, pack(files, "second.zip"))
    assert (result.exit_code, len(imported())) == (0, 2)


@pytest.mark.parametrize("file", ["work.zip", "work.rar", "helper.py"])
def test_old_code_is_not_graded_silently_in_place_of_the_latest_upload(file: str) -> None:
    old = {"work/lock.py": "# 1\n", "work/helper.py": "# 1\n"}
    result = import_zips(("old.zip", old), (file, "# 2\n"))
    assert (result.exit_code, "graded instead of it" in result.output) == (3, True)


def test_a_module_may_follow_in_a_later_upload() -> None:
    result = import_zips(("lock.py", "# 1\n"), ("helper.py", "# 2\r\n"))
    assert (result.exit_code, graded("lock")["lock/helper.py"]) == (0, b"# 2\n")


def test_a_later_upload_without_code_drops_no_module() -> None:
    result = import_zips(("lock.py", "# 1\n"), ("helper.py", "# 2\n"), ("notes.pdf", "%PDF"))
    assert (result.exit_code, sorted(graded("lock"))) == (0, ["lock/helper.py", "lock/lock.py"])


def test_an_older_canvas_download_does_not_replace_a_newer_one() -> None:
    run_import({"leeanna_101_5_lock-1.py": "new"}, ROSTER)
    result = run_import({"leeanna_101_1_lock.py": "old"}, ROSTER)
    assert (result.exit_code, imported()) == (3, {"alee/lock-1.py": "new"})
    assert "already has a later submission" in result.output


def test_the_last_download_wins_if_there_are_no_timestamps() -> None:
    path = "Anna Lee_1_assignsubmission_file/{}.py"
    first = pack({path.format("server"): "1", path.format("clerk"): "1"}, "first.zip")
    assert bring_in(first, pack({path.format("clerk"): "2"}), lab="kv").exit_code == 0
    assert imported("kv") == {"Anna Lee 1/server.py": "1", "Anna Lee 1/clerk.py": "2"}


def test_a_second_import_keeps_the_files_that_it_replaces() -> None:
    run_import({"leeanna_101_1_server.py": "1", "kimbo_LATE_102_2_clerk.py": "b"}, ROSTER, lab="kv")
    result = run_import({"leeanna_101_3_clerk.py": "2"}, ROSTER, lab="kv")
    assert (result.exit_code, "lacks kv/server.py" in result.output) == (3, True)
    assert Path("results/kv/replaced/alee/1/server.py").read_text() == "1"
    assert "already in submitted (1): Kim, Bo (bkim)" in result.output
    late = {row["student"]: row["late"] for row in rows_of("results/kv/import.csv")}
    assert late == {"alee": "", "bkim": "flagged by Canvas"}


def test_repeating_an_import_changes_nothing() -> None:
    download = uploads(UPLOADS["Brightspace"], ["lock.py"], ["notes.txt"])
    first = run_import(download, ROSTER).output, rows_of("results/lock/import.csv")
    assert (run_import(download, ROSTER).output, rows_of("results/lock/import.csv")) == first
    assert not Path("results/lock/replaced").exists()


LATE = {
    "Canvas": ("leeanna_LATE_101_9001_lock.py", ROSTER, "flagged by Canvas"),
    "Moodle": (
        "Anna Lee_7_assignsubmission_file/lock.py",
        "Identifier,Username,Status\nParticipant 7,alee,Submitted for grading - 2 hours late\n",
        "Submitted for grading - 2 hours late",
    ),
    "Moodle in German": (
        "Anna Lee_7_assignsubmission_file/lock.py",
        "ID,Anmeldename,Status\nTeilnehmer/in7,alee,Abgegeben - 2 Stunden zu spät\n",
        "Abgegeben - 2 Stunden zu spät",
    ),
    "Gradescope": ("alee/lock.py", "Email,Lateness (H:M:S)\nalee@u,01:30:00\n", "01:30:00 late"),
    "Gradescope on time": ("alee/lock.py", "Email,Lateness (H:M:S)\nalee@u,00:00:00\n", ""),
    "Blackboard": (
        UPLOADS["Blackboard"].format(n=5, file="lock.py"),
        ROSTER,
        "0:03:00 after --due",
    ),
    "Brightspace": (UPLOADS["Brightspace"].format(n=3, file="a.py"), ROSTER, "0:01:00 after --due"),
    "Brightspace on time": (UPLOADS["Brightspace"].format(n=2, file="a.py"), ROSTER, ""),
}


@pytest.mark.parametrize(("path", "roster", "evidence"), LATE.values(), ids=LATE)
def test_late_students_are_named(path: str, roster: str, evidence: str) -> None:
    result = run_import({path: ""}, roster, "--due", "2026-11-09 09:02")
    assert [row["late"] for row in rows_of("results/lock/import.csv")] == [evidence]
    assert (f"alee: {evidence}\n" in result.output) == bool(evidence)


def test_a_student_cannot_supply_the_time_of_submission() -> None:
    run_import({"leeanna_101_1_lock.py": "", "leeanna_101_2_timestamp.txt": "2020-01-01"}, ROSTER)
    assert not Path("submitted/alee/lock/timestamp.txt").exists()


@pytest.mark.parametrize(
    ("path", "code", "message"),
    [
        (f"Bo_2_assignsubmission_file/{'課題' * 48}.py", 0, "was shortened"),
        (f"Bo_2_assignsubmission_file/{'課題' * 48}/lock.py", 0, "was shortened"),
        (f"{'課題' * 48}_2_assignsubmission_file/lock.py", 0, "Imported 3 students"),
        (f"Bo_2_assignsubmission_file/{'a/' * 1_200}lock.py", 3, "directories deep"),
        (f"Bo_2_assignsubmission_file/{('a' * 250 + '/') * 25}lock.py", 3, "name too long"),
        ("Bo_2_assignsubmission_file/../../lock.py", 3, "leads outside"),
    ],
    ids=["file", "directory", "student", "deep", "long path", "outside"],
)
def test_one_difficult_name_does_not_stop_the_import(path: str, code: int, message: str) -> None:
    others = [f"{name}_assignsubmission_file/lock.py" for name in ("Anna_1", "Sam_3")]
    result = bring_in(pack({others[0]: "a", path: "b", others[1]: "c"}))
    assert (result.exit_code, message in result.output) == (code, True), result.output
    assert {"Anna 1/lock.py", "Sam 3/lock.py"} <= imported().keys()
    assert ("b" in imported().values()) == (code == 0)


def test_a_damaged_file_stops_only_its_own_submission() -> None:
    file = Path(pack({"ann_1_2_a.py": "asyncio", "ann_1_3_b.py": "b", "bo_4_5_lock.py": "c"}))
    file.write_bytes(file.read_bytes().replace(b"asyncio", b"asyncia"))
    assert (bring_in(file).exit_code, imported()) == (2, {"bo 4/lock.py": "c"})


def test_code_next_to_an_unpacked_download_becomes_a_question() -> None:
    Path("download").mkdir()
    for name in ("leeanna_101_1_lock.py", "mailed.py", "notes.pdf"):
        Path("download", name).write_text("")
    assert bring_in("download").exit_code == 3
    results = {row["file"]: row["result"] for row in rows_of("results/lock/import.csv")}
    assert (results["mailed.py"], results["notes.pdf"]) == ("question", "left out")


# The last student is not on the roster, and has a namesake who is.
PEOPLE = [("Anna Lee", "alee", 101), ("Bo Kim", "b_kim", 102), ("Anna Lee", "alee2", 103)]
SCHEMES = [
    "{squeezed}_{id}_{upload}_{flat}",
    "{squeezed}_LATE_{id}_{upload}_{flat}",
    "{name}_{id}_assignsubmission_file/{file}",
    "{name}_{id}_assignsubmission_file_{flat}",
    "{name}_{id}_assignsubmission_onlinetext/{file}",
    "Lab_{login}_attempt_2026-11-09-09-0{attempt}-00_{flat}",
    "{id}-77 - {name} - Nov 9, 2026 90{attempt} AM/{file}",
    "submission_{id}/{file}",
    "lock-submissions/lock-{login}/{file}",
    "{login}/{file}",
]
NAMES = [
    "lock.py", "lock.py", "lock (1).py", "lock-1.py", "Lock.py", "notes.txt", "notes.txt/lock.py",
    "index.html", ".hidden", ".git/HEAD", "__MACOSX/._lock.py", "timestamp.txt", "work.zip", "=1+1.py",
    "x_1_2_y.py", "é" * 140 + ".py", "a/" * 40 + "lock.py", "../lock.py", "large.py",
]  # fmt: skip


def random_download(rng: random.Random) -> list[tuple[str, str]]:
    """Return paths and contents. Each content is unique and starts with its author's login."""
    schemes, prefix = rng.sample(SCHEMES, rng.choice([1, 1, 2])), rng.choice(["", "all/"])
    files = []
    for upload in range(1, rng.randrange(3, 12)):
        (name, login, id), file = rng.choice(PEOPLE), rng.choice(NAMES)
        path = rng.choice(schemes).format(
            name=name, squeezed=name.replace(" ", "").lower(), login=login, id=id, upload=upload,
            attempt=rng.randrange(3), file=file, flat=file.replace("/", "")[-200:],
        )  # fmt: skip
        files.append((prefix + path, f"{login} {upload}" + " " * 2_000 * (file == "large.py")))
    metadata = "".join(
        f"submission_{id}:\n  :submitters:\n  - :name: {name}\n    :email: {login}@u.example\n"
        for name, login, id in PEOPLE
    )
    if "submission_{id}/{file}" in schemes:
        files.append((f"{prefix}submission_metadata.yml", metadata))
    return [*files, (f"{prefix}stray.txt", "nobody")]


@pytest.mark.slow_variations
@pytest.mark.parametrize("seed", range(120))
def test_every_file_is_imported_or_listed_with_a_reason(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(merging, "MAX_FILE_BYTES", 1_000)
    files = random_download(random.Random(seed))
    with zipfile.ZipFile("download.zip", "w") as archive, warnings.catch_warnings():
        warnings.simplefilter("ignore")  # about duplicate names
        for path, text in files:
            archive.writestr(path, text)
    roster = [f"{name},{id},{login},Participant {id}" for name, login, id in PEOPLE[:2]]
    namesake = "Anna Lee,104,alee3,Participant 104"
    Path("roster.csv").write_text(
        "\n".join(["Student,ID,SIS Login ID,Identifier", *roster, namesake])
    )
    result = bring_in("download.zip", "--roster", "roster.csv")
    assert result.exit_code == 3, result.output  # stray.txt has no owner

    rows = rows_of("results/lock/import.csv")
    listed = [row["file"].removeprefix("'") for row in rows]
    paths = [path for path, _ in files]
    for path in paths:
        is_hidden = any(part.startswith((".", "__")) for part in path.split("/"))
        covering = [
            each for each in listed if each == path or (is_hidden and path.startswith(each))
        ]
        assert len(covering) >= (1 if is_hidden else paths.count(path)), path
    assert all(row["reason"] for row in rows if row["result"] != "imported")
    saved = {row["saved as"]: row for row in rows if row["result"] == "imported"}
    on_disk = {str(path) for path in Path().glob("submitted/**/*") if path.is_file()}
    records = {"timestamp.txt", ".lock.receipt.json"}
    assert {Path(path).name for path in on_disk - saved.keys()} <= records
    for path, row in saved.items():
        text = Path(path).read_text("utf-8")
        assert (row["file"], text) in files
        assert text.split()[0] == row["student"] == Path(path).parts[1]
