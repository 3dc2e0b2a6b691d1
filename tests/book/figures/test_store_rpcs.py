"""The figures of the key/value chapter follow the edits that its questions ask for."""

from __future__ import annotations

from typing import Any

import pytest

from tests.book.chapter import notebook_of
from tests.book.site import BOOK

CELLS = [cell.source for cell in notebook_of(BOOK / "kv.md").cells if "store_rpcs(" in cell.source]
GATHER = 'await asyncio.gather(*(dock.invoke("add", 1) for dock in docks))'


def edited(figure: str, changes: dict[str, str]) -> str:
    """Run the chapter's cells with some text replaced, and return a figure's text alternative."""
    source = "\n".join(CELLS)
    for old, new in changes.items():
        assert old in source
        source = source.replace(old, new, 1)
    names: dict[str, Any] = {}
    exec(source, names)
    return repr(names[figure])


def test_docks_that_take_turns_lose_no_update() -> None:
    words = edited("lost_update", {GATHER: 'for dock in docks: await dock.invoke("add", 1)'})
    assert "overwrites" not in words
    assert words.endswith("ReadOk(2); server: count 2\nThe run passes")


@pytest.mark.parametrize(
    ("seed", "late", "outcome"),
    [(2, "rejected", "success"), (11, "PutOk", "failure, but it was applied")],
)
def test_first_reply_to_a_duplicated_put_decides(seed: int, late: str, outcome: str) -> None:
    changes = {
        "First(1, is_reply)": "rules.duplicate(1.0, within=0.0)",
        "run(rejected_after_lost_reply)": f"run(rejected_after_lost_reply, seed={seed})",
    }
    words = edited("denied", changes)
    assert f"{late}, too late" in words
    assert f"Clerk: reports {outcome}\n" in words
    assert 'GetOk("one", 1); server: "one", version 1' in words


@pytest.mark.parametrize(
    "changes", [{"clients(2,": "clients(3,"}, {GATHER: f"{GATHER}; assert False, 'a mistake'"}]
)
def test_other_runs_get_the_full_message_diagram(changes: dict[str, str]) -> None:
    assert edited("lost_update", changes).startswith("FAIL two trucks")
