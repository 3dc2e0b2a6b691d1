"""Support for settings that name a test which was renamed, removed or moved to the hardening step.

The settings keep the name of a removed test, because its weight or exclusion still applies to stored
verdicts.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from autograder.base.catalog import Lab, current_name, is_removed
from autograder.grading.tests import all_tests, list_tests


def resolve_renames(lab: str, named: Iterable[str]) -> dict[str, str | None]:
    """Map each renamed test in the settings (`named`) to the test that inherits its setting.

    The value is None if the replacement already has a setting.
    """
    taken = {test for test in named if current_name(lab, test) == test}
    renames: dict[str, str | None] = {}
    for test in named:
        if (current := current_name(lab, test)) != test:
            renames[test] = None if current in taken else current
            taken.add(current)
    return renames


def describe_renames(lab: str, renames: dict[str, str | None]) -> Iterator[str]:
    """Yield a warning for the instructor about each renamed test in the settings."""
    for test, counts_as in renames.items():
        current = current_name(lab, test)
        if counts_as:
            yield f"labs.{lab}: {test} was replaced by {current}, which inherits its setting."
        else:
            yield f"labs.{lab}: {test} was replaced by {current}, which has its own setting."


def describe_removed(lab: Lab, named: Collection[str]) -> Iterator[str]:
    """Yield a sentence about the removed tests among `named`, if there are any."""
    existing = {test.name for test in all_tests(lab)}  # an instructor may have reused a name
    if removed := [name for name in named if is_removed(lab.name, name) and name not in existing]:
        yield f"Removed from the suite, and not counted: {', '.join(removed)}."


def describe_moved(scored: Lab, named: Collection[str]) -> Iterator[str]:
    """Yield sentences that state which of the hardening tests among `named` count in an assignment."""
    hardening = [test.name for test in all_tests(scored) if test.is_hardening]
    with_points = {test.name for test in list_tests(scored)}
    moved = [name for name in named if name in hardening]
    if still_counted := [name for name in moved if name in with_points]:
        yield f"Now hardening, but still counted: {', '.join(still_counted)}."
    if others := [name for name in moved if name not in with_points]:
        yield f"Now hardening, and not counted: {', '.join(others)}."
