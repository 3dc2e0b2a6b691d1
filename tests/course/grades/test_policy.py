"""Deadlines, grace hours, check-offs and adjustments, and their settings."""

from __future__ import annotations

import random
import re
import tomllib
from datetime import datetime
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.course.errors import CourseError
from autograder.course.grades.policy import Policy
from autograder.course.settings.checkoff_scores import read_checkoff_scores
from autograder.course.settings.course_toml import (
    CourseSettings,
    SettingsError,
    parse_settings,
    read_settings,
)
from autograder.course.submissions.timestamps import read_time

ZONE = 'timezone = "America/New_York"\n'
DAILY = ZONE + 'late_penalty = "10% per day"\n'
LOCK = "[labs.lock]\ndue = 2026-10-31\n"  # the clocks go back on the next day


def parse(text: str) -> CourseSettings:
    return parse_settings(tomllib.loads(text), ".")


def at(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None


@pytest.mark.parametrize(
    ("text", "submitted", "points"),
    [
        (DAILY + LOCK, "2026-10-31 23:59:59-04:00", 80),
        (DAILY + LOCK, "2026-11-01 04:00Z", 72),
        (DAILY + LOCK, "2026-11-01 23:59-05:00", 72),  # 25 hours, but one day
        (DAILY + LOCK, "2026-11-02 00:00-05:00", 64),
        (DAILY + LOCK, "2027-01-01 00:00Z", 0),
        (DAILY + "[labs.lock]\ndue = 2027-03-13", "2027-03-15 00:30-04:00", 64),  # 23.5 hours
        (DAILY + LOCK + 'late_penalty = "2 points per hour"', "2026-11-01 23:59-05:00", 30),
        (DAILY + LOCK + 'late_penalty = "50%"', "2026-12-01 00:00Z", 40),
        (DAILY + LOCK + "grace_hours = 1", "2026-11-01 00:59-04:00", 80),
        (DAILY + LOCK + "grace_hours = 1", "2026-11-01 01:00-04:00", 72),
        (DAILY + "grace_hours = 1\n" + LOCK, "2026-11-01 00:59-04:00", 80),
        (DAILY + "grace_hours = 1\n" + LOCK + "grace_hours = 0", "2026-11-01 00:59-04:00", 72),
        (DAILY + LOCK + 'extensions.a = "1 day"', "2026-11-01 23:59-05:00", 80),
        (DAILY + LOCK + 'extensions.a = "24 hours"', "2026-11-01 23:59-05:00", 72),
        (DAILY + LOCK + 'extensions.b = "1 day"', "2026-11-01 12:00Z", 72),
        (DAILY + LOCK + "submitted_at.a = 2026-10-31T20:00:00", "2026-12-01 00:00Z", 80),
        (DAILY + LOCK + 'adjustments.a = {points = -99, reason = "x"}', "2026-10-01 00:00Z", 0),
        (ZONE + LOCK, "2026-12-01 00:00Z", 80),
    ],
)
def test_late_penalty(text: str, submitted: str, points: float) -> None:
    statement = Policy(parse(text), "lock").apply("a", 80, 100, {"lock": at(submitted)})
    assert (statement.points, statement.pending) == (points, [])


def test_example_in_the_guide(tmp_path: Path) -> None:
    page = (REPOSITORY / "book/instructors_deadlines.md").read_text(encoding="utf-8")
    for name, kind in (("course.toml", "toml"), ("exceptions.csv", "text")):
        (tmp_path / name).write_text(re.findall(rf"```{kind}\n(.*?)```", page, re.DOTALL)[0])
    settings = read_settings(tmp_path / "course.toml")
    times = {"lock": at("2026-11-03 12:00-05:00")}  # 72 grace hours, and then one day
    assert Policy(settings, "lock", {"cdiaz": 70}).apply("cdiaz", 90, 100, times).points == 83.8


@pytest.mark.parametrize(
    ("kv", "points", "is_final"),
    [({}, 80, True), ({"kv": at("2026-10-02 07:00-04:00")}, 72, True), ({"kv": None}, 80, False)],
)
def test_grace_hours_are_shared_by_the_term(kv: dict, points: int, is_final: bool) -> None:
    settings = parse(f"{DAILY}grace_hours_per_term = 10\n{LOCK}[labs.kv]\ndue = 2026-10-01")
    statement = Policy(settings, "lock").apply(
        "a", 80, 100, {"lock": at("2026-11-01 06:30Z"), **kv}
    )
    assert (statement.points, not statement.pending) == (points, is_final)


def test_missing_information_is_not_guessed() -> None:
    def pending(text: str, times: dict, **more: dict) -> str:
        statement = Policy(parse(text), "lock", **more).apply("a", 80, 100, times)
        assert statement.points == 80
        return " ".join(statement.pending)

    trusting = f"{DAILY}assume_on_time = true\n{LOCK}"
    assert "unknown" in pending(DAILY + LOCK, {"lock": None})
    assert not pending(DAILY + LOCK, {})  # nothing was submitted
    assert not pending(trusting, {"lock": None})
    assert "marked late" in pending(trusting, {"lock": None}, flagged={"lock": ["a"]})
    checkoff = '[labs.lock]\ncheckoff_weight = 20\ncheckoff_scores = "s.csv"'
    assert "check-off" in pending(checkoff, {"lock": None})


@pytest.mark.parametrize("text", ["", "soon", "2026-11-01 12:00:00", "9999-12-31 23:59 UTC"])
def test_unclear_timestamp_is_no_time(tmp_path: Path, text: str) -> None:
    (tmp_path / "timestamp.txt").write_text(text)
    assert read_time(tmp_path) is None


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ('timezone = "EST"', "timezone: expected a time zone"),
        ('timezone = "America/"', "timezone: expected a time zone"),
        ("late_penalty = 10", "late_penalty: expected a penalty"),
        (LOCK, "labs.lock.due: the time has no zone"),
        (ZONE + '[labs.lock]\ndue = "11/09/2026"', "labs.lock.due: expected a time"),
        (ZONE + '[labs.lock]\ndue = "2026-02-30"', "labs.lock.due: day"),
        (ZONE + '[labs.lock]\ndue = "2026-11-01 01:30"', "labs.lock.due: the clocks"),
        (ZONE + '[labs.lock]\ndue = "2027-03-14 02:30"', "labs.lock.due: the clocks"),
        (ZONE + LOCK + "extensions.a = 2", 'labs.lock.extensions.a: expected "2 days"'),
        (
            ZONE + LOCK + "extensions.a = 2026-10-01",
            "labs.lock.extensions.a: 2026-10-01 23:59 EDT is",
        ),
        (ZONE + LOCK + 'extensions.a.lee = "1 day"', "labs.lock.extensions.a: put a name"),
        ('[labs.lock]\nextensions.a = "1 day"', "labs.lock.extensions has no effect"),
        ("[labs.lock]\nadjustments.a = 5", "labs.lock.adjustments.a: expected { points"),
        ("[labs.lock]\ncheckoff_weight = 20", "labs.lock.checkoff_weight: also set"),
        ('[labs.lock.milestones.a]\ntests = ["pase"]', "labs.lock.milestones.a.tests: there is no"),
        (
            '[labs.lock.milestones."../a"]\ntests = ["pace"]',
            "labs.lock.milestones.../a: a milestone",
        ),
        (
            '[labs.lock.milestones.a]\ntests = ["pace"]\ndeu = 1',
            "labs.lock.milestones.a.deu: there",
        ),
    ],
)
def test_errors_name_the_setting(text: str, message: str) -> None:
    with pytest.raises(SettingsError, match=f"^{re.escape(message)}"):
        parse(text)


def test_random_settings_are_accepted_or_explained() -> None:
    rng = random.Random(1)
    texts = ["2026-11-01 01:30-04:00", "2026-10-31", "9999 days", "10.5% per day", "Europe/Berlin"]

    def value() -> object:
        text = rng.choice(texts)
        cut = rng.randrange(len(text))
        changed = text[:cut] + rng.choice("09 -:/%\0\u0663") + text[cut + 1 :]
        return rng.choice(
            [text, changed, changed, 3, -1.5, True, [text], {"a": changed}, {"a": text}]
        )

    keys = ["due", "late_penalty", "extensions", "submitted_at", "adjustments", "milestones"]
    accepted = 0
    for _ in range(1_000):
        zone = value() if rng.random() < 0.2 else "Europe/Berlin"
        table = {"due": "2026-10-24 02:30", rng.choice(keys): value()}
        try:
            settings = parse_settings({"timezone": zone, "labs": {"lock": table}}, ".")
        except SettingsError:
            continue
        accepted += 1
        times = {"lock": at("2026-11-05 00:00Z")}
        assert 0 <= Policy(settings, "lock").apply("a", 80, 100, times).points <= 80
    assert accepted > 10


def test_only_the_first_unknown_names_are_listed() -> None:
    policy = Policy(parse(ZONE + LOCK), "lock", {f"s{n}": 50 for n in range(1000)})
    warnings = policy.describe_unknown(["s0"])
    assert warnings[20:] == ["The settings name 979 more without a submission."]


def test_checkoff_scores_as_a_spreadsheet_saves_them(tmp_path: Path) -> None:
    file = tmp_path / "scores.csv"
    file.write_text(
        "Score;Student;Lab\r\n72,5; a ;lock\r\n;b;lock\r\n9;a;kv\r\n", encoding="utf-16"
    )
    assert read_checkoff_scores(file, "lock") == {"a": 72.5}
    invalid = "a,lock,101", "a,lock,good", "a,lock,7,5", "a,lock,3\na,lock,2", "a,lok,2"
    for rows in (*invalid, "a,lock,0.85"):  # the last is how a workbook stores 85%
        file.write_text(f"student,lab,score\n{rows}\n")
        with pytest.raises(CourseError, match=r"scores\.csv"):
            read_checkoff_scores(file, "lock")
