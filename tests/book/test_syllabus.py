"""Each syllabus agrees with its `course.toml` and with the estimated hours of its labs."""

import re
import tomllib
from datetime import date

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.main_path import MAIN_LABS
from autograder.course.settings.course_toml import included_tests, read_settings, warn_once
from autograder.testing import suite_of

BOOK = REPOSITORY / "book"
FIRST_MONDAY = date(2027, 1, 11)
PAGE = (BOOK / "syllabus.md").read_text(encoding="utf-8").replace("\N{EN DASH}", "-")


def settings_file(weeks):
    return BOOK / "syllabi" / f"{weeks}-weeks" / "course.toml"


def section(weeks):
    """Return the section of the page that offers this syllabus's settings."""
    link = f"<{settings_file(weeks).relative_to(BOOK).as_posix()}>"
    [text] = [text for text in PAGE.split("\n## ") if link in text]
    return text


def rows(weeks):
    """Return each week's number, due assignments and range of hours."""
    found = re.findall(r"^\| (\d+) \|.*\|(.*)\| ([\d-]+) \|$", section(weeks), re.MULTILINE)
    return [(int(week), re.findall(r"`(.+?)`", due), span(hours)) for week, due, hours in found]


def span(text):
    numbers = [int(number) for number in text.split("-")]
    return numbers[0], numbers[-1]


def total(spans):
    return tuple(map(sum, zip(*spans, strict=True)))


@pytest.mark.parametrize("weeks", [14, 6])
def test_settings_load_and_milestones_select_tests(weeks, caplog):
    warn_once.cache_clear()
    settings = read_settings(settings_file(weeks))
    for _, due, _ in rows(weeks):
        for lab in map(settings.assignment, due):
            selected, suite = set(included_tests(settings, lab)), set(suite_of(lab.name))
            assert set() < selected < suite if lab.milestone else selected == suite
    assert caplog.records == []


@pytest.mark.parametrize("weeks", [14, 6])
def test_deadlines_are_the_sundays_of_the_table(weeks):
    text = settings_file(weeks).read_text(encoding="utf-8")
    deadlines = {}
    for lab, table in tomllib.loads(text)["labs"].items():
        milestones = {f"{lab}-{name}": each for name, each in table.get("milestones", {}).items()}
        for name, each in {lab: table, **milestones}.items():
            if "due" in each:
                week, day = divmod((each["due"] - FIRST_MONDAY).days, 7)
                assert day == 6
                assert f"due = {each['due']}  # week {week + 1}\n" in text
                deadlines[name] = week + 1
    assert deadlines == {name: week for week, due, _ in rows(weeks) for name in due}
    assert [week for week, _, _ in rows(weeks)] == [*range(1, weeks + 1)]


@pytest.mark.parametrize("weeks", [14, 6])
def test_stated_total_is_the_sum_of_the_weeks(weeks):
    low, high = total(hours for _, _, hours in rows(weeks))
    assert f"add up to {low}-{high} hours" in section(weeks)


def test_fourteen_weeks_allow_the_estimated_hours_of_the_main_labs():
    estimates = dict(re.findall(r"\| `(\w+)` \|.*\| ([\d-]+) \|$", PAGE.split("\n## ")[1], re.M))
    assert estimates.keys() == LABS.keys()
    for stage in MAIN_LABS.values():
        assert total(span(estimates[lab]) for lab in stage.labs) == stage.hours
    _, *graded = rows(14)
    labs = [name for _, due, _ in graded for name in due if name in LABS]
    assert labs == list(MAIN_LABS)
    assert total(hours for _, _, hours in graded) == total(span(estimates[lab]) for lab in labs)


def test_four_extensions_can_replace_the_last_lab():
    page = (BOOK / "project.md").read_text(encoding="utf-8").replace("\N{EN DASH}", "-")
    extensions = re.findall(r"\| (`[^|]*) \|.*\| (\d+-\d+) \|$", page, re.MULTILINE)
    _, available = total(hours for week, _, hours in rows(14) if week >= 12)
    fits = [span(hours)[1] <= available and "twopc" not in labs for labs, hours in extensions]
    assert (fits.count(True), len(fits)) == (4, 6)
    assert "four of its six extensions" in section(14)
