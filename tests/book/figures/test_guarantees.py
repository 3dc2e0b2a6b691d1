"""The guarantee table is complete. `tests/reference.py` compares its faults with the tests' traces."""

from __future__ import annotations

import re

import pytest

from autograder.base.catalog import LABS
from autograder.testing import suite_of
from book.figures.guarantees import FAULTS, cells_of, claims, guarantees
from book.figures.matrix import NONE

KEYS = [fault.key for fault in FAULTS]

# ---- the table -----------------------------------------------------------------------------------


@pytest.mark.parametrize("lab", LABS)
def test_every_cell_has_tests_or_a_reason(lab: str) -> None:
    for cells in cells_of(lab).values():
        assert sorted(cells) == sorted(KEYS)
        assert all(cell.tests or cell.note for cell in cells.values())
        assert all(len(set(cell.tests)) == len(cell.tests) for cell in cells.values())


def test_every_test_is_in_its_suite() -> None:
    missing = {
        (claim.lab, claim.test)
        for claim in claims()
        if claim.test not in suite_of(claim.lab, optional=True)
    }
    assert not missing


# ---- rendering -----------------------------------------------------------------------------------


def page() -> str:
    """Return the HTML of the overview and of every lab's section."""
    return "".join(guarantees(lab).html for lab in (None, *LABS))


def test_every_link_has_a_target() -> None:
    ids = re.findall(r' id="([^"]+)"', page())
    assert len(set(ids)) == len(ids)
    assert set(re.findall(r'href="#([^"]+)"', page())) <= set(ids)


def test_published_anchors_still_exist() -> None:
    """Other sites may link to these anchors."""
    names = {"mapreduce", "the-key-value-store", "the-lock", "the-lease", "exactly-once"}
    titles = re.findall(r'<h2 id="([^"]+)"', page())
    assert names | {"storage", "gossip"} <= {*titles}


def test_every_cell_has_a_unique_accessible_label() -> None:
    cells = re.findall(r'<td class="(shown|none)"><a [^>]*aria-label="([^"]+)"', guarantees().html)
    assert len(cells) == len(FAULTS) * sum(len(cells_of(lab)) for lab in LABS)
    assert all((kind == "none") == label.startswith(NONE) for kind, label in cells)
    assert len({label for _, label in cells}) == len(cells)
