"""The spreadsheet of extensions, submission times and adjustments."""

import random
import tomllib
from contextlib import suppress
from datetime import UTC, date, datetime, timedelta

import pytest

from autograder.course.settings.course_toml import SettingsError, parse_settings
from autograder.course.settings.deadlines import parse_time
from autograder.course.settings.unnamed_tables import unnamed_tables

HEADER = "student,lab,extension,submitted_at,adjustment,reason\n"
COURSE = 'timezone = "Europe/Berlin"\n[labs.lock]\ndue = 2026-11-01\nextensions.bo = "1 day"\n'


def read(directory, text=None):
    if text is not None:
        (directory / "table").write_text(text, encoding="utf-8")
    return parse_settings(tomllib.loads('exceptions = "table"\n' + COURSE), str(directory)).labs


def in_toml(lines):
    return parse_settings(tomllib.loads(COURSE + lines), ".").labs


def test_rows_equal_the_same_entries_in_toml(tmp_path):
    text = "Lab;Student;Submitted at;Extension;Adjustment;Reason\n"
    text += (
        "lock;al;06.11.2026 8:15;2 Days\nlock;bo;11/13/2026 12:05 AM;2026-11-02\nkv;cy;;;-2,5;Why"
    )
    assert read(tmp_path, text) == in_toml(
        'extensions.al = "2 days"\nsubmitted_at = {al = "2026-11-06 08:15", bo = "2026-11-13 00:05"}\n'
        '[labs.kv]\nadjustments.cy = {points = -2.5, reason = "Why"}'
    )
    assert read(tmp_path, HEADER) == in_toml("")


@pytest.mark.parametrize("options", [{}, {"epoch": datetime(1904, 1, 1)}, {"iso_dates": True}])
def test_workbook_dates_on_every_sheet(tmp_path, options):
    from openpyxl import Workbook

    book = Workbook()
    for name, value in options.items():
        setattr(book, name, value)
    for student, time in (("al", date(2026, 11, 6)), ("cy", datetime(2026, 11, 6))):
        sheet = book.create_sheet()
        sheet.append(HEADER.strip().split(","))
        sheet.append([student, "lock", time])
    book.save(tmp_path / "table")
    assert read(tmp_path) == in_toml(
        'extensions.al = 2026-11-06\nextensions.cy = "2026-11-06 00:00"'
    )
    sheet["E2"], sheet["E2"].number_format = 0.05, "0%"
    book.save(tmp_path / "table")
    with pytest.raises(SettingsError, match="not '5%'"):
        read(tmp_path)
    sheet["C2"], sheet["E2"] = timedelta(hours=48), None
    sheet["C2"].number_format = "[h]:mm"
    book.save(tmp_path / "table")
    with pytest.raises(SettingsError, match="48 hours"):
        read(tmp_path)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (None, "cannot be read"),
        ("student,lab,extention", "column 'extention'"),
        *(
            (f"student,lab,name,{label}\nal,lock,Al,2", "has the column")
            for label in (
                "Extensions",
                "new due date",
                "days",
                "approved",
                "number of days",
                "Frist",
            )
        ),
        ("student,lab,extension,notes\nal,lock,,two more days", "no extension"),
        ("student,lab,name,extension\nal,lock,2 days", "no effect in the column"),
        ('student,lab,name,extension\nal,lock,"Al\ncy,lock,Cy,1 day', "unclosed"),
        (HEADER + 'al,"lock,1 day', "unclosed"),
        (HEADER + "al,1 day", "no effect in the column"),
        ("student,lab,extension,adjustment,reason,notes\nal,lock,1 day,,5,Why", "no effect"),
        ("student,lab,reason,adjustment,notes\nal,lock,Why,2,5", "one number"),
        *(
            (f"{HEADER}al,lock,{text}", "expected")
            for text in ("1.5 weeks", "-1 week", "1 day 2 days", "1 week 2", "1 month")
        ),
        (HEADER + "al,lokc,1 day", "al,lokc.*no lab"),
        (HEADER + "al,,1 day", "lab cell is empty"),
        (HEADER + "bo,lock,2 days", "bo,lock.*contradicts"),
        (HEADER + "al,lock,11/06/2026", "ambiguous"),
        (HEADER + "al,kv,1 day", "no due date"),
        (HEADER + "al,lock,,,2,5", "needs a reason"),
        (HEADER + "al,lock,,,2,5,Why", "more cells"),
        (HEADER + 'al,lock,,,2,"Why\ncy,lock,1 day', "unclosed"),
        (HEADER + 'al,lock,,,2,"Why\ncy, lock, 1 day"', "'reason' may have an unclosed"),
        (HEADER + "al,lock,1900-01-01 00:00:00", "48 hours"),
        ("al,lock,1 day\n" + HEADER, "to follow, a header"),
    ],
)
def test_errors(tmp_path, text, message):
    with pytest.raises(SettingsError, match=message):
        read(tmp_path, text)


def test_a_reason_may_have_several_lines(tmp_path):
    expected = in_toml('adjustments.al = {points = 2, reason = "Ill, excused by Jo, Monday"}')
    assert read(tmp_path, HEADER + 'al,lock,,,2,"Ill, excused\nby Jo, Monday"') == expected


def test_extra_columns_have_no_effect(tmp_path):
    text = "Full name,student,E-Mail,lab,extension,Notes,Approved by,Note: days left\n"
    text += "Al Li,al,al@u.example,lock,2 days,asked for 5 days,Jo,3\nCy Wu,cy,cy@u.example"
    assert read(tmp_path, text) == in_toml('extensions.al = "2 days"')


@pytest.mark.parametrize(
    ("duration", "end"),
    [
        ("1 week", "2026-11-08 23:59"),
        ("1 Week 2 days", "2026-11-10 23:59"),
        ("90 minutes", "2026-11-02 01:29"),
        ("22 weeks, 1 day and 2 hours", "2027-04-06 01:59"),  # the clocks change in between
    ],
)
def test_durations(tmp_path, duration, end):
    expected = in_toml(f'extensions.al = "{end}"')
    assert read(tmp_path, f'{HEADER}al,lock,"{duration}"') == expected
    assert in_toml(f'extensions.al = "{duration}"') == expected


def test_damaged_table_raises_only_settings_error(tmp_path):
    rng = random.Random(0)
    for _ in range(300):
        text = list(HEADER + "al,lock,2 days,11/13/2026 1:05 PM,-2.5,Why")
        text[rng.randrange(len(text))] = rng.choice(["", *'09,;"\n./é\0'])
        with suppress(SettingsError):
            read(tmp_path, "".join(text))


@pytest.mark.parametrize("setting", ["", 'exceptions = "named.csv"\n'])
@pytest.mark.parametrize(
    ("name", "text", "is_reported"),
    [
        ("exceptions.csv", HEADER + "al,lock,1 day", True),
        ("Exceptions (1).CSV", HEADER + "bo,lock,2 days", True),
        ("exceptions.xlsx", "PK\x03 damaged", True),
        ("extensions.csv", "who,days\nal,2", True),
        ("exceptions.csv", HEADER + "bo,lock,1 day", False),
        ("exceptions.csv", HEADER, False),
        ("exceptions.csv", "", False),
        ("~$exceptions.xlsx", "owner", False),
        ("exceptions_backup.csv", HEADER + "al,lock,1 day", False),
        ("scores.csv", "student,lab,score,reason\nal,lock,2,Why", False),
        ("whose.csv", "file,student\nlock.py,al", False),
        ("gradebook.csv", "Student,ID,Extension\nal,1,2", False),
    ],
)
def test_table_that_the_settings_do_not_name(tmp_path, setting, name, text, is_reported):
    (tmp_path / "named.csv").write_text(HEADER + "cy,lock,1 day" * bool(setting))
    (tmp_path / name).write_text(text)
    settings = parse_settings(tomllib.loads(setting + COURSE), str(tmp_path))
    assert [name in warning for warning in unnamed_tables(settings)] == [True] * is_reported
    assert "al" not in settings.of("lock").extensions


DISPLAYED = {
    "10 Nov 2026 07:59": "2026-11-10 07:59",
    "Tuesday, 10 November 2026, 7:59 AM": "2026-11-10 07:59",
    "Dienstag, 10. November 2026, 19:59": "2026-11-10 19:59",
    "Nov 10, 2026 at 7:59am": "2026-11-10 07:59",
    "Tue Nov 10, 2026 7:59\N{NARROW NO-BREAK SPACE}PM": "2026-11-10 19:59",
    "Nov 10 at 12:05am": "2026-11-10 00:05",
    "10 Nov at 19:59": "2026-11-10 19:59",
    "Jan 3 by 8pm": "2027-01-03 20:00",
}


@pytest.mark.parametrize(("text", "iso"), DISPLAYED.items())
def test_times_as_the_platforms_display_them(tmp_path, text, iso):
    entries = 'extensions.al = "{0}"\nsubmitted_at.al = "{0}"'.format
    table = read(tmp_path, f'{HEADER}al,lock,"{text}","{text}"')
    assert table == in_toml(entries(text)) == in_toml(entries(iso))


@pytest.mark.parametrize(
    "text",
    [
        "10/11/2026 07:59",
        "10/11 at 7:59am",
        "May 1 at 7:59am",
        "Nov 10 at 7",
        "Nov 31 at 7:59am",
        "Nov 10, 2026 at 7:59am PST",
        "10 Nov 2026 +01:00",
        "Oct 25 at 2:30am",  # the clocks repeat this hour
    ],
)
def test_an_unclear_time_is_refused(tmp_path, text):
    with pytest.raises(SettingsError):
        read(tmp_path, f'{HEADER}al,lock,,"{text}"')
    with pytest.raises(SettingsError):
        in_toml(f'submitted_at.al = "{text}"')


def test_a_damaged_time_raises_only_value_error():
    rng, due = random.Random(0), datetime(2026, 11, 1, tzinfo=UTC)
    for text in map(list, [*DISPLAYED] * 100):
        text[rng.randrange(len(text))] = rng.choice(["", *"09:, ./-é\0"])
        with suppress(ValueError):
            assert parse_time("".join(text), UTC, due).tzinfo
