"""A server's persistent state: its term, vote, log entries and snapshot.

No test uses this file directly, so its design is yours. You may also keep this state in `raft.py`.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from labs.node import Disk
from raft.journal import Journal
from raft.messages import Entry


class Log:
    """The persistent state of Figure 2: `currentTerm`, `votedFor` and the log, indexed from 1.

    Parts 3A and 3B keep it in memory. From part 3C on, it must survive a crash. From part 3D on, a
    snapshot replaces the log's first entries.
    """

    # Your code here.


# Your code here.
