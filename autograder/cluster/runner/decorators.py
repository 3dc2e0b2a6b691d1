"""Decorators for suite tests, such as `@points`, `@optional`, `@enforces` and `@fallback`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple, TypeVar

from autograder.base.failure import RULES as RULES
from autograder.base.failure import Rule

TestT = TypeVar("TestT", bound=Callable[..., Any])
# An optional test that repeats another test has that test's name and seeds, with one of these suffixes.
WITHOUT_FALLBACK = "_without_fallback"
ON_OWN_LAYERS = "_on_own_layers"  # such a test runs only on request


def points(worth: int) -> Callable[[TestT], TestT]:
    """Set the number of points that a test is worth. A lab's tests add up to 100.

    Args:
        worth: The points awarded if the test passes with every seed.
    """

    def decorate(test: TestT) -> TestT:
        test.points = worth  # type: ignore[attr-defined]
        return test

    return decorate


def points_of(test: Callable[..., Any]) -> int:
    """Return the points of a test, or 0 if it has no `@points`."""
    return int(getattr(test, "points", 0))


def with_seed(seed: int) -> Callable[[TestT], TestT]:
    """Set the seed of a test's first run under pytest, unless the command has `--seed`.

    Args:
        seed: A seed with which the test has found a bug.
    """

    def decorate(test: TestT) -> TestT:
        vars(test).update(first_seed=seed)
        return test

    return decorate


def optional(test: TestT) -> TestT:
    """Mark a test that is run and reported, but is worth no points. Use it instead of `@points`.

    Its failure changes neither a grade nor an exit code, unless `course.toml` gives it a weight.
    """
    vars(test).update(points=0, optional=True)
    return test


def is_optional(test: Callable[..., Any]) -> bool:
    """Return whether a test has `@optional`."""
    return bool(getattr(test, "optional", False))


def hardening(worth: int) -> Callable[[TestT], TestT]:
    """Mark an optional test of a case beyond the lab's paper and chapter, such as a full disk.

    Use it instead of `@points`. Reports sum up all such tests in one line.

    Args:
        worth: The test's points in a course that sets `hardening = true`.
    """

    def decorate(test: TestT) -> TestT:
        vars(test).update(hardening_points=worth)
        return optional(test)

    return decorate


def hardening_points(test: Callable[..., Any]) -> int:
    """Return the points that a course can switch on for a test, or 0 if it has no `@hardening`."""
    return int(getattr(test, "hardening_points", 0))


def is_hardening(test: Callable[..., Any]) -> bool:
    """Return whether a test has `@hardening`."""
    return hasattr(test, "hardening_points")


def original_name(name: str) -> str:
    """Return the name of the test that an optional test repeats, or else `name` itself."""
    return name.removesuffix(WITHOUT_FALLBACK).removesuffix(ON_OWN_LAYERS)


class Citation(NamedTuple):
    """A section of a handout, and the numbers of rules in it."""

    section: str
    rules: tuple[int, ...]

    def __str__(self) -> str:
        parts = [] if self.section == RULES and self.rules else [f'"{self.section}"']
        if self.rules:
            *first, last = map(str, self.rules)
            parts.append(f"rules {', '.join(first)} and {last}" if first else f"rule {last}")
        return " ".join(parts)


def single_rules(citations: Iterable[tuple[str, Sequence[int]]]) -> set[Citation]:
    """Split citations into one for each rule."""
    return {
        Citation(section, tuple(rule))
        for section, numbers in citations
        for rule in [[number] for number in numbers] or [[]]
    }


def enforces(*rules: int, section: str = RULES) -> Callable[[TestT], TestT]:
    """Name the handout rules that a test enforces, so that its failures can cite them.

    Stack the decorator to cite several sections.

    Args:
        rules: The numbers of the rules, or none to cite the whole section.
        section: The section's heading, without its number.
    """

    def decorate(test: TestT) -> TestT:
        test.citations = (Citation(section, rules), *citations_of(test))  # type: ignore[attr-defined]
        return test

    return decorate


def citations_of(test: Callable[..., Any]) -> tuple[Citation, ...]:
    """Return the parts of the handout that a test enforces."""
    return getattr(test, "citations", ())


def declares(test: Callable[..., Any], rule: Rule) -> bool:
    """Return whether a test enforces a rule of its lab. A section stands for its unnumbered rules."""
    cited = (each.rules or (0,) for each in citations_of(test) if each.section == rule.section)
    return any(rule.number in numbers for numbers in cited)


def cite_rules(test: Callable[..., Any], lab: str) -> str:
    """Return a reference such as "rule 3 in labs/kv/README.md", or "" if the test names no rule."""
    citations = citations_of(test)
    return f"{'; '.join(map(str, citations))} in labs/{lab}/README.md" if citations else ""


def fallback(other: Callable[..., Any]) -> Callable[[TestT], TestT]:
    """Run another test with the same seed if this one fails, and use that test's verdict.

    Use this for a test that depends on the student's files from another lab, so that a bug in those
    files costs no points here. To report such a bug, add an `@optional` test that awaits this one,
    and name it like this one with the suffix `_without_fallback`. It then gets the same seeds.

    Args:
        other: The test to run instead.
    """

    def decorate(test: TestT) -> TestT:
        test.fallback = other  # type: ignore[attr-defined]
        return test

    return decorate


def fallback_of(test: Callable[..., Any]) -> Callable[..., Any] | None:
    """Return the fallback of a test, or None."""
    return getattr(test, "fallback", None)
