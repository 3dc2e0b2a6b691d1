"""Support for the former names of renamed or removed tests in settings and stored results."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from autograder.base.catalog import RENAMED_TESTS


def current_name(lab: str, test: str) -> str | None:
    """Return a test's current name, or None if the test was removed."""
    return RENAMED_TESTS.get(lab, {}).get(test, test)


def resolve_renames(lab: str, named: Iterable[str]) -> dict[str, str | None]:
    """Map each outdated test name in the settings (`named`) to the test that inherits its setting.

    The value is None if the test was removed, or if its replacement already has a setting.
    """
    taken: set[str | None] = {test for test in named if current_name(lab, test) == test}
    renames: dict[str, str | None] = {}
    for test in named:
        if (current := current_name(lab, test)) != test:
            renames[test] = None if current in taken else current
            taken.add(current)
    return renames


def describe_renames(lab: str, moved: dict[str, str | None]) -> Iterator[str]:
    """Yield a warning for the instructor about each outdated test name in the settings."""
    for test, counts_as in moved.items():
        current = current_name(lab, test)
        if current is None:
            yield f"labs.{lab}: {test} is no longer in the suite and is ignored."
        elif counts_as:
            yield f"labs.{lab}: {test} was replaced by {current}, which inherits its setting."
        else:
            yield f"labs.{lab}: {test} was replaced by {current}, which has its own setting."
