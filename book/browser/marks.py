"""Marks a page's lab files, cells and checks with the records that `records.js` reads."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from html import escape
from pathlib import Path

import msgspec
from docutils import nodes
from sphinx.util import logging

from autograder.base.catalog import LABS, own_files
from autograder.course.stubs.notebook import named_check
from autograder.explorer.loading import lab_scenarios
from book.browser.needs import CellNeeds

_CHECK = re.compile(r'check\("(\w+)", (?:part=)?"([\w ]+)"\)')
_EXPLORE = re.compile(r'^explore\("(\w+)"[,)]', re.MULTILINE)
_LOGGER = logging.getLogger(__name__)


def mark_files(tree: nodes.document, labs: Path) -> None:
    """Mark the blocks that show a whole stub from the directory `labs`; each links to its editor."""
    for block in list(tree.findall(nodes.literal_block)):
        source = Path(block.get("source") or "")
        if not source.is_relative_to(labs):
            continue
        name = source.relative_to(labs).as_posix()
        if name in own_files() and block.astext().strip() == source.read_text("utf-8").strip():
            anchor = nodes.make_id(f"edit {name}")
            _insert_before(
                block, f'<span class="lab-file" id="{anchor}" data-file="{name}"></span>'
            )


def mark_cells(tree: nodes.document, records: dict[int, CellNeeds]) -> None:
    """Mark each executed cell with its needs, and each call of `check` or `explore` with its tests."""
    for cell in list(tree.findall(nodes.container)):
        if cell.get("nb_element") != "cell_code":
            continue
        number, source = cell["exec_count"], cell.astext().strip()
        if number in records:
            _mark(cell, "cell-needs", {"number": number, **msgspec.to_builtins(records[number])})
        elif number is not None:
            _LOGGER.warning("The needs of this cell were not recorded", location=cell)
        elif check := _CHECK.fullmatch(source):
            _mark_check(cell, check[1], check[2], [])
        elif source.startswith("check(") and (call := named_check(source)):
            _mark_check(cell, call[0], "", call[1])
        elif explored := _EXPLORE.search(source):
            faults = {name: each.faults for name, each in lab_scenarios(explored[1]).items()}
            _mark(cell, "lab-explore", {"lab": explored[1], "scenarios": faults})
        if cell.get("hide_mode") == "input":
            _fold_source(cell)


def _fold_source(cell: nodes.Element) -> None:
    """Move the code of a `hide-input` cell below its output, into a closed `<details>`."""
    sources = [child for child in cell.children if "cell_input" in child["classes"]]
    if not sources:
        return
    del cell["hide_mode"]  # otherwise MyST-NB adds its own, larger control above the output
    cell.remove(sources[0])
    label = "Show code" if cell.children else "Show setup code"
    cell += _html(f'<details class="cell-source"><summary>{label}</summary>')
    cell += [sources[0], _html("</details>")]


def _mark_check(cell: nodes.Element, lab: str, part: str, names: list[str]) -> None:
    from autograder.grading.notebook.runner import SelectionError

    try:
        runnable, terminal = _partition_tests(lab, part, names)
    except SelectionError as error:
        _LOGGER.warning("Invalid check: %s", error, location=cell)
        return
    record = {"lab": lab, "part": part, "names": names, "runnable": runnable, "terminal": terminal}
    _mark(cell, "lab-check", record)


def _partition_tests(
    lab: str, part: str = "", names: Sequence[str] = ()
) -> tuple[list[str], list[str]]:
    """Return the selected tests that a browser can run, and those that need processes."""
    # These import pytest, which a book without labs should not pay for.
    from autograder.grading.notebook.runner import select_tests
    from autograder.suites.support.marks import needs_processes

    tests = [test for module in select_tests(LABS[lab], part, names).values() for test in module]
    runnable = [
        test.name
        for test in tests
        if needs_processes.mark not in getattr(test.function, "pytestmark", ())
    ]
    return runnable, [test.name for test in tests if test.name not in runnable]


def _mark(cell: nodes.Element, kind: str, record: Mapping[str, object]) -> None:
    data = escape(msgspec.json.encode(record).decode())
    _insert_before(cell, f'<span class="{kind}" data-record="{data}"></span>')


def _insert_before(node: nodes.Element, html: str) -> None:
    node.parent.insert(node.parent.index(node), _html(html))


def _html(html: str) -> nodes.raw:
    return nodes.raw("", html, format="html")
