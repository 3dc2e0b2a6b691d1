"""Rendering of the guarantee table: an overview of all labs, and the tests behind each lab's cells."""

from __future__ import annotations

import inspect
import re
import textwrap
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from autograder.base.catalog import LABS
from autograder.grading.tests import ListedTest, list_tests
from book.figures.page import Figure, assets, prose, text
from book.figures.suites import breakable

NONE = "not guaranteed"
DASH = "\N{EN DASH}"


class Fault(NamedTuple):
    """A kind of fault, which is a column of the table. `key` identifies it and `what` describes it."""

    key: str
    name: str
    what: str


class Cell(NamedTuple):
    """The tests that check a guarantee under a fault.

    `note` is a limitation of the tests or, if there are none, the reason. `unseen` lists the tests
    whose traces do not show the fault, each with a reason.
    """

    tests: tuple[str, ...]
    note: str
    unseen: tuple[tuple[str, str], ...] = ()


class Row(NamedTuple):
    """The n-th guarantee of a lab, with its cells by fault key."""

    lab: str
    n: int
    name: str
    cells: Mapping[str, Cell]

    def anchor(self, fault: Fault) -> str:
        """Return the HTML ID of a cell's explanation."""
        return f"{self.lab}-{self.n}-{fault.key}"


class Part(NamedTuple):
    """A lab's section of the page: a title, an introduction and its guarantees."""

    lab: str
    title: str
    about: str
    rows: Sequence[Row]

    @property
    def anchor(self) -> str:
        """The section's HTML ID, derived from the title as Sphinx would derive it."""
        return re.sub("[^a-z0-9]+", "-", self.title.lower())


# ---- all labs ------------------------------------------------------------------------------------


def matrix(parts: Sequence[Part], faults: Sequence[Fault]) -> Figure:
    """Render a row per guarantee and a column per fault, with the number of tests in each cell."""
    heads = "".join(f'<th scope="col"><span>{text(fault.name)}</span></th>' for fault in faults)
    groups = "".join(group(part, faults) for part in parts)
    caption = f"Number of tests that check each guarantee under each fault ({DASH} means {NONE})"
    return Figure(
        f'<div class="book-figure book-guarantees"><table><caption>{caption}</caption>'
        f'<thead><tr><th scope="col">guarantee</th>{heads}</tr></thead>{groups}</table>'
        f"{legend(faults)}</div>",
        "\n".join(in_words(row, faults) for part in parts for row in part.rows),
        assets("guarantees"),
    )


def legend(faults: Sequence[Fault]) -> str:
    """Render the description of each fault."""
    lines = (
        f'<tr><th scope="row">{text(fault.name)}</th><td>{text(fault.what)}</td></tr>'
        for fault in faults
    )
    return (
        '<table class="faults"><caption>Injected faults</caption>'
        f"<tbody>{''.join(lines)}</tbody></table>"
    )


def group(part: Part, faults: Sequence[Fault]) -> str:
    """Render the rows of one lab."""
    link = f'<a href="#{part.anchor}">{text(LABS[part.lab].title)}</a>'
    head = f'<tr><th scope="rowgroup" colspan="{len(faults) + 1}">{link}</th></tr>'
    lines = (
        f'<tr><th scope="row">{text(row.name)}</th>'
        + "".join(mark(row, fault) for fault in faults)
        + "</tr>"
        for row in part.rows
    )
    return f"<tbody>{head}{''.join(lines)}</tbody>"


def mark(row: Row, fault: Fault) -> str:
    """Render a cell as its number of tests, or a dash, linked to the explanation."""
    tests = row.cells[fault.key].tests
    summary = f"{len(tests)} test{'s' * (len(tests) > 1)}" if tests else NONE
    kind, sign = ("shown", str(len(tests))) if tests else ("none", DASH)
    label = text(f"{summary}: {LABS[row.lab].title}, {row.name}, {fault.name}")
    link = f'<a href="#{row.anchor(fault)}" aria-label="{label}">{sign}</a>'
    return f'<td class="{kind}">{link}</td>'


def in_words(row: Row, faults: Sequence[Fault]) -> str:
    """Return a row's text alternative."""
    cells = (f"{f.name}: {len(row.cells[f.key].tests) or NONE}" for f in faults)
    return f"{row.lab}, {row.name}: {'; '.join(cells)}"


# ---- one lab -------------------------------------------------------------------------------------


def one_lab(part: Part, faults: Sequence[Fault]) -> Figure:
    """Render a collapsed table for each of a lab's guarantees, followed by the tests' source code."""
    used = {test for row in part.rows for cell in row.cells.values() for test in cell.tests}
    listed = [test for test in list_tests(LABS[part.lab], optional=True) if test.name in used]
    tables = "".join(explained(row, faults) for row in part.rows)
    tests = "".join(source(part.lab, test) for test in listed)
    return Figure(
        f'{heading(part)}<div class="book-figure book-guarantee">{tables}'
        f"<details><summary>Test source code</summary>{tests}</details></div>",
        "\n".join([part.title, *(in_words(row, faults) for row in part.rows)]),
        assets("guarantees"),
    )


def heading(part: Part) -> str:
    """Render a section's title, with a permalink like other headings, and its introduction."""
    mark = f'<a class="headerlink" href="#{part.anchor}" title="Link to this heading">#</a>'
    chapter = f'See <a href="{part.lab}.html">{text(LABS[part.lab].title)}</a>.'
    return (
        f'<h2 id="{part.anchor}">{text(part.title)}{mark}</h2><p>{chapter} {prose(part.about)}</p>'
    )


def explained(row: Row, faults: Sequence[Fault]) -> str:
    """Render one guarantee: the tests for each fault, then the uncovered faults grouped by reason."""
    lines = [line(row, [f], row.cells[f.key]) for f in faults if row.cells[f.key].tests]
    missing: dict[Cell, list[Fault]] = {}
    for fault in faults:
        if not (cell := row.cells[fault.key]).tests:
            missing.setdefault(cell, []).append(fault)
    lines += [line(row, together, cell) for cell, together in missing.items()]
    return (
        f"<details><summary>{text(row.name)}</summary>"
        '<table><thead><tr><th scope="col">fault</th><th scope="col">tested by</th></tr></thead>'
        f"<tbody>{''.join(lines)}</tbody></table></details>"
    )


def line(row: Row, faults: Sequence[Fault], cell: Cell) -> str:
    """Render one table row for faults that share the same cell."""
    heads = "<br>".join(f'<span id="{row.anchor(f)}">{text(f.name)}</span>' for f in faults)
    links = ", ".join(
        f'<a href="#{anchor(row.lab, test)}"><code>{breakable(test)}</code></a>'
        for test in cell.tests
    )
    content = links or f"<strong>{NONE}</strong>"
    note = f"{'; ' if links else ': '}{text(cell.note)}" if cell.note else ""
    return f'<tr><th scope="row">{heads}</th><td>{content}{note}</td></tr>'


def anchor(lab: str, test: str) -> str:
    """Return the HTML ID of a test's source code."""
    return f"{lab}-{test}"


def source(lab: str, test: ListedTest) -> str:
    """Render a test's guarantee, with its source code collapsed below."""
    code = textwrap.dedent(inspect.getsource(test.function))
    promise = f"Hardening: {test.promise}" if test.is_hardening else test.promise
    summary = f"<summary><code>{breakable(test.name)}</code> {prose(promise)}</summary>"
    element_id = anchor(lab, test.name)
    return f'<details id="{element_id}">{summary}<pre tabindex="0">{text(code)}</pre></details>'
