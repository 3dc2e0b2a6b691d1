"""Access to the provided `raft/journal.py`, which defines the format of a server's journal."""

from __future__ import annotations

import functools
import sys
from typing import Any

from autograder.base.catalog import GIVEN
from labs.node.hosts import load

JOURNAL = "raft.journal"


@functools.cache
def journal_module() -> Any:
    """Return the installed version of `raft/journal.py`."""
    return load.load_file(str(GIVEN / "raft" / "journal.py"))


def use_installed_journal() -> None:
    """Make a solution import the installed journal, as it does when it is graded.

    A solution directory has its own copy of the file, which may be from before journals had checksums.
    """
    sys.modules["raft.journal"] = vars(load.package("raft"))["journal"] = journal_module()
