"""A table of a lab's tests, with the guarantee and the points of each."""

from __future__ import annotations

from types import ModuleType

from autograder.base.catalog import LABS
from autograder.cluster.runner.discovery import module_of
from autograder.grading.tests import ListedTest, tests_by_module
from book.figures.page import Figure, assets, prose, text


def suite_table(lab: str) -> Figure:
    """List a lab's tests by module: `suite_table("kv")`.

    The table is generated from the suite, and each guarantee is the test's docstring.
    """
    listed = tests_by_module(LABS[lab], optional=True)
    groups = {module_of(LABS[lab], path.stem): tests for path, tests in listed.items()}
    total = sum(test.points for tests in groups.values() for test in tests)
    if total != 100:
        raise ValueError(f"the tests of {lab} are worth {total} points instead of 100")
    bodies = "".join(group(module, tests) for module, tests in groups.items())
    table = (
        f"<table><caption>{text(LABS[lab].title)}: tests</caption>"
        '<thead><tr><th scope="col">test</th><th scope="col">guarantee</th>'
        f'<th scope="col">points</th></tr></thead>{bodies}'
        f'<tfoot><tr><th scope="row" colspan="2">total</th><td>{total}</td></tr></tfoot></table>'
    )
    lines = [f"{LABS[lab].title}: {total} points"]
    for module, tests in groups.items():
        lines += [f"{short(module)}: {first_sentence(module)}", *map(line, tests)]
    return Figure(
        f'<div class="book-figure book-suite">{table}</div>', "\n".join(lines), assets("suite")
    )


def group(module: ModuleType, tests: list[ListedTest]) -> str:
    """Render a module's heading row and a row for each of its tests."""
    points = sum(test.points for test in tests)
    rows = "".join(
        f'<tr><th scope="row"><code>{breakable(test.name)}</code></th><td>{prose(test.promise)}</td>'
        f"<td>{test.worth}</td></tr>"
        for test in tests
    )
    return (
        '<tbody><tr class="suite-module"><th scope="rowgroup" colspan="2">'
        f"<code>{text(short(module))}</code> {prose(first_sentence(module))}</th>"
        f"<td>{points}</td></tr>{rows}</tbody>"
    )


def short(module: ModuleType) -> str:
    """Return a module's name in the form that `check` accepts."""
    return module.__name__.rpartition(".")[2].removeprefix("test_")


def first_sentence(module: ModuleType) -> str:
    """Return the first paragraph of a module's docstring."""
    return (module.__doc__ or "").strip().partition("\n\n")[0].replace("\n", " ")


def breakable(name: str) -> str:
    """Escape a test's name and allow a line break after each underscore."""
    return text(name).replace("_", "_<wbr>")


def line(test: ListedTest) -> str:
    """Format one test as plain text."""
    return f"  {test.points:>3}  {test.name}: {test.promise}"
