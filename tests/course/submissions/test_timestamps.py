"""The time zones that nbgrader's exchange writes to `timestamp.txt`."""

import random
from contextlib import suppress
from datetime import UTC, datetime
from zoneinfo import ZoneInfo, available_timezones

import pytest

from autograder.course.submissions.timestamps import parse_timestamp

NEW_YORK = ZoneInfo("America/New_York")


@pytest.mark.parametrize("moment", ["2026-07-01 12:00Z", "2026-11-01 05:30Z", "2026-11-01 06:30Z"])
def test_every_zone_is_read_in_its_course_and_never_misread_without_one(moment):
    moment = datetime.fromisoformat(moment)
    for zone in map(ZoneInfo, available_timezones()):
        text = f"{moment.astimezone(zone):%Y-%m-%d %H:%M:%S.%f %Z}"
        assert parse_timestamp(text, zone) == moment
        with suppress(ValueError):
            assert parse_timestamp(text, None) == moment


@pytest.mark.parametrize(
    "clock", ["08:00 ", "14:00 CEST", "15:00 +03", "17:45 +0545", "08:30 -0330"]
)
def test_other_zones(clock):
    assert parse_timestamp(f"2026-07-01 {clock}", NEW_YORK) == datetime(2026, 7, 1, 12, tzinfo=UTC)


@pytest.mark.parametrize(
    ("name", "reason"),
    [("CST", "ambiguous"), ("IST", "ambiguous"), ("XYZ", "unknown"), ("", "no zone")],
)
def test_unclear_zones(name, reason):
    with pytest.raises(ValueError, match=reason):
        parse_timestamp(f"2026-11-09 12:00:00 {name}", None)


def test_damaged_text_raises_only_value_error():
    rng = random.Random(0)
    for _ in range(1_000):
        text = list("2026-11-09 12:00:00.5 " + rng.choice(["EST", "+03", "Asia/Tokyo"]))
        text[rng.randrange(len(text))] = rng.choice(["", *"09+-:./ Zé\0"])
        with suppress(ValueError):
            assert parse_timestamp("".join(text), NEW_YORK).tzinfo
