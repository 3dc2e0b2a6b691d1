"""The course's policy on Gradescope. `gradescope_mock.py` lists the fields and their sources."""

import json
import tomllib
from datetime import datetime
from itertools import product

import msgspec
import pytest

from autograder.base.verdict import Verdict
from autograder.course.files import EMPTY_SUBMISSION_HASH
from autograder.course.gradescope.policy import ClassFacts
from autograder.course.gradescope.results import Plan, build_results, finish_results
from autograder.course.settings.course_toml import parse_settings
from tests.course.classes import result
from tests.course.gradescope_mock import Gradescope, Upload, user

DAILY = 'timezone = "America/New_York"\nlate_penalty = "10% per day"\n'
LOCK = "[labs.lock]\ndue = 2026-10-31\n"
SHARED = f"assume_on_time = true\ngrace_hours_per_term = 24\n{LOCK}[labs.kv]\ndue = 2026-10-01"
EARLY, ON_TIME = (f"2026-10-{day}T09:00:00.000000-07:00" for day in (29, 30))
LATE = {days: f"2026-11-0{days}T09:00:00.500000-08:00" for days in (1, 2, 3)}
NO_FACTS, REVIEW = ClassFacts({}, {}, {}), "needs review"


@pytest.fixture
def build(tmp_path):
    """A function that returns the autograder for some settings. It runs no tests."""

    def build(text=LOCK, facts=NO_FACTS, verdict=Verdict.PASS):
        plan = Plan("lock", parse_settings(tomllib.loads(DAILY + text), "."), facts)
        plan, graded = msgspec.json.decode(msgspec.json.encode(plan), type=Plan), result(verdict)
        results = build_results(graded, plan.settings, "uid", 1)

        def autograder(files, metadata):
            (file := tmp_path / "metadata.json").write_text(json.dumps(metadata))
            results.extra_data["hand_in"] = files
            own = msgspec.structs.replace(graded, hand_in=files)
            return msgspec.to_builtins(finish_results(results, own, plan, file))

        return autograder

    return build


def grade(results):
    return REVIEW if REVIEW in results["tests"][-1]["name"] else results["score"]


@pytest.mark.parametrize(
    ("users", "points", "reason"),
    [
        ([{"email": "A@x.edu"}], 100, ""),
        ([user("c@x.edu", sid=7)], 100, ""),
        ([user("c@x.edu"), user("d@x.edu")], 90, ""),
        ([user(), user("d@x.edu")], 100, "different grades"),
        ([user("c@x.edu"), user("d@x.edu", LATE[2])], 100, "different grades"),
        ([user(sid="7")], 100, "several names"),
        ([user(None)], 100, "did not identify"),
        ([], 100, "did not identify"),
        ("damaged", 100, "did not identify"),
    ],
)
def test_students(build, users, points, reason):
    autograder = build(LOCK + 'extensions = {a = "1 day", 7 = "2 days"}')
    results = Gradescope(autograder, users).upload(LATE[1])
    assert (results["score"], grade(results)) == (points, REVIEW if reason else points)
    assert reason in results["extra_data"]["pending"]


@pytest.mark.parametrize(
    ("text", "name", "extended", "expected"),
    [
        (SHARED, "alee", False, 90),
        (SHARED, "alee", True, REVIEW),
        (SHARED, "anna.lee", False, REVIEW),
        (LOCK + 'extensions.alee = "2 days"', "anna.lee", False, REVIEW),
    ],
)
def test_earlier_assignments(build, text, name, extended, expected):
    time = datetime.fromisoformat("2026-10-09 00:00Z")
    facts = ClassFacts({}, {}, {"alee": {"kv": time}}, {"kv": {"alee": time}} if extended else {})
    site = Gradescope(build(text, facts), [user(f"{name}@x.edu")])
    assert grade(site.upload(LATE[1])) == expected


def test_every_history_gets_the_true_grade_or_a_review(build):
    autograder, times = build(), [ON_TIME, *LATE.values()]
    for files, runs in product(
        product("A", "AB", "AB", "AB"), product(["good", "failed", "released"], repeat=3)
    ):
        site, truth = Gradescope(autograder), [100]
        for days, run in enumerate([*runs, "good"]):
            if days:
                truth.append(truth[-1] if files[days] == files[days - 1] else 100 - 10 * days)
            allowed = {truth[-1]} if set(runs[:days]) <= {"good"} else {truth[-1], REVIEW}
            if run == "good":
                assert grade(site.upload(times[days], files[days])) in allowed, (files, runs)
            else:
                results = {"extra_data": {"hand_in": files[days]}} if run == "released" else None
                site.uploads.append(Upload(times[days], files[days], results, run == "failed"))
        assert {grade(site.regrade(lists_all=each)) for each in (True, False)} <= allowed
        assert grade(site.regrade(2, lists_all=True)) in (truth[2], REVIEW)


@pytest.mark.parametrize(
    ("results", "is_error"),
    [
        *product([None, {}, {"score": 0}, {"extra_data": None}], [False, True]),
        ({"extra_data": {"hand_in": "B"}}, True),
        ({"extra_data": {"hand_in": "B", "lab": "kv"}}, False),
        ({"extra_data": {"hand_in": EMPTY_SUBMISSION_HASH, "status": "fault"}}, False),
    ],
)
def test_unknown_files_matter_only_if_they_could_change_the_grade(build, results, is_error):
    for first, second, expected in [
        (EARLY, ON_TIME, 100),
        (ON_TIME, LATE[1], REVIEW),
        (LATE[1].replace("T09", "T08"), LATE[1], 90),
    ]:
        site = Gradescope(build(), uploads=[Upload(first, "A", results, is_error)])
        assert grade(site.upload(second)) == grade(site.upload(LATE[2])) == expected
        assert grade(site.upload(LATE[3], "C")) == 70


@pytest.mark.parametrize("time", [None, "", "soon", 7, "2026-10-30T09:00:00"])
def test_unreadable_times(build, time):
    for second, expected in [(ON_TIME, 100), (LATE[1], REVIEW)]:
        site = Gradescope(build())
        assert [grade(site.upload(each)) for each in (time, second)] == [REVIEW, expected]


def test_a_deadline_that_is_added_later(build):
    site = Gradescope(build("", None))
    for time in (ON_TIME, LATE[1], LATE[2]):
        site.upload(time)
    site.autograder = build()
    assert grade(site.regrade()) == 100


@pytest.mark.parametrize(
    ("files", "times", "expected"),
    [
        ("AAA", LATE.values(), [100, 100, 100]),
        ("ABB", LATE.values(), [100, REVIEW, REVIEW]),
        ("AB", [EARLY, ON_TIME], [100, 100]),
        ("A", [None], [100]),
    ],
)
def test_an_entered_time(build, files, times, expected):
    site = Gradescope(build(LOCK + "submitted_at.a = 2026-10-01"))
    assert list(map(grade, map(site.upload, times, files))) == expected


@pytest.mark.parametrize(
    ("due", "entry", "time", "expected"),
    [
        (LATE[2], "", LATE[1], REVIEW),
        (LATE[2], "", LATE[3], REVIEW),
        (LATE[2], "", ON_TIME, 100),
        (LATE[2], 'extensions.a = "1 day"', LATE[1], 100),
        (LATE[2], 'extensions.a = "1 day"', LATE[2], REVIEW),
        (LATE[2], 'extensions.a = "2 days"', LATE[3], 90),
        (EARLY, "", LATE[1], 90),
        (None, "", LATE[1], 90),
        ("soon", "", LATE[1], REVIEW),
        ("soon", "", ON_TIME, 100),
    ],
)
def test_a_students_own_due_date(build, due, entry, time, expected):
    assert grade(Gradescope(build(LOCK + entry), [user(due=due)]).upload(time)) == expected


def test_the_due_date_of_the_whole_class_is_ignored(build):
    assert grade(Gradescope(build(), [user(due=LATE[3])], due=LATE[3]).upload(LATE[1])) == 90


@pytest.mark.parametrize("users", [[user()], []])
@pytest.mark.parametrize(("text", "facts"), [(LOCK, NO_FACTS), ("", None)])
def test_undecided_tests_need_review(build, text, facts, users):
    results = Gradescope(build(text, facts, Verdict.UNKNOWN), users).upload(ON_TIME)
    assert grade(results) == REVIEW
    assert REVIEW in results["output"]
    assert "undecided" in results["extra_data"]["pending"]
    assert results["score"] == sum(test["score"] for test in results["tests"])
