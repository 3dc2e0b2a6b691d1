"""`autograder import` never guesses who owns a submission."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.course.lms.imports import answer, bring_in, imported, pack, rows_of, run_import
from tests.helpers import write_root

CANVAS = """Student,ID,SIS Login ID,Section
"Lee, Anna",101,alee,A
"Kim, Bo",102,bkim,A
"Novak, Sam",103,snovak,A
"""
LOGINS = "Username,First Name,Last Name\nalee,Anna,Lee\nbkim,Bo,Kim\nsnovak,Sam,Novak\n"
WORKSHEET = """Identifier,Full name,Email address,Status,Group
Participant 7,Ann Lee,ann@example.org,Submitted,Team Blue
Participant 8,Bo Kim,bo@example.org,Submitted,Team Red
Participant 9,Cy Roe,cy@example.org,Submitted,Team Red
"""
MOODLE = "{}_assignsubmission_file/lock.py"
BLACKBOARD = "Lock_{}_attempt_2026-11-09-09-00-00"
OLD_ANSWER = 'file,why,one of,student\nteamred_101,may be a group,,"alee, bkim"\n'


def gradescope(*submitters: tuple[str, str, str]) -> dict[str, str]:
    """Return an export with one submission for each name, student id and email address."""
    blocks = (
        f"submission_{n}:\n  :submitters:\n  - :name: {name}\n    :sid: '{sid}'\n    :email: {email}\n"
        for n, (name, sid, email) in enumerate(submitters)
    )
    files = {f"submission_{n}/lock.py": str(n) for n in range(len(submitters))}
    return {**files, "submission_metadata.yml": "".join(blocks)}


NAMESAKES = {
    "Moodle": [MOODLE.format("Sam Novak_501"), MOODLE.format("Sam Novak_502")],
    "Canvas": ["novaksam_501_9001_lock.py", "novaksam_502_9002_lock.py"],
    "Brightspace": [f"50{n}-77 - Sam Novak - Nov 9, 2026 90{n} AM/lock.py" for n in (1, 2)],
}


@pytest.mark.parametrize("paths", NAMESAKES.values(), ids=NAMESAKES)
@pytest.mark.parametrize(
    "roster",
    [
        "Name,Matriculation number\nSam Novak,700101\nSam Novak,700202\n",
        "Name,Unknown label\nSam Novak,700101\nSam Novak,700202\n",
        "Name\nSam Novak\nSam Novak\n",
        "Name,Username\nSam Novak,snovak\nSam Novak,\n",
        "Name,Username\nSam Novak,snovak\n",  # the other one has left the course
    ],
)
def test_namesakes_are_never_merged(paths: list[str], roster: str) -> None:
    result = run_import(dict.fromkeys(paths, ""), roster)
    assert (result.exit_code, imported()) == (3, {})
    assert len(rows_of("whose.csv")) == 2


def test_only_different_answers_distinguish_namesakes() -> None:
    download = dict(zip(NAMESAKES["Moodle"], "ab", strict=True))
    roster = "Name,Matriculation number\nSam Novak,700101\nSam Novak,700202\n"
    run_import(download, roster)
    answer({"Sam Novak_501": "700101", "Sam Novak_502": "700101"})
    assert (run_import(download, roster).exit_code, imported()) == (3, {})
    answer({"Sam Novak_502": "700202"})
    assert run_import(download, roster).exit_code == 0
    assert imported() == {"700101/lock.py": "a", "700202/lock.py": "b"}


def test_without_a_roster_equal_logins_at_two_domains_are_not_merged() -> None:
    download = gradescope(("Ann Lee", "1", "ann@a.example"), ("Ann Roe", "2", "Ann@b.example"))
    assert (bring_in(pack(download)).exit_code, imported()) == (3, {})


def test_moodle_teams_come_from_the_group_column_and_not_from_their_ids() -> None:
    download = {MOODLE.format("Team Red_7"): "red", MOODLE.format("Team Blue_8"): "blue"}
    assert run_import(download, WORKSHEET).exit_code == 0
    assert imported() == {"ann/lock.py": "blue", "bo/lock.py": "red", "cy/lock.py": "red"}


def test_a_canvas_team_comes_from_the_group_column() -> None:
    roster = (
        "Student,ID,SIS Login ID,Group\nA,101,alee,Team Red\nB,102,bkim,Team Red\nS,103,snovak,\n"
    )
    assert run_import({"teamred_103_9001_lock.py": "a"}, roster).exit_code == 3
    assert imported() == {}
    assert run_import({"teamred_101_9001_lock.py": "a"}, roster).exit_code == 0
    assert imported() == {"alee/lock.py": "a", "bkim/lock.py": "a"}


SIDS = "Name,SID,Email\nAnn Lee,1,ann@u.example\nBo Kim,2,bo@u.example\n"
CONTRADICTIONS = {
    "a team's id is a participant's": ({MOODLE.format("Team Green_7"): ""}, WORKSHEET),
    "Moodle's id and name": ({MOODLE.format("Bo Kim_7"): ""}, WORKSHEET),
    "another assignment's worksheet": ({MOODLE.format("Bo Kim_70"): ""}, WORKSHEET),
    "two teams with one name": ({MOODLE.format(f"Team Red_{n}"): "" for n in (1, 2)}, WORKSHEET),
    "Canvas's id and name": ({"kimbo_101_9001_lock.py": ""}, CANVAS),
    "directory and Canvas's id": ({"alee/kimbo_102_9001_lock.py": ""}, CANVAS),
    "Gradescope's two ids": (gradescope(("Ann Lee", "1", "bo@u.example")), SIDS),
    "Gradescope's id and name": (gradescope(("Bo Kim", "1", "ann@u.example")), SIDS),
    "a stranger with a known id": (gradescope(("Cy Roe", "1", "cy@u.example")), SIDS),
    "Blackboard's login and name": (
        {
            f"{BLACKBOARD.format('ann')}.txt": "Name: Adam Nye (ann)\n",
            f"{BLACKBOARD.format('ann')}_lock.py": "",
        },
        SIDS,
    ),
    "a login that ends in another": (
        {f"{BLACKBOARD.format('a_lee')}_lock.py": ""},
        "Username\na_lee\nlee\n",
    ),
    "one login at two domains": ({"ann/lock.py": ""}, "Email\nann@a.example\nann@b.example\n"),
    "two directories": ({"alee/lock.py": "", "lock-alee/lock.py": ""}, LOGINS),
    "nested directories": ({"alee/bkim/lock.py": ""}, LOGINS),
    "two logins": ({"alee-bkim/lock.py": ""}, LOGINS),
    "part of a stranger's login": ({"lock-b-kim/lock.py": ""}, "Username\nkim\n"),
    "a stranger's surname": ({"Li_Ming_mli/lock.py": ""}, "Username,Name\nli,Na Li\n"),
    "a stranger's address": ({"ann@b.example/lock.py": ""}, "Email\nann@a.example\n"),
    "uploads in an unknown order": (
        {f"1-77 - Anna Lee - {day} listopada 2026 900/lock.py": "" for day in (9, 10)},
        LOGINS,
    ),
}


@pytest.mark.parametrize(("download", "roster"), CONTRADICTIONS.values(), ids=CONTRADICTIONS)
def test_a_contradiction_becomes_a_question(download: dict[str, str], roster: str) -> None:
    result = run_import(download, roster)
    assert (result.exit_code, imported()) == (3, {}), result.output
    assert rows_of("whose.csv")


MATCHES = {
    "anonymous grading": (MOODLE.format("Participant_7"), WORKSHEET, "ann"),
    "a middle name": (MOODLE.format("Ann Marie Lee_7"), WORKSHEET, "ann"),
    "a group before the name": (MOODLE.format("Lab A-Ann Lee_7"), WORKSHEET, "ann"),
    "a dot as the first name": (MOODLE.format(". Roe_9"), "Name,Username\n. Roe,roe\n", "roe"),
    "login against email": (
        f"{BLACKBOARD.format('alee')}_lock.py",
        "Email\nalee@u.example\n",
        "alee",
    ),
    "underscore in a login": (
        f"{BLACKBOARD.format('a_lee')}_lock.py",
        "Username\na_lee\n",
        "a_lee",
    ),
    "directory": ("download/ALee/lock.py", LOGINS, "alee"),
    "directory by email": ("alee@u.example/lock.py", LOGINS, "alee"),
    "directory by name": ("Lee, Anna/lock.py", LOGINS, "alee"),
    "directory by number": ("0041000/lock.py", "Username,Student ID\nalee,41000\n", "alee"),
    "ILIAS": ("Kim_Bo_bkim_4711/lock.py", LOGINS, "bkim"),
    "Sakai": ("Lock/Novak, Sam(snovak)/Submission attachment(s)/lock.py", LOGINS, "snovak"),
    "file": ("alee_lock.py", LOGINS, "alee"),
    "numbers in a student's file name": ("alee/run_2026_11_lock.py", LOGINS, "alee"),
}


@pytest.mark.parametrize(("path", "roster", "student"), MATCHES.values(), ids=MATCHES)
def test_consistent_evidence_needs_no_question(path: str, roster: str, student: str) -> None:
    result = run_import({path: "a"}, roster)
    lacks_files = "Submitted" in roster  # of the other students
    assert (result.exit_code, Path("whose.csv").exists()) == (3 * lacks_files, False), result.output
    assert [file.partition("/")[0] for file in imported()] == [student]


def test_gradescope_matches_a_roster_of_logins_by_email() -> None:
    assert run_import(gradescope(("A", "", "alee@u.example")), "Username\nalee\n").exit_code == 0
    assert imported() == {"alee/lock.py": "0"}


def test_clones_match_the_usernames_on_any_roster() -> None:
    roster = (
        "username,first_name,last_name,github_id\nalee,Anna,Lee,1\nb-kim,Bo,Kim,2\nkim,Jo,Kim,3\n"
    )
    download = {
        f"all/ds-hw-{login}/{path}": login
        for login in ("alee", "b-kim")
        for path in (".git/HEAD", "labs/lock/lock.py")
    }
    assert run_import(download, roster).exit_code == 0
    assert imported() == {f"{login}/labs/lock/lock.py": login for login in ("alee", "b-kim")}


def test_a_directory_named_after_a_student_may_contain_the_whole_class() -> None:
    assert run_import({"alee/bkim/lock.py": "b", "alee/snovak/lock.py": "s"}, LOGINS).exit_code == 0
    assert imported() == {"bkim/lock.py": "b", "snovak/lock.py": "s"}


def test_a_directory_for_a_section_is_not_a_team() -> None:
    roster = "Username,Group\nalee,A\nbkim,A\n"
    assert run_import({"A/alee/lock.py": "a", "A/bkim/lock.py": "b"}, roster).exit_code == 0
    assert imported() == {"alee/lock.py": "a", "bkim/lock.py": "b"}


def test_an_unknown_directory_is_one_question() -> None:
    download = {"alee/lock.py": "a", "who/lock.py": "w", "who/notes.txt": "n"}
    assert run_import(download, LOGINS).exit_code == 3
    assert [row["file"] for row in rows_of("whose.csv")] == ["who/"]
    answer({"who/": "Kim, Bo"})
    assert run_import(download, LOGINS).exit_code == 0
    assert imported() == {"alee/lock.py": "a", "bkim/lock.py": "w", "bkim/notes.txt": "n"}


def test_an_answer_applies_to_one_lab() -> None:
    lock, raft = {"teamred_101_9001_lock.py": "lock"}, {"teamred_101_9555_raft.py": "raft"}
    run_import(lock, CANVAS)
    answer({"teamred_101": "alee, bkim"})
    assert run_import(lock, CANVAS).exit_code == 0
    result = run_import(raft, CANVAS, lab="raft")
    assert (result.exit_code, imported("raft")) == (3, {"alee/raft.py": "raft"})
    assert "the answer for lock was alee, bkim" in result.output
    answer({"teamred_101": "alee, snovak"})
    assert run_import(raft, CANVAS, lab="raft").exit_code == 0
    assert run_import(lock, CANVAS).exit_code == 0
    assert imported("raft").keys() == {"alee/raft.py", "snovak/raft.py"}
    assert imported().keys() == {"alee/lock.py", "bkim/lock.py"}


def test_an_answer_without_a_lab_is_reported_until_it_has_one() -> None:
    Path("whose.csv").write_text(OLD_ANSWER)
    raft = {"teamred_101_9555_raft.py": "raft"}
    for _ in range(2):
        result = run_import(raft, CANVAS, lab="raft")
        assert (result.exit_code, "teamred_101: alee, bkim" in result.output) == (3, True)
        assert "may be from another lab" in result.output
    answer({"teamred_101": "lock"}, column="lab")
    assert run_import(raft, CANVAS, lab="raft").exit_code == 3
    assert imported("raft").keys() == {"alee/raft.py"}


@pytest.mark.parametrize(("earlier", "code", "members"), [("lock", 0, 2), ("kv", 3, 1)])
def test_earlier_imports_show_which_lab_an_answer_was_for(
    earlier: str, code: int, members: int
) -> None:
    Path("whose.csv").write_text(OLD_ANSWER)
    for student in ("alee", "bkim"):
        Path("submitted", student, earlier).mkdir(parents=True)
    for _ in range(2):
        assert run_import({"teamred_101_9001_lock.py": "a"}, CANVAS).exit_code == code
        assert len(imported()) == members
    assert rows_of("whose.csv")[0]["student"] == "alee, bkim"


def test_a_corrected_answer_withdraws_the_misassigned_files() -> None:
    download = {"teamred_101_9001_lock.py": "a"}
    run_import(download, CANVAS)
    answer({"teamred_101": "bkim"})
    run_import(download, CANVAS)
    write_root(Path(), {"results/lock/students/bkim.json": "{}"})
    answer({"teamred_101": "snovak"})
    result = run_import(download, CANVAS)
    assert (result.exit_code, set(imported())) == (3, {"alee/lock.py", "snovak/lock.py"})
    assert Path("results/lock/replaced/bkim/1/lock.py").read_text() == "a"
    assert list(Path("results/lock/students").iterdir()) == []
    assert run_import(download, CANVAS).exit_code == 0


def test_notes_and_unquoted_teams_in_whose_csv_survive() -> None:
    Path("whose.csv").write_text("file,why,one of,lab,student\nTeam_1,,,lock,alee,bkim\n")
    assert run_import({MOODLE.format("Team_1"): "a"}, LOGINS).exit_code == 0
    assert len(imported()) == 2
    Path("whose.csv").write_text("file,lab,student,note\nTeam_1,lock,alee,by mail\n")
    run_import({MOODLE.format("Team_2"): "b"}, LOGINS)
    assert [row["note"] for row in rows_of("whose.csv")] == ["by mail", ""]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("file,lab,student\nx,lock,alee\nx,lock,bkim\n", "two different answers for x"),
        ("file,lab,student\nx,alee,\n", "'alee' in the lab column"),
        ("x,alee\n", "needs a header"),
    ],
)
def test_an_unusable_whose_csv_is_rejected_and_kept(text: str, message: str) -> None:
    Path("whose.csv").write_text(text)
    result = run_import({"alee/lock.py": ""}, LOGINS)
    assert (result.exit_code, message in result.output) == (2, True)
    assert Path("whose.csv").read_text() == text


def test_a_namesake_in_a_later_download_is_a_question() -> None:
    run_import({MOODLE.format("Anna Lee_1"): "first"}, LOGINS)
    later = {MOODLE.format("Anna Lee_2"): "second"}
    result = run_import(later, LOGINS)
    assert (result.exit_code, imported()) == (3, {"alee/lock.py": "first"})
    assert "alee already has files from another account" in result.output
    answer({"Anna Lee_2": "bkim"})
    assert run_import(later, LOGINS).exit_code == 0
    assert imported() == {"alee/lock.py": "first", "bkim/lock.py": "second"}


def test_a_recurring_team_member_is_not_read_as_the_title() -> None:
    result = run_import({"alee-bkim/lock.py": "1", "alee-snovak/lock.py": "2"}, LOGINS)
    assert (result.exit_code, imported()) == (3, {})


def test_a_roster_without_a_known_name_column_is_named_as_the_cause() -> None:
    roster = "Imię;Nazwisko;Adres e-mail\nŁukasz;Nowak;ln@example.org\n"
    result = run_import({MOODLE.format("Łukasz Nowak_1"): "1"}, roster)
    assert (result.exit_code, "no column labeled Name" in result.output) == (3, True)
